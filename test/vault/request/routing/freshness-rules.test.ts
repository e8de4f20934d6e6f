import fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { plugins } from '../../../../src/server/plugins.ts';
import type { Consistency, ResponseNotes } from '../../../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const secret = { mount: 'secret', path: 'app' };
const CUT_OFF = { ageMs: 60_000, inOutage: true, isCutOff: true };
let v: VaultFixture;
let proofs: number;

beforeEach(async () => {
  v = await startVault({ plugins: plugins().filter(({ type }) => type !== 'kv') });
  await v.call('kv.put', { ...secret, data: json({ a: 1 }) });
  await v.call('consistency.set', { stalenessMs: 5_000, outageMs: 3_600_000 });
  proofs = 0;
  v.set.onFreshen = () => proofs++;
});
afterEach(() => v[Symbol.asyncDispose]());

function cut(): void {
  Object.assign(v.set, { leader: false, cutOff: true, stateAge: CUT_OFF });
}

test('only these operations may run on older state', () => {
  const local = [...v.vault.operations.values()].filter(
    ({ local, run }) => local !== undefined && run.kind !== 'login',
  );
  expect(local.map(({ name }) => name).sort()).toMatchInlineSnapshot(`
    [
      "audit.hash",
      "audit.heads",
      "audit.list",
      "audit.search",
      "awscredentials.staticCredentials",
      "consistency.get",
      "database.staticLogin",
      "directory.staticLogin",
      "kmip.check",
      "kmip.decrypt",
      "kmip.discoverVersions",
      "kmip.encrypt",
      "kmip.export",
      "kmip.get",
      "kmip.getAttributeList",
      "kmip.getAttributes",
      "kmip.locate",
      "kmip.query",
      "kmip.reject",
      "kv.get",
      "kv.getMetadata",
      "kv.getSubkeys",
      "kv.list",
      "kv.scan",
      "kv1.get",
      "kv1.list",
      "kv1.scan",
      "namespace.findMount",
      "pki.getCertificate",
      "pki.getCrl",
      "pki.getDeltaCrl",
      "pki.issue",
      "pki.readAuthorityFile",
      "pki.readCertificateFile",
      "pki.readChainFile",
      "pki.readCrlFile",
      "pki.readIssuerCertificate",
      "pki.sign",
      "pki.signVerbatim",
      "ssh.getIssuerPublicKey",
      "ssh.getPublicKey",
      "ssh.issue",
      "ssh.sign",
      "token.capabilities",
      "token.lookupSelf",
      "token.renewSelf",
      "token.revokeSelf",
      "totp.makeCode",
      "transit.dataKey",
      "transit.decrypt",
      "transit.encrypt",
      "transit.getKey",
      "transit.hash",
      "transit.hmac",
      "transit.random",
      "transit.rewrap",
      "transit.sign",
      "transit.verify",
    ]
  `);
});

test('a read skips the proof exactly if both the rule and the request allow its age', async () => {
  const limit = fc.constantFrom(0, 1_000, 5_000, 60_000);
  const level = fc.oneof(
    fc.constantFrom<Consistency | undefined>(
      undefined,
      { kind: 'linearizable' },
      { kind: 'eventual' },
    ),
    limit.map((stalenessMs): Consistency => ({ kind: 'bounded', stalenessMs })),
  );
  const state = fc.record({
    ageMs: fc.constantFrom(1, 1_000, 1_001, 5_001, 60_001, Infinity),
    inOutage: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(
      limit,
      limit,
      level,
      state,
      async (stalenessMs, outageMs, consistency, age) => {
        await v.call('consistency.set', { mount: 'secret', stalenessMs, outageMs });
        v.set.stateAge = age;
        proofs = 0;
        const notes: ResponseNotes = {};
        await v.call('kv.get', secret, { consistency, notes });
        const byRule = age.ageMs <= stalenessMs || (age.inOutage && age.ageMs <= outageMs);
        const byRequest =
          consistency?.kind === 'bounded'
            ? age.ageMs <= consistency.stalenessMs
            : consistency?.kind !== 'linearizable';
        expect(proofs).toBe(byRule && byRequest ? 0 : 1);
        expect(proofs > 0 || notes.stateAgeMs === age.ageMs).toBe(true);
      },
    ),
  );
});

test('a refusal is rechecked and audited once, and a missing secret is not rechecked', async () => {
  const token = await v.tokenWith('path "other" { capabilities = ["read"] }');
  v.audit.length = 0;
  expect(await v.codeOf('kv.get', secret, { token })).toBe('auth.permission-denied');
  expect([proofs, v.audit.length]).toEqual([1, 2]);
  expect(await v.codeOf('kv.get', { ...secret, path: 'missing' })).toBe('kv.not-found');
  expect(proofs).toBe(1);
});

test('discovery needs a proof only before it refuses a token', async () => {
  await v.call('cluster.discover');
  expect(proofs).toBe(0);
  expect(await v.codeOf('cluster.discover', {}, { token: 'new' })).toBe('auth.permission-denied');
  expect(proofs).toBe(1);
});

test('during an election, reads continue, and no refusal is final', async () => {
  const token = await v.tokenWith('path "secret/data/app" { capabilities = ["read"] }');
  v.set.cutOff = true;
  expect(await v.codeOf('kv.get', secret, { token })).toBe('ok');
  expect(await v.codeOf('kv.get', { ...secret, path: 'new' }, { token })).toBe('replication.stale');
});

test('a failed item of a batch is rechecked, because its key version may be new', async () => {
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  const key = { mount: 'transit', name: 'k' };
  await v.call('transit.createKey', key);
  await v.call('transit.decrypt', { ...key, batchInput: [{ ciphertext: 'vault:v2:AAAA' }] });
  expect(proofs).toBe(1);
});

test('uses of a token are counted once each, and only by the leader', async () => {
  const token = await v.tokenWith('path "secret/data/app" { capabilities = ["read"] }', {
    numUses: 3,
  });
  expect(await v.codeOf('kv.get', { ...secret, path: 'other' }, { token })).toBe(
    'auth.permission-denied',
  );
  await v.call('kv.get', secret, { token });
  cut();
  expect(await v.call('kv.get', secret, { token })).toEqual({ forwarded: true });
});

test('in an outage, an expired token is refused, and an unknown one may be retried', async () => {
  const token = await v.tokenWith('path "secret/*" { capabilities = ["read"] }', { ttlMs: 1_000 });
  cut();
  v.clock.advance(2_000);
  expect(await v.codeOf('kv.get', secret, { token })).toBe('auth.permission-denied');
  v.audit.length = 0;
  expect(await v.codeOf('kv.get', secret, { token: 'unknown' })).toBe('replication.unreachable');
  expect(v.audit).toHaveLength(2);
});

test("a mount's rule survives a move and a conversion, however its path is split", async () => {
  await v.call('namespace.create', { path: 'team' });
  const inTeam = { namespace: 'team' };
  await v.call('namespace.mount', { path: 'old', type: 'kv1' }, inTeam);
  await v.call('consistency.set', { mount: 'team/old/', stalenessMs: 0, outageMs: 0 });
  await v.call('namespace.remount', { from: 'old', to: 'a/b' }, inTeam);
  await v.call('namespace.tuneMount', { path: 'a/b', options: { version: '2' } }, inTeam);
  expect((await v.call('consistency.get')).mounts).toMatchObject([
    { mount: 'team/a/b', outageMs: 0 },
  ]);
  cut();
  for (const at of [
    { mount: 'a/b', path: 'x' },
    { mount: 'a', path: 'b/x' },
  ])
    expect(await v.codeOf('kv.get', at, inTeam)).toBe('replication.stale');
});

test('the rules are shown in an outage, and are linearizable otherwise', async () => {
  await v.call('consistency.get');
  expect(proofs).toBe(1);
  cut();
  expect(await v.call('consistency.get')).toMatchObject({ outageMs: 3_600_000 });
});

test('changes need sudo in the root namespace, a mount and values within the limits', async () => {
  const token = await v.tokenWith('path "sys/*" { capabilities = ["update", "delete"] }');
  expect(await v.codeOf('consistency.set', { outageMs: 0 }, { token })).toBe(
    'auth.permission-denied',
  );
  expect(await v.codeOf('consistency.delete', {}, { token })).toBe('auth.permission-denied');
  await v.call('namespace.create', { path: 'team' });
  expect(await v.codeOf('consistency.set', { outageMs: 0 }, { namespace: 'team' })).toBe(
    'request.invalid',
  );
  for (const mount of ['none', 'secret/app', 'team', '/'])
    expect(await v.codeOf('consistency.set', { mount, outageMs: 0 })).toBe('mount.not-found');
  const invalid = [
    {},
    { stalenessMs: 5 },
    { stalenessMs: 3_600_001 },
    { outageMs: 8 * 86_400_000 },
    { outageTokenTtlMs: 0 },
    { outageLeaseGraceMs: 3_600_001 },
    { outageRoles: { items: ['app-*'] } },
  ];
  for (const rule of invalid)
    expect(await v.codeOf('consistency.set', rule)).toBe('request.invalid');
});

test('a watch stays open in an outage, shows its age, and ends at the limit', async () => {
  v.set.cutOff = true;
  v.set.stateAge = CUT_OFF;
  const caller = {
    token: v.rootToken,
    namespace: '',
    correlationId: '',
    remoteAddress: '',
    consistency: undefined,
  };
  const { signal } = new AbortController();
  const batches = v.vault
    .watch({ ...caller, signal, mount: 'secret', path: '', afterRevision: 0 })
    [Symbol.asyncIterator]();
  expect((await batches.next()).value).toMatchObject({ stateAgeMs: 60_000, outage: true });
  await v.call('kv.put', { ...secret, data: json({ a: 2 }) });
  expect((await batches.next()).value).toMatchObject({ events: [{ path: 'app' }], outage: true });
  v.set.stateAge = { ...CUT_OFF, ageMs: 3_600_001 };
  await v.call('kv.put', { ...secret, data: json({ a: 3 }) });
  await expect(batches.next()).rejects.toMatchObject({ code: 'replication.stale' });
});
