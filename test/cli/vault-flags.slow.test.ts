import { generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { CliIo } from '../../src/cli/index.ts';
import type { Flag } from '../../src/cli/input/flag.ts';
import { vaultCommands } from '../../src/cli/vault-compat/commands.ts';
import { connection, printed } from '../../src/cli/vault-compat/flags.ts';
import { runVault } from '../../src/cli/vault-compat/run-vault.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { testIdentity } from '../harness/tls.ts';

// Every flag of `vault` must have a visible effect: in the request to the server, in the output or a stored
// file, or in a refusal that names it. The commands and flags come from the table, so new ones are tested
// automatically.

/** It answers all requests alike, so that two runs only differ by their flags. */
const server = createServer(answerAll);

function answerAll(request: IncomingMessage, response: ServerResponse): void {
  const body: Buffer[] = [];
  request.on('data', (part: Buffer) => body.push(part));
  request.on('end', () => {
    const { method = '', url = '', headers } = request;
    const { connection: _, ...sentHeaders } = headers;
    requests.push(
      `${method} ${url} ${JSON.stringify(sentHeaders)} ${Buffer.concat(body).toString()}`,
    );
    const [, mount] = /^\/v1\/sys\/internal\/ui\/mounts\/([^/]+)/.exec(url) ?? [];
    const isWrapped = (headers['x-vault-wrap-ttl'] ?? '') !== '';
    // A log continues as long as somebody reads it.
    if (headers['goes-on'] !== undefined) return void response.write('a line\n');
    if (url === '/v1/moved') response.writeHead(307, { location: '/v1/there' });
    const answer = { ...ANSWER, ...authAt(url), ...listAt(url) };
    if (mount !== undefined) answer.data = { ...answer.data, path: `${mount}/` };
    response.end(JSON.stringify(isWrapped ? WRAPPED : answer));
  });
}

const WRAPPED = { wrap_info: { token: 'opens-it-once', ttl: 60, creation_time: 'now' } };
const KNOWN = { id: 'i', timestamp_installed: 'then', custom_metadata: { of: 'ana' } };
const { publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const NODE = { hostname: 'h', api_address: 'a', cluster_address: 'c', version: '1' };
// biome-ignore format: rows of values
const ANSWER = {
  request_id: 'r', lease_id: '', lease_duration: 0, renewable: false, warnings: null,
  sealed: false, initialized: true, t: 3, n: 5, progress: 0, required: 3, complete: false,
  nonce: 'n', started: true, policies: ['default'], keys: ['k'], keys_base64: ['k'],
  root_token: 'root', help: 'helps', recovery_keys: ['k'], recovery_keys_base64: ['k'],
  data: {
    public_key: publicKey.export({ type: 'spki', format: 'pem' }),
    keys: ['a'], key_info: { a: KNOWN }, path: 'secret/', options: { version: '2' },
    data: { k: 'v', x: 'here' }, metadata: { version: 7 }, versions: { 7: { version: 7 } },
    policy: 'path "a" {}', capabilities: ['read'], x: 'there', nodes: [NODE],
    detailed: [{ name: 'kv', type: 'secret', version: 'v1', deprecation_status: 'supported' }],
    config: { servers: [{ node_id: 'a', address: 'a:1', leader: true, voter: true }] },
  },
};
const authAt = (url: string) =>
  url.startsWith('/v1/auth/') && !url.includes('lookup')
    ? { auth: { client_token: 't', policies: ['p'], lease_duration: 9, renewable: true } }
    : {};
/** Mounts are listed by their path. */
const listAt = (url: string) =>
  /^\/v1\/sys\/(?:mounts|auth|audit)$/.test(url)
    ? { data: { 'a/': { type: 'kv', accessor: 'kv_1', uuid: 'u', options: { a: 'b' } } } as never }
    : {};

let address = '';
let requests: string[] = [];
const homeDir = mkdtempSync(join(tmpdir(), 'strongroom-flags-'));
const file = join(homeDir, 'any.txt');

beforeAll(async () => {
  const { ca: certificate } = await testIdentity();
  Object.assign(ANSWER.data, {
    certificate,
    ca_chain: [certificate],
    mapping: { a: 'k' },
    enabled: true,
    csr: 'c',
  });
  writeFileSync(file, 'path "a" {}\n');
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.close();
  rmSync(homeDir, { recursive: true });
});

interface Run {
  readonly status: number;
  readonly out: string;
  readonly err: string;
  readonly requests: readonly string[];
  /** The stored token, which the next command would use. */
  readonly storedToken: string | undefined;
}

async function vault(...args: readonly string[]): Promise<Run> {
  const seen = { out: '', err: '' };
  const stopping = new AbortController();
  requests = [];
  const io: Partial<CliIo> = {
    out: (text) => {
      seen.out += text;
      if (text === 'a line\n') stopping.abort(new Error('SIGINT'));
    },
    outBytes: async (chunk) => void (seen.out += Buffer.from(chunk).toString('latin1')),
    err: (text) => void (seen.err += text),
    env: { VAULT_ADDR: address },
    homeDir,
    isTerminal: false,
    readStdin: () => Promise.resolve('typed'),
    askHidden: () => Promise.resolve('typed'),
    askHiddenText: () => Promise.resolve('typed'),
    signal: stopping.signal,
  };
  const status = await runVault(args, io as CliIo);
  const tokenFile = join(homeDir, '.vault-token');
  const storedToken = existsSync(tokenFile) ? readFileSync(tokenFile, 'utf8') : undefined;
  rmSync(tokenFile, { force: true });
  return { status, ...seen, requests, storedToken };
}

const words = [...vaultCommands].filter(
  // Commands that start servers and sessions have tests of their own. Absent commands have no flags.
  ([name, { isAbsent }]) =>
    isAbsent !== true &&
    // `beside-vault` has a real snapshot for it.
    name !== 'operator raft snapshot inspect' &&
    !['server', 'agent', 'agent generate-config', 'proxy', 'ssh'].includes(name),
);

/** Arguments of commands that don't accept any path. */
const VALUES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'transit import': { '<path>': 'transit/keys/a', '<key>': 'a2V5' },
  'transit import-version': { '<path>': 'transit/keys/a', '<key>': 'a2V5' },
};

/** Possible arguments of a command: with the optional ones, and without. */
function argumentsOf(name: string): readonly (readonly string[])[] {
  const args = vaultCommands.get(name)?.args ?? [];
  const path = name.endsWith('save') ? '-' : file;
  const fitting: Readonly<Record<string, string>> = {
    '<file>': path,
    '[data...]': 'k=v',
    ...VALUES[name],
  };
  const values = args.map((arg) => fitting[arg] ?? 'a/b');
  const needed = values.filter((_, at) => args[at]?.startsWith('<'));
  return needed.length === values.length ? [values] : [values, needed];
}

function typed(name: string, { takes = 'text', choices }: Flag): string {
  const value = {
    switch: 'true',
    count: '4',
    duration: '90s',
    list: name,
    text: name.endsWith('-time') ? '2026-01' : name,
    pairs: `${name}=y`,
  }[takes];
  // The first value is the default.
  const other = name === 'format' ? 'json' : choices?.at(-1);
  return `-${name}=${name.includes('pgp-key') ? file : (other ?? value)}`;
}

/** Flags that a command requires. */
const NEEDED: Readonly<Record<string, readonly string[]>> = {
  'kv undelete': ['-versions=1'],
  'kv destroy': ['-versions=1'],
  'kv rollback': ['-version=1'],
  'token renew': ['-increment=60'],
};

/** Whether a flag has no visible effect, with any arguments. */
async function isDropped(name: string, flag: string, beside: readonly string[] = []) {
  for (const args of argumentsOf(name)) {
    const call = [...name.split(' '), ...(NEEDED[name] ?? []), ...beside];
    const without = await vault(...call, ...args);
    const withIt = await vault(...call, flag, ...args);
    const isRefused = withIt.status === 1 && withIt.requests.length === 0;
    if (beside.length > 0 && isRefused) return false;
    if (JSON.stringify(without) !== JSON.stringify(withIt)) return false;
  }
  return true;
}

/** Pairs of flags of which the first includes the second. */
const IMPLIED: Readonly<Record<string, string>> = {
  'lease revoke -force': '-sync',
  'login -token-only': '-no-store',
};

/** Flags without an effect on this server's responses. */
const UNSEEN: Readonly<Record<string, RegExp>> = {
  // They print no response, but Vault accepts the flag.
  'kv delete': /field/,
  'namespace unlock': /format/,
  'operator raft snapshot save': /format/,
  'operator raft snapshot restore': /format/,
  // `vault-pki.test.ts` has real CAs for them.
  'pki list-intermediates': /_/,
  'pki health-check': /return-indicator|health-config/,
};

describe.each(words)('vault %s', (name, word) => {
  const own = Object.entries(word.flags).filter(
    ([flag, { refused }]) => refused === undefined && !UNSEEN[name]?.test(flag),
  );

  it('gives each flag an effect', async () => {
    const plain = argumentsOf(name).map((args) =>
      vault(...name.split(' '), ...(NEEDED[name] ?? []), ...args),
    );
    expect((await Promise.all(plain)).map(({ status }) => status)).toContain(0);
    for (const [flag, meaning] of own)
      expect([flag, await isDropped(name, typed(flag, meaning))]).toEqual([flag, false]);
  });

  it('never lets one flag cancel another silently', async () => {
    const saying = own.filter(([flag]) => !(flag in printed));
    for (const [first, of] of saying) {
      for (const [second, meaning] of saying) {
        if (first === second || IMPLIED[`${name} -${first}`] === `-${second}`) continue;
        const isLost = await isDropped(name, typed(second, meaning), [typed(first, of)]);
        expect([first, second, isLost]).toEqual([first, second, false]);
      }
    }
  });

  it('refuses unknown and unsupported flags by name', async () => {
    const refused = Object.keys(word.flags).filter(
      (flag) => word.flags[flag]?.refused !== undefined,
    );
    for (const flag of [...refused, 'no-such-flag']) {
      const run = await vault(...name.split(' '), `-${flag}=1`, ...(argumentsOf(name)[0] ?? []));
      expect(run).toMatchObject({ status: 1, err: expect.stringContaining(flag), requests: [] });
    }
  });
});

describe('the flags of all vault commands', () => {
  const remote = words
    .filter(([, { isLocal }]) => isLocal !== true)
    .map(([name]) => [name, [...name.split(' '), ...(NEEDED[name] ?? [])]] as const);

  it.each(remote)(
    'make "%s" print its request instead of sending it',
    async (name, call) => {
      const [args = []] = argumentsOf(name);
      const curl = await vault(...call, '-output-curl-string', ...args);
      expect(curl).toMatchObject({ status: 0, out: expect.stringMatching(/^curl .*\/v1\/.*\n$/) });
      const policy = await vault(...call, '-output-policy', ...args);
      expect(policy).toMatchObject({ status: 0, out: expect.stringMatching(/^path "/) });
      const made = [...curl.requests, ...policy.requests].filter((one) => !one.startsWith('GET '));
      expect(made).toEqual([]);
      // Only the first policy has to load the code of a server, which takes a while.
    },
    60_000,
  );

  it.each(remote.filter(([name]) => !/snapshot|monitor/.test(name)))(
    'make "%s" wrap its response',
    async (name, call) => {
      const run = await vault(...call, '-wrap-ttl=60', ...(argumentsOf(name)[0] ?? []));
      // A user's own login is unwrapped at once.
      const expected = name === 'login' ? 'You are now authenticated' : 'opens-it-once';
      expect(run).toMatchObject({ status: 0, out: expect.stringContaining(expected) });
    },
  );

  it('each have an effect on the request', async () => {
    const testedBelow = [
      'tls-server-name',
      'tls-skip-verify',
      'disable-redirects',
      'non-interactive',
    ];
    for (const [flag, meaning] of Object.entries(connection)) {
      if (testedBelow.includes(flag)) continue;
      expect([flag, await isDropped('read', typed(flag, meaning))]).toEqual([flag, false]);
    }
  });

  it('decide whether redirects are followed', async () => {
    expect((await vault('read', 'moved')).requests.join()).toContain('/v1/there');
    const stayed = await vault('read', '-disable-redirects', 'moved');
    expect(stayed).toMatchObject({ status: 2, err: expect.stringContaining('/v1/there') });
  });

  it('decide whether the user is asked', async () => {
    expect((await vault('login')).storedToken).toBe('typed');
    expect((await vault('login', '-non-interactive')).status).toBe(1);
  });

  it('decide which server certificates are trusted', async () => {
    const { ca, certificate, privateKey } = await testIdentity(['vault.example:1']);
    const secure = createSecureServer({ cert: certificate, key: privateKey }, answerAll);
    await new Promise<void>((resolve) => secure.listen(0, '127.0.0.1', resolve));
    const at = `-address=https://127.0.0.1:${(secure.address() as AddressInfo).port}`;
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'ca.pem'), ca);
    const statuses = [];
    for (const flags of [
      [],
      ['-tls-skip-verify'],
      [`-ca-cert=${join(folder, 'ca.pem')}`],
      [`-ca-cert=${join(folder, 'ca.pem')}`, '-tls-server-name=vault.example'],
      [`-ca-path=${folder}`, '-tls-server-name=vault.example'],
    ])
      statuses.push((await vault('read', at, ...flags, 'a')).status);
    secure.close();
    expect(statuses).toEqual([2, 0, 2, 0, 0]);
  });
});

describe('shell completion', () => {
  const completed = async (line: string) => {
    let out = '';
    const io = { env: { COMP_LINE: line }, out: (text: string) => void (out += text) };
    expect(await runVault(['vault', '', ''], io as unknown as CliIo)).toBe(0);
    return out.split('\n');
  };

  it('lists the matching commands and flags', async () => {
    expect(await completed('vault kv me')).toEqual(['metadata']);
    expect(await completed('vault kv metadata p')).toEqual(['patch', 'put']);
    expect(await completed('vault kv patch -rem')).toEqual(['-remove-data']);
    expect(await completed('vault plu')).toEqual(['plugin']);
    // Unsupported commands aren't offered.
    expect(await completed('vault plugin ru')).toEqual(['']);
  });
});

it('sends the whole snapshot to the leader after a redirect', async () => {
  const follower = createServer((request, response) => {
    request.resume();
    response.writeHead(307, { location: `${address}${request.url}` }).end();
  });
  await new Promise<void>((resolve) => follower.listen(0, '127.0.0.1', resolve));
  const at = `-address=http://127.0.0.1:${(follower.address() as AddressInfo).port}`;
  const run = await vault('operator', 'raft', 'snapshot', 'restore', at, file);
  follower.close();
  expect(run).toMatchObject({ status: 0, err: '' });
  expect(run.requests).toEqual([expect.stringContaining('path "a" {}')]);
});

it.each(['secrets', 'auth'])(
  '"%s enable" takes -plugin-name only for the type "plugin"',
  async (group) => {
    const { requests } = await vault(group, 'enable', '-plugin-name=theirs', 'plugin');
    expect(requests).toEqual([expect.stringMatching(/^POST \S+\/theirs .*"type":"theirs"/)]);
    expect(await vault(group, 'enable', '-plugin-name=theirs', 'kv')).toMatchObject({
      status: 1,
      err: expect.stringContaining('-plugin-name'),
      requests: [],
    });
  },
);

it('ends a log quietly with Ctrl-C', async () => {
  const { status, out, err } = await vault('monitor', '-header=goes-on=1');
  expect([status, out, err]).toEqual([0, 'a line\n', '']);
});

it('suggests the nearest command or flag after a typo', async () => {
  expect((await vault('token', 'create', '-role=')).err).toContain('The role is empty');
  expect((await vault('kv', 'ptu', 'secret/a')).err).toContain('Did you mean "kv put"?');
  expect((await vault('token', 'create', '-policies=a')).err).toContain('Did you mean -policy?');
  expect((await vault('plugin', 'runtime', 'list')).err).toContain(
    '"vault plugin runtime" is not supported',
  );
});
