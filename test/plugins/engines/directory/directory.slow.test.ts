import { Attribute, Change, Client } from 'ldapts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ldap as ldapLogin, ldapLogins } from '../../../../src/plugins/auth/index.ts';
import { directoryEngine } from '../../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../../api/http/http-vault.ts';
import { type Directory, hasDirectory, startDirectory } from '../../../harness/directory.ts';
import { freePort } from '../../../harness/free-port.ts';

const PASSWORD = 'known to many';

let http: HttpVault;
let ldap: Directory;

const people = () => `ou=people,${ldap.base}`;
const readers = () => `cn=readers,${ldap.base}`;
const config = () => ({
  url: ldap.secureUrl,
  certificate: ldap.ca,
  binddn: ldap.manager,
  bindpass: PASSWORD,
  userdn: people(),
});

async function letsIn(dn: string, password: string): Promise<boolean> {
  const client = new Client({ url: ldap.url, timeout: 120_000 });
  return await client
    .bind(dn, password)
    .then(
      () => true,
      () => false,
    )
    .finally(() => void client.unbind());
}
const person = async (cn: string, password = 'first') =>
  await ldap.admin.add(`cn=${cn},${people()}`, {
    objectClass: 'inetOrgPerson',
    cn,
    sn: cn,
    userPassword: password,
  });
const valuesOf = async (dn: string, attribute: string) => {
  const { searchEntries } = await ldap.admin
    .search(dn, { scope: 'base', attributes: [attribute] })
    .catch(() => ({ searchEntries: [] }));
  const [entry] = searchEntries;
  return entry === undefined ? undefined : [entry[attribute] ?? []].flat().map(String);
};
/** Advances the clock, so that the worker continues. */
const after = async (ms: number, isSo: () => Promise<boolean>) => {
  http.vault.clock.advance(ms);
  await expect
    .poll(async () => {
      http.vault.clock.advance(1000);
      return await isSo();
    })
    .toBe(true);
};

beforeAll(async () => {
  if (!hasDirectory) return;
  const plugins = [directoryEngine({ otherLogins: [ldapLogins] }), ldapLogin()];
  [http, ldap] = await Promise.all([startHttpVault(plugins), startDirectory()]);
  await ldap.admin.add(people(), { objectClass: 'organizationalUnit', ou: 'people' });
  await ldap.admin.add(ldap.manager, {
    objectClass: ['organizationalRole', 'simpleSecurityObject'],
    cn: 'vault',
    userPassword: PASSWORD,
  });
  await ldap.admin.add(readers(), {
    objectClass: 'groupOfNames',
    cn: 'readers',
    member: ldap.manager,
  });
  http.vault.clock.nowMs = Date.now();
  await http.ask('POST /v1/sys/mounts/ldap', { type: 'ldap' });
  await http.ask('POST /v1/ldap/config', config());
  http.vault.vault.start();
});
afterAll(async () => {
  await http?.[Symbol.asyncDispose]();
  await ldap?.[Symbol.asyncDispose]();
});

describe.runIf(hasDirectory)('the configuration of a directory', () => {
  it('accepts a password with a trailing line break, as files have it', async () => {
    const saved = { ...config(), bindpass: `${PASSWORD}\n` };
    expect((await http.ask('POST /v1/ldap/config', saved)).status).toBe(204);
  });

  it("is returned without its password, at a mount with Vault's type", async () => {
    const { json } = await http.ask('GET /v1/ldap/config');
    expect(json.data).toMatchObject({ binddn: ldap.manager, schema: 'openldap', userattr: 'cn' });
    expect(JSON.stringify(json)).not.toContain(PASSWORD);
    expect((await http.ask('GET /v1/sys/mounts/ldap')).json.data.type).toBe('ldap');
  });

  it.each([
    [{ bindpass: 'wrong' }, "the directory rejects the vault's login"],
    [{ schema: 'oracle' }, 'the configured schema "oracle" is not valid'],
    [{ schema: 'ad', url: 'ldap://127.0.0.1:1' }, 'accepts passwords only over TLS'],
    [{ length: 20, password_policy: 'x' }, "cannot set both 'password_policy' and 'length'"],
    [{ password_policy: 'nowhere' }, 'password policy "nowhere" does not exist'],
    [{ insecure_tls: true }, 'insecure_tls cannot be set'],
  ])('is not changed by %j', async (change, why) => {
    const before = (await http.ask('GET /v1/ldap/config')).text;
    const { status, json } = await http.ask('POST /v1/ldap/config', change);
    expect([status, json.errors?.[0]]).toEqual([400, expect.stringContaining(why)]);
    const now = (await http.ask('GET /v1/ldap/config')).json.data;
    expect(now).toEqual(JSON.parse(before).data);
  });
});

describe.runIf(hasDirectory)('accounts that are created in a directory', () => {
  const role = () => ({
    creation_ldif: `dn: cn={{.Username}},${people()}
objectClass: inetOrgPerson
cn: {{.Username}}
sn: {{.Username}}
userPassword: {{.Password}}

dn: ${readers()}
changetype: modify
add: member
member: cn={{.Username}},${people()}
-
`,
    deletion_ldif: `dn: ${readers()}
changetype: modify
delete: member
member: cn={{.Username}},${people()}
-

dn: cn={{.Username}},${people()}
changetype: delete`,
    default_ttl: '1h',
    max_ttl: '2h',
  });
  const make = async (name = 'reader') => (await http.ask(`GET /v1/ldap/creds/${name}`)).json;

  beforeAll(async () => {
    await http.ask('POST /v1/ldap/role/reader', role());
  });

  it('are disabled even if another change of the same record was made already', async () => {
    const deletion_ldif = `dn: cn={{.Username}},${people()}
changetype: modify
delete: description
-
delete: userPassword
-`;
    await http.ask('POST /v1/ldap/role/kept', { ...role(), deletion_ldif });
    const { lease_id, data } = await make('kept');
    const [dn = ''] = data.distinguished_names;
    expect((await http.ask('PUT /v1/sys/leases/revoke', { lease_id })).status).toBe(204);
    expect(await letsIn(dn, data.password)).toBe(false);
    await ldap.admin.del(dn);
    const modification = new Attribute({ type: 'member', values: [dn] });
    await ldap.admin
      .modify(readers(), new Change({ operation: 'delete', modification }))
      .catch(() => {});
    await http.ask('DELETE /v1/ldap/role/kept');
  });

  it('work until their lease ends, and leave nothing behind', async () => {
    const { lease_id, lease_duration, data } = await make();
    const [dn = '', group] = data.distinguished_names;
    expect([lease_duration, dn, group]).toEqual([
      3600,
      `cn=${data.username},${people()}`,
      readers(),
    ]);
    expect(await letsIn(dn, data.password)).toBe(true);
    expect(await valuesOf(readers(), 'member')).toContain(dn);
    // Even the administrator can't read the password there.
    expect((await valuesOf(dn, 'userPassword'))?.join()).toMatch(/^\{SSHA\}/);
    await http.ask('POST /v1/sys/leases/revoke', { lease_id });
    expect(await valuesOf(dn, 'cn')).toBeUndefined();
    expect(await valuesOf(readers(), 'member')).not.toContain(dn);
  });

  it('stay when their role is deleted, with a warning', async () => {
    const remove = (name: string) =>
      http.vault.call('directory.deleteRole', { mount: 'ldap', name });
    for (const name of ['used', 'unused']) await http.ask(`POST /v1/ldap/role/${name}`, role());
    const { lease_id, data } = await make('used');
    expect((await remove('used')).warnings).toEqual([
      expect.stringContaining('revoke the prefix ldap/creds/used'),
    ]);
    expect((await remove('unused')).warnings ?? []).toEqual([]);
    expect(await letsIn(data.distinguished_names[0], data.password)).toBe(true);
    await http.ask('POST /v1/sys/leases/revoke', { lease_id });
  });

  it('count as revoked if somebody has removed them by hand', async () => {
    const { lease_id, data } = await make();
    await ldap.admin.del(data.distinguished_names[0]);
    expect((await http.ask('POST /v1/sys/leases/revoke', { lease_id })).status).toBe(204);
    expect((await http.ask('PUT /v1/sys/leases/lookup', { lease_id })).status).toBe(400);
    expect(await valuesOf(readers(), 'member')).toEqual([ldap.manager]);
  });

  it('are removed as their deleted role specified, once the directory is back', async () => {
    await http.ask('POST /v1/ldap/role/gone', role());
    const { lease_id, data } = await make('gone');
    await http.ask('DELETE /v1/ldap/role/gone');
    const away = { url: `ldaps://127.0.0.1:${await freePort()}`, verify_connection: false };
    await http.ask('POST /v1/ldap/config', away);
    expect((await http.ask('POST /v1/sys/leases/revoke', { lease_id })).status).not.toBe(204);
    expect((await http.ask('DELETE /v1/ldap/config')).json.errors[0]).toContain('still exist');
    await http.ask('POST /v1/ldap/config', config());
    const [dn] = data.distinguished_names;
    await after(3_600_000, async () => (await valuesOf(dn, 'cn')) === undefined);
  });

  it('prevent a change to another directory, where nobody would remove them', async () => {
    const { lease_id } = await make();
    const other = await http.ask('POST /v1/ldap/config', { url: 'ldap://127.0.0.1:1' });
    expect([other.status, other.json.errors[0]]).toEqual([
      400,
      expect.stringContaining('first revoke their leases'),
    ]);
    // Another address of the same server has them, too.
    const moved = { url: ldap.secureUrl.replace('127.0.0.1', 'localhost') };
    expect((await http.ask('POST /v1/ldap/config', moved)).status).toBe(204);
    expect((await http.ask('POST /v1/ldap/config', config())).status).toBe(204);
    await http.ask('POST /v1/sys/leases/revoke', { lease_id });
  });

  it('are not left half created if the LDIF fails', async () => {
    const broken = role()
      .creation_ldif.replace('add: member', 'add: nobody')
      .replace(/^member: /m, 'nobody: ');
    await http.ask('POST /v1/ldap/role/broken', { ...role(), creation_ldif: broken });
    const { status, json } = await http.ask('GET /v1/ldap/creds/broken');
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining('responded with 17')]);
    const made = async () => {
      const { searchEntries } = await ldap.admin.search(people(), { filter: '(cn=v_*_broken_*)' });
      return searchEntries.length;
    };
    await after(1000, async () => (await made()) === 0);
  });

  it('never take over or remove an existing account if a template repeats a name', async () => {
    await person('carla');
    const names = { username_template: '{{ if eq .RoleName "carla" }}carla{{ else }}one{{ end }}' };
    await http.ask('POST /v1/ldap/role/carla', { ...role(), ...names });
    await http.ask('POST /v1/ldap/role/twice', { ...role(), ...names });
    const { data } = await make('twice');
    for (const name of ['twice', 'carla']) {
      const { status, json } = await http.ask(`GET /v1/ldap/creds/${name}`);
      expect([status, json.errors?.[0]]).toEqual([
        400,
        expect.stringContaining('which already exists'),
      ]);
    }
    expect(await letsIn(`cn=carla,${people()}`, 'first')).toBe(true);
    expect(await letsIn(data.distinguished_names[0], data.password)).toBe(true);
  });

  it('need an existing role with valid LDIF', async () => {
    expect((await http.ask('GET /v1/ldap/creds/nobody')).status).toBe(404);
    const answer = await http.ask('POST /v1/ldap/role/odd', { ...role(), creation_ldif: 'cn: a' });
    expect([answer.status, answer.json.errors[0]]).toEqual([
      400,
      expect.stringContaining('invalid creation_ldif: line 1'),
    ]);
    const encoded = Buffer.from(role().creation_ldif).toString('base64');
    await http.ask('POST /v1/ldap/role/encoded', { ...role(), creation_ldif: encoded });
    const { json } = await http.ask('GET /v1/ldap/role/encoded');
    expect(json.data.creation_ldif).toBe(role().creation_ldif);
  });
});

describe.runIf(hasDirectory)('a static role of a directory', () => {
  const dnOf = (cn: string) => `cn=${cn},${people()}`;
  const put = (name: string, body: object) =>
    http.ask(`POST /v1/ldap/static-role/${name}`, { rotation_period: '1h', ...body });
  const login = async (name: string) =>
    (await http.ask(`GET /v1/ldap/static-cred/${name}`)).json.data;

  it('changes the password at once and then on schedule, and the previous one works a little longer', async () => {
    await person('Mary');
    expect((await put('mary', { username: 'mary' })).status).toBe(204);
    const first = await login('mary');
    expect(first).toMatchObject({
      dn: dnOf('Mary'),
      username: 'mary',
      ttl: 3600,
      last_password: '',
    });
    expect(await letsIn(dnOf('Mary'), 'first')).toBe(false);
    expect(await letsIn(dnOf('Mary'), first.password)).toBe(true);
    await after(3_600_000, async () => (await login('mary')).password !== first.password);
    const second = await login('mary');
    expect(second.last_password).toBe(first.password);
    for (const one of [first, second]) expect(await letsIn(dnOf('Mary'), one.password)).toBe(true);
    await after(300_000, async () => !(await letsIn(dnOf('Mary'), first.password)));
    expect(await letsIn(dnOf('Mary'), second.password)).toBe(true);
    expect((await valuesOf(dnOf('Mary'), 'userPassword'))?.length).toBe(1);
  });

  it('appears in the inventory for callers who may list it, with its age and its next change', async () => {
    await person('listed');
    expect((await put('listed', { username: 'listed' })).status).toBe(204);
    const { vault } = http;
    const changedAtMs = vault.clock.wallMs();
    const path = 'ldap/static-cred/listed';
    const rowsFor = async (asked: object, token = vault.rootToken) =>
      (await vault.call('inventory.list', { below: 'ldap/', ...asked }, { token })).secrets;
    const changed = async () => Date.parse((await login('listed')).last_vault_rotation);
    await after(3_600_000, async () => (await changed()) > changedAtMs);
    const rotatedAtMs = await changed();
    const row = { path, rotatedAtMs, rotatesAtMs: rotatedAtMs + 3_600_000 };
    expect(await rowsFor({ order: 'path' })).toContainEqual(expect.objectContaining(row));
    expect(await rowsFor({ below: path })).toMatchObject([{ ...row, whyUnchanged: '' }]);
    expect(await rowsFor({ below: path, olderThanMs: 3_600_000 })).toEqual([]);
    const list = 'path "ldap/static-role/" { capabilities = ["list"] }';
    expect(await rowsFor({ below: path }, await vault.tokenWith(list))).toMatchObject([
      { path, hidden: true },
    ]);
    const other = await vault.tokenWith('path "ldap/static-cred/*" { capabilities = ["read"] }');
    expect(await rowsFor({ below: path }, other)).toEqual([]);
  });

  it('ends the previous password at once if the rotation was requested', async () => {
    await person('rita');
    await put('rita', { username: 'rita' });
    const first = await login('rita');
    expect((await http.ask('POST /v1/ldap/rotate-role/rita')).status).toBe(204);
    expect(await letsIn(dnOf('rita'), first.password)).toBe(false);
    expect(await letsIn(dnOf('rita'), (await login('rita')).password)).toBe(true);
  });

  it('gives a new password to some consumers first, if the directory supports two', async () => {
    await person('canary');
    const few = { canary_consumers: 'test-*', canary: '10m', rotation_period: '24h' };
    expect((await put('canary', { username: 'canary', ...few })).status).toBe(204);
    const asked = { mount: 'ldap', name: 'canary' };
    const read = async (consumer: string) =>
      (await http.vault.call('directory.staticLogin', asked, { consumer })).password;
    const works = (password: string) => letsIn(dnOf('canary'), password);
    const rotate = (method = 'POST') => http.ask(`${method} /v1/ldap/rotate-role/canary`);
    const first = await read('shop');
    expect((await rotate()).status).toBe(204);
    const second = await read('test-1');
    expect([second === first, await read('shop')]).toEqual([false, first]);
    expect([await works(first), await works(second)]).toEqual([true, true]);
    expect((await rotate()).status).toBe(409);
    expect((await rotate('DELETE')).status).toBe(204);
    expect([await read('test-1'), await works(first), await works(second)]).toEqual([
      first,
      true,
      false,
    ]);
    await rotate();
    const third = await read('test-1');
    await after(600_000, async () => (await read('shop')) === third);
    expect(await works(third)).toBe(true);
  });

  it('continues if the leader was lost after the directory had accepted the new password', async () => {
    await person('late');
    await put('late', { username: 'late' });
    const before = await login('late');
    const { vault } = http;
    let commits = 0;
    vault.set.beforeCommit = async function next() {
      if (++commits === 2) throw new Error('The leader is gone');
      vault.set.beforeCommit = next;
    };
    await http.ask('POST /v1/ldap/rotate-role/late');
    vault.set.beforeCommit = undefined;
    expect(await letsIn(dnOf('late'), before.password)).toBe(false);
    const { password } = await vault.callOther('directory.staticLogin', {
      mount: 'ldap',
      name: 'late',
    });
    expect(await letsIn(dnOf('late'), password)).toBe(true);
  });

  it('returns an error instead of an empty password while its first rotation is unconfirmed', async () => {
    await person('unsure');
    await put('unsure', { username: 'unsure', skip_import_rotation: true });
    const unreachable = { url: `ldaps://127.0.0.1:${await freePort()}`, verify_connection: false };
    await http.ask('POST /v1/ldap/config', unreachable);
    await http.ask('POST /v1/ldap/rotate-role/unsure');
    const { json } = await http.ask('GET /v1/ldap/static-cred/unsure');
    await http.ask('POST /v1/ldap/config', config());
    expect(json.errors).toEqual([
      expect.stringContaining('its first rotation has not finished yet'),
    ]);

    await http.ask('POST /v1/ldap/rotate-role/unsure');
    expect(await letsIn(dnOf('unsure'), (await login('unsure')).password)).toBe(true);
  });

  it('leaves the password unchanged on request, also after a restart', async () => {
    await person('kept', 'its own');
    await put('kept', { username: 'kept', skip_import_rotation: true, password: 'its own' });
    const shown = await http.vault.callOther('directory.staticLogin', {
      mount: 'ldap',
      name: 'kept',
    });
    expect(shown.password).toBe('its own');
    expect(await letsIn(dnOf('kept'), 'its own')).toBe(true);
  });

  it('owns its account exclusively, however the name is spelled and whichever request comes first', async () => {
    await person('Zoe');
    const both = await Promise.all([
      put('one', { username: 'Zoe' }),
      put('two', { username: 'zoe' }),
    ]);
    expect(both.map(({ status }) => status).sort((a, b) => a - b)).toEqual([204, 400]);
    const others = await Promise.all([
      http.ask('POST /v1/ldap/library/team', { service_account_names: ['ZOE'] }),
      put('three', { username: 'else', dn: dnOf('zoe').replace(',', ' , ') }),
      put('root', { username: 'vault', dn: ldap.manager }),
    ]);
    expect(others.map(({ json }) => json.errors[0])).toEqual([
      expect.stringContaining('"ZOE" is already managed by the secrets engine'),
      expect.stringContaining('"else" is already managed by the secrets engine'),
      expect.stringContaining("the vault's own account"),
    ]);
    const { json } = await http.ask('LIST /v1/ldap/static-role');
    expect(json.data.keys).not.toContain('three');
  });

  it('owns its account exclusively even if two mounts lead to one directory', async () => {
    for (const name of ['shared', 'free']) await person(name);
    expect((await put('shared', { username: 'shared' })).status).toBe(204);
    await http.ask('POST /v1/sys/mounts/other', { type: 'ldap' });
    await http.ask('POST /v1/other/config', config());
    const role = (username: string) =>
      http.ask(`POST /v1/other/static-role/${username}`, { username, rotation_period: 3600 });
    const library = { service_account_names: ['free', 'Shared'] };
    for (const { status, json } of [
      await role('shared'),
      await http.ask('POST /v1/other/library/team', library),
    ]) {
      expect(status).toBe(400);
      expect(json.errors[0]).toContain('is already rotated by another mount');
    }
    expect((await role('vault')).status).toBe(400);
    expect((await role('free')).status).toBe(204);
    await http.ask('DELETE /v1/sys/mounts/other');
    await put('free', { username: 'free' });
    const { json } = await http.ask('POST /v1/sys/deleted/undelete', { item: 'other' });
    expect(json.errors[0]).toContain('is already rotated by another mount');
  });

  it('is refused for a missing account, and for a schedule that never fires', async () => {
    const none = await put('none', { username: 'nobody' });
    expect([none.status, none.json.errors[0]]).toEqual([
      400,
      expect.stringContaining('has no entry "cn=nobody"'),
    ]);
    expect((await http.ask('GET /v1/ldap/static-role/none')).status).toBe(404);
    const never = { username: 'nobody', rotation_period: 0, rotation_schedule: '0 0 31 2 *' };
    expect((await put('never', never)).status).toBe(400);
  });
});

describe.runIf(hasDirectory)('a library of accounts', () => {
  const dnOf = (cn: string) => `cn=${cn},${people()}`;
  const names = ['lent-1', 'Lent-2', 'lent-3'];
  const checkOut = (headers = {}) =>
    http.ask('POST /v1/ldap/library/team/check-out', { ttl: '10m' }, headers);
  const checkIn = (body: object, headers = {}) =>
    http.ask('POST /v1/ldap/library/team/check-in', body, headers);

  beforeAll(async () => {
    for (const name of names) await person(name);
    const set = { service_account_names: names.join(','), ttl: '1h' };
    await http.ask('POST /v1/ldap/library/team', set);
  });

  it('lends each account to one borrower at a time, with a new password', async () => {
    for (const name of names) expect(await letsIn(dnOf(name), 'first')).toBe(false);
    const all = await Promise.all(Array.from({ length: 5 }, () => checkOut()));
    const lent = all.filter(({ status }) => status === 200).map(({ json }) => json);
    expect(new Set(lent.map(({ data }) => data.service_account_name))).toEqual(new Set(names));
    for (const { data, lease_duration } of lent) {
      expect(lease_duration).toBe(600);
      expect(await letsIn(dnOf(data.service_account_name), data.password)).toBe(true);
    }
    const refused = all.filter(({ status }) => status !== 200);
    expect(refused.map(({ status, json }) => [status, json.errors[0]])).toEqual(
      Array(2).fill([400, 'No service accounts available for check-out.']),
    );
    const removal = await http.ask('DELETE /v1/ldap/library/team');
    expect(removal.json.errors[0]).toContain(
      "can't be deleted because it is currently checked out",
    );
    // One is returned automatically, one by name, one with its lease.
    const [first, second, third] = lent;
    await checkIn({ service_account_names: [second.data.service_account_name.toUpperCase()] });
    await http.ask('POST /v1/sys/leases/revoke', { lease_id: third.lease_id });
    expect((await checkIn({})).json.data.check_ins).toEqual([first.data.service_account_name]);
    for (const { data } of lent)
      expect(await letsIn(dnOf(data.service_account_name), data.password)).toBe(false);
  });

  it("takes an account back after the tenant's networks were narrowed", async () => {
    const ask = (path: string, body: object) =>
      http.ask(`POST /v1/${path}`, body, { 'x-vault-namespace': 'narrowed' });
    const limit = (network: string) =>
      http.vault.call('tenant.putProfile', { name: 'own', networks: { items: [network] } });
    await http.vault.call('namespace.create', { path: 'narrowed' });
    await limit('127.0.0.1');
    await http.vault.call('tenant.putAssignment', { name: 'narrowed', profile: 'own' });
    await person('of-tenant');
    await ask('sys/mounts/ldap', { type: 'ldap' });
    await ask('ldap/config', config());
    await ask('ldap/library/own', { service_account_names: 'of-tenant' });
    const { password } = (await ask('ldap/library/own/check-out', {})).json.data;
    expect(await letsIn(dnOf('of-tenant'), password)).toBe(true);
    await limit('127.0.0.2');
    const { json } = await ask('ldap/library/own/check-in', {});
    expect(json).toMatchObject({ data: { check_ins: ['of-tenant'] } });
    expect(await letsIn(dnOf('of-tenant'), password)).toBe(false);
    await http.vault.call('namespace.delete', { path: 'narrowed' });
  });

  it('lets only its managers check in the accounts of others', async () => {
    const policy = 'path "ldap/library/team/*" { capabilities = ["update", "read"] }';
    const [ana, ben] = [await http.vault.tokenWith(policy), await http.vault.tokenWith(policy)];
    const { json } = await checkOut({ 'x-vault-token': ana });
    const { service_account_name: name, password } = json.data;
    const theirs = await checkIn({ service_account_names: [name] }, { 'x-vault-token': ben });
    expect(theirs.json.errors[0]).toContain("wasn't checked out by the caller");
    expect((await checkIn({}, { 'x-vault-token': ben })).json.data.check_ins).toEqual([]);
    const status = (await http.ask('GET /v1/ldap/library/team/status')).json.data;
    expect(status[name]).toEqual({
      available: false,
      borrower_client_token: expect.not.stringContaining(ana),
    });
    expect(
      Object.values(status).filter((one) => (one as { available: boolean }).available),
    ).toHaveLength(2);
    const managed = await http.ask('POST /v1/ldap/library/manage/team/check-in', {});
    expect(managed.json.data.check_ins).toEqual([name]);
    expect(await letsIn(dnOf(name), password)).toBe(false);
  });

  it("leaves an account with its current borrower when the previous borrower's lease ends", async () => {
    await http.ask('POST /v1/ldap/library/team', { service_account_names: ['lent-1'] });
    const { json: former } = await checkOut();
    await checkIn({});
    const { json: now } = await checkOut();
    await http
      .ask('POST /v1/sys/leases/renew', { lease_id: former.lease_id })
      .then(({ json }) => expect(json.errors[0]).toContain('is already checked in'));
    await http.ask('POST /v1/sys/leases/revoke', { lease_id: former.lease_id });
    expect(await letsIn(dnOf('lent-1'), now.data.password)).toBe(true);
    expect((await checkOut()).status).toBe(400);
    await after(600_000, async () => !(await letsIn(dnOf('lent-1'), now.data.password)));
    await after(1000, async () => (await checkOut()).status === 200);
    await checkIn({});
  });

  it('lends no account whose previous password still works, such as after a forced revocation', async () => {
    const { json } = await checkOut();
    const away = { url: `ldaps://127.0.0.1:${await freePort()}`, verify_connection: false };
    await http.ask('POST /v1/ldap/config', away);
    await http.ask('POST /v1/sys/leases/revoke-force/ldap/library/team');
    expect((await http.ask('POST /v1/sys/leases/lookup', { lease_id: json.lease_id })).status).toBe(
      400,
    );
    expect((await checkOut()).status).toBe(400);
    await http.ask('POST /v1/ldap/config', config());
    await after(3_600_000, async () => (await checkOut()).status === 200);
    expect(await letsIn(dnOf('lent-1'), json.data.password)).toBe(false);
    await checkIn({});
  });

  it('stays unchanged if an account cannot be added', async () => {
    const body = { service_account_names: ['lent-2', 'nobody'] };
    const { status, json } = await http.ask('POST /v1/ldap/library/other', body);
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining('"cn=nobody"')]);
    expect((await http.ask('GET /v1/ldap/library/other')).status).toBe(404);
    expect((await put('lent-2')).status).toBe(204);
  });
  const put = (username: string) =>
    http.ask(`POST /v1/ldap/static-role/${username}`, { username, rotation_period: '1h' });
});

describe.runIf(hasDirectory)("the vault's own account", () => {
  /** Restores its first password, in the directory and in the mount. */
  const reset = async () => {
    const modification = new Attribute({ type: 'userPassword', values: [PASSWORD] });
    await ldap.admin.modify(ldap.manager, new Change({ operation: 'replace', modification }));
    await http.ask('POST /v1/ldap/config', config());
  };

  it('may also be the search account for logins, which keep working after a rotation', async () => {
    await person('pia', 'of her own');
    const lookUp = { ...config(), binddn: ldap.manager.replace(',', ' , ') };
    await http.ask('POST /v1/sys/auth/ldap', { type: 'ldap' });
    await http.ask('POST /v1/auth/ldap/config', lookUp);
    const login = async () =>
      (await http.ask('POST /v1/auth/ldap/login/pia', { password: 'of her own' })).status;
    expect(await login()).toBe(200);
    expect((await http.ask('POST /v1/ldap/rotate-root')).status).toBe(204);
    expect([await letsIn(ldap.manager, PASSWORD), await login()]).toEqual([false, 200]);
    const again = await http.ask('POST /v1/auth/ldap/config', lookUp);
    expect(warningOf(again)).toContain('is outdated');
    expect(await login()).toBe(200);
    // The directory has accepted the next password, but the leader is lost before it could record that.
    const { vault } = http;
    let commits = 0;
    vault.set.beforeCommit = async function next() {
      if (++commits === 2) throw new Error('The leader is gone');
      vault.set.beforeCommit = next;
    };
    expect((await http.ask('POST /v1/ldap/rotate-root')).status).not.toBe(204);
    vault.set.beforeCommit = undefined;
    expect(await login()).toBe(200);
    await http.ask('POST /v1/auth/ldap/config', { binddn: `cn=pia,${people()}` });
    const role = { username: 'pia', rotation_period: '1h' };
    const { status, json } = await http.ask('POST /v1/ldap/static-role/pia', role);
    expect([status, json.errors?.[0]]).toEqual([400, expect.stringContaining('auth/ldap logs in')]);
    await http.ask('DELETE /v1/sys/auth/ldap');
    expect((await http.ask('POST /v1/ldap/rotate-root')).status).toBe(204);
    await reset();
  });

  it('is not rotated if it is unclear which logins that would lock out', async () => {
    await http.ask('POST /v1/sys/auth/unclear', { type: 'ldap' });
    await http.ask('POST /v1/auth/unclear/config', { ...config(), binddn: 'vault@shop.example' });
    const { status, json } = await http.ask('POST /v1/ldap/rotate-root');
    expect([status, json.errors?.[0]]).toEqual([400, expect.stringContaining('auth/unclear has')]);
    expect(await letsIn(ldap.manager, PASSWORD)).toBe(true);
    await http.ask('DELETE /v1/sys/auth/unclear');
  });

  it('gets a password that nobody else knows, and keeps it even if tools write the first one again', async () => {
    await http.ask('POST /v1/sys/mounts/beside', { type: 'ldap' });
    await http.ask('POST /v1/beside/config', config());
    expect((await http.ask('POST /v1/ldap/rotate-root')).status).toBe(204);
    expect(await letsIn(ldap.manager, PASSWORD)).toBe(false);
    // Another mount with the same account logs in with its stored password.
    expect((await http.ask('POST /v1/beside/config', {})).status).toBe(204);
    expect((await http.ask('GET /v1/ldap/creds/reader')).status).toBe(200);
    const shown = await http.ask('POST /v1/ldap/config', config());
    expect(warningOf(shown)).toContain('is no longer valid');
    expect((await http.ask('GET /v1/ldap/creds/reader')).status).toBe(200);
  });

  it('is rotated while other requests use the directory', async () => {
    let isOver = false;
    const asking = [1, 2, 3].map(async () => {
      while (!isOver) await http.ask('GET /v1/ldap/creds/reader');
    });
    const rotated: number[] = [];
    for (let round = 0; round < 8; round++)
      rotated.push((await http.ask('POST /v1/ldap/rotate-root')).status);
    isOver = true;
    await Promise.all(asking);
    expect(rotated).toEqual(Array(8).fill(204));
    expect((await http.ask('GET /v1/ldap/creds/reader')).status).toBe(200);
  });

  it('keeps its password even if tools write the first one without verification', async () => {
    const unasked = await http.ask('POST /v1/ldap/config', {
      ...config(),
      verify_connection: false,
    });
    expect(warningOf(unasked)).toContain('keeps the rotated one');
    expect((await http.ask('GET /v1/ldap/creds/reader')).status).toBe(200);
  });

  it('cannot be an account that a role manages', async () => {
    await person('olga');
    const role = { username: 'olga', rotation_period: '1h' };
    expect((await http.ask('POST /v1/ldap/static-role/olga', role)).status).toBe(204);
    const { password } = (await http.ask('GET /v1/ldap/static-cred/olga')).json.data;
    const own = { ...config(), binddn: `CN=olga, ${people()}`, bindpass: password };
    const { status, json } = await http.ask('POST /v1/ldap/config', own);
    expect([status, json.errors?.[0]]).toEqual([
      400,
      expect.stringContaining('static role "olga"'),
    ]);
  });
});
