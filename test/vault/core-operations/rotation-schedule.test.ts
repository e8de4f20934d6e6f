import { afterAll, beforeAll, expect, it } from 'vitest';
import { rotationDuty } from '../../../src/vault/core-operations/seal/rotation-schedule.ts';
import { RecordCache } from '../../../src/vault/storage/record-cache.ts';
import { storageAccess } from '../../../src/vault/storage/storage-access.ts';
import { TransactionRunner } from '../../../src/vault/storage/transaction-runner.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';

const HOUR = 3_600_000;
const PATH = '/v1/sys/rotate/config';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

const read = async () => (await http.ask(`GET ${PATH}`)).json.data;

/** The leader's job with the vault's store, and keys that only count rotations. */
function leader() {
  const { store, backend, barrier, clock } = http.vault;
  const keys = { installedAtMs: 0, rotated: 0, fails: false };
  const storage = storageAccess(store, new RecordCache(store, barrier));
  const duty = rotationDuty(
    {
      keyStatus: () => Promise.resolve(keys),
      rotateKeyring() {
        keys.rotated++;
        if (keys.fails) return Promise.reject(new Error('no quorum'));
        keys.installedAtMs = clock.wallMs();
        return Promise.resolve({});
      },
    },
    {
      storage,
      runner: new TransactionRunner(storage, (tx, signal) => backend.commit(tx, signal)),
      clock,
    },
  );
  /** It runs twice an hour. */
  const hours = async (count: number) => {
    for (let hour = 0; hour < count; hour++) {
      clock.nowMs += HOUR;
      for (let look = 0; look < 2; look++) await duty.run().catch(() => {});
    }
    return keys.rotated;
  };
  return { keys, hours };
}

it('the keyring gets a new epoch as often as configured, and a manual rotation postpones that', async () => {
  const { keys, hours } = leader();
  expect(await read()).toEqual({ enabled: false, interval: 0, max_operations: 0 });
  expect(await hours(72)).toBe(0);
  expect((await http.ask(`POST ${PATH}`, { interval: '48h', enabled: true })).status).toBe(204);
  expect(await read()).toEqual({ enabled: true, interval: 172_800, max_operations: 0 });
  expect(await hours(47)).toBe(0);
  expect(await hours(1)).toBe(1);
  expect(await hours(40)).toBe(1);
  keys.installedAtMs = http.vault.clock.nowMs;
  expect(await hours(47)).toBe(1);
  expect(await hours(1)).toBe(2);
  // The next leader continues from there.
  const next = leader();
  next.keys.installedAtMs = keys.installedAtMs;
  expect(await next.hours(47)).toBe(0);
  expect(await next.hours(1)).toBe(1);
});

it('a failed rotation is retried, but not at every check', async () => {
  await http.ask(`POST ${PATH}`, { interval: '24h' });
  const { keys, hours } = leader();
  keys.fails = true;
  expect(await hours(23)).toBe(0);
  expect(await hours(3)).toBe(3);
  keys.fails = false;
  expect(await hours(1)).toBe(4);
  expect(await hours(20)).toBe(4);
});

it('a doubtful jump of the clock rotates nothing, and a rotation by a wrong clock does not stop the next ones', async () => {
  await http.ask(`POST ${PATH}`, { interval: '24h' });
  const { hours } = leader();
  const { clock } = http.vault;
  clock.jumpBy(10_000 * HOUR);
  expect(await hours(1)).toBe(0);
  clock.landedAtMs = undefined;
  expect(await hours(1)).toBe(1);
  clock.jumpBy(0);
  expect(await hours(1)).toBe(2);
  expect(await hours(24)).toBe(3);
});

it('a rotation schedule is at least a day, and can be removed', async () => {
  const refused = await http.ask(`POST ${PATH}`, { interval: '23h' });
  expect([refused.status, refused.json.errors[0]]).toEqual([400, expect.stringContaining('24h')]);
  const off = await http.ask(`POST ${PATH}`, { enabled: false, max_operations: 5_000_000 });
  expect(warningOf(off)).toContain('max_operations has no effect');
  expect((await read()).enabled).toBe(false);
  expect(await leader().hours(100)).toBe(0);
});
