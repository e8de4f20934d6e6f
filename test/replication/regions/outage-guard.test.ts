import { expect, test } from 'vitest';
import { OutageGuard } from '../../../src/replication/regions/outage-guard.ts';
import type { Revision } from '../../../src/store/index.ts';
import type { VaultRequest } from '../../../src/vault/index.ts';

/** A replica at revision 1 whose feed is cut, while forwarding still works. */
function withoutFeed(outageMs: number) {
  const required: number[] = [];
  const guard = new OutageGuard(
    {
      identity: { region: 'west' },
      store: {
        revision: 1 as Revision,
        persist: async () => {},
        whenApplied: (_, signal) => Promise.reject(signal.reason),
      },
      participation: {
        isNonVoter: () => true,
        leader: () => 0,
        freshen: async () => {},
        stateAge: () => ({ ageMs: 60_000, inOutage: true, isCutOff: true }),
        age: { resume() {}, requireRevision: (revision) => void required.push(revision) },
      },
    },
    () => ({ ageLimits: () => ({ stalenessMs: 5_000, outageMs }) }),
  );
  const executed = (operation: string) => {
    const request: Partial<VaultRequest> = { operation, signal: AbortSignal.abort() };
    return guard.whenReadable(request as VaultRequest, { payload: { revision: 2 } });
  };
  return { guard, required, executed };
}

test('without an outage limit no write is refused, and local reads stop until it arrives', async () => {
  const { guard, required, executed } = withoutFeed(0);
  guard.requireLeader('kv.put');
  await executed('kv.put');
  expect(required).toEqual([2]);
});

test('with one, a write that does not arrive is not acknowledged, so reads continue', async () => {
  const { guard, required, executed } = withoutFeed(3_600_000);
  await expect(executed('kv.put')).rejects.toMatchObject({ code: 'replication.outcome-unknown' });
  expect(() => guard.requireLeader('kv.put')).toThrow('region "west" is cut off');
  expect(required).toEqual([]);
});

test.each(['consistency.set', 'consistency.delete', 'cluster.stepDown', 'seal.seal'])(
  '%s is always sent and acknowledged',
  async (operation) => {
    const { guard, required, executed } = withoutFeed(3_600_000);
    guard.requireLeader(operation);
    await executed(operation);
    expect(required).toEqual([2]);
  },
);
