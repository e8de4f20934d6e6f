// Builds `dist/everyday/`: the same sources as the whole command line, cut to what `kv get`, `run`, `login` and `status`
// run (`main.js`), and to other commands that only send requests (`other.js`). `src/cli/everyday/run-everyday.ts` loads
// them. Each package has a file of its own, which is loaded when one of its members is first used, and so are Node's
// modules. Without these bundles, a command takes half as long again.
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { build } from 'esbuild';
import { readyCodecs } from './ready-codecs.mjs';
import { withoutGrpcServer } from './without-grpc-server.mjs';

/** Modules that `everydayCommand` keeps out of reach. */
const UNREACHABLE = /\/(?:(?:server|migration)\/index|run-brokered|run-vault|procedures)\.ts$/;
/** The imports of those in `other.js`: one for `--show-policy`, and two for `strongroom vault`. */
const GUARDED = ['../../server/index.ts', './procedures.ts', './vault-compat/run-vault.ts'];
/** Every command needs these. */
const BUNDLED = /^(?:commander|protobufjs\/.*|long|@exodus\/bytes\/.*)$/;

/** @returns the source files in the bundle. */
export async function buildEveryday(root, outdir) {
  const apart = new Set();
  const inputs = [];
  const bundle = async (entry, name, plugins) => {
    const { metafile } = await build({
      absWorkingDir: root,
      entryPoints: [entry],
      outfile: join(outdir, name),
      bundle: true,
      format: 'cjs',
      platform: 'node',
      target: 'node20.15',
      supported: { 'dynamic-import': false },
      external: ['@grpc/proto-loader', 'supports-color'],
      define: { 'import.meta.url': '$url' },
      banner: { js: '(function(module,require,$url){var exports=module.exports;(function(){' },
      footer: { js: '}).call(exports)})' },
      legalComments: 'none',
      minify: true,
      sourcemap: true,
      sourcesContent: false,
      metafile: true,
      logLevel: 'warning',
      plugins,
    });
    inputs.push(...Object.keys(metafile.inputs));
    return metafile;
  };
  const ofTable = (table) => [readyCodecs(root), onlyWhatRuns(root, table, apart)];
  await bundle('src/cli/run.ts', 'main.js', ofTable('commands.ts'));
  requireComplete(await bundle('src/cli/run.ts', 'other.js', ofTable('other-commands.ts')));
  for (const path of apart) await bundle(path, fileOf(path), [withoutGrpcServer]);
  return inputs;
}

/** @throws Error if the bundle has any further import of a module that it lacks. */
function requireComplete({ outputs }) {
  const imported = Object.values(outputs).flatMap(({ imports }) => imports.map(({ path }) => path));
  const missing = imported.filter((path) => UNREACHABLE.test(path));
  if (missing.length !== GUARDED.length || !GUARDED.every((path) => missing.includes(path)))
    throw new Error(
      `A command in other-commands.ts needs the whole program: ${missing.join(', ')}`,
    );
}

function fileOf(path) {
  return `${path.replace(/^@|\.js$/g, '').replaceAll('/', '-')}.js`;
}

/** @param table the file that lists the commands. @param apart gets the packages that need a file. */
function onlyWhatRuns(root, table, apart) {
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: /^\.{1,2}\/.*\.ts$/ }, ({ path, resolveDir, kind }) => {
      if (kind === 'entry-point') return undefined;
      const file = join(resolveDir, path);
      if (UNREACHABLE.test(path)) return { path, external: true };
      const isTable = file === join(root, 'src/cli/commands/index.ts');
      return { path: isTable ? join(root, 'src/cli/everyday', table) : file, sideEffects: false };
    });
    onResolve({ filter: /^\.\/generated\/.*\.js$/ }, ({ path, resolveDir }) => ({
      path: join(resolveDir, path),
      sideEffects: false,
    }));
    onResolve({ filter: /^[^.]/ }, ({ path, kind, namespace }) => {
      if (kind === 'entry-point' || BUNDLED.test(path)) return undefined;
      if (namespace === 'late') return { path, external: true };
      if (!isBuiltin(path)) apart.add(path);
      return { path, namespace: 'late', sideEffects: false };
    });
    onResolve({ filter: /^\.\/[\w-]+\.js$/ }, ({ path, namespace }) =>
      namespace === 'late' ? { path, external: true } : undefined,
    );
    // esbuild copies the members of a module, but keeps its prototype. It also reads `__esModule` of every import, which
    // must not load one of Node's modules.
    onLoad({ filter: /./, namespace: 'late' }, ({ path }) => ({
      contents: `let loaded;
        const get = (_, name) => (loaded ??= require("${isBuiltin(path) ? path : `./${fileOf(path)}`}"))[name];
        module.exports = Object.create(new Proxy({}, { get }), ${isBuiltin(path) ? '{ __esModule: {} }' : '{}'});`,
    }));
  };
  return { name: 'only-what-runs', setup };
}
