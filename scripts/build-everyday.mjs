// Builds `dist/everyday/`: the same sources as the whole command line, cut to what `kv get`, `run`, `login` and `status`
// run. `src/cli/everyday/run-everyday.ts` loads it. Our code is one file, `main.js`. Each package has a file of its own,
// which is loaded when one of its members is first used, and so are Node's modules.
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import { build } from 'esbuild';

/** Modules that `everydayCommand` keeps out of reach. */
const UNREACHABLE = /\/(?:server\/index|run-brokered|run-vault|procedures)\.ts$/;
/** The codecs in `main.js`. A command that needs another one loads all, which takes 5 MB. */
const USUAL_MESSAGES =
  /^(?:Pipeline|ErrorDetail|Kv(?:Get|List|Patch|Put)Re|SealStatus|Cluster(?:Status|Backups)|Token(?:Self|LookupResponse)|DatabaseCreds)/;
const CODECS = './src/lib/wire/generated/api.js';
/** Every command needs it. */
const BUNDLED = 'commander';
/** The one package that other files share, because the codecs recognise its readers by their class. */
const PROTOBUF = 'protobufjs/minimal.js';

/** @returns the source files in the bundle. */
export async function buildEveryday(root, outdir) {
  const apart = new Set([CODECS]);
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
      minifyWhitespace: true,
      minifySyntax: true,
      sourcemap: true,
      sourcesContent: false,
      metafile: true,
      logLevel: 'warning',
      plugins,
    });
    inputs.push(...Object.keys(metafile.inputs));
  };
  await bundle('src/cli/run.ts', 'main.js', [onlyWhatRuns(root, apart), usualCodecs]);
  for (const path of apart)
    await bundle(path, fileOf(path), path === CODECS ? [sharedProtobuf] : []);
  return inputs;
}

function fileOf(path) {
  return path === CODECS ? 'codecs.js' : `${path.replace(/^@|\.js$/g, '').replaceAll('/', '-')}.js`;
}

/** @param apart gets the packages that need a file. */
function onlyWhatRuns(root, apart) {
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: /^\.{1,2}\/.*\.ts$/ }, ({ path, resolveDir, kind }) => {
      if (kind === 'entry-point') return undefined;
      const file = join(resolveDir, path);
      if (UNREACHABLE.test(path)) return { path, external: true };
      const isTable = file === join(root, 'src/cli/commands/index.ts');
      const table = join(root, 'src/cli/everyday/commands.ts');
      return { path: isTable ? table : file, sideEffects: false };
    });
    onResolve({ filter: /^\.\/generated\/.*\.js$/ }, ({ path, resolveDir }) => ({
      path: join(resolveDir, path),
      sideEffects: false,
    }));
    onResolve({ filter: /^[^.]/ }, ({ path, kind, namespace }) => {
      if (kind === 'entry-point' || path === BUNDLED) return undefined;
      if (namespace === 'late') return { path, external: true };
      if (!isBuiltin(path)) apart.add(path);
      return { path, namespace: 'late', sideEffects: false };
    });
    onResolve({ filter: /^\.\/[\w-]+\.js$/ }, ({ path, namespace }) =>
      namespace === 'late' || path === `./${fileOf(CODECS)}` ? { path, external: true } : undefined,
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

const sharedProtobuf = {
  name: 'shared-protobuf',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^protobufjs/ }, () => ({ path: `./${fileOf(PROTOBUF)}`, external: true })),
};

/** Keeps the usual codecs and those that they use. The others come from `codecs.js`. */
const usualCodecs = {
  name: 'usual-codecs',
  setup({ onLoad }) {
    onLoad({ filter: /generated.api\.js$/ }, ({ path }) => {
      // `generate-wire.mjs` defines each message as `late(scope, "Name", function () {...})`.
      const parts = readFileSync(path, 'utf8').split(
        /(?<=[, ])(?=[\w$]+\([\w$]+,"[A-Z]\w*",function\(\))/,
      );
      const nameOf = (part) => /^[\w$]+\([\w$]+,"(\w+)"/.exec(part)?.[1];
      const byName = new Map(parts.slice(1).map((part) => [nameOf(part), part]));
      const kept = new Set([...byName.keys()].filter((name) => USUAL_MESSAGES.test(name)));
      if (kept.size === 0) throw new Error('Cannot find the messages in the generated code');
      for (const name of kept)
        for (const [, inner] of byName.get(name).matchAll(/\.v1\.(\w+)/g)) kept.add(inner);
      // The last one is followed by the end of the module.
      kept.add(nameOf(parts.at(-1)));
      const others = `Object.setPrototypeOf(strongroom.v1, new Proxy({}, {
        get: (_, name) => require("./${fileOf(CODECS)}").strongroom.v1[name] }));`;
      const code = parts.filter((part, at) => at === 0 || kept.has(nameOf(part))).join('');
      return { contents: `${code};${others}` };
    });
  },
};
