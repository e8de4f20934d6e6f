// Builds the release: `dist/`, which holds the command line, the nodes, the client and the console.
//
//   node scripts/build.mjs                 dist/, from src/
//   node scripts/build.mjs --chaos         dist-chaos/, the command line with `strongroom chaos`
//   node scripts/build.mjs --root FOLDER   the same for a copy of the project
//
// esbuild bundles the sources. Modules that several programs need are in `dist/modules/`, one copy each. Only
// `dist/functions/` and `dist/everyday/` share none, because a function or a command waits for them at each start.
// `test/system/release.slow.test.ts` checks that every import resolves and that no package is loaded twice.
//
// The build needs no particular release of Node. `npm start` and `npm test` install Node 24 from npm (`runtime/`) and
// use it. The target is Node 20.15, because the client library runs there, and shares modules with the rest.
//
// Starts are fast because Node stores the compiled modules in `dist/.compiled/`, or in `~/.cache/strongroom` if that
// folder can't be written (`src/cli/compile-cache.ts`). Code that a start doesn't need, such as the clients for
// databases, is imported where it is used, and the message types of the protocol are created on first use.
import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { buildConsole } from './build-console.mjs';
import { buildEveryday } from './build-everyday.mjs';
import { commitOf, identityOf, sourceDateOf } from './build-identity.mjs';
import { packageIn, packagesOf, sbomOf, textOf } from './licences.mjs';
import { LIBRARIES } from './native-code.mjs';
import { isCurrent } from './native-modules.mjs';

const project = fileURLToPath(new URL('..', import.meta.url));
const { values: flags } = parseArgs({
  options: {
    chaos: { type: 'boolean', default: false },
    root: { type: 'string', default: project },
  },
});
const root = resolve(flags.root);

/**
 * Packages that stay in `node_modules/`. The licence of `openpgp` requires a library that people can replace. The others
 * are only loaded if a program requests them, and ours doesn't.
 */
const external = ['openpgp', 'aws4', 'pg-native', '@grpc/proto-loader', 'supports-color'];
/** Only the chaos suite starts containers. The packages for that have machine code, too. */
const externalOfChaos = [...external, 'testcontainers'];
/** Some packages are CommonJS and load Node's own modules with `require`, which an ES module lacks. */
const requireFunction =
  "import { createRequire as $createRequire } from 'node:module'; const require = $createRequire(import.meta.url);";

/** The same for `quickToLoad`. A path of the program may be unknown, because people bundle the client with their functions. */
const ownRequire =
  "import{createRequire as $of}from'node:module';const $require=$of(process.execPath),require=$require;";

/** MongoDB's driver would find the clouds' libraries, and with them the node's own identity. It works without them. */
const withoutCloudLogins = {
  name: 'without-cloud-logins',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^(?:@aws-sdk\/credential-providers|gcp-metadata)$/ }, ({ importer }) =>
      /node_modules.mongodb\b/.test(importer)
        ? { path: 'library', namespace: 'absent' }
        : undefined,
    );
    onLoad({ filter: /./, namespace: 'absent' }, () => ({
      contents: 'throw new Error("Not included");',
    }));
  },
};

/** bcrypt would hold the main thread for 100 ms at a time, and has no option for that. */
const shortBcryptTurns = {
  name: 'short-bcrypt-turns',
  setup({ onLoad }) {
    onLoad({ filter: /node_modules.bcryptjs.index\.js$/ }, ({ path }) => ({
      contents: rewritten(path, 'var MAX_EXECUTION_TIME = 100;', 'var MAX_EXECUTION_TIME = 2;'),
    }));
  },
};

/** Makes a program load quickly that starts often. */
const quickToLoad = {
  name: 'quick-to-load',
  setup({ onResolve, onLoad }) {
    // Leaves out modules that are imported and not used. None of ours has to run for anything else.
    onResolve({ filter: /^\.{1,2}\/.*\.ts$/ }, ({ path, resolveDir, kind }) =>
      kind === 'entry-point' ? undefined : { path: join(resolveDir, path), sideEffects: false },
    );
    // An `import` of one of Node's own modules reads all its members, and so loads twice as much of Node: with "node:http",
    // for example, a client for WebSockets. `require` doesn't.
    onResolve({ filter: /^node:/ }, ({ path }) => ({
      path,
      namespace: 'required',
      sideEffects: false,
    }));
    onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      // esbuild would copy a module's own members for each file that imports it.
      contents: `module.exports = Object.create($require(${JSON.stringify(path)}));`,
    }));
  },
};

/** Keeps a node from loading the client for WebSockets with "node:http", like `quickToLoad`. */
const httpAlone = {
  name: 'http-alone',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^(?:node:)?http$/ }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'required' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'required' }, () => ({
      contents: "module.exports = require('node:http');",
    }));
  },
};

/** Makes the two packages with native code load the libraries of this build. */
const ownNativeCode = {
  name: 'own-native-code',
  setup({ onLoad }) {
    // An absolute path would change the hashes in the names of the modules.
    const loader = "require('./src/lib/program/native-code.ts')";
    // LevelDB is loaded at its first use, because a node must first say where it can be unpacked.
    onLoad({ filter: /node_modules.classic-level.binding\.js$/ }, () => ({
      contents: `const load = (_, name) => Object.assign(module.exports, ${loader}.loadLevelDb())[name];
        module.exports = Object.create(new Proxy({}, { get: load }));`,
      resolveDir: root,
    }));
    onLoad({ filter: /node_modules.pkcs11js.index\.js$/ }, ({ path }) => ({
      contents: rewritten(
        path,
        'require("./build/Release/pkcs11.node")',
        `${loader}.loadNative('pkcs11')`,
      ),
      resolveDir: root,
    }));
  },
};

if (flags.chaos) await buildChaos();
else await buildRelease();

/** Returns a package's file with one passage replaced. @throws Error unless the file has that passage exactly once. */
function rewritten(path, passage, replacement) {
  const parts = readFileSync(path, 'utf8').split(passage);
  if (parts.length === 2) return parts.join(replacement);
  throw new Error(
    `${path} has ${parts.length - 1} times "${passage}": adapt scripts/build.mjs to its release`,
  );
}

async function buildRelease() {
  const dist = join(root, 'dist');
  rmSync(dist, { recursive: true, force: true });
  const inputs = await bundle(dist, {
    'cli/run': 'src/cli/run.ts',
    'client/index': 'src/client/public.ts',
    'hsm/agent-main': 'src/hsm/process-main.ts',
    'sandbox/relay-main': 'src/delivery/sandbox/relay-main.ts',
    'sandbox/restore-main': 'src/delivery/sandbox/restore-main.ts',
    'server/prove-main': 'src/server/backups/prove-main.ts',
    'server/workers/worker-main': 'src/server/workers/worker-main.ts',
  });
  inputs.push(...(await bundleStart(dist)));
  inputs.push(...(await buildEveryday(root, join(dist, 'everyday'))));
  inputs.push(...(await bundleFunctions(join(dist, 'functions'))));
  writeFileSync(join(dist, 'commit'), `${commitOf(root)}\n`);
  writeFileSync(join(dist, 'build-id'), `${identityOf(dist)}\n`);
  writeFileSync(join(dist, 'source-date'), `${sourceDateOf(root)}\n`);
  const copied = [
    'seal/ceremony/scripts',
    'lib/wire/generated/descriptors.binpb',
    ...typesOfMessages(),
  ];
  for (const path of copied) cpSync(join(root, 'src', path), join(dist, path), { recursive: true });
  declareTypes();
  writeFileSync(join(dist, 'client/index.d.ts'), "export * from './public.js';\n");
  writeFileSync(
    join(dist, 'functions/index.d.ts'),
    "export * from '../client/functions/index.js';\n",
  );
  inputs.push(...(await buildConsole(join(dist, 'console'))));
  for (const [name, file] of Object.entries(LIBRARIES)) {
    const target = join(dist, `native/${process.platform}-${process.arch}/${name}.node`);
    if (isCurrent(join(project, file))) cpSync(join(project, file), target);
  }
  listComponents(dist, inputs);
}

/** Writes the licence texts and the SBOM. Scanners find the packages of a bundle only there. */
function listComponents(dist, inputs) {
  const inC = (name, version, file) => ({
    name,
    version,
    license: 'BSD-3-Clause',
    purl: `pkg:github/google/${name}@${version}`,
    texts: [readFileSync(join(project, 'node_modules/classic-level/deps', file), 'utf8').trim()],
  });
  const header = join(project, 'node_modules/pkcs11js/includes/pkcs11/pkcs11.h');
  const unbundled = ['napi-macros', 'node-api-headers', 'openpgp'];
  const components = [
    ...packagesOf(root, [...inputs, ...unbundled.map((name) => `node_modules/${name}`)]),
    inC('leveldb', '1.20', 'leveldb/leveldb-1.20/LICENSE'),
    inC('snappy', '1.1.7', 'snappy/snappy/COPYING'),
    {
      name: 'cryptoki-headers',
      version: '2.20',
      license: 'LicenseRef-RSA-Cryptoki',
      purl: 'pkg:generic/cryptoki-headers@2.20',
      texts: [
        /License to copy.*?kind\./s.exec(readFileSync(header, 'utf8'))[0].replace(/^ \* /gm, ''),
      ],
    },
  ];
  const program = packageIn(project);
  writeFileSync(join(dist, 'LICENSES.txt'), textOf([program, ...components]));
  writeFileSync(join(dist, 'sbom.cdx.json'), JSON.stringify(sbomOf(program, components), null, 2));
}

/** The compiler does not copy declarations that were generated. */
function typesOfMessages() {
  return ['api', 'internal', 'methods', 'standard'].map(
    (name) => `lib/wire/generated/${name}.d.ts`,
  );
}

/** Types for TypeScript programs that use the client. */
function declareTypes() {
  const { status } = spawnSync(
    join(project, 'node_modules', '.bin', 'tsc'),
    ['-p', join(root, 'tsconfig.build.json')],
    { stdio: ['ignore', 2, 2] },
  );
  if (status !== 0) throw new Error('The types of the client could not be written');
}

async function buildChaos() {
  const out = join(root, 'dist-chaos');
  rmSync(out, { recursive: true, force: true });
  // A command line of its own, so that both share one copy of each module.
  await bundle(out, { run: 'src/cli/run.ts', chaos: 'chaos/cli/commands.ts' }, externalOfChaos);
  for (const path of [
    'scenarios',
    'environments/containers/emulator',
    'environments/processes/plugin',
    'environments/processes/shim',
  ])
    cpSync(join(root, 'chaos', path), join(out, path), { recursive: true });
}

/** The program's first file imports nothing until it knows the command. */
function bundleStart(dist) {
  const rest = {
    name: 'rest-of-the-program',
    setup: ({ onResolve }) =>
      onResolve({ filter: /^\.\/run\.ts$/ }, () => ({ path: './run.js', external: true })),
  };
  return bundle(dist, { 'cli/main': 'src/cli/main.ts' }, [], {
    banner: { js: ownRequire },
    plugins: [rest, quickToLoad],
  });
}

/**
 * The client for serverless functions, and the extension for AWS Lambda. Each has modules of its own with only the code that
 * it uses, because a function loads them at each cold start.
 */
async function bundleFunctions(outdir) {
  const options = {
    chunkNames: '[name]-[hash]',
    banner: { js: ownRequire },
    plugins: [quickToLoad],
  };
  const client = { index: 'src/client/functions/index.ts' };
  const extension = { main: 'src/client/functions/extension/main.ts' };
  return [
    ...(await bundle(outdir, client, ['supports-color'], options)),
    ...(await bundle(join(outdir, 'extension'), extension, ['supports-color'], options)),
  ];
}

/** @returns the source files in the bundle. */
async function bundle(outdir, entryPoints, inNodeModules = external, options = {}) {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    outdir,
    chunkNames: 'modules/[name]-[hash]',
    bundle: true,
    // Code that a command or node only needs later gets a file of its own.
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.15',
    external: inNodeModules,
    // Some packages import its CommonJS form, and others its modules.
    alias: { tslib: join(project, 'node_modules/tslib/tslib.es6.mjs') },
    banner: { js: requireFunction },
    // With `node --enable-source-maps`, a stack trace names the sources.
    minifyWhitespace: true,
    sourcemap: true,
    sourcesContent: false,
    metafile: true,
    logLevel: 'warning',
    plugins: [ownNativeCode, httpAlone, withoutCloudLogins, shortBcryptTurns],
    ...options,
  });
  return Object.keys(metafile.inputs);
}
