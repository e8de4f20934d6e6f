import { createHmac } from 'node:crypto';
import { renameSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { openFileSink } from '../../../src/plugins/audit-sinks/index.ts';
import { emergency, userpass } from '../../../src/plugins/auth/index.ts';
import { findRecords } from '../../../src/server/audit/audit-search.ts';
import { secretsReadIn } from '../../../src/server/audit/secrets-read.ts';
import { SignedAgents } from '../../harness/signed-agents.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';
import { sinkOptions, temporaryFolder } from '../../plugins/audit-sinks/chain-fixture.ts';

const hash = (value: string) =>
  `hmac-sha256:${createHmac('sha256', 'audit').update(value).digest('hex')}`;

const all = {
  path: '',
  who: '',
  entityIds: [] as readonly string[],
  correlationId: '',
  operation: '',
  remoteAddress: '',
  only: '',
  fromMs: 0,
  untilMs: 0,
  before: 0,
  limit: 0,
  below: false,
};

let v: VaultFixture;
const folder = temporaryFolder();
const path = folder.path('audit.log');
const search = (request: Partial<typeof all>) => findRecords(path, { ...all, ...request }, hash);
const operations = async (request: Partial<typeof all>) =>
  (await search(request)).records?.map(({ operation }) => operation);

/** Records some requests of the vault, in a file that was rotated once. */
beforeAll(async () => {
  v = await startVault({ plugins: [userpass()] });
  const secret = { mount: 'secret', path: 'app/db' };
  await v.call('policy.put', {
    name: 'reader',
    policy: 'path "secret/*" { capabilities = ["read"] }',
  });
  const ana = { policies: ['reader'], displayName: 'ana' };
  const token = (await v.call('token.create', ana)).token;
  await v.call('kv.put', { ...secret, data: json({ password: 'x' }) });
  v.audit.splice(0);
  await v.call('kv.get', secret, { token });
  await v.call('kv.get', { ...secret, path: 'app/db2' }, { token }).catch(() => undefined);
  await v.codeOf('kv.delete', secret, { token });
  await v.call('kv.getMetadata', secret);
  const sink = await openFileSink(sinkOptions(path));
  for (const [at, { type, fields }] of v.audit.entries()) {
    await sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] });
    if (at !== 3) continue;
    renameSync(path, `${path}.1`);
    await sink.reopen();
  }
  await sink.close();
});
afterAll(async () => {
  folder[Symbol.dispose]();
  await v[Symbol.asyncDispose]();
});

test('"who read this?" finds all requests for one secret, however its path is typed', async () => {
  const found = ['kv.getMetadata', 'kv.delete', 'kv.get'];
  for (const path of ['secret/app/db', '/secret/data/app/db', 'secret/metadata/app/db/']) {
    expect([path, await operations({ path })]).toEqual([path, found]);
  }
  expect(await operations({ path: 'other/app/db' })).toEqual([]);
  expect(await operations({ path: 'secret/app' })).toEqual([]);
});

test('a person is found by name, accessor and token, including their refused requests', async () => {
  const { records = [] } = await search({ who: 'token-ana' });
  expect(records).toMatchObject([
    { operation: 'kv.delete', error: 'auth.permission-denied', displayName: 'token-ana' },
    { operation: 'kv.get', error: 'kv.not-found' },
    { operation: 'kv.get', error: '' },
  ]);
  const [{ correlationId = '' } = {}] = records;
  expect(await operations({ correlationId })).toContain('kv.delete');
  expect(await operations({ who: 'token-ana', path: 'secret/app/db' })).toHaveLength(2);
});

test('each page continues after the previous one, across a rotated file', async () => {
  const pages = [];
  let before = 0;
  do {
    const answer = await search({ before, limit: 1 });
    pages.push(...(answer.records ?? []).map(({ sequence }) => sequence));
    before = answer.before ?? 0;
  } while (before !== 0);
  expect(pages).toEqual([8, 6, 4, 2]);
});

test('reads, changes and refusals can be searched separately', async () => {
  await using vault = await startVault({
    searchAudit: (_, request, isWanted) => findRecords(path, request, hash, isWanted),
  });
  const found = async (only: string) => {
    const { records } = await vault.call('audit.search', { only });
    return records.map((one) => one.operation);
  };
  expect(await found('reads')).toEqual(['kv.getMetadata', 'kv.get']);
  expect(await found('changes')).toEqual([]);
  expect(await found('refused')).toEqual(['kv.delete', 'kv.get']);
  expect(await vault.codeOf('audit.search', { only: 'all' })).toBe('request.invalid');
});

test('only records of the requested time are returned', async () => {
  const nowMs = v.clock.wallMs();
  expect(await operations({ fromMs: nowMs + 1 })).toEqual([]);
  expect(await operations({ untilMs: nowMs - 3_600_000 })).toEqual([]);
  expect(await operations({ fromMs: nowMs - 3_600_000, untilMs: nowMs + 1 })).toHaveLength(4);
});

test('a person is found by all their logins, including failed ones, and a refusal by its id', async () => {
  const secret = { mount: 'secret', path: 'app/db' };
  await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  await v.call('userpass.putUser', { mount: 'userpass', user: 'eva', password: 'right' });
  v.audit.splice(0);
  const login = (password: string) =>
    v.call('userpass.login', { mount: 'userpass', user: 'Eva', password }, { token: undefined });
  await login('wrong').catch(() => undefined);
  // Somebody may type a password instead of their name, so it is hashed until it is known to be a name.
  expect(JSON.stringify(v.audit).toLowerCase()).not.toContain('eva');
  const { token, entityId } = await login('right');
  const refused = await v.call('kv.get', secret, { token: token }).catch((e: unknown) => e);

  const file = folder.path('logins.log');
  const sink = await openFileSink(sinkOptions(file));
  for (const { type, fields } of v.audit)
    await sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] });
  await sink.close();
  const found = async (request: Partial<typeof all>) => {
    const { records = [] } = await findRecords(file, { ...all, ...request }, hash);
    return records.map(({ operation, error }) => `${operation} ${error}`.trim());
  };
  const failed = 'userpass.login auth.wrong-credentials';
  const denied = 'kv.get auth.permission-denied';
  expect(await found({ who: 'eva' })).toEqual(['userpass.login', failed]);
  expect(await found({ path: 'auth/userpass/login/eva' })).toEqual([failed]);
  expect(await found({ who: 'userpass-eva' })).toEqual([denied]);
  expect(await found({ entityIds: [String(entityId)] })).toEqual([denied, 'userpass.login']);
  const id = refused instanceof StrongroomError ? String(refused.details['refusal']) : '';
  expect(await found({ correlationId: id })).toEqual([denied]);
});

test('a person is found by their login name, with everything that they did, in an emergency too', async () => {
  const file = folder.path('people.log');
  await using vault = await startVault({
    plugins: [userpass(), emergency()],
    searchAudit: (_, request) => findRecords(file, request, hash),
  });
  const call: VaultFixture['call'] = (...asked) => vault.call(...asked);
  await call('namespace.create', { path: 'shop' });
  const may = 'path "*" { capabilities = ["read", "update"] }';
  await call('namespace.enableAuth', { path: 'emergency', type: 'emergency' });
  await call('policy.put', { name: 'all', policy: may });
  await call('emergency.putRole', {
    mount: 'emergency',
    role: 'db',
    policies: ['all'],
    approvals: 1,
  });
  const secret = { mount: 'secret', path: 'db' };
  await call('kv.put', { ...secret, data: json({ a: 1 }) });
  const tokens: string[] = [];
  for (const [path, user, namespace] of [
    ['staff', 'Ana', ''],
    ['guests', 'ana', ''],
    ['staff', 'bob', ''],
    ['staff', 'ana', 'shop'],
  ] as const) {
    const known = { namespace };
    await call('namespace.enableAuth', { path, type: 'userpass' }, known).catch(() => undefined);
    const person = { mount: path, user, password: 'right' };
    await call('userpass.putUser', { ...person, tokenPolicies: { items: ['all'] } }, known);
    const login = await call('userpass.login', person, { ...known, token: undefined });
    tokens.push(login.token);
  }
  const [ana, guest, bob, shop] = tokens;
  vault.audit.splice(0);
  await call('kv.get', secret, { token: ana });
  await call('kv.get', secret, { token: guest });
  await call('token.lookupSelf', {}, { token: shop, namespace: 'shop' });
  await vault.codeOf('kv.get', secret, { token: guest, namespace: 'shop' });
  await call('kv.getMetadata', secret, { token: bob });
  const role = { mount: 'emergency', role: 'db' };
  const asked = await call('emergency.ask', { ...role, reason: 'Down' }, { token: ana });
  const { id, key } = asked;
  await call('emergency.approve', { ...role, id }, { token: bob });
  const used = { mount: 'emergency', id, key };
  const rights = await call('emergency.login', used, { token: undefined });
  await call('kv.getConfig', { mount: 'secret' }, { token: rights.token });
  const sink = await openFileSink(sinkOptions(file));
  for (const { type, fields } of vault.audit)
    await sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] });
  await sink.close();

  const by = async (who: string) => {
    const { records } = await call('audit.search', { who });
    return records.map((one) => one.operation);
  };
  const inEmergency = ['kv.getConfig', 'emergency.login', 'emergency.ask'];
  const before = ['kv.get', 'token.lookupSelf', 'kv.get', 'kv.get'];
  expect(await by('ANA')).toEqual([...inEmergency, ...before]);
  expect(await by('bob')).toEqual(['emergency.approve', 'kv.getMetadata']);
  expect(await by('nobody')).toEqual([]);
  // The result has each user's own name, whatever their tokens are called.
  const names = async (who: string) => {
    const { records } = await call('audit.search', { who });
    return new Set(records.map(({ name }) => name));
  };
  const emergencyOfAna = 'emergency-db-ana';
  expect(await names('ana')).toEqual(new Set([emergencyOfAna, '', 'ana']));
  const { entityId: bobId } = await call('token.lookup', { token: bob });
  await call('identity.putEntity', { id: bobId, name: 'Bob Hill' });
  expect(await names('bob')).toEqual(new Set(['Bob Hill']));
  // The same path in two namespaces means two secrets.
  const at = async (path: string) => {
    const { records } = await call('audit.search', { path });
    return records.map((one) => one.namespace);
  };
  expect(await at('secret/db')).toEqual(['', '', '']);
  expect(await at('shop/secret/db')).toEqual(['shop']);
  expect(await at('shop/auth/token/lookup-self')).toEqual(['shop']);
  expect(await at('auth/token/lookup-self')).toEqual([]);
});

test('an agent is found with what it did for others', async () => {
  await using agents = await SignedAgents.start();
  const { vault } = agents;
  vault.audit.splice(0);
  await agents.read('reports/may', await agents.signFor('ann', 'helper'));
  const sink = await openFileSink(sinkOptions(folder.path('agents.log')));
  for (const { type, fields } of vault.audit)
    await sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] });
  await sink.close();
  for (const entity of ['ann', 'helper', 'robot']) {
    const asked = { ...all, who: entity, entityIds: [agents.ids[entity] ?? ''] };
    const { records = [] } = await findRecords(folder.path('agents.log'), asked, hash);
    expect([entity, records.length]).toEqual([entity, entity === 'robot' ? 0 : 1]);
  }
});

test('a read through a link counts as a read of its source', async () => {
  const [source, app] = [
    { mount: 'secret', path: 'shared/db' },
    { mount: 'secret', path: 'shop' },
  ];
  await v.call('kv.put', { ...source, data: json({ host: 'db1' }) });
  await v.call('kv.allowLink', { ...source, to: [app.path] });
  await v.call('kv.put', { ...app, data: json({}), links: { host: 'shared/db#host' } });
  const token = await v.tokenWith(
    'path "secret/data/shop" {\ncapabilities = ["read"]\nreadable_fields = ["host"]\n}',
  );
  v.audit.splice(0);
  await v.call('kv.get', app, { token });
  const file = folder.path('links.log');
  const sink = await openFileSink(sinkOptions(file));
  for (const { type, fields } of v.audit)
    await sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] });
  await sink.close();
  const { records } = await findRecords(file, { ...all, path: 'secret/shared/db' }, hash);
  expect(records).toMatchObject([{ operation: 'kv.get' }]);
  const read = v.audit.flatMap(({ type, fields }) =>
    type === 'response' ? secretsReadIn(fields) : [],
  );
  expect(read.map((one) => one.path)).toEqual([hash('shop'), hash('shared/db')]);
});

test('a search returns large records of touched secrets in several pages', async () => {
  const file = folder.path('touched.log');
  const sink = await openFileSink(sinkOptions(file));
  const touched = Array.from({ length: 700 }, (_, at) => ({
    access: 'read',
    engine: 'kv',
    mount: 'secret',
    path: `secret/${hash(`s${at}`)}`,
  }));
  const members = [
    JSON.stringify({ time: new Date(1), operation: 'kv.copy', touched }).slice(1, -1),
  ];
  for (let count = 0; count < 30; count++) await sink.append({ type: 'touched', members });
  await sink.close();
  const { records = [], before = 0 } = await findRecords(file, { ...all, path: 'secret/s5' }, hash);
  expect(records.length).toBeLessThan(30);
  const rest = await findRecords(file, { ...all, path: 'secret/s5', before }, hash);
  expect(rest.records).toHaveLength(30 - records.length);
});
