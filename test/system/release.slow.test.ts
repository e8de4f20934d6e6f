import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { parse } from 'acorn';
import { ancestor } from 'acorn-walk';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { loadedIn, release, sourcesOf } from '../harness/release.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const START_MS = 120_000;
/** Optional packages that others try to load. */
const optional = ['@node-rs/xxhash', 'kerberos', 'pg-native', 'supports-color'];

test('every import of the release resolves, and no package is loaded twice', async () => {
  const entryPoints = [
    'cli/main.js',
    'client/index.js',
    'hsm/agent-main.js',
    'sandbox/relay-main.js',
    'sandbox/restore-main.js',
    'server/prove-main.js',
    'server/workers/worker-main.js',
  ];
  // Fails if a file is missing.
  const { metafile } = await build({
    absWorkingDir: release,
    entryPoints,
    outdir: temporaryFolder(),
    bundle: true,
    write: false,
    metafile: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    logLevel: 'silent',
  });
  const files = Object.entries(metafile.inputs);
  const installed = new Set(
    files
      .flatMap(([, { imports }]) => imports)
      .filter(({ external, path }) => external === true && !optional.includes(path))
      .map(({ path }) => path),
  );
  const { resolve: locate } = createRequire(join(release, 'index.js'));
  for (const name of installed) expect(() => locate(name)).not.toThrow();

  const copies = new Map<string, string[]>();
  for (const [file] of files)
    for (const source of sourcesOf(join(release, file)))
      copies.set(source, [...(copies.get(source) ?? []), file]);
  expect([...copies].filter(([, inFiles]) => inFiles.length > 1)).toEqual([]);
  const bundled = new Set(
    [...copies.keys()].flatMap(
      (source) => /node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(source)?.[1] ?? [],
    ),
  );
  expect(bundled).toContain('ldapts');
  expect([...installed].filter((name) => bundled.has(name))).toEqual([]);
});

/** Whether a node of a syntax tree is a loop, or a function, whose variables are new at each call. */
const LOOP = /^(?:For(?:In|Of)?|While|DoWhile)Statement$/;
const FUNCTION = /Function|StaticBlock/;

test('no loop continues after an error with `using`, which esbuild would report again', () => {
  const found: string[] = [];
  for (const file of readdirSync(release, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.js') || file.startsWith('console')) continue;
    const tree = parse(readFileSync(join(release, file), 'utf8'), {
      ecmaVersion: 'latest',
      sourceType: 'module',
    });
    ancestor(tree, {
      VariableDeclarator(node, _, above) {
        // esbuild declares this with `var`, so in a loop it still has the value of the round before.
        if (node.id.type !== 'Identifier' || !node.id.name.startsWith('_hasError')) return;
        const own = above.slice(above.findLastIndex(({ type }) => FUNCTION.test(type)) + 1);
        const inLoop = own.slice(own.findIndex(({ type }) => LOOP.test(type)) + 1);
        const isCaught = inLoop.some(
          (one, at) => one.type === 'TryStatement' && one.handler && one.block === inLoop[at + 1],
        );
        if (inLoop.length < own.length && isCaught) found.push(`${file}: ${node.id.name}`);
      },
    });
  }
  expect(found).toEqual([]);
});

/** `{ name: local } = await import("./file.js")`, in its minified form. */
const TAKEN = /\{([^{}]+)\}=await import\("(\.{1,2}\/[^"]+)"\)/g;

test('each name that is imported from a module on demand exists', () => {
  const taken: (readonly [file: string, name: string])[] = [];
  for (const file of readdirSync(release, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.js') || file.startsWith('console')) continue;
    for (const [, names = '', from = ''] of readFileSync(join(release, file), 'utf8').matchAll(
      TAKEN,
    ))
      for (const name of names.split(','))
        taken.push([join(release, file, '..', from), name.split(':')[0] ?? '']);
  }
  expect(taken.length).toBeGreaterThan(50);
  // CommonJS packages only have a default export.
  const script = `for (const [file, name] of ${JSON.stringify(taken)})
    if (!(name in (await import(file)))) console.log(file, name);
  process.exit(0);`;
  const lacking = execFileSync(process.execPath, ['--input-type=module', '--eval', script]);
  expect(lacking.toString()).toBe('');
});

test.each([['version'], ['--help'], ['server', '--help'], ['server', '-c', 'chaos', '--help']])(
  '"strongroom %s %s" loads the command line alone',
  (...args) => {
    const folder = temporaryFolder();
    const env = { ...process.env, NODE_V8_COVERAGE: folder };
    const words = args.filter((arg) => arg !== undefined);
    execFileSync(process.execPath, [join(release, 'cli/main.js'), ...words], { env });
    // The queries that commands share with `doctor` import only `lib/`.
    // `@exodus/bytes` contributes the function that reads a byte order mark.
    const folders = ['api/doctor/queries', 'cli', 'lib'];
    expect(loadedIn(folder)).toEqual({ packages: ['@exodus/bytes', 'commander'], folders });
  },
  START_MS,
);

test(
  'a node founds a cluster without the packages that few clusters need',
  async () => {
    const environment = { NODE_V8_COVERAGE: temporaryFolder() };
    await using cluster = await TestCluster.start({ voters: 1, environment });
    expect(await cluster.node(1).stop('SIGTERM')).toBe(0);
    const { packages, folders } = loadedIn(environment.NODE_V8_COVERAGE);
    expect(folders).toContain('formats/x509');
    expect(packages).toContain('pino');
    const late = ['@redis/client', 'jose', 'ldapts', 'mongodb', 'mysql2', 'openpgp', 'pg'];
    expect(packages.filter((name) => late.includes(name))).toEqual([]);
    const acme = /engines\/acme\/(acme-engine|authority|renewal|dns)\b/;
    expect(loadedIn(environment.NODE_V8_COVERAGE, acme).folders).toEqual(['acme-engine']);
    const hosting = /plugins\/external\/(hosting-plugins|host)\b/;
    expect(loadedIn(environment.NODE_V8_COVERAGE, hosting).folders).toEqual(['hosting-plugins']);
  },
  START_MS,
);
