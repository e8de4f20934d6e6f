import { Attribute, Change } from 'ldapts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { inName } from '../../../src/formats/ldap-names/index.ts';
import { inFilter } from '../../../src/outbound/ldap/index.ts';
import { ldap } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';
import { activeDirectory } from '../../harness/active-directory.ts';
import { type Directory, hasDirectory, startDirectory } from '../../harness/directory.ts';
import { outageLoginsOf } from '../../harness/outage.ts';
import { startSilentFront } from '../../harness/silent-front.ts';

describe.skipIf(!hasDirectory)('a login with a directory', () => {
  let http: HttpVault;
  let directory: Directory;
  const nobody = { 'x-vault-token': '' };
  const configure = (body: object) => http.ask('POST /v1/auth/ldap/config', body);
  const login = (user: string, password: string) =>
    http.ask(`POST /v1/auth/ldap/login/${encodeURIComponent(user)}`, { password }, nobody);
  const people = () => `ou=people,${directory.base}`;
  const person = async (uid: string, password: string) =>
    directory.admin.add(`uid=${inName(uid)},${people()}`, {
      objectClass: 'inetOrgPerson',
      uid,
      cn: uid,
      sn: uid,
      userPassword: password,
    });

  const write = async (dn: string, type: string, ...values: string[]) => {
    const modification = new Attribute({ type, values });
    await directory.admin.modify(dn, new Change({ operation: 'replace', modification }));
  };

  beforeAll(async () => {
    [http, directory] = await Promise.all([startHttpVault([ldap()]), startDirectory()]);
    for (const ou of ['people', 'groups'])
      await directory.admin.add(`ou=${ou},${directory.base}`, {
        objectClass: 'organizationalUnit',
        ou,
      });
    await person('Ana', 'right');
    await person('bob', 'right');
    await person('a,b(*)', 'right');
    await directory.admin.add(`cn=Shop Admins,ou=groups,${directory.base}`, {
      objectClass: 'groupOfNames',
      cn: 'Shop Admins',
      member: [`uid=Ana,${people()}`, `uid=${inName('a,b(*)')},${people()}`],
    });
    await http.ask('POST /v1/sys/auth/ldap', { type: 'ldap' });
    await configure({
      url: directory.secureUrl,
      certificate: directory.ca,
      binddn: directory.root,
      bindpass: directory.rootPassword,
      userdn: people(),
      userattr: 'uid',
      groupdn: `ou=groups,${directory.base}`,
      token_policies: 'people',
    });
    await http.ask('POST /v1/auth/ldap/groups/shop%20admins', { policies: 'admins' });
    await http.ask('POST /v1/auth/ldap/users/ana', { policies: 'own' });
  });
  afterAll(async () => {
    await directory?.[Symbol.asyncDispose]();
    await http?.[Symbol.asyncDispose]();
  });

  it('shows its defaults before it is configured', async () => {
    await http.ask('POST /v1/sys/auth/unset', { type: 'ldap' });
    const { json } = await http.ask('GET /v1/auth/unset/config');
    expect(json.data).toMatchObject({ userattr: 'cn', tls_min_version: 'tls12' });
  });

  it('finds groups by names with escapes, and takes no name of a group for a reference', async () => {
    const folder = `ou=groups,${directory.base}`;
    const names = ['Temps, outside', 'C++', '#ops', 'Bär'];
    await person('tom', 'right');
    await write(
      `uid=tom,${people()}`,
      'seeAlso',
      ...names.map((cn) => `cn=${inName(cn)},${folder}`),
    );
    for (const [at, name] of names.entries())
      await http.ask(`POST /v1/auth/ldap/groups/${encodeURIComponent(name)}`, {
        policies: `p${at}`,
      });
    const cn = 'cn=Shop Admins,ou=x';
    const member = `uid=tom,${people()}`;
    await directory.admin.add(`cn=${inName(cn)},${folder}`, {
      objectClass: 'groupOfNames',
      cn,
      member,
    });
    expect((await login('tom', 'right')).json.auth.policies).toEqual(['default', 'people']);
    const { groupfilter } = (await http.ask('GET /v1/auth/ldap/config')).json.data;
    await configure({
      groupdn: people(),
      groupfilter: '(uid={{.Username}})',
      groupattr: 'seeAlso',
    });
    const { json } = await login('tom', 'right');
    await configure({ groupdn: folder, groupfilter, groupattr: 'cn' });
    expect(json.auth.policies).toEqual(['default', 'p0', 'p1', 'p2', 'p3', 'people']);
  });

  it('names a group by its entry if it lacks groupattr, and has a default for an empty userfilter', async () => {
    const { groupfilter, userfilter } = (await http.ask('GET /v1/auth/ldap/config')).json.data;
    await http.ask('POST /v1/auth/ldap/groups/ana', { policies: 'of-a-namesake' });
    await configure({
      userfilter: '',
      groupdn: directory.base,
      groupfilter: '(|(member={{.UserDN}})(uid={{.Username}}))',
      groupattr: 'memberOf',
    });
    const { json } = await login('ana', 'right');
    const groupdn = `ou=groups,${directory.base}`;
    await configure({ userfilter, groupdn, groupfilter, groupattr: 'cn' });
    await http.ask('DELETE /v1/auth/ldap/groups/ana');
    expect(json.auth.policies).toEqual(['admins', 'default', 'own', 'people']);
  });

  it('gives the policies of the mount, of the person and of their groups', async () => {
    const { json } = await login('ana', 'right');
    expect(json.auth.policies).toEqual(['admins', 'default', 'own', 'people']);
    expect((await login('bob', 'right')).json.auth.policies).toEqual(['default', 'people']);
  });

  it('works in an outage for a listed user', async () => {
    const { listed, unlisted } = await outageLoginsOf(http.vault, 'auth/ldap', 'ana', () =>
      login(' Ana', 'right'),
    );
    expect(listed.json.auth).toMatchObject({
      token_type: 'batch',
      policies: expect.arrayContaining(['admins']),
    });
    expect(unlisted.status).toBe(503);
  });

  it('knows one person by one name, however it was typed', async () => {
    const ids = await Promise.all(
      ['ana', 'ANA', ' Ana '].map(async (name) => (await login(name, 'right')).json.auth.entity_id),
    );
    expect(new Set(ids).size).toBe(1);
    expect(ids[0]).toBeTruthy();
  });

  it('never treats a part of a name as a pattern or a path', async () => {
    const { json } = await login('a,b(*)', 'right');
    expect(json.auth.policies).toContain('admins');
    for (const name of ['*', 'a*', 'ana)(uid=*', '\\61na', 'ana,ou=people', 'ana\0'])
      expect((await login(name, 'right')).status).toBe(400);
  });

  it('is refused with the same error for a wrong password, an empty one, and an unknown name', async () => {
    const shown = [
      await login('bob', 'wrong'),
      await login('bob', ''),
      await login('eve', 'right'),
    ];
    expect(new Set(shown.map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
    expect(shown[0]?.status).toBe(400);
  });

  it('binds as the person if there is no account for searching', async () => {
    await http.ask('POST /v1/sys/auth/direct', { type: 'ldap' });
    const config = { certificate: directory.ca, userdn: people(), userattr: 'uid' };
    const direct = { ...config, url: directory.url, starttls: true };
    expect((await http.ask('POST /v1/auth/direct/config', direct)).status).toBe(204);
    const enter = async (name: string, password: string) =>
      http.ask(`POST /v1/auth/direct/login/${encodeURIComponent(name)}`, { password }, nobody);
    const { json } = await enter('ANA', 'right');
    expect(json.auth.metadata).toEqual({ username: 'ANA' });
    expect((await enter('a,b(*)', 'right')).status).toBe(200);
    expect((await enter('ana', '')).status).toBe(400);
    expect((await enter('ana', 'wrong')).status).toBe(400);
    // Without an account for lookups, the vault can't check whether the user still exists.
    const self = { 'x-vault-token': json.auth.client_token as string };
    expect((await http.ask('POST /v1/auth/token/renew-self', {}, self)).status).toBe(400);
  });

  it('finds people of Active Directory by their principal name, and refuses closed accounts', async () => {
    const dn = `cn=Eva Long,${people()}`;
    await directory.admin.add(dn, {
      objectClass: ['inetOrgPerson', 'extensibleObject'],
      cn: 'Eva Long',
      sn: 'Long',
      userPrincipalName: 'eva@corp.example',
      userPassword: 'right',
    });
    const closed = { 'locked@corp.example': 19, 'old@corp.example': 48, 'off@corp.example': 53 };
    await using front = await activeDirectory(directory.url, { 'eva@corp.example': dn, ...closed });
    await http.ask('POST /v1/sys/auth/ad', { type: 'ldap' });
    const config = { url: front.url, userdn: people(), upndomain: 'corp.example' };
    expect((await http.ask('POST /v1/auth/ad/config', config)).status).toBe(204);
    const enter = async (name: string, password = 'right') =>
      http.ask(`POST /v1/auth/ad/login/${name}`, { password }, nobody);
    expect((await enter('eva')).status).toBe(200);
    for (const name of ['locked', 'old', 'off']) expect((await enter(name)).status).toBe(400);
    expect((await enter('eva', 'wrong')).status).toBe(400);
  });

  it('allows insecure connections only on a lenient node, with a warning', async () => {
    const strict = { otherEngines: [ldap()] };
    await using lenient = await startHttpVault([ldap(true)], undefined, strict);
    await lenient.ask('POST /v1/sys/auth/ldap', { type: 'ldap' });
    const config = {
      url: directory.secureUrl,
      insecure_tls: true,
      deny_null_bind: false,
      userdn: people(),
      userattr: 'uid',
    };
    const shown = await lenient.ask('POST /v1/auth/ldap/config', config);
    expect(warningOf(shown).split('; ')).toHaveLength(2);
    const read = await lenient.ask('GET /v1/auth/ldap/config');
    expect(read.json.data).toMatchObject({ insecure_tls: true, deny_null_bind: false });
    const enter = async (password: string) =>
      (await lenient.ask('POST /v1/auth/ldap/login/ana', { password }, nobody)).status;
    expect(await enter('right')).toBe(200);
    expect(await enter('')).toBe(400);
    const asked = { mount: 'ldap', user: 'ana', password: 'right' };
    await expect(
      lenient.vault.callOther('ldap.login', asked, { token: undefined }),
    ).rejects.toMatchObject({ code: 'auth.wrong-credentials' });
    expect(lenient.vault.audit.at(-1)?.fields['check']).toContain('insecure_tls');
    const elsewhere = {
      url: 'ldap://directory.example',
      insecure_tls: false,
      deny_null_bind: true,
    };
    const open = await lenient.ask('POST /v1/auth/ldap/config', elsewhere);
    expect(warningOf(open)).toMatch(/^url: passwords are sent unencrypted/);
  });

  it('reads the attribute of names back as clients of Vault expect it', async () => {
    await http.ask('POST /v1/sys/auth/spelled', { type: 'ldap' });
    await http.ask('POST /v1/auth/spelled/config', { userattr: 'sAMAccountName' });
    const { json } = await http.ask('GET /v1/auth/spelled/config');
    expect(json.data.userattr).toBe('samaccountname');
  });

  it('sends no password to a directory that it cannot verify', async () => {
    await http.ask('POST /v1/sys/auth/false', { type: 'ldap' });
    const config = { userdn: people(), userattr: 'uid' };
    const enter = async (body: object) => {
      await http.ask('POST /v1/auth/false/config', { ...config, ...body });
      return (await http.ask('POST /v1/auth/false/login/ana', { password: 'right' }, nobody))
        .status;
    };
    expect(await enter({ url: directory.secureUrl })).toBe(503);
    expect(await enter({ url: directory.url, starttls: true })).toBe(503);
    const refused = [
      { url: 'ldap://directory.example' },
      { url: directory.secureUrl, insecure_tls: true },
      { url: 'http://directory.example' },
      // Logins would fail as if the directory were down.
      { userfilter: '(uid={{.Username}}' },
      { groupfilter: 'member={{.UserDN}})(' },
      { client_tls_cert: directory.ca },
    ];
    for (const one of refused) expect((await configure(one)).status).toBe(400);
    expect((await configure({ client_tls_cert: directory.ca })).text).toContain('must be set');
    expect((await http.ask('GET /v1/auth/ldap/config')).text).not.toContain('bindpass');
    // The password may be set by the next request. Until then, the directory decides which logins it accepts.
    const named = { url: directory.url, starttls: false, binddn: 'cn=a' };
    expect((await http.ask('POST /v1/auth/false/config', named)).status).toBe(204);
    expect(await enter({})).toBe(503);
  });

  it('does not lock out users with the right password while the directory is down', async () => {
    const { json } = await http.ask('GET /v1/auth/ldap/config');
    // Nothing listens on this port.
    await configure({ url: 'ldaps://127.0.0.1:1' });
    for (let at = 0; at < 6; at++) expect((await login('ana', 'right')).status).toBe(503);
    await configure({ url: json.data.url });
    expect((await login('ana', 'right')).status).toBe(200);
    for (let at = 0; at < 5; at++) expect((await login('ana', 'wrong')).status).toBe(400);
    expect((await login(' ANA ', 'right')).status).toBe(403);
    http.vault.clock.nowMs += 15 * 60_000;
  });

  it('is renewed while the person exists and has the same rights', async () => {
    await person('cleo', 'right');
    const { json } = await login('cleo', 'right');
    const self = { 'x-vault-token': json.auth.client_token as string };
    const renew = async () => (await http.ask('POST /v1/auth/token/renew-self', {}, self)).status;
    expect(await renew()).toBe(200);
    await http.ask('POST /v1/auth/ldap/users/cleo', { policies: 'more' });
    expect(await renew()).toBe(400);
    await http.ask('DELETE /v1/auth/ldap/users/cleo');
    expect(await renew()).toBe(200);
    await directory.admin.del(`uid=cleo,${people()}`);
    expect(await renew()).toBe(400);
  });

  it('is not renewed while the account is locked by an administrator', async () => {
    const dn = `uid=locked,${people()}`;
    await person('locked', 'right');
    await write(dn, 'objectClass', 'inetOrgPerson', 'extensibleObject');
    const { json } = await login('locked', 'right');
    const self = { 'x-vault-token': json.auth.client_token as string };
    const renew = async () => (await http.ask('POST /v1/auth/token/renew-self', {}, self)).status;
    const locks: readonly [attribute: string, value: string, status: number][] = [
      ['pwdAccountLockedTime', '000001010000Z', 400],
      // Anybody can cause this with wrong passwords.
      ['pwdAccountLockedTime', '20260101000000Z', 200],
      ['nsAccountLock', 'TRUE', 400],
    ];
    for (const [attribute, value, status] of locks) {
      await write(dn, attribute, value);
      expect([value, await renew()]).toEqual([value, status]);
      await write(dn, attribute);
      expect(await renew()).toBe(200);
    }
  });

  it("knows a person by the directory's spelling, and also by the typed name", async () => {
    await configure({ username_as_alias: true });
    const entityOf = async (name: string) => (await login(name, 'right')).json.auth?.entity_id;
    const bob = await entityOf('bob');
    // The directory treats these names as equal: full-width letters, and an invisible character.
    for (const name of ['BOB', 'ｂob', 'bｏｂ'])
      expect([name, await entityOf(name)]).toEqual([name, bob]);
    await http.ask(`POST /v1/identity/entity/id/${bob}`, { disabled: true });
    for (const name of ['bob', 'ｂob', 'bo\u00adb', ' b\u200dob'])
      expect([name, (await login(name, 'right')).status]).toEqual([name, 400]);
    await http.ask(`POST /v1/identity/entity/id/${bob}`, { disabled: false });
    await configure({ username_as_alias: false });
  });

  it('gives no entity to a name that several people have, or that the entry lacks', async () => {
    for (const uid of ['kim', 'lee']) await person(uid, 'right');
    await configure({ userattr: 'displayname', userfilter: '(uid={{.Username}})' });
    const statuses = async () => [
      (await login('kim', 'right')).status,
      (await login('lee', 'right')).status,
    ];
    await write(`uid=kim,${people()}`, 'displayName', 'Kim Lee');
    expect(await statuses()).toEqual([200, 400]);
    await write(`uid=lee,${people()}`, 'displayName', 'KIM  LEE');
    expect(await statuses()).toEqual([400, 400]);
    await configure({ username_as_alias: true });
    expect(await statuses()).toEqual([200, 200]);
    await configure({
      userattr: 'uid',
      userfilter: '({{.UserAttr}}={{.Username}})',
      username_as_alias: false,
    });
  });

  it('finds the alias that an administrator has written, also if case counts', async () => {
    const { accessor } = (await http.ask('GET /v1/sys/auth/ldap')).json.data;
    await person('Gwen', 'right');
    for (const case_sensitive_names of [true, false]) {
      await configure({ case_sensitive_names });
      const alias = { name: 'Gwen', mount_accessor: accessor };
      const { data } = (await http.ask('POST /v1/identity/entity-alias', alias)).json;
      expect((await login('gwen', 'right')).json.auth.entity_id).toBe(data.canonical_id);
    }
  });

  it("updates the groups of all of a person's tokens at a renewal", async () => {
    await person('dora', 'right');
    const at = `cn=Night Shift,ou=groups,${directory.base}`;
    const member = [`uid=dora,${people()}`];
    await directory.admin.add(at, { objectClass: 'groupOfNames', cn: 'Night Shift', member });
    const { json: mount } = await http.ask('GET /v1/sys/auth/ldap');
    const shift = { name: 'night', type: 'external', policies: 'on-call' };
    const { json: group } = await http.ask('POST /v1/identity/group', shift);
    await http.ask('POST /v1/identity/group-alias', {
      name: 'night shift',
      mount_accessor: mount.data.accessor,
      canonical_id: group.data.id,
    });
    const tokens = [await login('dora', 'right'), await login('dora', 'right')].map(({ json }) => ({
      'x-vault-token': json.auth.client_token as string,
    }));
    const policies = async () => {
      const shown = await http.ask('GET /v1/auth/token/lookup-self', undefined, tokens[1]);
      return shown.json.data.identity_policies;
    };
    expect(await policies()).toEqual(['on-call']);
    await directory.admin.del(at);
    expect((await http.ask('POST /v1/auth/token/renew-self', {}, tokens[0])).status).toBe(200);
    expect(await policies()).toBeUndefined();
  });

  it('counts all groups of a person, or refuses the login', async () => {
    const count = 1_001;
    const many = `ou=many,${directory.base}`;
    await directory.admin.add(many, { objectClass: 'organizationalUnit', ou: 'many' });
    const member = `uid=bob,${people()}`;
    for (let at = 0; at < count; at++)
      await directory.admin.add(`cn=group${at},${many}`, {
        objectClass: 'groupOfNames',
        cn: `group${at}`,
        member,
      });
    await http.ask(`POST /v1/auth/ldap/groups/group${count - 1}`, { policies: 'last' });
    await configure({ groupdn: many });
    expect((await login('bob', 'right')).json.auth.policies).toContain('last');
    // Other accounts than the administrator's get 500 entries at most.
    await person('reader', 'reads');
    await configure({ binddn: `uid=reader,${people()}`, bindpass: 'reads' });
    const { status, json } = await login('bob', 'right');
    expect([status, json.errors[0]]).toEqual([503, expect.stringContaining('only some of them')]);
    await configure({
      binddn: directory.root,
      bindpass: directory.rootPassword,
      groupdn: `ou=groups,${directory.base}`,
    });
  });

  it('gives no warning about the password that it already has', async () => {
    const same = await configure({ bindpass: directory.rootPassword });
    expect([same.status, warningOf(same)]).toEqual([204, '']);
  });

  it('has its settings tested with the directory, and names the wrong one', async () => {
    const test = (body: object) =>
      http.ask('POST /v1/sys/auth-test/ldap', {
        url: directory.secureUrl,
        certificate: directory.ca,
        binddn: directory.root,
        bindpass: directory.rootPassword,
        userdn: people(),
        userattr: 'uid',
        ...body,
      });
    expect((await test({})).status).toBeLessThan(300);
    for (const password of ['', 'right'])
      expect((await test({ user: 'ANA', password })).json.data.name).toMatch(/^ana$/i);
    for (const [change, message] of [
      [{ bindpass: 'wrong' }, 'rejects this account'],
      [{ certificate: '' }, 'certificate'],
      [{ userdn: `ou=missing,${directory.base}` }, 'no such entry'],
      [{ userdn: 'no name' }, 'no such entry'],
      [{ user: 'unknown' }, 'no user with this name'],
      [{ user: 'ana', password: 'wrong' }, 'password'],
    ] as const)
      expect(await test(change)).toMatchObject({
        status: 400,
        text: expect.stringContaining(message),
      });
  });

  it('refuses a name that several people have, and renews no token of its previous owner', async () => {
    await configure({ userattr: 'uid', userfilter: '({{.UserAttr}}={{.Username}})' });
    await person('twin', 'right');
    const token = (await login('twin', 'right')).json.auth.client_token;
    const renew = async () => (await http.ask('POST /v1/auth/token/renew', { token })).status;
    expect(await renew()).toBe(200);
    const other = { objectClass: 'inetOrgPerson', uid: 'twin', sn: 'a', userPassword: 'right' };
    await directory.admin.add(`cn=other,${people()}`, other);
    expect((await login('twin', 'right')).status).toBe(400);
    await directory.admin.del(`uid=twin,${people()}`);
    expect(await renew()).toBe(400);
  });

  it.each([
    ['an account for searching', true, 'ldap', false],
    ['no such account', false, 'ldap', false],
    ['StartTLS', false, 'ldap', true],
    ['TLS', false, 'ldaps', false],
  ])(
    'finds the server behind those that hang, and remembers them, with %s',
    async (_, hasAccount, scheme, starttls) => {
      await using first = await startSilentFront(0, Infinity);
      await using second = await startSilentFront(0, Infinity);
      const good = scheme === 'ldap' ? directory.url : directory.secureUrl;
      const mount = `hanging-${first.port}`;
      await http.ask(`POST /v1/sys/auth/${mount}`, { type: 'ldap' });
      await http.ask(`POST /v1/auth/${mount}/config`, {
        url: [
          ...(starttls || scheme === 'ldaps' ? [first] : [first, second]).map(
            ({ port }) => `${scheme}://127.0.0.1:${port}`,
          ),
          good,
        ].join(),
        certificate: directory.ca,
        starttls,
        userdn: people(),
        userattr: 'uid',
        ...(hasAccount && { binddn: directory.root, bindpass: directory.rootPassword }),
      });
      const enter = async () =>
        (await http.ask(`POST /v1/auth/${mount}/login/ana`, { password: 'right' }, nobody)).status;
      expect([await enter(), await enter()]).toEqual([200, 200]);
      expect(first.sockets).toHaveLength(1);
    },
  );

  it('maps a group whose name has a slash', async () => {
    await person('emil', 'right');
    const member = `uid=emil,${people()}`;
    await directory.admin.add(`cn=Sales/EMEA,ou=groups,${directory.base}`, {
      objectClass: 'groupOfNames',
      cn: 'Sales/EMEA',
      member,
    });
    expect(
      (await http.ask('POST /v1/auth/ldap/groups/Sales/EMEA', { policies: 'emea' })).status,
    ).toBe(204);
    await http.ask('POST /v1/auth/ldap/groups/sales', { policies: 'sales' });
    expect((await login('emil', 'right')).json.auth.policies).toEqual([
      'default',
      'emea',
      'people',
    ]);
    const listed = async () => (await http.ask('LIST /v1/auth/ldap/groups')).json.data.keys;
    expect(await listed()).toEqual(expect.arrayContaining(['sales', 'sales/emea']));
    await http.ask('DELETE /v1/auth/ldap/groups/Sales%2FEMEA');
    expect(await listed()).not.toContain('sales/emea');
  });

  it("returns a user's groups sorted, as Vault does", async () => {
    await http.ask('POST /v1/auth/ldap/users/sorted', { groups: 'b, a,b' });
    expect((await http.ask('GET /v1/auth/ldap/users/sorted')).json.data.groups).toBe('a,b');
  });

  it('searches for groups anonymously if it is configured to', async () => {
    await configure({ anonymous_group_search: true });
    expect((await http.ask('GET /v1/auth/ldap/config')).json.data.anonymous_group_search).toBe(
      true,
    );
    // This directory shows anonymous clients only what is below ou=public.
    expect((await login('ana', 'right')).status).not.toBe(200);
    const dn = `ou=public,${directory.base}`;
    await directory.admin.add(dn, { objectClass: 'organizationalUnit', ou: 'public' });
    await directory.admin.add(`cn=Shop Admins,${dn}`, {
      objectClass: 'groupOfNames',
      cn: 'Shop Admins',
      member: `uid=Ana,${people()}`,
    });
    await configure({ groupdn: dn });
    expect((await login('ana', 'right')).json.auth.policies).toContain('admins');
    // Anonymous clients don't see that two people have the same name.
    for (const uid of ['twin1', 'twin2']) {
      await person(uid, 'right');
      await write(`uid=${uid},${people()}`, 'cn', 'twin');
    }
    await configure({ userattr: 'cn', userfilter: '(uid={{.Username}})' });
    expect((await login('ana', 'right')).status).toBe(200);
    expect((await login('twin1', 'right')).status).toBe(400);
    await configure({ userattr: 'uid', userfilter: '' });
    await configure({ anonymous_group_search: false, groupdn: `ou=groups,${directory.base}` });
  });

  it('refuses everybody before it is configured', async () => {
    await http.ask('POST /v1/sys/auth/empty', { type: 'ldap' });
    const body = { password: 'right' };
    expect((await http.ask('POST /v1/auth/empty/login/ana', body, nobody)).status).toBe(400);
  });

  it('gives nobody the policy root', async () => {
    const put = (path: string) => http.ask(`POST /v1/auth/ldap/${path}`, { policies: ' Root ' });
    expect([(await put('users/ana')).status, (await put('groups/any')).status]).toEqual([400, 400]);
  });
});

it('names are escaped as filters and distinguished names require', () => {
  expect(inFilter('a*(b)\\')).toBe('a\\2a\\28b\\29\\5c');
  expect(inName(' a,b+"c\\<d>;e=#')).toBe('\\20a\\2cb\\2b\\22c\\5c\\3cd\\3e\\3be\\3d\\23');
});
