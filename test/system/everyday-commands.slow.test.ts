import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { compiledSources } from '../harness/compiled-once.ts';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../harness/development-node.ts';
import { oldestNode } from '../harness/oldest-node.ts';
import { loadedIn, release } from '../harness/release.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const START_MS = 120_000;
const PASSWORD = 'correct-horse-4711';
const main = join(release, 'cli/main.js');
const home = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
let node: DevelopmentNode;

function run(args: readonly string[], more = {}, program = [process.execPath, main]) {
  const target = { STRONGROOM_ADDR: node.address, STRONGROOM_INSECURE_PLAINTEXT: '1' };
  const env = { PATH: process.env['PATH'], HOME: home, STRONGROOM_TOKEN: rootToken, ...target };
  const [runtime = '', ...before] = program;
  const options = { env: { ...env, ...more }, input: 'pw', encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(runtime, [...before, ...args], options);
  return {
    status,
    // The server's own writes raise its revision between two commands.
    stdout: stdout.replace(/^revision: \d+$/m, 'revision: N'),
    stderr: stderr.replace(/strongroom why [\w-]+/, 'strongroom why ID'),
  };
}

const getPassword = (more = {}, program?: string[]) =>
  run(['kv', 'get', '--field', 'password', 'secret/db'], more, program).stdout.trim();

beforeAll(async () => {
  node = await startDevelopmentNode([main], home);
  for (const line of [
    `kv put secret/db password=${PASSWORD}`,
    'auth enable userpass',
    'write auth/userpass/users/ann password=pw',
  ])
    if (run(line.split(' ')).status !== 0) throw new Error(`Cannot run ${line}`);
}, START_MS);
afterAll(async () => {
  await node[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

test.each([
  ['kv get secret/db', 'main'],
  ['run --from secret/db -- true', 'main'],
  ['status', 'main'],
  ['login --method userpass username=ann password=-', 'main'],
  ['read secret/data/db', 'other'],
  ['token lookup', 'other'],
])(
  '"strongroom %s" loads only the bundle %s',
  (line, bundle) => {
    const folder = temporaryFolder();
    expect(run(line.split(' '), { NODE_V8_COVERAGE: folder })).toMatchObject({ status: 0 });
    const loaded = readdirSync(folder).map((file) => readFileSync(join(folder, file), 'utf8'));
    expect(loaded.join()).toContain(`everyday/${bundle}.js`);
    expect(loaded.join()).not.toMatch(/dist\/modules\//);
    expect(loadedIn(folder).folders).not.toContain('vault');
  },
  START_MS,
);

test.each([
  'kv get secret/db --format json --field password',
  'kv get secret/missing',
  'kv get --no-such-flag secret/db',
  'kv list secret/',
  'kv patch secret/missing a=b',
  'run --from secret/db -- printenv password',
  'login --method userpass username=nobody password=-',
  'auth list --format yaml',
  'list secret/metadata',
  'write -f secret/data/empty',
  'token',
  'token craete',
  'unwrap not-a-token',
  'whoami --reason -- --show-policy',
])(
  '"strongroom %s" answers like the whole program',
  (line) => {
    const whole = [process.execPath, 'src/cli/main.ts'];
    expect(run(line.split(' '))).toEqual(
      run(line.split(' '), { NODE_COMPILE_CACHE: compiledSources }, whole),
    );
  },
  START_MS,
);

test(
  'the cache of compiled code is private, holds no secret, and is replaced when it is damaged',
  () => {
    const cache = { NODE_COMPILE_CACHE: temporaryFolder() };
    expect(getPassword(cache)).toBe(PASSWORD);
    const files = readdirSync(cache.NODE_COMPILE_CACHE, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.includes('everyday-'))
      .map((name) => join(cache.NODE_COMPILE_CACHE, name));
    expect(files.length).toBeGreaterThan(0);
    const inodes = () => files.map((file) => statSync(file).ino);
    const first = inodes();
    expect(getPassword(cache)).toBe(PASSWORD);
    expect(inodes()).toEqual(first);

    const damaged = files.map((file) => {
      const bytes = readFileSync(file);
      expect(statSync(file).mode & 0o077).toBe(0);
      expect(bytes.includes(PASSWORD)).toBe(false);
      writeFileSync(file, bytes.fill(0xff, bytes.length >> 1));
      return bytes;
    });
    expect(getPassword(cache)).toBe(PASSWORD);
    expect(files.filter((file, at) => damaged[at]?.equals(readFileSync(file)))).toEqual([]);
  },
  START_MS,
);

test.each(['main.js', 'other.js'])(
  'the bundle %s is ASCII, which V8 stores with one byte for each character',
  (name) => {
    expect(
      readFileSync(join(release, 'everyday', name), 'utf8').match(/.{20}\P{ASCII}/gu),
    ).toBeNull();
  },
);

test('doctor caches its compiled code although it has findings', () => {
  const cache = { NODE_COMPILE_CACHE: temporaryFolder() };
  expect(run(['doctor'], cache).status).not.toBe(0);
  expect(readdirSync(cache.NODE_COMPILE_CACHE, { recursive: true }).join()).toContain('everyday-');
});

test('a command works without a cache', () => {
  expect(getPassword({ NODE_DISABLE_COMPILE_CACHE: '1' })).toBe(PASSWORD);
});

test.skipIf(oldestNode === undefined)(
  'a command refuses a Node that is too old, and says what to install',
  () => {
    expect(run(['read', 'secret/data/db'], {}, [oldestNode ?? '', main])).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('Install Node 24.9 or newer'),
    });
  },
);
