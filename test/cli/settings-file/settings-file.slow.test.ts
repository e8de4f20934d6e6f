import { afterEach, beforeEach, expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { parseNodeConfig, plugins } from '../../../src/server/index.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';
import { config } from './config-command.ts';

const FILE = `sys/policies/acl/own:
  policy: |
    path "apps/data/{{identity.entity.aliases.\${sys/auth/people}.name}}/*" { capabilities = ["read"] }

sys/auth/approle:
  type: approle

auth/approle/role/web:
  token_policies:
    - own
  token_ttl: 1h30m

sys/auth/people:
  type: userpass

auth/people/users/ana:
  password: env:AUTH_PEOPLE_USERS_ANA_PASSWORD

sys/mounts/apps:
  type: kv-v2
  config:
    max_lease_ttl: 2d

apps/config:
  max_versions: 3

identity/entity/name/Ana: {}

identity/entity-alias:
  - name: ana
    canonical_id: Ana
    mount_accessor: people

identity/group/name/all:
  member_group_ids:
    - ops

identity/group/name/ops:
  member_entity_ids:
    - Ana

identity/oidc/key/wiki:
  algorithm: ES256
  allowed_client_ids:
    - wiki

identity/oidc/client/wiki:
  key: wiki
  id_token_ttl: 1h
  access_token_ttl: 1h
`;
const env = { AUTH_PEOPLE_USERS_ANA_PASSWORD: 'first-password' };
const web = { mount: 'approle', role: 'web' };
const ALL = '["create", "read", "update", "patch", "delete", "list", "sudo"]';

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault({ plugins: plugins().filter(({ type }) => type !== 'kv') });
  await v.call('namespace.unmount', { path: 'secret' });
});
afterEach(() => v[Symbol.asyncDispose]());

async function apply(text = FILE, flags = '', options: Parameters<typeof config>[3] = {}) {
  const { status, out, err } = await config(v, `apply --yes${flags}`, text, { env, ...options });
  expect(status, `${out}${err}`).toBe(0);
  return out;
}

const logIn = (user: string, password: string) =>
  v.codeOf('userpass.login', { mount: 'people', user, password });

it('a file is applied only with --yes, in any order, and is then its own export', async () => {
  expect((await config(v, 'apply', FILE)).out).toContain('13 to create.\nNothing was changed');
  expect((await config(v, 'export')).out).toBe('{}\n');
  await apply(FILE.split('\n\n').reverse().join('\n\n'));
  expect((await config(v, 'export')).out).toBe(FILE);
  const { accessor } = await v.call('namespace.getAuth', { path: 'people' });
  expect((await v.call('policy.get', { name: 'own' })).policy).toContain(accessor);
  expect(await apply((await config(v, 'export --format json')).out)).toContain('No differences');
});

it("a tenant's file has the members from above as ids", async () => {
  await v.call('namespace.create', { path: 'shop' });
  const as = { namespace: 'shop' };
  const staff = await v.call('identity.putGroupByName', { name: 'staff' });
  const ana = await v.call('identity.putEntityByName', { name: 'ana' });
  const members = { memberGroupIds: { items: [staff.id] }, memberEntityIds: { items: [ana.id] } };
  await v.call('identity.putGroupByName', { name: 'team', ...members }, as);
  const { out: file } = await config(v, 'export', undefined, { as });
  await v.call('identity.deleteGroup', { name: 'team' }, as);
  await apply(file, '', { as });
  expect(await v.call('identity.getGroup', { name: 'team' }, as)).toMatchObject({
    memberGroupIds: [staff.id],
    memberEntityIds: [ana.id],
  });
  expect(await apply(file, '', { as })).toContain('No differences');
});

it('a field that was set by hand is drift, and returns to its default', async () => {
  await apply();
  const tokenBoundCidrs = { items: ['127.0.0.0/8'] };
  await v.call('approle.putRole', { ...web, bindSecretId: false, tokenBoundCidrs });
  await v.call('identity.putGroupByName', { name: 'ops', policies: { items: ['admin'] } });
  await v.call('namespace.tuneMount', { path: 'apps', description: 'x', defaultTtlMs: 1000 });
  await v.call('kv.putConfig', { mount: 'apps', offlineTtlMs: 0 });
  const { status, out } = await config(v, 'diff', FILE);
  expect(status).toBe(3);
  expect(out).toMatch(
    /bind_secret_id: false -> true[^]*policies: \["admin"\] -> \[\][^]*4 to change/,
  );
  await apply();
  expect((await config(v, 'export')).out).toBe(FILE);
});

it('a credential comes from a file or a secret, and replaces a changed one only on request', async () => {
  await apply();
  await v.call('kv.put', { mount: 'apps', path: 'ana', data: json({ now: 'from-a-secret' }) });
  const users = `auth/people/users/ana: { password: "kv:apps/ana#now", token_ttl: 1h }
auth/people/users/bo: { password: "@bo.txt" }`;
  const files = { 'bo.txt': 'from-a-file\r\n' };
  expect(await apply(users, '', { files })).not.toContain('from-a');
  expect([await logIn('ana', 'first-password'), await logIn('bo', 'from-a-file')]).toEqual([
    'ok',
    'ok',
  ]);
  await apply(users, ' --send-credentials auth/people/users/ana');
  expect(await logIn('ana', 'from-a-secret')).toBe('ok');
});

it('only --prune deletes, and it spares what is built in or came from a login', async () => {
  await apply();
  await v.call('userpass.putUser', { mount: 'people', user: 'bo', password: 'right' });
  await logIn('bo', 'right');
  await v.call('identity.putEntityByName', { name: 'by-hand' });
  await v.call('namespace.mount', { path: 'old', type: 'kv1' });
  await v.call('policy.put', { name: 'default', policy: `path "*" { capabilities = ${ALL} }` });
  expect(await apply()).toContain('4 only in the cluster.\nApplied 0 of 0');
  expect((await config(v, 'diff', FILE)).status).toBe(3);
  expect((await config(v, 'diff --partial', FILE)).status).toBe(0);
  expect(await apply(FILE, ' --prune')).toContain('- sys/mounts/old (DELETES ALL SECRETS');
  expect((await config(v, 'export')).out).toBe(FILE);
  const { items } = await v.call('identity.listEntities', { byName: true });
  expect(items).toMatchObject([{ name: 'Ana' }, { name: expect.stringMatching(/^entity_/) }]);
  await v.call('identity.putEntityById', { id: items[1]?.id ?? '', name: 'bo' });
  expect(await apply(FILE, ' --prune')).toContain('2 only in the cluster.\nApplied 0 of 0');
  const partial = await config(v, 'apply --yes --prune', 'apps/config: {}');
  expect(partial.err).toContain('line 1: apps/config needs sys/mounts/apps');
  await apply('{}', ' --prune');
});

it('a change after the plan is not overwritten, and stops the pruning', async () => {
  await apply();
  await v.call('identity.putGroupByName', { name: 'extra' });
  let tokenTtlMs = 0;
  for (const moment of ['config.history', 'approle.putRole']) {
    tokenTtlMs += 1000;
    const { status, out } = await config(v, 'apply --yes --prune', FILE.replace('1h30m', '2h'), {
      before: (name) => name === moment && v.call('approle.putRole', { ...web, tokenTtlMs }),
    });
    expect(status).toBe(2);
    expect(out).toMatch(/failed: auth\/approle\/role\/web \(line 8\).*\nskipped: .*extra\n/);
    expect(await v.call('approle.getRole', web)).toMatchObject({ tokenTtlMs });
  }
});

it('a setting that changes just before its deletion is not pruned', async () => {
  await apply();
  const extra = { ...web, role: 'extra' };
  await v.call('approle.putRole', extra);
  const { status, out } = await config(v, 'apply --yes --prune', FILE, {
    before: (name) =>
      name === 'approle.deleteRole' && v.call('approle.putRole', { ...extra, tokenTtlMs: 1000 }),
  });
  expect(status).toBe(2);
  expect(out).toMatch(/failed: auth\/approle\/role\/extra.*check-and-set/);
  expect(await v.codeOf('approle.getRole', extra)).toBe('ok');
});

it('an apply that is interrupted after each write continues where it stopped', async () => {
  const statuses: number[] = [];
  while (statuses.at(-1) !== 0 && statuses.length < 20) {
    const { length } = v.proposals;
    const before = () => {
      if (v.proposals.length > length) throw new StrongroomError('client.unreachable', 'Lost');
    };
    statuses.push((await config(v, 'apply --yes', FILE, { env, before })).status);
  }
  expect(statuses.join('')).toMatch(/^4{13,}0$/);
  expect((await config(v, 'export')).out).toBe(FILE);
});

it("a tenant's token manages its own namespace", async () => {
  const namespace = 'team';
  await v.call('namespace.create', { path: namespace });
  const policy = `path "*" { capabilities = ${ALL} }`;
  await v.call('policy.put', { name: 'admin', policy }, { namespace });
  const { token } = await v.call('token.create', { policies: ['admin'] }, { namespace });
  const as = { token, namespace };
  const file = `${(await config(v, 'export', undefined, { as })).out}${FILE}sys/namespaces/inner: {}`;
  await apply(file, ' --prune', { as });
  expect(await config(v, 'diff', file, { as })).toMatchObject({ status: 0 });
  expect((await config(v, 'export')).out).toBe('sys/namespaces/team: {}\n');
  const { err } = await config(v, 'diff', 'sys/quotas/config: {}', { as });
  expect(err).toContain('only in the root namespace');
});

it('what the token cannot list or read is reported, and is neither absent nor equal', async () => {
  await apply();
  const as = { token: await v.tokenWith(`path "auth/approle/role/web" { capabilities = ${ALL} }`) };
  const own = 'auth/approle/role/web: { token_ttl: 5m }';
  for (const [line, text] of [
    ['export'],
    ['diff', FILE],
    ['apply --yes', FILE],
    ['apply --yes --prune', own],
  ] as const) {
    const { status, out, err } = await config(v, line, text, { as, env });
    expect(status, `${line}: ${err}`).toBe(2);
    expect(out).toContain('Not checked: sys/policies/acl/');
    expect(out).not.toMatch(/to create|No differences|Applied/);
  }
  expect(await apply(own, '', { as })).toContain('Applied 1 of 1');
});

it('a write that waits for approval is not done', async () => {
  await v.call('identity.putGroupByName', { name: 'leads' });
  const policy = `path "sys/policies/acl/*" {
    capabilities = ["create", "read", "update"]
    control_group = { factor "leads" {
      controlled_capabilities = ["create", "update"]
      identity { group_names = ["leads"]\n approvals = 1 } } } }`;
  await apply();
  await v.call('policy.put', { name: 'guarded', policy });
  await v.call('identity.putEntityByName', { name: 'Ana', policies: { items: ['guarded'] } });
  const { token } = await v.call('userpass.login', {
    mount: 'people',
    user: 'ana',
    password: 'first-password',
  });
  const file = `sys/policies/acl/new: { policy: 'path "a" { capabilities = ["read"] }' }`;
  const { status, out } = await config(v, 'apply --yes --reason review', file, { as: { token } });
  expect(out).toMatch(/waiting: sys\/policies\/acl\/new.*\nApplied 0 of 1[^]*approval apply/);
  expect(status).toBe(3);
});

it('a disabled entity stays so, also with --prune, until the file enables it', async () => {
  await apply();
  await v.call('identity.putEntityByName', { name: 'Ana', disabled: true });
  expect(await apply()).toContain('No differences');
  expect(await apply('identity/entity/name/Ana: { policies: [own] }')).toContain('Applied 1 of 1');
  await apply(FILE.slice(0, FILE.indexOf('identity/entity/')), ' --prune');
  expect(await logIn('ana', 'first-password')).toBe('auth.wrong-credentials');
  await apply('identity/entity/name/Ana: { disabled: false }');
  expect(await logIn('ana', 'first-password')).toBe('ok');
});

it('a plan names the keys and credentials that --prune loses', async () => {
  await apply();
  const { out } = await config(v, 'apply --prune', 'sys/auth/people: { type: userpass }');
  expect(out).toContain('- identity/oidc/key/wiki (DELETES ITS KEY PAIRS');
  expect(out).toContain('- auth/people/users/ana (DELETES ITS STORED CREDENTIALS)');
});

it('a plan says which passwords and keys it rotates at once', async () => {
  const role = 'db_name: shop, username: app, rotation_period: 1d';
  const { out, err } = await config(
    v,
    'apply',
    `sys/mounts/db: { type: database }
sys/mounts/aws: { type: aws }
sys/mounts/ldap: { type: ldap }
db/static-roles/app: { ${role} }
db/static-roles/known: { ${role}, password: "env:PASSWORD" }
db/static-roles/skipped: { ${role}, skip_import_rotation: true }
aws/static-roles/app: { username: app, rotation_period: 1d }
ldap/library/shifts: { service_account_names: [night] }`,
  );
  expect(out.match(/\S+ \(ROTATES.*/g)?.sort(), `${out}${err}`).toEqual([
    "aws/static-roles/app (ROTATES THE USER'S ACCESS KEY NOW)",
    "db/static-roles/app (ROTATES THE ACCOUNT'S PASSWORD NOW)",
    'ldap/library/shifts (ROTATES THE PASSWORDS OF ITS NEW ACCOUNTS NOW)',
  ]);
});

it('a plan lists what an update sends without comparing it', async () => {
  await apply();
  const out = await apply('auth/approle/role/web: { role_id: chosen }');
  expect(out).toContain('role_id: "chosen" (also sent)');
});

const connection = (fields: string) => `sys/mounts/db: { type: database }
db/config/shop: { plugin_name: postgresql-database-plugin, verify_connection: false, ${fields} }`;

it('an address by reference is compared and shown without its password, or is not checked', async () => {
  const file = connection('connection_url: env:DB, username: root');
  const at = (port: number, password = 'hunter2') => ({
    env: { DB: `postgresql://root:${password}@127.0.0.1:${port}/shop` },
  });
  expect(await apply(file, '', at(1))).toContain('root:(hidden)@127.0.0.1:1/shop" from env:DB');
  for (const [options, expected, text] of [
    [at(1), 0, 'not compared: connection_url'],
    [at(1, 'a@hunter2'), 0, 'No differences'],
    [at(2), 3, ':1/shop" -> "postgresql://root:(hidden)@127.0.0.1:2/shop"'],
    [at(2, 'a@hunter2'), 3, '-> "(hidden)"'],
    [{ env: { DB: 'hunter2' } }, 3, '-> "(hidden)"'],
    [{}, 2, 'Not checked: db/config/shop: connection_url: env:DB is missing'],
  ] as const) {
    const { status, out } = await config(v, 'diff', file, options);
    expect([status, out]).toEqual([expected, expect.stringContaining(text)]);
    expect(out + (await config(v, 'diff --format json', file, options)).out).not.toContain(
      'hunter2',
    );
  }
  expect(await apply(file, ' --send-credentials db/config/shop', at(1))).toContain(
    'Applied 1 of 1',
  );
  expect(await apply(file, '', at(2))).toContain('Applied 1 of 1');
});

it('the path and query of a hook or canary are compared, but neither printed nor exported', async () => {
  await apply();
  await v.call('kv.put', { mount: 'apps', path: 'a', data: json({ password: 'any' }) });
  const file = `apps/rotation/a: { hook_url: env:HOOK, canary_url: "https://127.0.0.1:1/?t=hunter2",
    canary: 1m, canary_percent: 10, grace: 1h, resume: true }`;
  const created = await apply(file, '', { env: { HOOK: 'https://127.0.0.1:1/hunter2' } });
  const changed = await apply(file, '', { env: { HOOK: 'https://127.0.0.1:1/hunter22' } });
  expect(changed).toMatch(/:1\/\(hidden\)" from env:HOOK\n +resume: true \(also sent\)/);
  const { out } = await config(v, 'export');
  expect(out).toContain('hook_url: env:APPS_ROTATION_A_HOOK_URL');
  expect(out).toContain('canary_url: env:APPS_ROTATION_A_CANARY_URL');
  expect(created + changed + out).not.toContain('hunter2');
});

it('without sudo, a host changes only with its credential, and the plan shows both', async () => {
  const at = (
    port: number,
  ) => `${connection(`connection_url: "postgresql://127.0.0.1:${port}/shop", username: root, password: env:PW`)}
sys/auth/ldap: { type: ldap }
auth/ldap/config: { url: "ldap://127.0.0.1:${port}", binddn: cn=a, userdn: dc=a, bindpass: env:PW }`;
  const env = { PW: 'hunter2' };
  await apply(at(1), '', { env });
  const token = await v.tokenWith(`path "*" { capabilities = ${ALL.replace(', "sudo"', '')} }
path "sys/*" { capabilities = ${ALL} }`);
  const options = { env, as: { token } };
  const { out } = await config(v, 'apply --yes', at(2), options);
  expect(out).toMatch(/failed: db.*--send-credentials db\/config\/shop\nApplied 1 of 2/);
  await apply(at(2), ' --send-credentials db/config/shop', options);
  expect(await apply(at(2), ' --send-credentials auth/ldap/config', options)).toContain(
    'url: "ldap://127.0.0.1:2" (also sent)\n    bindpass: (credential) from env:PW\n',
  );
  const { err } = await config(v, 'apply', connection('reuse_credentials: true'));
  expect(err).toMatch(/line 2: reuse_credentials .* a file cannot have it/);
});

it('a restriction that leaves the file is removed', async () => {
  const ca = 'key_type: ca, allow_user_certificates: true';
  await apply(`sys/mounts/pki: { type: pki }
pki/roles/web: { allowed_ip_sans_cidr: [127.0.0.0/8], not_after_bound: forbid }
sys/mounts/ssh: { type: ssh }
ssh/roles/ops: { ${ca}, max_ttl: 1h, default_critical_options: { force-command: backup } }
sys/quotas/rate-limit/a: { rate: 1000, address: 127.0.0.2 }`);
  const file = `pki/roles/web: {}\nssh/roles/ops: { ${ca} }\nsys/quotas/rate-limit/a: { rate: 1000 }`;
  expect(await apply(file)).toContain('Applied 3 of 3');
  expect((await config(v, 'export')).out).not.toMatch(/127|forbid|backup|max_ttl/);
});

it('--create-missing creates a secret only where there is none', async () => {
  await apply('sys/mounts/apps: { type: kv-v2 }');
  await v.call('kv.put', { mount: 'apps', path: 'old', data: json({ a: 1 }) });
  const file = ['old', 'new'].map(
    (name) => `apps/link-permissions/${name}: { permissions: [{ to: web }] }`,
  );
  expect(await config(v, 'apply --yes', file[1])).toMatchObject({
    status: 2,
    err: expect.stringContaining('--create-missing'),
  });
  await apply(file.join('\n'), ' --create-missing');
  for (const path of ['old', 'new'])
    expect(await v.call('kv.getMetadata', { mount: 'apps', path })).toMatchObject({
      currentVersion: 1,
    });
});

it('a bad file changes nothing, and the error names its line and cause', async () => {
  const { length } = v.proposals;
  for (const [good, bad, error] of [
    ['token_ttl', 'token_tll', /line 11: unknown field.*did you mean token_ttl/],
    ['1h30m', 'soon', /line 11: token_ttl must be a duration/],
    ['1h30m', '', /line 11: token_ttl must be given a value/],
    ['  token_ttl', '\ttoken_ttl', /line 11.*a tab/],
    ['  token_ttl', '\u00a0 token_ttl', /line 11.*no-break/],
    ['token_ttl: ', 'token_ttl:\u00a0', /line 11.*no-break/],
    ['role/web', 'roles/web', /line 8: .*did you mean auth\/approle\/role\/web/],
    ['["read"]', '["raed"]', /line 2: .*raed/],
    [/env:\w+/, 'hunter2', /line 17: password is a credential/],
    [/env:\w+/, 'env:UNSET', /line 17: .*UNSET is missing/],
    ['- own', '- root', /line 8: .*"root"/],
    ['token_ttl: 1h30m', 'token_type: bach', /line 8: .*token_type/],
    ['1h30m', '2h\n  token_max_ttl: 1h', /line 8: .*cannot be greater/],
    ['role/web', 'role/w!b', /line 8: .*name/],
    [/$/, 'sys/config/vault-version: { version: 9 }', /line 51: version must be/],
    ['kv-v2', 'kv', /line 19: .*ambiguous/],
    ['- ops', '- opps', /line 35: .*neither in the file nor in the cluster/],
    ['name/all', 'name/ops', /line 38: .*already in line 34/],
    [/$/, 'sys/mounts/x: { type: pkii }', /line 51: .*did you mean pki/],
  ] as const) {
    const { status, err } = await config(v, 'apply --yes', FILE.replace(good, bad), { env });
    expect([status, err]).toEqual([1, expect.stringMatching(error)]);
    expect(err).not.toContain('hunter2');
  }
  expect(v.proposals).toHaveLength(length);
  expect(() => parseNodeConfig('api:\n  listen:\u00a0x\n  other: y', 'node.yaml')).toThrow(
    'line 2, column 10 has a no-break',
  );
});

it('a file that was saved on Windows means the same', async () => {
  await apply();
  const saved = `\ufeff${FILE.replaceAll('\n', '\r\n')}`;
  for (const encoding of ['utf8', 'utf16le'] as const)
    expect(await config(v, 'diff', Buffer.from(saved, encoding))).toMatchObject({ status: 0 });
});

it('--keys exports the configuration of keys and issuers, whose drift an apply undoes', async () => {
  for (const type of ['transit', 'pki', 'ssh'])
    await v.call('namespace.mount', { path: type, type });
  const key = { mount: 'transit', name: 'cards' };
  await v.call('transit.createKey', key);
  for (const issuerName of ['first', 'second']) {
    const root = { exported: 'internal', commonName: issuerName, keyType: 'ec', issuerName };
    await v.call('pki.generateRoot', { mount: 'pki', ...root });
  }
  expect((await config(v, 'export')).out).not.toMatch(/cards|first/);
  const { status, out: file } = await config(v, 'export --keys');
  expect(status).toBe(0);
  expect(file).toMatch(/transit\/keys\/cards\/config:[^]*deletion_allowed: false/);
  expect(file).toMatch(/pki\/config\/issuers:\n {2}default: first/);
  expect((await config(v, 'diff', file)).status).toBe(0);

  await v.call('transit.configureKey', { ...key, deletionAllowed: true });
  await v.call('pki.putIssuersConfig', { mount: 'pki', default: 'second' });
  await v.call('pki.patchIssuer', {
    mount: 'pki',
    issuerRef: 'first',
    leafNotAfterBehavior: 'permit',
  });
  expect((await config(v, 'diff', file)).out).toContain('3 to change');
  await apply(file);
  expect((await config(v, 'export --keys')).out).toBe(file);
});

it('keeps the text of unquoted numbers in JSON fields, and exports numbers as numbers', async () => {
  await apply(`sys/auth/jwt:
  type: jwt
auth/jwt/role/ci:
  bound_audiences: [vault]
  role_type: jwt
  user_claim: sub
  bound_claims:
    007: [012345678901, 1.10, 1234e56, 0x1F, 7310000000000000101]
    numbers: [5, !!float 1.10, !!int 7310000000000000101]
`);
  const { out } = await config(v, 'export');
  expect(out.replace(/\s+/g, ' ')).toContain(
    '"007": - "012345678901" - "1.10" - "1234e56" - "0x1F" - "7310000000000000101" numbers: - 5 - !!float 1.10 - !!int 7310000000000000101',
  );
  expect((await config(v, 'diff', out)).status).toBe(0);
});
