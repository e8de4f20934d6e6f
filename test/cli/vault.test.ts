import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { userpass } from '../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from '../api/http/http-vault.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { type VaultCommand, vaultCommandFor } from './vault-command.ts';

interface Run {
  readonly status: number;
  readonly out: string;
  readonly err: string;
  /** The output of `-format=json`. */
  readonly json: ReturnType<typeof JSON.parse>;
}

let http: HttpVault;
let command: VaultCommand;
/** Only logins write to it. */
let homeDir = '/nowhere';

beforeAll(async () => {
  http = await startHttpVault([userpass(), kv1Engine()]);
  command = await vaultCommandFor(http);
});
afterAll(async () => {
  command[Symbol.dispose]();
  await http[Symbol.asyncDispose]();
});

/** Runs a command line as in a script. A "|" separates the command from its standard input. */
async function vault(line: string, env: Readonly<Record<string, string>> = {}): Promise<Run> {
  const [words = '', stdin = ''] = line.split(' | ');
  const seen = await command.run(words, { env, homeDir, readStdin: async () => stdin });
  const isJson = /-format[= ]json/.test(words) && seen.out !== '';
  return { ...seen, json: isJson ? JSON.parse(seen.out) : undefined };
}

describe('scripts that call vault', () => {
  it('store secrets, and read one field or the whole response', async () => {
    expect(
      (await vault('kv put -mount=secret app/db user=app pin=12345678901234567890')).status,
    ).toBe(0);
    expect(await vault('kv get -field=user secret/app/db')).toMatchObject({
      status: 0,
      out: 'app',
    });
    const { json } = await vault('kv get -format=json secret/app/db');
    expect(json.data).toMatchObject({ data: { user: 'app' }, metadata: { version: 1 } });
    expect((await vault('kv get secret/app/db')).out).toMatch(
      /=+ Data =+\nKey +Value\n.*\npin +12345678901234567890\nuser +app\n/,
    );
    expect((await vault('kv patch secret/app/db user=- | ana')).status).toBe(0);
    expect((await vault('kv list -format=json secret/app')).json).toEqual(['db']);
    expect((await vault('list -format json secret/metadata')).json).toContain('app/');
    await vault('kv delete secret/app/db');
    expect((await vault('kv get -field=user secret/app/db')).status).not.toBe(0);
    const gone = await vault('kv get secret/app/db');
    expect([gone.status, gone.out]).toEqual([0, expect.not.stringContaining('= Data =')]);
    await vault('kv undelete -versions=2 secret/app/db');
    expect((await vault('read -format=json secret/data/app/db')).json.data.metadata.version).toBe(
      2,
    );
  });

  it('print lifetimes as durations for people, and as seconds for programs', async () => {
    const { out: token } = await vault('token create -ttl=90m -field=token');
    expect((await vault(`token lookup ${token}`)).out).toMatch(
      /^creation_ttl +1h30m\n(?:.*\n)*explicit_max_ttl +0s$/m,
    );
    expect((await vault(`token lookup -field=creation_ttl ${token}`)).out).toBe('5400');
  });

  it('wrap the main response, but not the lookups that precede it', async () => {
    await vault('kv put secret/app/wrapped pin=1');
    const { out: token } = await vault(
      'kv get -wrap-ttl=60 -field=wrapping_token secret/app/wrapped',
    );
    const opened = await vault(`unwrap -format=json ${token}`);
    expect(opened.json.data.data).toEqual({ pin: '1' });
  });

  it('see plain secrets as they are, without versions', async () => {
    expect((await vault('secrets enable -path=plain kv')).status).toBe(0);
    await vault('kv put plain/a user=app');
    expect((await vault('kv get plain/a')).out).toBe(
      '=== Data ====\nKey     Value\n---     -----\nuser    app\n',
    );
    expect((await vault('kv get -field=data -format=json plain/a')).json).toEqual({ user: 'app' });
  });

  it('get the failed action in the error message, and the warnings of the server', async () => {
    const refused = await vault('kv put -cas=7 secret/app/db a=b');
    expect(refused.err).toMatch(/^Error writing data to secret\/data\/app\/db: Error making API/);
    const warned = await vault('token create -policy=none');
    expect(warned.err).toBe(
      'WARNING! The following warnings were returned from Vault:\n\n  * Policy "none" does not exist\n\n',
    );
    expect((await vault('token create -policy=none -format=json')).err).toBe('');
  });

  it('get exit status 1 for a local failure, and 2 for a failure of the server', async () => {
    const of = async (line: string) => (await vault(line)).status;
    expect(await Promise.all(['kv get secret/none', 'read secret/data/none'].map(of))).toEqual([
      2, 2,
    ]);
    expect(await of('kv put secret/app/x')).toBe(1);
    expect([await of('frobnicate'), await of('kv frobnicate'), await of('kv -help')]).toEqual([
      127, 1, 0,
    ]);
    const refused = await vault('kv get secret/app/db', { VAULT_TOKEN: 'nobody' });
    expect([refused.status, refused.err]).toEqual([2, expect.stringContaining('Code: 403')]);
    // 2 would mean that the server is running, but sealed.
    const nowhere = { VAULT_ADDR: 'http://127.0.0.1:1' };
    const status = await vault('status', nowhere);
    expect([status.status, status.err]).toEqual([
      1,
      expect.stringMatching(/^Error checking seal /),
    ]);
    const read = await vault('read secret/x', nowhere);
    expect([read.status, read.err]).toEqual([
      2,
      expect.stringMatching(/^Error reading secret\/x: /),
    ]);
  });

  it.each([
    ['read', 'Not enough arguments (expected 1, got 0)'],
    ['kv get a b', 'Too many arguments (expected 1, got 2)'],
    ['ssh', 'Not enough arguments (expected 1, got 0)'],
    ['kv list', 'Not enough arguments (expected 1, got 0)'],
    ['kv put secret/app x', 'Failed to parse K=V data'],
    ['status now', 'Too many arguments (expected 0, got 1)'],
    ['token lookup -accessor', 'Not enough arguments (expected 1, got 0)'],
    ['token revoke -mode=all x', 'Cannot use "all" for -mode: use one of orphan, path'],
    ['token revoke -self -mode=orphan', 'Cannot use -self with -mode'],
    ['token revoke -accessor -mode=path x', 'Cannot use -accessor with -mode'],
    ['token revoke -self x', 'Too many arguments (expected 0, got 1)'],
    ['lease revoke -force x', 'requires also specifying -prefix'],
    ['token create -policies=default', 'has no flag -policies'],
    ['kv put -ca=0 secret/app a=b', 'has no flag -ca. Did you mean -cas?'],
    ['kv put -cas=none secret/app a=b', 'Cannot use "none" for -cas: use a whole number'],
    ['kv get -field', 'The flag -field needs a value'],
    ['operator generate-root -otp=x y', 'The flag -otp has no effect without -init or -decode'],
  ])('get the error for "%s" before any request', async (line, shown) => {
    const { status, err } = await vault(line, { VAULT_ADDR: 'http://127.0.0.1:1' });
    expect([status, err]).toEqual([1, expect.stringContaining(shown)]);
  });

  it('set the audited keys and passed headers of a mount', async () => {
    const flags = '-passthrough-request-headers=x-a -audit-non-hmac-request-keys=user';
    expect((await vault(`secrets enable -path=told ${flags} kv`)).status).toBe(0);
    const { json } = await vault('secrets list -format=json');
    expect(json['told/'].config).toMatchObject({
      passthrough_request_headers: ['x-a'],
      audit_non_hmac_request_keys: ['user'],
    });
  });

  it('create tokens, policies and mounts', async () => {
    const policy = 'path "secret/*" { capabilities = ["read"] }';
    expect(await vault(`policy write app - | ${policy}`)).toMatchObject({ status: 0 });
    expect((await vault('policy read app')).out).toBe(`${policy}\n`);
    const file = join(temporaryFolder(), 'app.hcl');
    writeFileSync(file, 'path "a" {\ncapabilities=["read"]\n}\n');
    expect((await vault(`policy fmt ${file}`)).status).toBe(0);
    expect(readFileSync(file, 'utf8')).toBe('path "a" {\n  capabilities = ["read"]\n}\n');
    const { json } = await vault('token create -policy=app -ttl=1h -format=json');
    expect(json.auth).toMatchObject({ policies: ['app', 'default'], lease_duration: 3600 });
    const token = json.auth.client_token;
    expect((await vault('token lookup -format=json', { VAULT_TOKEN: token })).json.data.id).toBe(
      token,
    );
    expect((await vault(`token revoke ${token}`)).status).toBe(0);
    expect((await vault('secrets enable -path=team/kv -version=2 kv')).status).toBe(0);
    expect((await vault('secrets list -format=json')).json['team/kv/'].options).toEqual({
      version: '2',
    });
    const wrapping = await vault('token create -wrap-ttl=60 -field=wrapping_token');
    const opened = await vault(`unwrap -format=json ${wrapping.out}`, { VAULT_TOKEN: '' });
    expect(opened.json.auth.renewable).toBeDefined();
  });

  it('lock namespaces, set their metadata, and decode an encoded root token', async () => {
    expect((await vault('namespace create shop')).status).toBe(0);
    const patched = await vault('namespace patch -custom-metadata=owner=ana -format=json shop');
    expect(patched.json.data.custom_metadata).toEqual({ owner: 'ana' });
    const { out: key } = await vault('namespace lock -field=unlock_key shop');
    expect((await vault('secrets list -namespace=shop')).status).toBe(2);
    expect((await vault(`namespace unlock -unlock-key=${key} shop`)).status).toBe(0);
    expect((await vault('secrets list -namespace=shop')).status).toBe(0);
    expect((await vault('path-help sys/mounts')).out).toContain(
      'Lists the engines of the namespace',
    );
    const otp = (await vault('operator generate-root -generate-otp')).out.trim();
    expect(otp).toMatch(/^[A-Za-z0-9]{28}$/);
    const covered = Buffer.from(Array.from(otp, (one) => one.charCodeAt(0) ^ 'x'.charCodeAt(0)));
    const decode = `operator generate-root -decode=${covered.toString('base64')} -otp=${otp}`;
    expect((await vault(decode)).out.trim()).toBe('x'.repeat(28));
  });

  it('create a token from a role, also an orphan', async () => {
    await vault('write auth/token/roles/narrow allowed_policies=app');
    const forbidden = await vault('token create -role=narrow -orphan -policy=other');
    expect([forbidden.status, forbidden.err]).toEqual([2, expect.stringContaining('other')]);
    const { json } = await vault('token create -role=narrow -orphan -policy=app -format=json');
    expect(json.auth).toMatchObject({ orphan: true, policies: ['app', 'default'] });
  });

  it('change and remove keys of a secret, also without the capability "patch"', async () => {
    await vault('kv put secret/patched a=1 b=2 c=3');
    expect((await vault('kv patch -remove-data=a secret/patched b=4')).status).toBe(0);
    const rule = 'path "secret/data/patched" { capabilities = ["read", "update"] }';
    await vault(`policy write editor - | ${rule}`);
    const { out: token } = await vault('token create -policy=editor -field=token');
    const editor = { VAULT_TOKEN: token };
    expect((await vault('kv patch -method=patch secret/patched d=5', editor)).status).toBe(2);
    expect((await vault('kv patch -remove-data=b secret/patched d=5', editor)).status).toBe(0);
    const { json } = await vault('kv get -format=json secret/patched');
    expect(json.data.data).toEqual({ c: '3', d: '5' });
  });

  it('get "no value" for a path that is a folder', async () => {
    for (const command of ['kv get', 'kv metadata get'])
      expect(await vault(`${command} secret/app/..`)).toMatchObject({
        status: 2,
        err: expect.stringMatching(
          /root of a K\/V v2 mount[^]*No value found at secret\/\w+\/app\/\.\./,
        ),
      });
  });

  it('get the fields of a response sorted by name', async () => {
    await vault('kv put secret/ordered zeta=1 alpha=2');
    expect((await vault('kv get secret/ordered')).out).toMatch(/\nalpha .*\nzeta /);
    expect((await vault('read sys/auth/token/tune')).out).toMatch(
      /^default_lease_ttl(?:.*\n)+max_lease_ttl/m,
    );
  });

  it('get an error for a delete at a path that cannot hold a secret', async () => {
    await vault('kv put secret/there a=1');
    const { status, err } = await vault('delete secret/there');
    expect([status, err]).toEqual([2, expect.stringContaining('Error deleting secret/there')]);
  });

  it('get an error for a missing snapshot before the server waits for it', async () => {
    const { status, err } = await vault('operator raft snapshot restore /nowhere.snap');
    expect([status, err]).toEqual([1, expect.stringContaining('there is no such file')]);
  });

  it('reach a namespace by the path alone', async () => {
    await vault('namespace create dev');
    await vault('secrets enable -namespace=dev -path=kv -version=2 kv');
    expect((await vault('kv put dev/kv/a x=1')).status).toBe(0);
    expect((await vault('kv get -field=x dev/kv/a')).out).toBe('1');
    expect((await vault('kv get -namespace=dev -field=x kv/a')).out).toBe('1');
    expect((await vault('kv list -format=json dev/kv')).json).toEqual(['a']);
  });

  it('name several policies, however a shell passes them', async () => {
    const users = 'auth/userpass/users';
    await vault('auth enable userpass');
    await vault(`write ${users}/one password=pw policies=a policies=b`);
    await vault(`write ${users}/two password=pw token_policies=["a","b"]`);
    for (const name of ['one', 'two']) {
      const { json } = await vault(`read -format=json ${users}/${name}`);
      expect(json.data.token_policies).toEqual(['a', 'b']);
    }
  });

  it('get a warning about an ignored field, also for an empty response', async () => {
    await vault('auth enable userpass');
    const written = await vault('write auth/userpass/users/eve password=pw team=app');
    expect(written.out).toMatch(/^Success!/);
    expect(written.err).toContain('ignored these unrecognized parameters: [team]');
  });

  it('remove custom metadata from a secret', async () => {
    await vault('kv put secret/noted a=b');
    await vault('kv metadata put -custom-metadata=x=1 -custom-metadata=y=2 secret/noted');
    await vault('kv metadata patch -remove-custom-metadata=x secret/noted');
    const { json } = await vault('kv metadata get -format=json secret/noted');
    expect(json.data.custom_metadata).toEqual({ y: '2' });
  });

  it('log in, and the next command uses the stored token', async () => {
    homeDir = temporaryFolder();
    await vault('auth enable userpass');
    await vault('write auth/userpass/users/ana password=secret policies=app');
    const login = await vault('login -method=userpass username=ana password=secret', {
      VAULT_TOKEN: '',
    });
    expect(login.status).toBe(0);
    const file = join(homeDir, '.vault-token');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const { json } = await vault('token lookup -format=json', { VAULT_TOKEN: '' });
    expect(json.data.id).toBe(readFileSync(file, 'utf8'));
    const wrong = 'login -method=userpass username=ana password=other';
    expect((await vault(wrong, { VAULT_TOKEN: '' })).status).toBe(2);
    // A login that waits for a second factor has no token to store.
    const stored = readFileSync(file, 'utf8');
    const method = await vault('write -field=method_id identity/mfa/method/totp issuer=Here');
    const rule = 'identity/mfa/login-enforcement/people';
    await vault(`write ${rule} mfa_method_ids=${method.out} auth_method_types=userpass`);
    const waits = await vault('login -method=userpass username=ana password=secret', {
      VAULT_TOKEN: '',
    });
    expect(waits).toMatchObject({ status: 0, err: expect.stringContaining('sys/mfa/validate') });
    expect(waits.out).toContain('mfa_request_id');
    expect(readFileSync(file, 'utf8')).toBe(stored);
    await vault(`delete ${rule}`);
  });
});

it('explains that a port may require TLS if it closes the connection, and that a folder is no snapshot', async () => {
  const mute = createServer((socket) => socket.once('data', () => socket.destroy()));
  await new Promise<void>((resolve) => mute.listen(0, '127.0.0.1', resolve));
  const { port } = mute.address() as { readonly port: number };
  const status = await vault('status', { VAULT_ADDR: `http://127.0.0.1:${port}` });
  expect([status.status, status.err]).toEqual([1, expect.stringContaining('use https://')]);
  mute.close();
  const restore = await vault(`operator raft snapshot restore ${temporaryFolder()}`);
  expect(restore.err).toContain('it is a folder');
});
