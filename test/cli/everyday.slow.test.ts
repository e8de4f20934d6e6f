import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePortRow } from '../../src/cli/local-cluster/index.ts';
import { type CliSession, startCliSession } from '../harness/cli-session.ts';

const timeout = 120_000;
const home = mkdtempSync(join(tmpdir(), 'strongroom-everyday-'));
const tokenFile = join(home, '.strongroom-token');
const data = { password: 'first' };
let s: CliSession;
/** An address at which no node is running. */
let down: string;

beforeAll(async () => {
  s = await startCliSession(home);
  // A development node stores its token for `vault`.
  rmSync(join(home, '.vault-token'));
  down = `127.0.0.1:${await freePortRow(1)}`;
  await s.http('POST sys/mounts/old', { type: 'kv', options: { version: '1' } });
  for (const path of ['shop/staging/db', 'twin', 'twin/db', 'spare'])
    await s.http(`POST secret/data/${path}`, { data });
  await s.http('POST old/shop/db', data);
}, timeout);
afterEach(() => rmSync(tokenFile, { force: true }));
afterAll(async () => {
  await s?.[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

describe('a command for one secret', { timeout }, () => {
  it.each([
    'get secret/shop',
    'get secret/shop/',
    'get old/shop',
    'patch secret/shop a=b',
    'rollback secret/shop',
    'delete secret/shop',
    'delete old/shop',
    'delete secret/shop --versions 1',
    'undelete secret/shop --versions 1',
    'destroy secret/shop --versions 1',
    'metadata get secret/shop',
    'metadata patch secret/shop --max-versions 2',
    'metadata delete secret/shop',
  ])('says that it was given a folder: kv %s', async (line) => {
    const { status, out, err } = await s.run(`kv ${line}`);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(/ (\w+\/shop) is a folder, not a secret\n.*\n.*"strongroom kv list \1"/);
  });

  const filtered = `path "secret/metadata/*" {
    capabilities = ["list"]
    list_scan_response_keys_filter_path = "granted/{{ .key }}"
  }`;
  it.each([
    ['may not list', ''],
    ['sees nothing in', filtered],
  ])('does not reveal a folder that the caller %s', async (_, more) => {
    const rule = 'path "secret/data/*" { capabilities = ["read", "delete"] }';
    const token = await s.login('blind', `${rule}\n${more}`);
    for (const verb of ['get', 'delete']) {
      const answer = async (name: string) =>
        JSON.stringify(
          await s.run(`kv ${verb} secret/${name}`, { STRONGROOM_TOKEN: token }),
        ).replaceAll(name, 'NAME');
      expect(await answer('shop')).toBe(await answer('void'));
    }
  });

  it('never deletes a secret that has the name of the typed folder', async () => {
    for (const verb of ['delete', 'destroy --versions 1', 'metadata delete']) {
      const { status, err } = await s.run(`kv ${verb} secret/twin/`);
      expect(err).toContain('Nothing was deleted: secret/twin/ names a folder');
      expect(status).toBe(1);
    }
    expect((await s.http('GET secret/data/twin')).data['data']).toEqual(data);
  });

  it('warns that it writes beside the typed folder', async () => {
    expect((await s.run('kv put secret/new/ a=b')).err).toContain('writes the secret secret/new,');
  });

  it('says whether there was something to delete', async () => {
    expect((await s.run('kv delete secret/spare')).out).toBe('Deleted\n');
    expect((await s.run('kv metadata delete secret/spare')).out).toBe(
      'Removed with all versions\n',
    );
    for (const line of ['delete secret/spare', 'metadata delete secret/spare', 'delete old/spare'])
      expect(await s.run(`kv ${line}`)).toMatchObject({
        status: 0,
        out: expect.stringMatching(/^Nothing was deleted: there is no secret at \w+\/spare\n$/),
      });
    expect((await s.run('kv destroy secret/spare --versions 1')).err).toContain('no such secret');
  });

  it('behaves like Vault after "vault"', async () => {
    for (const path of ['secret/shop/staging/', 'old/shop'])
      expect(await s.run(`vault kv delete ${path}`)).toMatchObject({
        status: 0,
        out: expect.stringContaining('Success! Data deleted (if it existed)'),
      });
    expect((await s.run('vault kv get secret/shop')).err).toBe(
      'No value found at secret/data/shop\n',
    );
  });

  it('shows the author of each version', async () => {
    const token = await s.login('wilma', 'path "secret/*" { capabilities = ["update"] }');
    await s.http('POST secret/data/twin/db', { data }, token);
    expect((await s.run('kv metadata get secret/twin/db')).out).toMatch(
      /Author\n[^]*^2 .* wilma$/m,
    );
  });
});

describe('whoami and logout', { timeout }, () => {
  const stored = { STRONGROOM_TOKEN: '' };
  const store = (token: string) => writeFileSync(tokenFile, token, { mode: 0o600 });
  const isValid = (token: string) =>
    s.http('GET auth/token/lookup-self', undefined, token).then(
      () => true,
      () => false,
    );
  const login = () => s.login('lena', 'path "secret/*" { capabilities = ["read"] }');

  it('show a login without its token, and end it', async () => {
    const token = await login();
    store(token);
    const { out } = await s.run('whoami', stored);
    expect(out).toMatch(/^name +lena$/m);
    expect(out).toMatch(/^policies .*lena/m);
    expect(out).toContain(tokenFile);
    expect(out + (await s.run('whoami --format json', stored)).out).not.toContain(token);
    expect((await s.run('logout --show-policy', stored)).out).toContain('revoke-self');
    expect((await s.run('logout', stored)).out).toContain('Logged out: revoked the token');
    expect([existsSync(tokenFile), await isValid(token)]).toEqual([false, false]);
    expect(await s.run('logout', stored)).toMatchObject({ status: 0, out: 'No token is stored\n' });
    expect((await s.run('whoami', stored)).err).toContain('strongroom login');
    store(token);
    expect((await s.run('logout', stored)).out).toContain(
      'not revoked, because it is not accepted',
    );
  });

  it('end a login in a namespace', async () => {
    await s.http('POST sys/namespaces/team');
    await s.http('POST team/sys/auth/userpass', { type: 'userpass' });
    await s.http('POST team/auth/userpass/users/tom', { password: 'right' });
    const { auth } = await s.http('POST team/auth/userpass/login/tom', { password: 'right' });
    store(auth.client_token);
    expect((await s.run('whoami --namespace team', stored)).out).toMatch(/^namespace +team$/m);
    expect((await s.run('logout --namespace team', stored)).out).toContain('revoked the token');
    const lookup = s.http('GET team/auth/token/lookup-self', undefined, auth.client_token);
    await expect(lookup).rejects.toThrow('403');
  });

  it('revoke neither a root token nor the token in the variable', async () => {
    const token = await login();
    store('root');
    const { out, err } = await s.run('logout', { STRONGROOM_TOKEN: token });
    expect(out).toContain('not revoked, because it is not from a login');
    expect(err).toContain('unset STRONGROOM_TOKEN');
    expect([await isValid('root'), await isValid(token)]).toEqual([true, true]);
  });

  it('keep the token while it cannot be revoked, unless told otherwise', async () => {
    store(await login());
    const offline = { ...stored, STRONGROOM_ADDR: down, STRONGROOM_TIMEOUT: '1s' };
    expect(await s.run('logout', offline)).toMatchObject({
      status: 4,
      err: expect.stringContaining('Still logged in'),
    });
    await s.run('logout --no-revoke --show-policy', offline);
    expect(existsSync(tokenFile)).toBe(true);
    expect((await s.run('logout --no-revoke', offline)).status).toBe(0);
    expect(existsSync(tokenFile)).toBe(false);
  });
});

describe('strongroom vault', { timeout }, () => {
  const get = 'vault kv get -field=password secret/twin';

  it('uses the settings of strongroom, and skips a node that is down', async () => {
    const { out } = await s.run(get, { STRONGROOM_ADDR: `${down},${s.address}` });
    expect(out).toBe('first');
  });

  it("sends the token of a login to its cluster's members, and to no other server", async () => {
    const sent: unknown[] = [];
    const other = createServer(({ headers }, response) => {
      sent.push(headers['x-vault-token']);
      response.writeHead(403).end('{"errors":["permission denied"]}');
    }).listen(0, '127.0.0.1');
    await once(other, 'listening');
    onTestFinished(() => void other.close());
    const elsewhere = `127.0.0.1:${(other.address() as AddressInfo).port}`;
    // Like a load balancer, this address is not that of a member.
    const balancer = s.address.replace('127.0.0.1', '[::ffff:127.0.0.1]');
    const at = (address: string) => ({
      STRONGROOM_TOKEN: '',
      STRONGROOM_ADDR: address,
      VAULT_ADDR: `http://${address}`,
      TOKEN: 'root',
    });
    onTestFinished(() => rmSync(join(home, '.vault-token'), { force: true }));
    for (const [login, read] of [
      ['login env:TOKEN', 'read secret/data/twin'],
      ['vault login root', get],
    ] as const) {
      expect(await s.run(login, at(balancer))).toMatchObject({ status: 0 });
      expect(await s.run(read, at(s.address))).toMatchObject({ status: 0 });
    }
    await s.run('read secret/data/twin', at(elsewhere));
    expect((await s.run('vault read a/b', at(elsewhere))).err).toContain('from another cluster');
    expect(sent).toEqual([undefined, undefined]);
  });

  it("prefers Vault's variables, and keeps the token of strongroom from their server", async () => {
    expect((await s.run(get, { VAULT_TOKEN: 'wrong' })).err).toContain('permission denied');
    const address = `http://${s.address}`;
    expect((await s.run(get, { VAULT_ADDR: address })).err).toContain('Code: 403');
    expect((await s.run(`${get} -address=${address}`)).err).toContain('Code: 403');
    expect((await s.run('vault print token', { VAULT_ADDR: address })).out).toBe('\n');
    const { out } = await s.run('vault read -output-curl-string sys/mounts');
    expect(out).toContain('$(strongroom print token)');
  });
});

it('who-can says who needs approval', { timeout }, async () => {
  const control = `control_group = { factor "leads" {
    controlled_capabilities = ["update"]
    identity { group_names = ["leads"] } } }`;
  const rule = (more: string) =>
    `path "secret/data/bank" {\ncapabilities = ["read", "update"]\n${more}\n}`;
  await s.login('asks', rule(control));
  await s.login('strict', rule(`required_parameters = ["data"]\n${control}`));
  await s.login('free', rule(''));
  const { out } = await s.run('who-can update secret/bank');
  expect(out).toMatch(/^policy +asks .*; needs approval$/m);
  expect(out).toMatch(/^policy +strict .*; needs approval$/m);
  expect(out).toMatch(/^token .*asks .*; needs approval$/m);
  expect(out).toMatch(/^policy +free +1 +free$/m);
  expect((await s.run('who-can read secret/bank')).out).not.toContain('approval');
});

it('hints for approvals name only what works', { timeout }, async () => {
  const control = 'control_group = { factor "leads" { identity { group_names = ["leads"] } } }';
  const rule = (path: string) =>
    `path "${path}" {\ncapabilities = ["read", "update", "sudo"]\n${control}\n}\n`;
  const as = {
    STRONGROOM_TOKEN: await s.login('keeper', rule('sys/seal/*') + rule('sys/storage/*')),
  };
  for (const line of ['operator slot add two --kind shamir', 'approval ask sys/seal/slots/two why'])
    expect((await s.run(line, as)).err).toContain('--reason');
  for (const line of ['operator snapshot save -', 'approval ask sys/storage/raft/snapshot why']) {
    const { err } = await s.run(line, as);
    expect(err).toContain('use a token that needs');
    expect(err).not.toContain('--reason');
  }
});

it('auth lockout is refused for logins that have none', { timeout }, async () => {
  await s.http('POST sys/auth/jwt', { type: 'jwt' });
  for (const line of ['jwt', 'jwt --failures 0', 'jwt --failures 3', 'token']) {
    const { status, err } = await s.run(`auth lockout ${line}`);
    expect([status, err]).toEqual([2, expect.stringContaining('has no user lockout')]);
  }
  expect((await s.run('auth lockout jwt --never')).out).toContain('has no user lockout');
  await s.http('POST sys/auth/people', { type: 'userpass' });
  expect((await s.run('auth lockout people')).out).toBe('Lockout of people/ set\n');
});
