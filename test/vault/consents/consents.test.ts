import { afterEach, beforeEach, expect, test } from 'vitest';
import { factsAsText } from '../../../src/vault/consents/facts.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import { askedBy } from '../../server/keys/dual-control/guarded-cluster.ts';

const quorum = { shareSet: 'set', threshold: 2 };
let v: VaultFixture;
let isOn: boolean;
let ofSet: { setFingerprint?: string; unproven?: readonly number[] };

beforeEach(async () => {
  isOn = true;
  ofSet = {};
  v = await startVault({
    custodians: {
      clusterId: 'c',
      isDualControlOn: () => isOn,
      quorum: () => (isOn ? quorum : undefined),
      basis: () => 'basis',
      checkShare: async (share) => ({ ...quorum, ...ofSet, index: Number(share) }),
    },
  });
});
afterEach(() => v[Symbol.asyncDispose]());

async function grant(id: string): Promise<void> {
  for (const share of ['1', '3']) await v.call('consent.agree', { id, share });
}

test('a consent expires a day after its request, and its shares do not count for the next one', async () => {
  const id = await askedBy(v.call('token.create', {}));
  await grant(id);
  v.clock.advance(24 * 3_600_000);
  await expect(v.call('consent.get', { id })).rejects.toMatchObject({ code: 'seal.no-consent' });
  await askedBy(v.call('token.create', {}));
  expect(await v.call('consent.get', { id })).toMatchObject({ given: [], isGranted: false });
});

test.each([
  ['is of another set with the same id', { setFingerprint: 'planted' }, { setFingerprint: 'real' }],
  ['was lost before its set had opened the root key', { unproven: [1] }, { unproven: [3] }],
])('a share does not count if it %s', async (_, first, second) => {
  const id = await askedBy(v.call('token.create', {}));
  ofSet = first;
  await v.call('consent.agree', { id, share: '1' });
  ofSet = second;
  await v.call('consent.agree', { id, share: '3' });
  expect(await v.call('consent.get', { id })).toMatchObject({ given: [3], isGranted: false });
});

test('the retry of a request that has used its consent gets the first response', async () => {
  const create = () => v.call('token.create', {}, { requestId: new Uint8Array(16).fill(1) });
  const id = await askedBy(create());
  await grant(id);
  const { token } = await create();
  await v.call('consent.withdraw', { id });
  expect(await create()).toMatchObject({ token });
});

test('each field of a request is bound, and custodians see no secret one', async () => {
  const requests = [
    {},
    { id: 'chosen-secret' },
    { id: 'chosen-other' },
    { renewable: false },
    { meta: { a: 'b' } },
    { numUses: 1 },
  ];
  const ids = await Promise.all(
    requests.map((request) => askedBy(v.call('token.create', request))),
  );
  expect(new Set(ids).size).toBe(requests.length);
  expect(JSON.stringify(await v.call('consent.list', {}))).not.toContain('chosen');
  expect(factsAsText({ meta: { a: '1', b: '2' } })).toEqual(
    factsAsText({ meta: { b: '2', a: '1' } }),
  );
});

test.each([
  [{}, 'valid FOR EVER'],
  [{ ttlMs: 300_000 }, 'at most 32 days, including renewals'],
  [{ ttlMs: 300_000, renewable: false }, 'at most 5 minutes, and cannot be renewed'],
  [{ ttlMs: 300_000, explicitMaxTtlMs: 5_400_000 }, 'at most 1 hour 30 minutes, including'],
  [{ periodMs: 300_000 }, 'renewed FOR EVER'],
  [{ ttlMs: 300_000, role: 'editable' }, 'renewed FOR EVER'],
])('the consent to a root token with %j says that it is %s', async (request, words) => {
  await v.call('token.putRole', { role: 'editable' });
  const id = await askedBy(v.call('token.create', request));
  expect((await v.call('consent.get', { id })).lifetime).toContain(words);
});

test('no renewal takes a root token past the lifetime that its consent has shown', async () => {
  const create = () => v.call('token.create', { ttlMs: 300_000 });
  const tune = (maxTtlMs: number) => v.call('namespace.tuneAuth', { path: 'token', maxTtlMs });
  await tune(3_600_000);
  const id = await askedBy(create());
  expect((await v.call('consent.get', { id })).lifetime).toContain('at most 1 hour,');
  await grant(id);
  await tune(7_200_000);
  expect(await askedBy(create())).not.toBe(id);
  await tune(3_600_000);
  const { token } = await create();
  await tune(7_200_000);
  const { ttlMs } = await v.call('token.renew', { token, incrementMs: 7_200_000 });
  expect(ttlMs).toBe(3_600_000);
});

test('one share takes a consent back, and the other shares do not count for the next request', async () => {
  const id = await askedBy(v.call('token.create', {}));
  await grant(id);
  expect(await v.call('consent.takeBack', { id, share: '3' })).toMatchObject({ index: 3 });
  await expect(v.call('consent.takeBack', { id, share: '3' })).rejects.toMatchObject({
    code: 'seal.no-consent',
  });
  await askedBy(v.call('token.create', {}));
  expect(await v.call('consent.get', { id })).toMatchObject({ given: [] });
});

test('the audit log says which shares have consented to which request', async () => {
  const id = await askedBy(v.call('token.create', {}));
  expect(v.audit.at(-1)?.fields).toMatchObject({ error: 'seal.consent-needed', consent: id });
  await grant(id);
  const record = JSON.stringify(v.audit.at(-1));
  for (const part of [id, '[1,3]', 'token.create']) expect(record).toContain(part);
  await v.call('token.create', {});
  expect(v.audit.at(-1)?.fields).toMatchObject({ operation: 'token.create', consent: id });
});

test('a consent to an export from before dual control is void', async () => {
  isOn = false;
  const { id } = await v.call('export.askConsent', { to: 'archive' });
  await grant(id);
  expect(await v.call('export.getConsent', { id })).toMatchObject({ isGranted: true });
  isOn = true;
  await expect(v.call('export.getConsent', { id })).rejects.toMatchObject({
    code: 'export.no-consent',
  });
});

test('a consent reaches only a like token of the same parent, and only if it returns no secret', async () => {
  const policy = 'path "*" { capabilities = ["update", "delete", "sudo"] }';
  await v.call('policy.put', { name: 'admin', policy });
  await v.call('namespace.create', { path: 'team' });
  const create = async (token: string, request: object) =>
    (await v.call('token.create', request, { token })).token;
  const remove = (token: string) => v.call('namespace.delete', { path: 'team' }, { token });
  const run = { displayName: 'terraform', renewable: false, explicitMaxTtlMs: 60_000 };
  const ana = await create(v.rootToken, { ...run, policies: ['admin'] });
  const ben = await create(v.rootToken, { ...run, policies: ['admin'] });
  expect(await askedBy(remove(ana))).not.toBe(await askedBy(remove(ben)));

  const id = await askedBy(remove(await create(ana, run)));
  await grant(id);
  const others = [
    create(ben, run),
    create(ana, { ...run, displayName: 'ben' }),
    create(ana, { ...run, renewable: true }),
  ];
  for (const other of others) expect(await askedBy(remove(await other))).not.toBe(id);
  const handedOut = async () => askedBy(remove(await create(ana, { ...run, displayName: '' })));
  expect(await handedOut()).not.toBe(await handedOut());
  await remove(await create(ana, run));

  isOn = false;
  const first = await create(v.rootToken, run);
  const second = await create(v.rootToken, run);
  isOn = true;
  expect(await askedBy(create(first, run))).not.toBe(await askedBy(create(second, run)));
});
