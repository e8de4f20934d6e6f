import { mkdtempSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { afterAll, assert, beforeAll, describe, expect, it } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { hasLease, leaseIn, renewLease } from '../../../src/delivery/agent/reads/renew-lease.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { freePort } from '../../harness/free-port.ts';
import { AgentGround, newText, startAgent, type TestAgent } from './agent-ground.ts';

let ground: AgentGround;
beforeAll(async () => {
  const folder = new AccountFolder(mkdtempSync(join(tmpdir(), 'strongroom-accounts-')));
  ground = await AgentGround.start([accounts(folder, 3_600_000)]);
  await ground.write('sys/mounts/accounts', { type: 'accounts' });
  await ground.write('sys/policies/acl/accounts', {
    policy: 'path "accounts/*" { capabilities = ["read"] }',
  });
});
afterAll(() => ground[Symbol.asyncDispose]());

interface Shown {
  readonly status: number;
  readonly cache: unknown;
  readonly body: ReturnType<typeof JSON.parse>;
}

/** Sends a request to an agent's socket or port, like a program on the same machine. */
async function ask(
  at: string | number,
  line: string,
  headers: Readonly<Record<string, string>> = {},
  body = '',
): Promise<Shown> {
  const [method = '', path = ''] = line.split(' ');
  return await new Promise((resolve, reject) => {
    const to = typeof at === 'string' ? { socketPath: at } : { host: '127.0.0.1', port: at };
    const asked = request({ ...to, method, path, headers }, (answer) => {
      const { statusCode = 0, headers: shown } = answer;
      json(answer).then(
        (found) => resolve({ status: statusCode, cache: shown['x-cache'], body: found as never }),
        () => resolve({ status: statusCode, cache: shown['x-cache'], body: undefined }),
      );
    });
    asked.on('error', reject);
    asked.end(body);
  });
}

async function proxy(
  more = 'api_proxy { use_auto_auth_token = true }\ncache {}',
  listener = '',
): Promise<{ readonly socket: string; readonly agent: TestAgent; readonly token: string }> {
  const { folder, login } = await ground.role();
  const socket = join(folder, 's');
  const agent = startAgent(
    folder,
    `${login}\n${more}\nlistener "unix" { address = "${socket}" ${listener} }`,
  );
  const token = await newText(join(folder, 'token'));
  return { socket, agent, token };
}

describe('a proxy', () => {
  it('answers a program that closes its sending side, and takes no other method for LIST', async () => {
    await ground.put('half', { value: 'a' });
    const { socket } = await proxy();
    const heard = (line: string) =>
      text(connect(socket).end(`${line} HTTP/1.1\r\nHost: a\r\n\r\n`));
    expect(await heard('GET /v1/secret/data/half')).toContain('{"value":"a"}');
    expect(await heard('LIST /v1/secret/metadata')).toMatch(/^HTTP/);
    expect(await heard('LINK /v1/secret/metadata')).toBe('');
  });

  it('adds its own token to requests without one, and never reveals it', async () => {
    await ground.put('proxied', { value: 'a' });
    const { socket, token } = await proxy();
    const got = await ask(socket, 'GET /v1/secret/data/proxied');
    expect(got).toMatchObject({ status: 200, body: { data: { data: { value: 'a' } } } });
    const self = await ask(socket, 'GET /v1/auth/token/lookup-self');
    expect(self.body.data.policies).toContain('app');
    expect(JSON.stringify(self.body)).not.toContain(token);
    const wrong = await ask(socket, 'GET /v1/secret/data/proxied', { 'x-vault-token': 'wrong' });
    expect(wrong.status).toBe(403);
  });

  it('accepts the verb LIST, and many requests over one connection', async () => {
    await ground.put('listed/one', { value: 'a' });
    const { socket } = await proxy();
    const line = 'LIST /v1/secret/metadata/listed';
    for (let times = 0; times < 3; times++)
      expect((await ask(socket, line)).body.data.keys).toEqual(['one']);
    const written = JSON.stringify({ data: { value: 'LIST / HTTP/1.1' } });
    const chunked = { 'transfer-encoding': 'chunked' };
    expect((await ask(socket, 'POST /v1/secret/data/listed/two', chunked, written)).status).toBe(
      200,
    );
    expect((await ask(socket, line)).body.data.keys).toEqual(['one', 'two']);
  });

  it('answers from its cache until the secret changes, and writers read their own writes', async () => {
    await ground.put('cached', { value: 1 });
    const { socket } = await proxy();
    const read = () => ask(socket, 'GET /v1/secret/data/cached');
    await read();
    let hits = 0;
    while (hits < 3) if ((await read()).cache === 'HIT') hits++;
    const body = JSON.stringify({ data: { value: 2 } });
    await ask(socket, 'POST /v1/secret/data/cached', {}, body);
    expect((await read()).body.data.data.value).toBe(2);
    await ground.put('cached', { value: 3 });
    let seen = await read();
    while (seen.body.data.data.value !== 3) seen = await read();
    expect(seen.body.data.data.value).toBe(3);
  });

  it('answers with a lease from its cache until that or the token of the program is revoked', async () => {
    const { socket } = await proxy('cache {}');
    const { json: made } = await ground.vault.ask('POST auth/token/create', {
      policies: ['accounts'],
    });
    const token = String(made.auth.client_token);
    const read = () => ask(socket, 'GET /v1/accounts/creds/shared', { 'x-vault-token': token });
    const first = await read();
    expect((await read()).body.lease_id).toBe(first.body.lease_id);
    await ground.write('sys/leases/revoke', { lease_id: first.body.lease_id });
    await expect.poll(async () => (await read()).body.lease_id).not.toBe(first.body.lease_id);
    await ground.write('auth/token/revoke', { token });
    await expect.poll(async () => (await read()).status).toBe(403);
  });

  it('answers with the lease of its previous token only while it cannot get a new one', async () => {
    const { folder, login } = await ground.role();
    const socket = join(folder, 's');
    const file = join(folder, 'given-token');
    const giveToken = async () => {
      const { json: made } = await ground.vault.ask('POST auth/token/create', {
        policies: ['accounts'],
      });
      writeFileSync(file, made.auth.client_token);
    };
    await giveToken();
    const fromFile = login
      .replace('"approle"', '"token_file"')
      .replace(/role_id_file_path.*"/, `token_file_path = "${file}"`);
    startAgent(
      folder,
      `${fromFile}\napi_proxy { use_auto_auth_token = true }\ncache {}\nlistener "unix" { address = "${socket}" }`,
    );
    const token = await newText(join(folder, 'token'));
    const account = async () =>
      (await ask(socket, 'GET /v1/accounts/creds/app')).body.data.username;
    const first = await account();
    await giveToken();
    await newText(join(folder, 'token'), token);
    ground.vault.vault.set.sealed = true;
    try {
      expect(await account()).toBe(first);
    } finally {
      ground.vault.vault.set.sealed = false;
    }
    expect(await account()).not.toBe(first);
  });

  it.each([
    ['team/accounts/creds/app', undefined],
    ['accounts/creds/app', 'team'],
  ])('finds and renews the lease of %s in its namespace', async (path, namespace) => {
    await ground.vault.ask('POST sys/namespaces/team', {});
    await ground.vault.ask('POST team/sys/mounts/accounts', { type: 'accounts' });
    const { address, identity, vault } = ground.vault;
    using http = new VaultHttp({ addresses: [`https://${address}`], ca: identity.ca });
    const asked = { path, namespace, token: vault.rootToken };
    const lease = leaseIn((await http.send({ method: 'GET', ...asked })).body, asked);
    assert(lease !== undefined);
    expect(await hasLease(http, lease, {})).toBe(true);
    expect(await renewLease(http, lease)).toEqual({ ttlMs: 3_600_000, isRenewable: true });
  });

  it('passes on the whole TTL of a renewed lease, although its token expires sooner', async () => {
    const { socket } = await proxy('cache {}');
    const limits = { policies: ['accounts'], explicit_max_ttl: '10m' };
    const { json: made } = await ground.vault.ask('POST auth/token/create', limits);
    const headers = { 'x-vault-token': made.auth.client_token };
    const { lease_id } = (await ask(socket, 'GET /v1/accounts/creds/app', headers)).body;
    const { body } = await ask(
      socket,
      'PUT /v1/sys/leases/renew',
      headers,
      JSON.stringify({ lease_id }),
    );
    expect(body).toMatchObject({ lease_duration: 3_600, warnings: null });
  });

  it('reports to the vault which program got which version from its cache', async () => {
    await ground.put('known', { value: 1 });
    const { socket } = await proxy();
    const read = (consumer: string) =>
      ask(socket, 'GET /v1/secret/data/known', { 'x-strongroom-consumer': consumer });
    await read('first');
    while ((await read('second')).cache !== 'HIT');
    const { audit } = ground.vault.vault;
    const shown = () => audit.some(({ fields }) => fields['operation'] === 'drift.report');
    await expect.poll(shown).toBe(true);
  });

  it('never serves a single-use answer to a second client', async () => {
    await ground.put('wrapped', { value: 1 });
    const { socket } = await proxy();
    const wrap = { 'x-vault-wrap-ttl': '60s' };
    const read = async () =>
      (await ask(socket, 'GET /v1/secret/data/wrapped', wrap)).body.wrap_info.token;
    const tokens = await Promise.all([read(), read(), read()]);
    expect(new Set([...tokens, await read()]).size).toBe(4);
  });

  it('lends its token to programs, and not to what a web page can send', async () => {
    const port = await freePort();
    const { token } = await proxy(`api_proxy { use_auto_auth_token = true }
      listener "tcp" { address = "127.0.0.1:${port}" tls_disable = true allowed_hosts = ["agent.example.org"] }`);
    const statusWith = async (headers: Readonly<Record<string, string>>) =>
      (await ask(port, 'GET /v1/auth/token/lookup-self', headers)).status;
    for (const host of [
      '127.0.0.1',
      '[::1]',
      'localhost',
      'agent',
      'a.b.svc',
      'a.local.',
      'Agent.example.org',
    ])
      expect(await statusWith({ host: `${host}:${port}` })).toBe(200);
    expect((await fetch(`http://127.0.0.1:${port}/v1/auth/token/lookup-self`)).status).toBe(200);
    for (const headers of [
      { host: `page.example:${port}`, 'x-vault-request': 'true' },
      { host: '127.0.0.1.page.example' },
      { origin: 'https://page.example' },
      { 'sec-fetch-site': 'cross-site' },
      { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0' },
    ]) {
      expect(await statusWith(headers)).toBe(403);
      expect((await ask(port, 'POST /agent/v1/cache-clear', headers, '{}')).status).toBe(403);
    }
    expect(await statusWith({ host: 'other.example', 'x-vault-token': token })).toBe(200);
  });

  it('requires the header that browsers cannot set if configured to, also for its own paths', async () => {
    const more = 'require_request_header = true agent_api { enable_quit = true }';
    const { socket, agent } = await proxy('api_proxy { use_auto_auth_token = "force" }', more);
    for (const line of ['GET /v1/secret/data/x', 'POST /agent/v1/quit'])
      expect((await ask(socket, line)).status).toBe(412);
    const header = { 'x-vault-request': 'true' };
    // The agent's own token is used, even if the request contains another one.
    const self = await ask(socket, 'GET /v1/auth/token/lookup-self', {
      ...header,
      'x-vault-token': 'x',
    });
    expect(self.status).toBe(200);
    expect((await ask(socket, 'POST /proxy/v1/quit', header)).status).toBe(200);
    expect(await agent.ended).toBe(0);
  });

  it('redirects browsers to the console of the vault', async () => {
    const { socket } = await proxy('', 'require_request_header = true');
    const led = async (path: string) =>
      await new Promise<readonly unknown[]>((resolve, reject) => {
        const asked = request({ socketPath: socket, path }, (answer) => {
          text(answer).then((said) => resolve([answer.headers.location, said]), reject);
        });
        asked.on('error', reject).end();
      });
    const vault = `https://${ground.vault.address}`;
    for (const [path, page] of [
      ['/', '/ui/'],
      ['/ui', '/ui'],
      ['/ui/secret/secret/db?version=3', '/ui/secret/secret/db?version=3'],
    ] as const)
      expect(await led(path)).toEqual([
        `${vault}${page}`,
        expect.stringContaining(`${vault}${page}`),
      ]);
  });

  it('reports the size limit of a request, also for one that clears its cache', async () => {
    const { socket } = await proxy();
    const clear = (value: string) =>
      ask(
        socket,
        'POST /agent/v1/cache-clear',
        {},
        JSON.stringify({ type: 'request_path', value }),
      );
    expect((await clear(`/v1/${'x'.repeat(8 * 1024)}`)).status).toBe(200);
    const refused = {
      status: 413,
      body: { errors: ['The request exceeds the limit of 16384 bytes'] },
    };
    expect(await clear('x'.repeat(16 * 1024))).toMatchObject(refused);
  });

  it('serves a copy during an outage of the vault, for as long as the secret allows', async () => {
    await ground.put('away', { value: 'kept' });
    const { socket } = await proxy();
    const read = () => ask(socket, 'GET /v1/secret/data/away');
    expect((await read()).status).toBe(200);
    ground.vault.vault.set.sealed = true;
    try {
      const away = await read();
      expect(away).toMatchObject({ status: 200, body: { data: { data: { value: 'kept' } } } });
      expect((await ask(socket, 'GET /v1/secret/data/never-read')).status).toBe(503);
    } finally {
      ground.vault.vault.set.sealed = false;
    }
  });
});
