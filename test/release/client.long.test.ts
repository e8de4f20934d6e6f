import { execFile } from 'node:child_process';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { packClient } from '../../scripts/release/client.ts';
import { TestCluster } from '../harness/cluster.ts';
import { oldestNode } from '../harness/oldest-node.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const project = mkdtempSync(join(tmpdir(), 'client-project-'));
const installed = join(project, 'node_modules/strongroom-client');
let archive: string;

async function run(
  cwd: string,
  [program = '', ...args]: readonly string[],
  variables = {},
): Promise<string> {
  const { stdout } = await promisify(execFile)(program, args, {
    cwd,
    env: { ...process.env, ...variables },
  });
  return stdout;
}

beforeAll(async () => {
  archive = await packClient(project);
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  await run(project, [
    'npm',
    'install',
    '--offline',
    '--no-audit',
    '--no-update-notifier',
    archive,
  ]);
});
afterAll(() => rmSync(project, { recursive: true }));

const PROGRAM = `
import { connect, hasCode } from 'strongroom-client';
import { openSecrets } from 'strongroom-client/functions';

async function main() {
  const client = await connect();
  const { version } = await client.kv.put('team/db', { user: 'app' });
  const names: readonly string[] = (await client.call('kv.list', { mount: 'secret', path: 'team' })).names;
  const late = await client.kv.put('team/db', {}, { cas: version + 1 }).catch((error) => error);
  const copies = client.copies();
  const { data } = await copies.get('team/db');
  const secrets = openSecrets({ token: process.env['STRONGROOM_TOKEN'] });
  const fields = await secrets.get('secret/data/team/db');
  console.log(JSON.stringify([names, hasCode(late, 'kv.check-and-set-mismatch'), data, fields]));
  for await (const _ of client.watch({ mount: 'secret', path: 'team' })) break;
  await copies.close();
  await client.close();
}
void main();
`;

test('the package has less than 1 MB unpacked, no dependencies, and only scripts, types and texts', () => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  expect(basename(archive)).toBe(`strongroom-client-${version}.tgz`);
  const files = readdirSync(installed, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  expect(files.reduce((sum, file) => sum + statSync(file).size, 0)).toBeLessThan(1_000_000);
  expect(files.filter((file) => !/(?:\.(?:js|d\.ts|json|md|txt)|LICENSE)$/.test(file))).toEqual([]);
  expect(files.filter((file) => file.slice(installed.length).includes('chaos'))).toEqual([]);
  expect(JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))).not.toHaveProperty(
    'dependencies',
  );
  const licences = readFileSync(join(installed, 'LICENSES.txt'), 'utf8');
  expect(licences).toMatch(/^@grpc\/grpc-js .*\s+Apache License/m);
  expect(licences.match(/^protobufjs \d/gm)).toHaveLength(1);
});

test('a typed program and the samples of the manual compile, and mistakes do not', async () => {
  const mistakes = `import { connect } from 'strongroom-client';
    await using client = await connect({});
    // @ts-expect-error
    await client.call('kv.gett', {});
    // @ts-expect-error
    await client.call('kv.get', { version: 'one' });
    // @ts-expect-error
    (await client.call('kv.get', {})).revision = 1;`;
  const manual = ['clients', 'functions']
    .map((name) => readFileSync(`docs/guides/delivery/${name}.md`, 'utf8'))
    .join('\n');
  const samples = [...manual.matchAll(/```js\n([\s\S]*?)```/g)].map(([, code = '']) => code);
  const files = [PROGRAM, mistakes, ...samples].map((code, at) => {
    writeFileSync(join(project, `typed-${at}.ts`), code);
    return `typed-${at}.ts`;
  });
  symlinkSync(resolve('node_modules/@types'), join(project, 'node_modules/@types'));
  const compilerOptions = { target: 'es2022', module: 'nodenext', strict: true, noEmit: true };
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  const printed = run(project, [resolve('node_modules/.bin/tsc')]).catch(
    ({ stdout }) => `Failed: ${stdout}`,
  );
  expect(await printed).toBe('');
});

test.skipIf(oldestNode === undefined)(
  'a program runs with the usual variables: installed, and bundled where no package.json is',
  async () => {
    await using cluster = await TestCluster.start({ voters: 1 });
    const variables = {
      STRONGROOM_ADDR: cluster.addresses.join(),
      STRONGROOM_CACERT: cluster.caFile,
      STRONGROOM_TOKEN: cluster.rootToken,
    };
    const bare = temporaryFolder();
    for (const [folder, file, format] of [
      [project, 'main.js', 'esm'],
      [bare, 'main.mjs', 'esm'],
      [bare, 'main.cjs', 'cjs'],
    ] as const) {
      const { warnings } = await build({
        stdin: { contents: PROGRAM, loader: 'ts', resolveDir: project },
        bundle: folder === bare,
        platform: 'node',
        format,
        outfile: join(folder, file),
      });
      expect(warnings).toEqual([]);
      // The bundles may read nothing outside their folder but the CA.
      const readable = [folder, cluster.caFile].map((path) => `--allow-fs-read=${path}`);
      const printed = await run(
        folder,
        [process.execPath, '--permission', ...readable, file],
        variables,
      );
      expect(JSON.parse(printed)).toEqual([['db'], true, { user: 'app' }, { user: 'app' }]);
      expect(await run(folder, [oldestNode ?? '', file], variables)).toBe(printed);
    }
  },
);

test('a checkout in another folder, with another umask, packs the same bytes', async () => {
  const copy = temporaryFolder();
  const sources = [
    'src',
    'scripts',
    'proto',
    'LICENSE',
    'package.json',
    'tsconfig.json',
    'tsconfig.build.json',
  ];
  for (const path of sources) cpSync(path, join(copy, path), { recursive: true });
  symlinkSync(resolve('node_modules'), join(copy, 'node_modules'));
  const script =
    "process.umask(0o077); await (await import('./scripts/release/client.ts')).packClient('out')";
  await run(copy, [process.execPath, '--input-type=module', '-e', script]);
  expect(readFileSync(join(copy, 'out', basename(archive))).equals(readFileSync(archive))).toBe(
    true,
  );
});
