import { expect, it } from 'vitest';
import { fillIn } from '../../../bench/load/lease-records.ts';
import { CancelSource, StrongroomError } from '../../../src/lib/index.ts';
import type { Plugin } from '../../../src/vault/index.ts';
import { json, startVault } from '../../harness/vault.ts';

const LEASES = 2_000;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

it("2,000 logins that expire during an hour's outage of their database block no reads, and all end", async () => {
  const database = { isAway: true, tries: 0, ended: new Set<string>() };
  const loans: Plugin = {
    kind: 'secrets',
    type: 'loans',
    about: 'Logins of one database.',
    operations: [],
    leases: {
      loan: {
        server: () => 'database',
        revoke: async (_, { id }) => {
          database.tries++;
          if (database.isAway)
            throw new StrongroomError('account.server-unreachable', 'The database does not answer');
          database.ended.add(id);
        },
      },
    },
  };
  await using v = await startVault({ plugins: [loans] });
  await v.call('namespace.mount', { path: 'loans', type: 'loans' });
  await v.call('kv.put', { mount: 'secret', path: 'app', data: json({ password: 'known' }) });
  const barrier = v.barrier();
  if (barrier === undefined) throw new Error('The vault is sealed');
  const commit = (one: Parameters<typeof v.backend.commit>[0]) =>
    v.backend.commit(one, new CancelSource());
  const beganMs = v.clock.nowMs;
  const filled = { store: v.store, barrier, backend: { commit }, mount: 'loans' };
  // They expire one after the other within the hour.
  await fillIn(filled, 'leases', LEASES, (at) => beganMs + (at * HOUR_MS) / LEASES);
  const [written, tried] = [v.proposals.length, database.tries];

  v.vault.start();
  const readMs: number[] = [];
  const pass = async (stepMs: number) => {
    v.clock.advance(stepMs);
    const fromMs = performance.now();
    await v.call('kv.get', { mount: 'secret', path: 'app' });
    readMs.push(performance.now() - fromMs);
    await new Promise((resolve) => setTimeout(resolve, 1));
  };
  const waiting = async () => {
    const { servers } = await v.call('lease.listStuck');
    return servers[0]?.leases ?? 0;
  };
  while (v.clock.nowMs < beganMs + HOUR_MS) await pass(1_000);
  while ((await waiting()) < LEASES) await pass(1_000);
  // Each lease is written once when it is due, and the database is tried once a minute.
  const minutes = (v.clock.nowMs - beganMs) / MINUTE_MS;
  expect(database.tries - tried).toBeLessThan(100 + 2 * minutes);
  expect(v.proposals.length - written).toBeLessThan(LEASES + 100 + 2 * minutes);

  database.isAway = false;
  while (database.ended.size < LEASES) await pass(1_000);
  while ((await waiting()) > 0) await pass(1_000);
  expect(await v.call('lease.count')).toMatchObject({ leases: 0 });
  readMs.sort((a, b) => a - b);
  // A busy machine is slow, but a request that waited for the leases would take ten seconds.
  expect(readMs.at(Math.floor(readMs.length * 0.99))).toBeLessThan(2_000);
});
