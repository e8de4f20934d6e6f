import { chmodSync, copyFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { PLUGIN_FILE } from '../../../chaos/index.ts';
import { hasBubblewrap } from '../../harness/requirements.ts';
import { BUILD_MS, hasGo, type PluginNode, startPluginNode } from './plugin-node.ts';

let node: PluginNode;
const send: PluginNode['send'] = (...request) => node.send(...request);
const ok: PluginNode['ok'] = (...request) => node.ok(...request);
const accountOf = ({ data }: { readonly data: Readonly<Record<string, unknown>> }) =>
  node.server.accounts.get(String(data['username']));

beforeAll(async () => {
  if (!hasGo) return;
  node = await startPluginNode();
  await node.register('secret', 'notes');
  await node.register('auth', 'words');
  await node.register('database', 'accounts');
}, BUILD_MS);
afterAll(async () => {
  if (hasGo) await node[Symbol.asyncDispose]();
});

async function mountEngine(path: string, type = 'notes'): Promise<void> {
  await ok(`POST sys/mounts/${path}`, { type });
  await ok(`POST ${path}/config`, node.server.settings);
}

function refusing(method: string): void {
  node.server.refuses = (one) => one === method;
  onTestFinished(() => {
    node.server.refuses = undefined;
  });
}

describe.runIf(hasGo)('the catalogue', () => {
  it.each([
    ['secret/x', { sha256: '0'.repeat(64) }, 'differs from the registered one'],
    ['secret/x', { sha256: 'abc' }, '64 hexadecimal digits'],
    ['secret/x', { command: 'absent' }, 'is missing in plugins.folder'],
    ['secret/x', { command: `../plugins/${PLUGIN_FILE}` }, 'the name of a file'],
    ['secret/x', { env: ['LD_PRELOAD=x'] }, 'plugins.allowEnv does not list LD_PRELOAD'],
    ['secret/x', { version: 'latest' }, 'semantic version'],
    ['secret/x', { oci_image: 'x' }, 'a plug-in is a file'],
    ['secret/kv', {}, 'built in'],
    ['auth/userpass', {}, 'built in'],
    ['database/postgresql-database-plugin', {}, 'built in'],
    ['other/x', {}, 'auth, secret or database'],
  ])('refuses to register %s with %o', async (path, fields, why) => {
    const request = { sha256: node.sha256, command: PLUGIN_FILE, ...fields };
    const refusal = await send(`PUT sys/plugins/catalog/${path}`, request);
    expect([refusal.status, refusal.errors]).toEqual([400, [expect.stringContaining(why)]]);
  });

  it('refuses a link that leads out of the folder', async () => {
    copyFileSync(join(node.folder, PLUGIN_FILE), join(node.home, 'outside'));
    symlinkSync(join(node.home, 'outside'), join(node.folder, 'link'));
    await expect(node.register('secret', 'x', { command: 'link' })).rejects.toThrow('leads out');
  });

  it('refuses a file that any user could replace', async () => {
    const file = join(node.folder, 'shared');
    copyFileSync(join(node.folder, PLUGIN_FILE), file);
    const register = () => node.register('secret', 'x', { command: 'shared' });
    chmodSync(file, 0o757);
    await expect(register()).rejects.toThrow('chmod o-w');
    chmodSync(file, 0o755);
    chmodSync(node.folder, 0o757);
    onTestFinished(() => chmodSync(node.folder, 0o755));
    await expect(register()).rejects.toThrow('chmod o-w');
  });

  it('needs sudo to register a plug-in, and refuses it in a namespace', async () => {
    const token = await node.tokenWith(
      'no-sudo',
      'path "sys/plugins/*" { capabilities = ["update"] }',
    );
    const request = { sha256: node.sha256, command: PLUGIN_FILE };
    expect((await send('PUT sys/plugins/catalog/secret/x', request, token)).status).toBe(403);
    await ok('POST sys/namespaces/tenant', {});
    expect((await send('PUT tenant/sys/plugins/catalog/secret/x', request)).status).toBe(400);
    const mounting = await send('POST tenant/sys/mounts/x', { type: 'notes' });
    expect(mounting.text).toContain('plugins.inNamespaces');
  });

  it('mounts the newest version, and runs another after the mount was tuned', async () => {
    for (const version of ['1.9.0', 'v1.10.0', 'v1.10.0-rc1'])
      await node.register('secret', 'versioned', { version });
    await mountEngine('versioned', 'versioned');
    const mount = await ok('GET sys/mounts/versioned');
    expect(mount.data['running_sha256']).toBe(node.sha256);
    expect(mount.data).toMatchObject({ type: 'versioned', plugin_version: 'v1.10.0' });
    const before = await ok('GET versioned/self');
    await ok('POST sys/mounts/versioned/tune', { plugin_version: 'v1.9.0' });
    await ok('DELETE sys/plugins/catalog/secret/versioned?version=v1.10.0');
    expect((await ok('GET versioned/self')).data['started']).not.toBe(before.data['started']);
    const read = (version: string) =>
      send(`GET sys/plugins/catalog/secret/versioned?version=${version}`);
    expect((await read('v1.10.0')).status).toBe(404);
    expect((await read('v1.9.0')).data).toMatchObject({
      sha256: node.sha256,
      builtin: false,
      args: ['secret'],
    });
    await ok('DELETE sys/plugins/catalog/secret/versioned?version=v1.9.0');
    expect((await send('GET versioned/self')).text).toContain('it is not in the catalogue');
  });

  it('reloads the new version of a mount that got no request since it was tuned', async () => {
    await node.register('secret', 'idle', { version: 'v1.0.0' });
    await mountEngine('idle', 'idle');
    await node.register('secret', 'idle', { version: 'v2.0.0' });
    await ok('POST sys/mounts/idle/tune', { plugin_version: 'v2.0.0' });
    await ok('DELETE sys/plugins/catalog/secret/idle?version=v1.0.0');
    await ok('PUT sys/plugins/reload/backend', { plugin: 'idle' });
    expect((await ok('GET sys/plugins/status')).text).not.toContain('idle');
    expect((await ok('GET sys/mounts/idle')).data['running_plugin_version']).toBe('v2.0.0');
  });

  it.each(['secret', 'unknown'])(
    'reloads at sys/plugins/reload/%s/NAME, with sudo',
    async (kind) => {
      await mountEngine(`reloaded-${kind}`);
      const started = async () => (await ok(`GET reloaded-${kind}/self`)).data['started'];
      const path = `sys/plugins/reload/${kind}/notes`;
      const reload = async (...capabilities: string[]) => {
        const policy = JSON.stringify({ path: { [path]: { capabilities } } });
        return send(`PUT ${path}`, { scope: 'global' }, await node.tokenWith('reload', policy));
      };
      const before = await started();
      expect((await reload('update')).status).toBe(403);
      expect((await reload('update', 'sudo')).data).toEqual({ reload_id: '' });
      expect(await started()).not.toBe(before);
    },
  );

  it('lets "vault plugin reload -type" work with a policy for only that path', async () => {
    const path = { 'sys/plugins/reload/secret/notes': { capabilities: ['update', 'sudo'] } };
    const token = await node.tokenWith('reload-typed', JSON.stringify({ path }));
    const reload = async (flags: string) =>
      (await node.run(`vault plugin reload ${flags}`, token)).status;
    expect(await reload('-type=secret -plugin=notes')).toBe(0);
    expect(await reload('-type=auth -plugin=notes')).toBe(2);
    expect(await reload('-type=secret -mounts=one')).toBe(1);
  });

  it('verifies the checksum at each start', async () => {
    const file = join(node.folder, 'changing');
    copyFileSync(join(node.folder, PLUGIN_FILE), file);
    await node.register('secret', 'changing', { command: 'changing' });
    await mountEngine('changing', 'changing');
    writeFileSync(`${file}.new`, '#!/bin/sh\n', { mode: 0o755 });
    renameSync(`${file}.new`, file);
    await send('GET changing/fault/crash');
    const next = async () => (await send('GET changing/self')).text;
    await expect.poll(next).toContain('differs from the registered one');
  });

  it('says so if a program is no plug-in of the registered type', async () => {
    await node.register('secret', 'mistaken', { args: ['auth'] });
    await ok('POST sys/mounts/mistaken', { type: 'mistaken' });
    expect((await send('GET mistaken/x')).text).toContain('it has the wrong type');
    await node.register('secret', 'mistaken', { args: ['database'] });
    expect((await send('GET mistaken/x')).text).toContain('registered with the right type');
    await ok('DELETE sys/mounts/mistaken');
  });

  it('goes from a file to a credential in three commands', async () => {
    const { url, username, password } = node.server.settings;
    const lines = [
      `plugin register secret ${PLUGIN_FILE} --sha256 ${node.sha256} --mount first`,
      `write first/config url=${url} username=${username} password=${password}`,
      'read first/creds/1h',
    ];
    let last = '';
    for (const line of lines) {
      const run = await node.run(line);
      expect(run).toMatchObject({ status: 0 });
      last = run.out;
    }
    expect(node.server.accounts.has(/account-\w+/.exec(last)?.[0] ?? '')).toBe(true);
    expect((await node.run('plugin list')).out).toMatch(/^words +auth/m);
    expect((await node.run('secrets list')).out).toMatch(/^first\/ +accounts/m);
  });

  it('has the commands of Vault', async () => {
    const vault = async (line: string) => {
      const run = await node.run(`vault ${line}`);
      expect(run).toMatchObject({ status: 0 });
      return run.out;
    };
    await vault(
      `plugin register -sha256=${node.sha256} -command=${PLUGIN_FILE} -version=v2.0.0 secret theirs`,
    );
    expect(await vault('plugin list secret')).toMatch(/^theirs +v2.0.0/m);
    expect(await vault('plugin info -version=v2.0.0 secret theirs')).toContain(node.sha256);
    await vault('secrets enable -path=theirs -plugin-name=theirs -plugin-version=v2.0.0 plugin');
    const before = await vault('read -field=started theirs/self');
    await vault('plugin reload -type=secret -plugin=theirs');
    expect(await vault('read -field=started theirs/self')).not.toBe(before);
    expect(await vault('path-help theirs')).toContain('Notes and accounts.');
    await vault('plugin deregister -version=v2.0.0 secret theirs');
    expect(await vault('plugin list')).not.toContain('theirs');
  });
});

describe.runIf(hasGo)('a secrets engine', () => {
  it('stores, lists and deletes in its own mount only', async () => {
    await mountEngine('one');
    await mountEngine('team/two');
    await ok('POST one/notes/a/b', { n: 1 });
    await ok('POST one/notes/c', { text: 'c' });
    expect((await ok('GET one/notes/a/b')).data).toEqual({ n: 1 });
    expect((await ok('LIST one/notes')).data['keys']).toEqual(expect.arrayContaining(['a/', 'c']));
    expect((await ok('GET one/notes/a/?list=true')).data).toEqual({ keys: ['b'] });
    expect((await send('GET team/two/notes/c')).status).toBe(404);
    expect((await send('DELETE one/notes/a/b')).status).toBe(204);
    expect((await send('LIST one/notes/a')).status).toBe(404);
    expect((await send('GET one/unknown')).status).toBe(404);
    expect((await send('DELETE one/config')).status).toBe(405);
    await expect.poll(async () => (await send('GET one/notes/periodic')).status).toBe(200);
    await ok('DELETE sys/mounts/one');
    await ok('POST sys/mounts/one', { type: 'notes' });
    expect((await send('GET one/notes/c')).status).toBe(404);
  });

  it('is subject to policies: create and update, sudo, and parameters', async () => {
    await mountEngine('ruled');
    const token = await node.tokenWith(
      'ruled',
      `path "ruled/notes/new" { capabilities = ["create"] }
       path "ruled/notes/old" { capabilities = ["update"] }
       path "ruled/admin" { capabilities = ["read"] }
       path "ruled/notes/some" { capabilities = ["create", "update"]
         allowed_parameters = { "colour" = ["red"] } }`,
    );
    const status = async (line: string, body?: object) => (await send(line, body, token)).status;
    expect(await status('POST ruled/notes/new', { a: 1 })).toBe(204);
    expect(await status('POST ruled/notes/new', { a: 2 })).toBe(403);
    expect(await status('POST ruled/notes/old', { a: 1 })).toBe(403);
    expect(await status('GET ruled/notes/new')).toBe(403);
    expect(await status('GET ruled/admin')).toBe(403);
    expect(await status('POST ruled/notes/some', { colour: 'red' })).toBe(204);
    for (const body of [{ colour: 'blue' }, { colour: 'red', Colour: 'blue' }, { path: 'x' }])
      expect(await status('POST ruled/notes/some', body)).toBe(403);
    const sudo = await node.tokenWith(
      'sudo',
      'path "ruled/admin" { capabilities = ["read", "sudo"] }',
    );
    await ok('GET ruled/admin', undefined, sudo);
  });

  it('serves only its open paths without a token', async () => {
    await mountEngine('open');
    expect((await ok('GET open/public/hello', undefined, '')).data).toEqual({ hello: 'world' });
    expect((await send('GET open/self', undefined, '')).status).toBe(403);
    // This path is among the open ones, but also needs sudo.
    expect((await send('GET open/public/admin', undefined, '')).status).toBe(403);
  });

  it('gets neither the environment of the node, nor a token, nor the entities of others', async () => {
    await mountEngine('blind');
    const other = await ok('POST identity/entity', { name: 'other' });
    const { data } = await ok(`GET blind/self?entity=${String(other.data['id'])}`);
    expect(JSON.stringify(data['env'])).not.toMatch(/CANARY|HOME=/);
    expect(data).toMatchObject({ token: expect.stringMatching(/^[\da-f]{64}$/), entity: '' });
  });

  it.runIf(hasBubblewrap())('does not see the files of the node', async () => {
    await mountEngine('boxed');
    const sees = async (file: string) =>
      (await ok(`GET boxed/self?file=${file}`)).data['sees_file'];
    writeFileSync(join(node.folder, 'neighbour'), '');
    expect(await sees(join(node.folder, PLUGIN_FILE))).toBe(true);
    expect(await sees(join(node.folder, 'neighbour'))).toBe(false);
    expect(await sees(process.cwd())).toBe(false);
  });

  it('leaves no field, path or error text in the audit log', async () => {
    await mountEngine('audited');
    await ok('POST audited/notes/canary-path', { 'canary-name': 'canary-value' });
    await ok('GET audited/notes/canary-path');
    const refusal = await send('GET audited/fault/refuse?word=canary-word');
    expect([refusal.status, refusal.errors]).toEqual([400, ['canary-word is not allowed']]);
    expect(node.auditLog()).toContain('plugin.write');
    expect(node.auditLog()).not.toContain('canary');
  });

  it('starts if its SDK puts the socket into the temporary folder', async () => {
    await node.register('secret', 'older', { args: ['older', 'secret'] });
    await mountEngine('older', 'older');
    expect((await ok('GET older/public/hello')).data).toEqual({ hello: 'world' });
  });

  it('chooses the status of its errors', async () => {
    await mountEngine('coded');
    const statuses = [];
    for (const status of [409, 412, 429, 503, 200])
      statuses.push((await send(`GET coded/fault/status?status=${status}`)).status);
    expect(statuses).toEqual([409, 412, 429, 503, 500]);
  });

  it('chooses the TTL and the data of a renewal', async () => {
    await mountEngine('renewing');
    const { lease_id } = await ok('GET renewing/creds/1h');
    const data = { ttl: '10m', password: 'canary-renewed' };
    await ok('POST renewing/notes/renewal', data);
    const renew = (more = {}) => ok('PUT sys/leases/renew', { lease_id, ...more });
    expect(await renew()).toMatchObject({ lease_duration: 600, data, warnings: null });
    expect((await renew({ increment: '2h' })).lease_duration).toBe(7200);
    expect(node.auditLog()).not.toContain(data.password);
    await ok('PUT sys/leases/revoke', { lease_id, sync: true });
  });

  it('has its leases renewed, and revoked by request, by time, with their token and with the mount', async () => {
    await mountEngine('leasing');
    const first = await ok('GET leasing/creds/1h');
    expect(first.lease_duration).toBe(3600);
    expect(accountOf(first)?.password).toBe(first.data['password']);
    const renew = (increment: string) =>
      ok('PUT sys/leases/renew', { lease_id: first.lease_id, increment });
    expect((await renew('2h')).lease_duration).toBe(7200);
    expect((await renew('9h')).lease_duration).toBeLessThanOrEqual(3 * 3600);
    await ok('PUT sys/leases/revoke', { lease_id: first.lease_id, sync: true });
    expect(accountOf(first)).toBeUndefined();
    const token = await node.tokenWith('leasing', 'path "leasing/*" { capabilities = ["read"] }');
    const ending = [
      await ok('GET leasing/creds/1s'),
      await ok('GET leasing/creds/1h', undefined, token),
    ];
    await ok('POST auth/token/revoke', { token });
    await expect.poll(() => ending.map(accountOf)).toEqual([undefined, undefined]);
    const last = await ok('GET leasing/creds/1h');
    await ok('DELETE sys/mounts/leasing');
    expect(accountOf(last)).toBeUndefined();
  });

  it('still revokes a lease that was refused when its mount was removed', async () => {
    await mountEngine('left');
    const issued = await ok('GET left/creds/1h');
    refusing('DELETE');
    await ok('DELETE sys/mounts/left');
    expect(accountOf(issued)).toBeDefined();
    node.server.refuses = undefined;
    await expect.poll(() => accountOf(issued)).toBeUndefined();
  });

  it('takes back a secret that is over the lease quota, and still serves other requests', async () => {
    await mountEngine('limited');
    await ok('POST sys/quotas/lease-count/limited', { path: 'limited/', max_leases: 1 });
    await ok('GET limited/creds/1h');
    await expect.poll(async () => (await send('GET limited/creds/1h')).status).toBe(429);
    const before = node.server.accounts.size;
    expect((await send('GET limited/creds/1h')).status).toBe(429);
    expect(node.server.accounts.size).toBe(before);
    await ok('POST limited/notes/a', { a: 1 });
  });

  it.each([
    ['token', 'a token outside a login'],
    ['wrap', 'has to be wrapped'],
    ['huge', 'more than 4194304 bytes'],
  ])('cannot return a response of the kind "%s"', async (fault, why) => {
    await mountEngine(`odd-${fault}`);
    const refusal = await send(`GET odd-${fault}/fault/${fault}`);
    expect([refusal.status, refusal.errors]).toEqual([500, [expect.stringContaining(why)]]);
    await ok(`GET odd-${fault}/self`);
  });

  it('can return a page, which a browser does not run', async () => {
    await mountEngine('pages');
    const { status, text, headers } = await ok('GET pages/fault/page');
    expect([status, text, headers.get('content-security-policy')]).toEqual([
      202,
      '<p>hello</p>',
      'sandbox',
    ]);
  });
});

describe.runIf(hasGo)('an auth method', () => {
  const enable = (path: string, allowed = '') =>
    ok(`POST sys/auth/${path}`, {
      type: 'words',
      options: { allowed_policies: allowed },
      config: { max_lease_ttl: '2h' },
    });
  const login = (path: string) => send(`POST auth/${path}/login/ada`, { word: 'right' }, '');

  it('issues a token with an entity and groups, and checks its renewals', async () => {
    await enable('staff', 'team-*');
    await ok('POST auth/staff/people/ada', {
      word: 'right',
      policies: ['team-a'],
      groups: ['ops'],
    });
    const group = await ok('POST identity/group', {
      name: 'ops',
      type: 'external',
      policies: ['of-group'],
    });
    const accessor = (await ok('GET sys/auth/staff')).data['accessor'];
    await ok('POST identity/group-alias', {
      name: 'ops',
      mount_accessor: accessor,
      canonical_id: group.data['id'],
    });
    const { auth } = await login('staff');
    expect(auth).toMatchObject({
      policies: ['default', 'of-group', 'team-a'],
      metadata: { from: '127.0.0.1' },
      lease_duration: 3600,
    });
    expect(auth.client_token).not.toBe('chosen-by-the-plug-in');
    await mountEngine('who');
    await ok('PUT sys/policies/acl/team-a', {
      policy: 'path "who/self" { capabilities = ["read"] }',
    });
    expect((await ok('GET who/self', undefined, auth.client_token)).data['entity']).toMatch(
      /^entity/,
    );
    const renew = () => send('POST auth/token/renew-self', {}, auth.client_token);
    expect((await renew()).status).toBe(200);
    await ok('DELETE auth/staff/people/ada');
    expect((await renew()).status).toBe(400);
    await ok('DELETE sys/auth/staff');
    expect((await send('GET auth/token/lookup-self', undefined, auth.client_token)).status).toBe(
      403,
    );
  });

  it('changes the lifetimes and its own data at a renewal, or asks for a retry', async () => {
    await enable('fresh');
    const put = (more = {}) => ok('POST auth/fresh/people/ada', { word: 'right', ...more });
    await put({ max_ttl: 1200 });
    const { auth } = await login('fresh');
    const renew = (body = {}) => send('POST auth/token/renew-self', body, auth.client_token);
    expect((await renew()).auth['lease_duration']).toBe(600);
    expect((await renew({ increment: '1h' })).auth['lease_duration']).toBeLessThanOrEqual(1200);
    await put({ status: 429 });
    expect(await renew()).toMatchObject({
      status: 429,
      errors: ['The auth method is busy; retry later'],
    });
    await put({ refresh: '++' });
    expect([(await renew()).status, (await renew()).status]).toEqual([200, 400]);
  });

  it('serves "login", which runs from the bundle of the everyday commands', async () => {
    await enable('typed');
    // The command sends to PATH/login, and this plug-in takes the name from the end of the path.
    await ok('POST auth/typed/people/login', { word: 'right' });
    const line = 'login --method words --path typed/login word=right';
    expect(await node.run(line)).toMatchObject({
      status: 0,
      out: expect.stringContaining('Logged in'),
    });
  });

  it('does not say why a login is refused, and needs a token for its other paths', async () => {
    await enable('quiet');
    await ok('POST auth/quiet/people/ada', { word: 'right' });
    const refusal = await send('POST auth/quiet/login/ada', { word: 'canary', role: 'canary' }, '');
    expect(refusal.errors).toEqual(['the login is refused']);
    expect(node.auditLog()).toContain('auth/quiet/login');
    expect(node.auditLog()).not.toContain('canary');
    expect((await ok('GET auth/quiet/greeting', undefined, '')).data).toEqual({ hello: 'anybody' });
    expect((await send('POST auth/quiet/people/eve', { word: 'x' }, '')).status).toBe(403);
  });

  it('cannot grant more than its mount allows', async () => {
    await enable('capped');
    await ok('POST auth/capped/people/ada', { word: 'right', policies: ['admin'], period: 86_400 });
    const refusal = await login('capped');
    expect([refusal.status, refusal.errors]).toEqual([
      403,
      [expect.stringContaining('allowed_policies')],
    ]);
    await ok('POST sys/auth/capped/tune', { options: { allowed_policies: '*' } });
    expect((await login('capped')).auth).toMatchObject({
      policies: ['admin', 'default'],
      lease_duration: 7200,
    });
    await ok('POST auth/capped/people/ada', { word: 'right', policies: [' Root'] });
    expect((await login('capped')).text).toContain('cannot issue a root token');
  });
});

describe.runIf(hasGo)('a database plug-in', () => {
  async function connect(mount: string, more: object = {}): Promise<void> {
    node.server.add(mount, 'first');
    await ok(`POST sys/mounts/${mount}`, { type: 'database' });
    await ok(`POST ${mount}/config/db`, {
      plugin_name: 'accounts',
      url: node.server.settings.url,
      username: mount,
      password: 'first',
      allowed_roles: '*',
      ...more,
    });
    await ok(`POST ${mount}/roles/app`, {
      db_name: 'db',
      creation_statements: '["a","b"]',
      default_ttl: '1h',
    });
  }
  const passwordOf = (name: string) => node.server.accounts.get(name)?.password;

  it('creates, renews and revokes logins, with settings that only it knows', async () => {
    await connect('dynamic', { prefix: 'canary-' });
    await ok('POST dynamic/config/db', { allowed_roles: 'app' });
    const login = await ok('GET dynamic/creds/app');
    expect(login.data['username']).toMatch(/^canary-app-/);
    expect(accountOf(login)).toMatchObject({
      password: login.data['password'],
      statements: '["a","b"]',
    });
    const endMs = () => Date.parse(accountOf(login)?.until ?? '');
    const before = endMs();
    await ok('PUT sys/leases/renew', { lease_id: login.lease_id, increment: '3h' });
    expect(endMs() - before).toBeGreaterThanOrEqual(7_200_000);
    expect((await ok('GET dynamic/config/db')).text).not.toMatch(/canary|first/);
    await ok('DELETE dynamic/config/db');
    await ok('PUT sys/leases/revoke', { lease_id: login.lease_id, sync: true });
    expect(accountOf(login)).toBeUndefined();
  });

  it('gives an export the settings that only it knows, with the consent of the custodians', async () => {
    await connect('leaving', { prefix: 'canary-' });
    const { data } = await ok('POST sys/export/consent', {
      path: 'leaving',
      to: 'archive',
      recipient: 'age1',
    });
    await ok(`POST sys/export/consent/${String(data['id'])}`, { share: node.share }, '');
    const part = await ok(
      `GET sys/export/protected?consent=${String(data['id'])}&at=leaving&item=config/db`,
    );
    expect(part.data['fields']).toMatchObject({
      prefix: 'canary-',
      url: node.server.settings.url,
      password: 'first',
    });
  });

  it('tests a connection before it is stored, and says what the plug-in found', async () => {
    await expect(connect('wrong', { password: 'other' })).rejects.toThrow('wrong login');
    await expect(connect('no-url', { url: '' })).rejects.toThrow('url is missing');
    await expect(connect('skip', { skip_static_role_import_rotation: true })).rejects.toThrow(
      'not supported',
    );
    await expect(connect('absent', { plugin_name: 'absent' })).rejects.toThrow(
      'not found in the catalog',
    );
  });

  it('removes a login for which no lease can be stored', async () => {
    await connect('unleased');
    await ok('POST unleased/config/db', { plugin_name: 'accounts', prefix: 'x'.repeat(600) });
    const before = node.server.accounts.size;
    expect((await send('GET unleased/creds/app')).status).toBeGreaterThanOrEqual(400);
    expect(node.server.accounts.size).toBe(before);
  });

  it('rotates the passwords of static roles and of its own login', async () => {
    await connect('rotating');
    node.server.add('shop', 'known');
    await ok('POST rotating/static-roles/shop', {
      db_name: 'db',
      username: 'shop',
      rotation_period: '1h',
    });
    const first = (await ok('GET rotating/static-creds/shop')).data['password'];
    expect(passwordOf('shop')).toBe(first);
    await ok('POST rotating/rotate-root/db');
    expect(passwordOf('rotating')).not.toBe('first');
    await ok('POST rotating/rotate-role/shop');
    expect(passwordOf('shop')).not.toBe(first);
    expect((await ok('GET rotating/static-creds/shop')).data['password']).toBe(passwordOf('shop'));
    refusing('PUT');
    const refusal = await send('POST rotating/rotate-role/shop');
    expect([refusal.status, refusal.text.includes('refused by rule')]).toEqual([400, false]);
    expect((await ok('GET rotating/static-creds/shop')).data['password']).toBe(passwordOf('shop'));
  });

  it('keeps its new password if the answer to the change is lost', async () => {
    await connect('unsure');
    node.server.losesAnswer = (method) => method === 'PUT';
    await send('POST unsure/rotate-root/db');
    node.server.losesAnswer = undefined;
    expect(passwordOf('unsure')).not.toBe('first');
    await expect.poll(async () => (await send('GET unsure/creds/app')).status).toBe(200);
  });
});
