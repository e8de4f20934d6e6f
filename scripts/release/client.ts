// Builds the npm package `strongroom-client`. It has no dependencies, and reads no file of its own, so that people can
// bundle it with their programs.
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { licences } from '../licences.mjs';
import { withoutGrpcServer } from '../without-grpc-server.mjs';
import { clientTypes } from './client-types.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const NAME = 'strongroom-client';
const README = `# ${NAME}

The client library for Strongroom. \`connect()\` reads STRONGROOM_ADDR, STRONGROOM_CACERT and STRONGROOM_TOKEN:

\`\`\`js
import { connect } from '${NAME}';

const client = await connect();
const { data } = await client.kv.get('team/db');
await client.close();
\`\`\`

\`${NAME}/functions\` is a smaller client for serverless functions. Strongroom's manual describes both, in
\`docs/guides/delivery/clients.md\` and \`docs/guides/delivery/functions.md\`. \`LICENSES.txt\` has the licences of the bundled packages.
`;

/** @returns the path of `strongroom-client-VERSION.tgz`, which has the same bytes in every checkout of a commit. */
export async function packClient(outFolder: string): Promise<string> {
  const scratch = mkdtempSync(join(tmpdir(), `${NAME}-`));
  try {
    const manifest = manifestOf(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));
    const { code, inputs } = await bundle();
    const entries = ['client/public.d.ts', 'client/functions/index.d.ts'];
    const types = clientTypes(root, entries, join(scratch, 'types'));
    const reference = '/// <reference lib="esnext.disposable" />\n/// <reference types="node" />\n';
    const files = new Map([
      ...code,
      ...[...types].map(
        ([file, text]) =>
          [`types/${file}`, entries.includes(file) ? reference + text : text] as const,
      ),
      ['package.json', `${JSON.stringify(manifest, undefined, 2)}\n`],
      ['README.md', README],
      ['LICENSE', readFileSync(join(root, 'LICENSE'), 'utf8')],
      ['LICENSES.txt', `${licences(root, inputs)}\n`],
    ]);
    const folder = join(scratch, 'package');
    for (const [file, text] of files) {
      const path = join(folder, file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
      // npm fixes the order, times and owners in the archive, but the mode would depend on the umask.
      chmodSync(path, 0o644);
    }
    const out = resolve(outFolder);
    mkdirSync(out, { recursive: true });
    const flags = [
      '--loglevel=error',
      '--no-update-notifier',
      '--offline',
      `--cache=${join(scratch, 'cache')}`,
      `--pack-destination=${out}`,
    ];
    execFileSync('npm', ['pack', ...flags], { cwd: folder, stdio: ['ignore', 'ignore', 2] });
    return join(out, `${NAME}-${manifest.version}.tgz`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function manifestOf({
  version,
  license,
  engines,
}: Record<'version' | 'license' | 'engines', string>) {
  return {
    name: NAME,
    version,
    description: 'The client library for Strongroom, a replicated secrets vault',
    license,
    type: 'module',
    engines,
    types: './types/client/public.d.ts',
    exports: {
      '.': { types: './types/client/public.d.ts', default: './index.js' },
      './functions': { types: './types/client/functions/index.d.ts', default: './functions.js' },
      './package.json': './package.json',
    },
  };
}

async function bundle() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: { index: 'src/client/public.ts', functions: 'src/client/functions/index.ts' },
    outdir: '.',
    write: false,
    chunkNames: 'modules/[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.15',
    minify: true,
    // Stack traces print the whole line.
    lineLimit: 1_000,
    // The names of chunks depend on the paths of their sources.
    preserveSymlinks: true,
    // LICENSES.txt has the whole texts.
    legalComments: 'none',
    plugins: [withoutServer, withoutGrpcServer, requiredBuiltins],
    metafile: true,
    logLevel: 'warning',
  });
  return {
    code: outputFiles.map(({ path, text }) => [relative(root, path), text] as const),
    inputs: Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs)),
  };
}

const withoutServer: Plugin = {
  name: 'without-server',
  setup(build) {
    // Leaves out our modules that are imported and not used, such as those that look for the program's files.
    build.onResolve(
      { filter: /^\.\.?\/(?:.*\.ts|generated\/.*\.js)$/ },
      ({ path, resolveDir, kind }) =>
        kind === 'entry-point' ? undefined : { path: join(resolveDir, path), sideEffects: false },
    );
  },
};

/**
 * Loads Node's own modules in a way that works in every kind of bundle. An `import` would work too, but reads all members
 * of a module, which doubles the time of a function's cold start.
 */
const requiredBuiltins: Plugin = {
  name: 'required-builtins',
  setup(build) {
    build.onResolve({ filter: /^[^.]/ }, ({ path, namespace }) => {
      if (namespace === 'builtin') return { path, namespace: 'loader' };
      if (namespace === 'loader' || !isBuiltin(path)) return undefined;
      return {
        path: path.replace(/^(?:node:)?/, 'node:'),
        namespace: 'builtin',
        sideEffects: false,
      };
    });
    build.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => ({
      contents: `module.exports = require('loader').load('${path}');`,
    }));
    // Node has `getBuiltinModule` from 20.16 on.
    build.onLoad({ filter: /./, namespace: 'loader' }, () => ({
      contents: `import Module from 'node:module';
        export const load = process.getBuiltinModule ?? Module.createRequire(process.execPath);`,
    }));
  },
};
