import { expect, it } from 'vitest';
import { deferred } from '../../../src/lib/index.ts';
import type { RequestOf } from '../../../src/lib/wire/index.ts';
import { openFileSink } from '../../../src/plugins/audit-sinks/index.ts';
import { findRecords } from '../../../src/server/audit/audit-search.ts';
import { SEARCHES_WAITING_MAX } from '../../../src/vault/core-operations/audit-api/tenant-searches.ts';
import { codeAt, keyIn } from '../../harness/second-factor.ts';
import { sinkOptions, temporaryFolder } from '../../plugins/audit-sinks/chain-fixture.ts';
import { auditHash } from '../../plugins/engines/kv/guarded/audit-trail.ts';
import { rule, tenantsVault } from '../../vault/identity/guests.ts';

const DB = { mount: 'kv', path: 'db' };
const folder = temporaryFolder();
let files = 0;

/** Tenants whose searches read a file with all records since the set-up. The shop has an auditor. */
async function audited(namespaces = ['shop', 'shop/eu', 'shopping']) {
  const file = folder.path(`audit-${++files}.log`);
  const sink = await openFileSink(sinkOptions(file));
  const gate = { open: Promise.resolve(), entered: [] as string[] };
  const v = await tenantsVault(namespaces, {
    async searchAudit({ namespacePath }, request, isWanted) {
      gate.entered.push(namespacePath);
      if (namespacePath !== '') await gate.open;
      for (const { type, fields } of v.audit.splice(0))
        await sink.append({ type, members: [JSON.stringify(fields).slice(1, -1)] });
      // The end of the log seems to be lost.
      const newest = { sequence: 1_000_000, atMs: v.clock.wallMs() };
      return await findRecords(file, request, auditHash, isWanted, { newest });
    },
  });
  await v.policy('shop', 'auditor', rule('*', 'read list') + rule('sys/audit/search', 'read sudo'));
  const { token } = await v.login('shop', 'audra', ['auditor']);
  v.audit.splice(0);
  const asAuditor = { namespace: 'shop', token };
  const search = (request: RequestOf<'audit.search'> = {}, as: object = asAuditor) =>
    v.call('audit.search', { operation: 'kv.get', ...request }, as);
  return {
    ...v,
    gate,
    asAuditor,
    search,
    namespacesOf: async (...asked: Parameters<typeof search>) =>
      (await search(...asked)).records.map(({ namespace }) => namespace),
    async [Symbol.asyncDispose]() {
      await v[Symbol.asyncDispose]();
      await sink.close();
    },
  };
}

it('a tenant finds the records of its namespace and those below, and no others', async () => {
  await using v = await audited();
  for (const namespace of ['', 'shop', 'shopping', 'shop/eu'])
    await v.call('kv.get', DB, { namespace });
  expect(await v.namespacesOf()).toEqual(['shop/eu', 'shop']);
  expect(await v.namespacesOf({}, {})).toEqual(['shop/eu', 'shopping', 'shop', '']);
  expect(await v.namespacesOf({}, { namespace: 'shop/eu' })).toEqual(['shop/eu']);
  const { records } = await v.search({ path: 'eu/kv/', below: true, everywhere: true });
  expect(records).toMatchObject([{ secretPath: 'shop/eu/kv/db' }]);
  for (const path of ['shopping/kv/db', '../shopping/kv/db'])
    expect(await v.namespacesOf({ path, below: true })).toEqual([]);
  const { token } = await v.login('shop', 'ben');
  for (const as of [
    { namespace: 'shop', token },
    { ...v.asAuditor, namespace: '' },
  ])
    expect(await v.codeOf('audit.search', {}, as)).toBe('auth.permission-denied');
});

it('a tenant finds its failed logins, and its people by their names', async () => {
  await using v = await audited();
  for (const namespace of ['shop/eu', 'shopping'])
    await v.codeOf(
      'riddle.login',
      { mount: 'riddle', name: 'x', answer: 'no' },
      { namespace, token: undefined },
    );
  await v.call('kv.get', DB, v.asAuditor);
  expect(await v.namespacesOf({ operation: 'riddle.login', only: 'refused' })).toEqual(['shop/eu']);
  expect((await v.search({ who: 'audra' })).records).toMatchObject([{ name: 'riddle-audra' }]);
});

it('a tenant finds the second step of its logins, with right and wrong codes', async () => {
  await using v = await audited();
  for (const namespace of ['shop/eu', 'shopping']) {
    const { id: entityId } = await v.login(namespace, 'ana');
    const { id } = await v.call('mfa.putMethod', { issuer: 'Shop' }, { namespace });
    const { url } = await v.call('mfa.adminGenerate', { methodId: id, entityId }, { namespace });
    const required = { name: 'ana', methodIds: [id], entityIds: [entityId] };
    await v.call('mfa.putRule', required, { namespace });
    const login = { mount: 'riddle', name: 'ana', answer: 'ink' };
    const waiting = await v.call('riddle.login', login, { namespace, token: undefined });
    for (const code of ['wrong', codeAt(keyIn(url), v.clock.wallMs())]) {
      const request = { requestId: String(waiting['mfaRequestId']), codes: { [id]: code } };
      await v.codeOf('mfa.validate', request, { token: undefined });
    }
  }
  expect(await v.namespacesOf({ operation: 'mfa.validate' })).toEqual(['shop/eu', 'shop/eu']);
  expect(await v.namespacesOf({ operation: 'mfa.validate', who: 'ana' })).toEqual(['shop/eu']);
});

it('records follow the id of a namespace, and not its name', async () => {
  await using v = await audited();
  for (const namespace of ['shop/eu', 'shopping']) await v.call('kv.get', DB, { namespace });
  for (const path of ['shop/eu', 'shopping']) await v.call('namespace.delete', { path });
  expect(await v.namespacesOf()).toEqual(['shop/eu']);
  await v.call('namespace.create', { path: 'shopping' });
  expect(await v.namespacesOf({}, { namespace: 'shopping' })).toEqual([]);
  await v.call('deleted.undelete', { item: 'shopping', as: 'mall' });
  expect(await v.namespacesOf({ path: 'kv/db' }, { namespace: 'mall' })).toEqual(['mall']);
});

it('a search neither shows nor tests anything about a token from above', async () => {
  await using v = await audited();
  await v.policy('', 'operator', rule('shop/*', 'read'));
  const olga = await v.login('', 'olga', ['operator']);
  const ana = await v.login('', 'ana');
  await v.group('shop', 'team', { entities: [ana.id], policies: ['auditor'] });
  v.audit.splice(0);
  const sender = { namespace: 'shop', remoteAddress: '198.51.100.7:1', correlationId: 'ticket-7' };
  for (const { token } of [olga, ana]) await v.call('kv.get', DB, { ...sender, token });
  await v.call('token.lookupSelf', {}, { ...sender, token: olga.token });
  const all = await v.search({ operation: '' });
  expect(JSON.stringify(all)).not.toMatch(
    new RegExp(`olga|ana\\b|operator|198\\.51|ticket|${olga.id}`),
  );
  expect(all.records.map(({ record }) => JSON.parse(record).auth)).toEqual([
    { isFromAbove: true },
    { isFromAbove: true, guestId: ana.id },
    { isFromAbove: true },
  ]);
  const tests = [
    { who: 'olga' },
    { who: 'ana' },
    { entityIds: [olga.id] },
    { remoteAddress: '198.51.100.7' },
    { correlationId: 'ticket-7' },
  ];
  for (const request of tests) {
    expect(await v.namespacesOf(request)).toEqual([]);
    expect(await v.namespacesOf(request, {})).not.toEqual([]);
  }
});

it("a tenant gets none of the log's hashes, numbers and gaps, and can still page", async () => {
  await using v = await audited();
  for (let count = 0; count < 3; count++) await v.call('kv.get', DB, v.asAuditor);
  const ofRoot = await v.search({}, {});
  const ofTenant = await v.search();
  const hashesIn = (found: object) => JSON.stringify(found).match(/[0-9a-f]{64}/g) ?? [];
  expect(hashesIn(ofTenant)).not.toEqual([]);
  expect(hashesIn(ofTenant).filter((hash) => JSON.stringify(ofRoot).includes(hash))).toEqual([]);
  expect(ofRoot.missingBeforeMs).toBeGreaterThan(0);
  expect(ofTenant.missingBeforeMs).toBeUndefined();
  const [first = 0, second = 0, third = 0] = ofTenant.records.map(({ sequence }) => sequence);
  expect(first - second).not.toBe(second - third);
  const { before } = await v.search({ limit: 1 });
  expect((await v.search({ before })).records.map(({ sequence }) => sequence)).toEqual([
    second,
    third,
  ]);
  expect(await v.codeOf('audit.search', { hashes: [auditHash('db')] }, v.asAuditor)).toBe(
    'request.invalid',
  );
});

it('a tenant cannot test a guess by comparing the hashes of two requests', async () => {
  await using v = await audited();
  const login = { mount: 'riddle', name: 'audra', answer: 'ink' };
  await v.call('riddle.login', login, { namespace: 'shop', token: undefined });
  const valuesIn = async (as: object) => {
    const { records } = await v.search({ operation: 'riddle.login' }, as);
    return JSON.stringify(records.map(({ record }) => JSON.parse(record).request));
  };
  expect(await valuesIn({})).toMatch(/"answer":"hmac-sha256:[0-9a-f]{64}"/);
  expect(await valuesIn(v.asAuditor)).toContain('"answer":"hmac-sha256:hidden"');
});

it('a flood of searches delays neither the root namespace nor, by more than a turn, another tenant', async () => {
  await using v = await audited();
  const { promise, resolve } = deferred<void>();
  v.gate.open = promise;
  const flood = Array.from({ length: SEARCHES_WAITING_MAX + 2 }, () =>
    v.codeOf('audit.search', {}, v.asAuditor),
  );
  expect(await Promise.race(flood)).toBe('request.overloaded');
  const other = v.search({}, { namespace: 'shopping' });
  await v.search({}, {});
  resolve();
  await Promise.all([other, ...flood]);
  expect(v.gate.entered.filter((path) => path !== '').indexOf('shopping')).toBe(1);
});
