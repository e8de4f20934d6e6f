import { expect, it, vi } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { StrongroomError } from '../../../../src/lib/index.ts';
import { ReplacedStates } from '../../../../src/server/backups/replaced/replaced-states.ts';
import type { RestoreFacts } from '../../../../src/server/backups/restore/restore-request.ts';
import { interruptedRestore } from '../../../../src/server/backups/restore/state-replacement.ts';
import { restorePermit } from '../../../../src/server/backups/snapshots/restore-permit.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import { GoingBack, KEYRING_RECORD, TransactionRunner } from '../../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { startKeeper } from '../snapshots/keeper-fixture.ts';

async function start(waitingMs: number) {
  const goingBack = new GoingBack([]);
  const disk = { freeBytes: Number.POSITIVE_INFINITY };
  const node = await startKeeper({
    goingBack,
    restores: {
      waitingMs: () => waitingMs,
      listStates: () => Promise.resolve(),
      checkPasswords: () => Promise.resolve({ working: 0, next: 0 }),
    },
    requireSpace(bytes) {
      if (bytes > disk.freeBytes) throw new StrongroomError('store.disk-full', 'Full');
    },
  });
  const value = new Uint8Array(100);
  await node.commit({ reads: [], writes: [{ kind: 'put', key: systemKey('content'), value }] });
  const file = await node.save();
  const states = new ReplacedStates({ ...node, clusterId: CLUSTER_ID });
  const phases = () => states.list().map(({ phase }) => phase);
  const interrupt = async (phase: string, carryForward: boolean) => {
    const { commit } = node.raft;
    node.raft.commit = (transaction) =>
      phases().at(-1) === phase ? Promise.reject(new Error('interrupted')) : commit(transaction);
    await expect(node.restore(file, { noCarryForward: !carryForward })).rejects.toThrow(
      'interrupted',
    );
    node.raft.commit = commit;
  };
  const fillDisk = () => {
    disk.freeBytes = Buffer.concat(file).length;
  };
  return { ...node, goingBack, file, phases, interrupt, fillDisk };
}

it('a restore changes nothing if it may lose keys and keeps no replaced state', async () => {
  const { store, commit, records, goingBack, file, phases, restore } = await start(0);
  const newer = { kind: 'put', key: systemKey('newer'), value: Uint8Array.of(1) } as const;
  await commit({ reads: [], writes: [newer] });
  vi.spyOn(goingBack, 'differences').mockImplementation(() => {
    throw new StrongroomError('seal.wrap-unavailable', 'The HSM is away');
  });
  await expect(restore(file)).rejects.toThrow('Nothing was changed');
  expect(records.get('newer')).toBeDefined();
  expect([phases(), interruptedRestore(store)]).toEqual([[], undefined]);
  await restore(file, { noCarryForward: true });
  expect(records.get('newer')).toBeUndefined();
});

it('a repeat that may lose keys is refused, and keeps the temporary copy', async () => {
  const { store, goingBack, file, phases, interrupt, restore } = await start(0);
  await interrupt('copied', true);
  vi.spyOn(goingBack, 'differences').mockImplementationOnce(() => {
    throw new StrongroomError('seal.wrap-unavailable', 'The HSM is away');
  });
  await expect(restore(file)).rejects.toThrow('stays interrupted');
  expect(phases()).toEqual(['copied']);
  expect(interruptedRestore(store)).toBeDefined();
  await restore(file);
  expect(phases()).toEqual([]);
});

it('a repeat whose copy no longer fits opens the fence, and only a restore that carries nothing then works', async () => {
  const { store, file, phases, interrupt, fillDisk, restore } = await start(1000);
  await interrupt('copying', false);
  fillDisk();
  await expect(restore(file)).rejects.toThrow('cancels');
  expect(interruptedRestore(store)).toBeUndefined();
  await expect(restore(file)).rejects.toThrow('no space');
  await restore(file, { noCarryForward: true });
  expect(phases()).toEqual([]);
});

it('a repeat follows the choice of the interrupted attempt', async () => {
  const { file, interrupt, restore } = await start(1000);
  const carries: unknown[] = [];
  const permit = ({ carryForward = false }: RestoreFacts) => {
    carries.push(carryForward);
    return Promise.resolve({ effects: ['restore'] } as const);
  };
  await expect(restore(file, { carryForward: true, noCarryForward: true })).rejects.toThrow('both');
  await interrupt('copied', true);
  await restore(file, { permit, noCarryForward: true });
  await interrupt('copied', false);
  await restore(file, { permit });
  expect(carries).toEqual([true, false]);
});

it('custodians are told whether a restore carries forward, and when no replaced state will be kept', async () => {
  const node = await start(1000);
  const permit = (facts: RestoreFacts) =>
    restorePermit(node, facts, ({ consequence }) => Promise.reject(new Error(consequence)));
  await expect(node.restore(node.file, { permit })).rejects.toThrow(/revocations stay\.$/);
  node.fillDisk();
  await expect(node.restore(node.file, { permit, noCarryForward: true })).rejects.toThrow(
    /Nothing is carried forward.*cannot be taken back/,
  );
});

it('a node that is still unsealed restores over a damaged keyring', async () => {
  const { apply, records, anotherKeyring, file, restore } = await start(1000);
  const value = Uint8Array.from(records.get(KEYRING_RECORD)?.value ?? []).fill(0, -16);
  apply({ reads: [], writes: [{ kind: 'put', key: systemKey(KEYRING_RECORD), value }] });
  expect(anotherKeyring().barrier()).toBeUndefined();
  await restore(file);
  expect(anotherKeyring().barrier()).toBeDefined();
});

it("another cluster's snapshot is not restored if its hold cannot be written", async () => {
  const other = await startKeeper({}, 'f'.repeat(32));
  const slot = { kind: 'shamir', name: 'people' } as const;
  const { shares } = await other.seal.addSlot(slot, { shares: 1, threshold: 1 });
  const file = await other.save();
  const { records, restore } = await start(1000);
  const failing = vi.spyOn(TransactionRunner.prototype, 'run');
  failing.mockRejectedValue(new StrongroomError('store.disk-failed', 'The disk has failed'));
  const attempt = restore(file, { foreign: true, shares }).finally(() => failing.mockRestore());
  await expect(attempt).rejects.toThrow('The disk has failed');
  expect(records.get('content')).toBeDefined();
  const onWarning = vi.fn<(warning: string) => void>();
  await restore(file, { foreign: true, shares, onWarning });
  expect(onWarning).toHaveBeenCalledWith(expect.stringContaining('on hold'));
});

it("another cluster's snapshot is refused while a node would ignore its hold", async () => {
  const other = await startKeeper({}, 'f'.repeat(32));
  const slot = { kind: 'shamir', name: 'people' } as const;
  const { shares } = await other.seal.addSlot(slot, { shares: 1, threshold: 1 });
  const file = await other.save();
  const report = { version: '0.4.0+5d41402abc4b', details: { dataFormat: 6 } };
  const { restore, save } = await startKeeper({
    reports: async () => new Map([[2, report as NodeReport]]),
  });
  await expect(restore(file, { foreign: true, shares })).rejects.toThrow('node 2 runs 0.4.0');
  await restore(await save());
  report.version = '0.5.0+5d41402abc4b';
  await restore(file, { foreign: true, shares });
});
