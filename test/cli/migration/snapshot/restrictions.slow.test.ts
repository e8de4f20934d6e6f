import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { issue } from '../../../harness/certificates.ts';
import { fixtureFile, realEntries } from '../../../harness/written-snapshot.ts';
import { change, startMovingIn } from './moving-in.ts';

const held = JSON.parse(readFileSync(fixtureFile('credentials.json'), 'utf8'));
const ANA = { password: 'correct horse größe' };

it('no login comes while an entity cannot, and all do once its name is free', async () => {
  await using to = await startMovingIn();
  const { id } = await to.vault.write('identity/entity', { name: 'Ana' });
  const entries = await realEntries();
  expect((await to.bring(entries)).faults.join()).toContain(`the entity ${id} has this name here`);
  await expect(to.vault.login('people/login/ana', ANA)).rejects.toThrow('400');

  await to.vault.write(`identity/entity/id/${id}`, { name: 'local-ana' });
  expect((await to.bring(entries)).faults).toEqual([]);
  const { entity_id } = await to.vault.login('people/login/ana', ANA);
  expect(entity_id).toBe(held['identities with their ids'].entity);
});

it('a role whose new restriction is refused goes, and returns with its secret ids', async () => {
  await using to = await startMovingIn();
  const [before, after] = [await realEntries(), await realEntries()];
  const { role_id, secret_id } = held['a secret id'];
  const login = () => to.vault.login('approle/login', { role_id, secret_id });
  await to.bring(before);

  change(after, /^auth\/.*\/role\/web$/, (role) => {
    if (role.role_id === role_id) role.bound_moon_phases = ['full'];
  });
  expect((await to.bring(after)).faults.join()).toContain(
    '"bound_moon_phases" looks like a restriction',
  );
  await expect(login()).rejects.toThrow('400');

  await to.bring(before);
  expect((await login()).metadata.host).toBe('web-1');
});

it('what has an unknown setting, and roles without their revocation list, stay out', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  change(entries, /\/policy\/ed25519$/, (key) => Object.assign(key, { key_usages: ['verify'] }));
  change(entries, /\/roles\/ops$/, (role) => Object.assign(role, { weekdays_only: true }));
  const role = [...entries.keys()].find((path) => path.endsWith('/cert/web')) ?? '';
  entries.set(role.replace('cert/web', 'crls/damaged'), 'no JSON');
  expect((await to.bring(entries)).faults).toEqual([
    expect.stringMatching(/^auth\/cert\/crls\/damaged: /),
    expect.stringMatching(/^auth\/cert\/certs\/strict: it would accept the certificates/),
    expect.stringMatching(/^auth\/cert\/certs\/web: it would accept the certificates/),
    'ssh/roles/ops: its unknown settings may restrict it: weekdays_only',
    'transit/policy/ed25519: its setting key_usages is not supported',
  ]);
  for (const path of ['auth/cert/certs/web', 'ssh/roles/ops', 'transit/keys/ed25519'])
    expect((await to.vault.send(`GET ${path}`)).status).toBe(404);
});

it('an imported certificate can be revoked, and is tidied up after its end whatever its serial number', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  const serial = '7fffff01';
  const { certificate } = await issue({ name: 'CN=old', serial }, Date.UTC(2001));
  const folder = [...entries.keys()]
    .find((path) => path.includes('/certs/'))
    ?.replace(/[^/]*$/, '');
  entries.set(`${folder}7f-ff-ff-01`, new X509Certificate(certificate).raw);
  await to.bring(entries);
  const statusOf = async (one: string) => (await to.vault.send(`GET pki/cert/${one}`)).status;
  expect(await statusOf(serial)).toBe(200);

  await to.vault.write('pki/tidy', { tidy_cert_store: true });
  await expect.poll(() => statusOf(serial)).toBe(404);
  const valid = held['certificates and their revocation list'].valid.serial;
  await to.vault.write('pki/revoke', { serial_number: valid });
  await to.vault.read('pki/crl/rotate');
  expect((await to.vault.send('GET pki/crl')).bytes.toString('hex')).toContain(
    valid.replaceAll(':', ''),
  );
});

it('no login comes while its policy would be another one of the same name', async () => {
  await using to = await startMovingIn();
  await to.vault.write('sys/policies/acl/reader', {
    policy: 'path "*" { capabilities = ["read"] }',
  });
  const entries = await realEntries();
  expect((await to.bring(entries)).faults.join()).toContain('sys/auth: no auth method');
  await expect(to.vault.login('people/login/ana', ANA)).rejects.toThrow('400');

  expect((await to.bring(entries, '--overwrite')).faults).toEqual([]);
  const { client_token } = await to.vault.login('people/login/ana', ANA);
  expect((await to.vault.as(client_token).send('GET apps/data/top')).status).toBe(403);
});

it('earlier logins go while the newer version of a policy is refused, and return with it', async () => {
  await using to = await startMovingIn();
  const [before, after] = [await realEntries(), await realEntries()];
  const { role_id, secret_id } = held['a secret id'];
  const token = [...before]
    .filter(([path]) => path.startsWith('sys/token/id/'))
    .map(([, value]) => JSON.parse(value.toString()))
    .find(({ path }) => path === 'auth/approle/login').id;
  const statuses = async () => [
    (await to.vault.as(token).send('GET auth/token/lookup-self')).status,
    (await to.vault.as('').send('POST auth/approle/login', { role_id, secret_id })).status,
    (await to.vault.as('').send('POST auth/people/login/ana', ANA)).status,
  ];
  await to.bring(before);

  change(after, /^sys\/policy\/reader$/, (policy) => {
    policy.Raw = 'path "apps/*" { capabilities = ["deny"] future_rule = true }';
  });
  expect((await to.bring(after)).faults).toHaveLength(2);
  expect(await statuses()).toEqual([403, 400, 400]);

  expect((await to.bring(before)).faults).toEqual([]);
  expect(await statuses()).toEqual([200, 200, 200]);
});

it('tokens, secret ids and aliases that were revoked here stay so', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  await to.bring(entries);
  const { role_id, secret_id } = held['a secret id'];
  const tokens = [...entries]
    .filter(([path]) => path.startsWith('sys/token/id/'))
    .map(([, value]) => JSON.parse(value.toString()))
    .filter(({ policies }) => !policies.includes('root'));
  const [kept] = tokens.splice(
    tokens.findIndex(({ path }) => path === 'auth/approle/login'),
    1,
  );
  for (const { id } of tokens) await to.vault.send('POST auth/token/revoke', { token: id });
  await to.vault.write('auth/approle/role/web/secret-id/destroy', { secret_id });
  const aliases = async () =>
    (await to.vault.read(`identity/entity/id/${held['identities with their ids'].entity}`))
      .aliases ?? [];
  for (const { id } of await aliases()) await to.vault.ask(`DELETE identity/entity-alias/id/${id}`);

  expect((await to.bring(entries)).faults).toEqual([]);
  expect(await aliases()).toEqual([]);
  await to.bring(entries, '--overwrite');
  const statusOf = async (token: string) =>
    (await to.vault.as(token).send('GET auth/token/lookup-self')).status;
  for (const { id } of tokens) expect(await statusOf(id)).toBe(403);
  expect(await statusOf(kept.id)).toBe(200);
  await expect(to.vault.login('approle/login', { role_id, secret_id })).rejects.toThrow('400');
});

it('an auth method that was disabled here returns with its aliases', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  await to.bring(entries);
  for (const path of ['people', 'jwt']) await to.vault.ask(`DELETE sys/auth/${path}`);
  await to.bring(entries);

  const disabled = to.vault.login('people/login/gone', { password: 'left last year' });
  await expect(disabled).rejects.toThrow(/: 40[03] /);
  const { entity_id } = await to.vault.login('people/login/ana', ANA);
  expect(entity_id).toBe(held['identities with their ids'].entity);
  const job = await to.vault.login('jwt/login', { role: 'ci', jwt: held['a signed login'].jwt });
  expect(job.identity_policies).toEqual(['reader']);
});

it('a changed default policy comes whatever its version, and a built-in one does not', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  const textIn = async (namespace: string) =>
    (await to.vault.in(namespace).read('sys/policies/acl/default')).policy;
  const own = await textIn('');
  change(entries, /^sys\/policy\/default$/, (policy) =>
    Object.assign(policy, { DataVersion: 1, Raw: '# nothing' }),
  );
  await to.bring(entries);
  expect([await textIn(''), await textIn('shop')]).toEqual(['# nothing', own]);
});

it('a token without a lease, and a token role whose new restriction is refused, do not stay', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  await to.bring(entries);
  const tokens: string[] = [];
  for (const path of entries.keys())
    if (path.startsWith('sys/expire/id/auth/approle/')) entries.delete(path);
  change(entries, /^sys\/token\/id\//, (token) => {
    if (token.path !== 'auth/approle/login') return;
    token.ttl = 0;
    tokens.push(token.id);
  });
  change(entries, /^sys\/token\/roles\/jobs$/, (role) => {
    role.token_strictly_bind_ip = true;
  });
  await to.bring(entries);
  expect(tokens).toHaveLength(1);
  expect((await to.vault.as(tokens.join()).send('GET auth/token/lookup-self')).status).toBe(403);
  expect((await to.vault.send('GET auth/token/roles/jobs')).status).toBe(404);
});

it('an auth method that was moved or replaced there admits nobody here until it is imported again', async () => {
  await using to = await startMovingIn();
  const entries = await realEntries();
  const { role_id, secret_id } = held['a secret id'];
  await to.bring(entries);
  change(entries, /^core\/auth\//, (method) => {
    if (method.path === 'people/') method.path = 'staff/';
    if (method.path === 'approle/') method.uuid = 'another';
  });
  expect((await to.bring(entries)).faults.join()).toContain('imported as auth/people before');
  await expect(to.vault.login('people/login/ana', ANA)).rejects.toThrow('400');
  await expect(to.vault.login('approle/login', { role_id, secret_id })).rejects.toThrow('400');

  await to.vault.ask('DELETE sys/auth/people');
  await to.bring(entries);
  const { entity_id } = await to.vault.login('staff/login/ana', ANA);
  expect(entity_id).toBe(held['identities with their ids'].entity);
});
