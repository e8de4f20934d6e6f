import { createPrivateKey } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { getPriority } from 'node:os';
import { expect, test, vi } from 'vitest';
import { RsaKeys } from '../../../src/formats/key-pairs/rsa-keys.ts';
import { CancelSource } from '../../../src/lib/index.ts';

function sizeOf(pkcs8: Uint8Array | undefined): number | undefined {
  const key = createPrivateKey({ key: Buffer.from(pkcs8 ?? []), format: 'der', type: 'pkcs8' });
  return key.asymmetricKeyDetails?.modulusLength;
}

test('each waiting caller gets a unique RSA key of the requested size', async () => {
  const keys = new RsaKeys(2);
  const asked = [2048, 1024, 2048, 1024, 1024];
  const made = await Promise.all(asked.map((bits) => keys.take(bits)));
  expect(made.map(sizeOf)).toEqual(asked);
  expect(new Set(made.map((key) => Buffer.from(key).toString('hex'))).size).toBe(asked.length);
});

test('the event loop stays free while an RSA key is generated', async () => {
  const keys = new RsaKeys(1);
  let turns = 0;
  const counting = setInterval(() => turns++, 1);
  await keys.take(3072);
  clearInterval(counting);
  expect(turns).toBeGreaterThan(10);
});

test('no RSA keys are generated for callers who have left', async () => {
  const keys = new RsaKeys(1);
  const [leaving, left] = [new CancelSource(), new Error('left')];
  // Generating all of them would take longer than a test may.
  const made = Array.from({ length: 500 }, () => keys.take(2048, { signal: leaving }));
  const next = keys.take(1024);
  leaving.abort(left);
  const outcomes = await Promise.allSettled([...made, keys.take(2048, { signal: leaving })]);
  expect(new Set(outcomes.map((one) => one.status === 'rejected' && one.reason))).toEqual(
    new Set([left]),
  );
  expect(sizeOf(await next)).toBe(1024);
});

test("a tenant's RSA key does not wait for those of another tenant", async () => {
  const keys = new RsaKeys(1);
  const signal = new CancelSource();
  // Generating all of them would take longer than a test may. The last one exceeds the tenant's share.
  const flood = Array.from({ length: 1_002 }, () => keys.take(3072, { tenant: 'a', signal }));
  await expect(flood.at(-1)).rejects.toMatchObject({ code: 'request.overloaded' });
  expect(sizeOf(await keys.take(1024, { tenant: 'b' }))).toBe(1024);
  signal.abort(new Error('left'));
  await Promise.allSettled(flood);
});

test('RSA keys are generated ahead once a size was requested, and each is used once', async () => {
  const stock = new Map<number, Uint8Array[]>();
  const keys = new RsaKeys(1, stock);
  keys.keepStock();
  await keys.take(1024);
  await vi.waitFor(() => expect(stock.get(1024)).toHaveLength(3));
  expect([...stock.keys()]).toEqual([1024]);
  const [first, ...others] = [...(stock.get(1024) ?? [])];
  expect(await keys.take(1024)).toBe(first);
  expect(stock.get(1024)?.slice(0, 2)).toEqual(others);
  expect(sizeOf(first)).toBe(1024);
  keys.wipeStock();
});

test('RSA keys that were generated ahead are overwritten, and no more are generated until that is allowed again', async () => {
  const stock = new Map<number, Uint8Array[]>();
  const keys = new RsaKeys(1, stock);
  await keys.take(1024);
  expect(stock.get(1024)).toEqual([]);
  keys.keepStock();
  await vi.waitFor(() => expect(stock.get(1024)).not.toEqual([]));
  const [ahead] = stock.get(1024) ?? [];
  keys.wipeStock();
  expect(ahead?.every((byte) => byte === 0)).toBe(true);
  expect(stock.get(1024)).toEqual([]);
  await keys.take(1024);
  expect(stock.get(1024)).toEqual([]);
});

// At a low priority, a busy machine took longer for a key than its request may.
test.runIf(process.platform === 'linux')(
  'RSA keys that are generated ahead get a lower priority, and requested ones do not',
  async () => {
    const threads = () => readdirSync('/proc/self/task').map(Number);
    const before = new Set(threads());
    const priorities = () =>
      threads()
        .filter((thread) => !before.has(thread))
        .map((thread) => getPriority(thread));
    const keys = new RsaKeys(1);
    const requested = keys.take(2048);
    await vi.waitFor(() => expect(priorities()).not.toEqual([]));
    await requested;
    expect(new Set(priorities())).toEqual(new Set([0]));
    keys.keepStock();
    await vi.waitFor(() => expect(priorities()).toContain(10));
    keys.wipeStock();
  },
);
