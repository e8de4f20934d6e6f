import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../src/raft/index.ts';
import { SEAL_WRAP_RECORD } from '../../../src/seal/index.ts';
import type { NodeReport } from '../../../src/server/cluster/peers/peer-request.ts';
import {
  type Identity,
  readIdentity,
  writeIdentity,
} from '../../../src/server/cluster/records/identity.ts';
import { SystemRecords } from '../../../src/server/cluster/records/system-records.ts';
import {
  allowOwnFormat,
  noteFormatsInUse,
  prepareFormat,
  requireReadsAll,
} from '../../../src/server/cluster/upgrades/formats-in-use.ts';
import type { NodeConfig } from '../../../src/server/config/index.ts';
import {
  prepareSealWrap,
  requireSealWrapLost,
} from '../../../src/server/keys/seal-wrapped-mounts.ts';
import {
  encodeTransaction,
  openStore,
  type Store,
  type TransactionResult,
} from '../../../src/store/index.ts';
import { ManualClock } from '../../harness/manual-clock.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const { signal } = new AbortController();
const membership = { voters: [1 as NodeId], learners: [], removed: [] };
let store: Store;
let records: SystemRecords;

beforeEach(async () => {
  const parts = { clock: new ManualClock(), log: quietLogger, metrics: quietMetrics };
  store = await openStore({ directory: temporaryFolder(), ...parts });
  records = new SystemRecords(store, (transaction) => {
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    const entry = { index, term: 1 as Term, kind: 'command' as const, data };
    return Promise.resolve(store.apply([entry], membership)[0] as TransactionResult);
  });
});
afterEach(() => store[Symbol.asyncDispose]());

/** The report of a node with this release. Without a release, the node doesn't answer. */
const reportOf = (version: string, dataFormat?: number) =>
  ({ version, details: { dataFormat } }) as unknown as NodeReport;

const wrapFirst = () => records.update(new Map([[SEAL_WRAP_RECORD, Uint8Array.of(1)]]), signal);

it('the first seal-wrapped mount waits until every node runs a release that knows them', async () => {
  const epochs: number[] = [];
  const prepare = (nodes: ReadonlyMap<number, NodeReport | undefined>) =>
    prepareSealWrap(
      {
        records,
        keyring: { epochs: [3, 4] },
        reports: () => Promise.resolve(nodes),
        seal: {
          prepareSealWrap: (epoch) => {
            epochs.push(epoch);
            return Promise.resolve();
          },
        },
      },
      signal,
    );
  const known = reportOf('2.0', 2);
  const mixed = new Map([
    [1, known],
    [2, reportOf('1.0')],
    [3, undefined],
  ]);
  await expect(prepare(mixed)).rejects.toMatchObject({
    code: 'cluster.change-refused',
    message: expect.stringContaining('2 (1.0), 3 (unreachable)'),
  });
  expect(epochs).toEqual([]);
  await prepare(new Map([[1, known]]));
  // Once there is one, a node that doesn't answer can't have an older release.
  await wrapFirst();
  await prepare(mixed);
  expect(epochs).toEqual([4, 4]);
});

it('after the first seal-wrapped mount, no older release joins', async () => {
  requireReadsAll(records, 0);
  await wrapFirst();
  requireReadsAll(records, 2);
  expect(() => requireReadsAll(records, 0)).toThrow(
    expect.objectContaining({ code: 'cluster.join-refused' }),
  );
});

it('after the first seal-wrapped mount, no older release starts with the data directory', async () => {
  const dataDir = temporaryFolder();
  const identity: Identity = {
    clusterId: CLUSTER_ID,
    node: 1,
    name: 'a',
    region: 'local',
    kind: 'voter',
    founder: true,
    contacts: [],
  };
  await writeIdentity(dataDir, identity);
  const config = { dataDir } as NodeConfig;
  using _noting = noteFormatsInUse({ records, config, version: '2.0', log: quietLogger, end() {} });
  expect(await readIdentity(dataDir)).toEqual(identity);
  await wrapFirst();
  await vi.waitFor(async () => {
    expect(await readIdentity(dataDir)).toEqual({ ...identity, dataFormat: 2 });
    const note: unknown = JSON.parse(await readFile(join(dataDir, 'format.json'), 'utf8'));
    expect(note).toEqual({ version: 2, program: '2.0' });
  });
});

it('the first link waits for every node, and then keeps older releases out', async () => {
  const dataDir = temporaryFolder();
  const config = { dataDir } as NodeConfig;
  using _noting = noteFormatsInUse({ end() {}, records, config, version: '3.0', log: quietLogger });
  const prepare = (...nodes: (NodeReport | undefined)[]) =>
    prepareFormat(
      { records, reports: () => Promise.resolve(new Map(nodes.entries())) },
      'links',
      signal,
    );
  await expect(prepare(reportOf('3.0', 3), reportOf('2.0', 2), undefined)).rejects.toThrow(
    /first link .* 1 \(2.0\), 2 \(unreachable\)/,
  );
  requireReadsAll(records, 2);
  await prepare(reportOf('3.0', 3));
  await wrapFirst();
  // Later links don't depend on nodes that are away.
  await prepare(undefined);
  expect(() => requireReadsAll(records, 2)).toThrow('the cluster has links');
  requireReadsAll(records, 3);
  await vi.waitFor(async () => {
    const note: unknown = JSON.parse(await readFile(join(dataDir, 'format.json'), 'utf8'));
    expect(note).toEqual({ version: 3, program: '3.0' });
  });
});

it('a first use in a new cluster waits for an older node, but not for one that is still starting', async () => {
  await allowOwnFormat(records);
  const prepare = (report: NodeReport | undefined) =>
    prepareFormat({ records, reports: async () => new Map([[2, report]]) }, 'consistency', signal);
  await expect(prepare(reportOf('2.0', 4))).rejects.toThrow('2 (2.0)');
  await prepare(undefined);
  expect(records.get('format/consistency')).toBeDefined();
});

it('the first link notices an older node that joins while the others are checked', async () => {
  const nodes = [reportOf('3.0', 3)];
  const reports = async () => {
    const seen = new Map(nodes.entries());
    nodes.push(reportOf('2.0', 2));
    await records.update(new Map([['cluster/next-node', Uint8Array.of(0x33)]]), signal);
    return seen;
  };
  await expect(prepareFormat({ records, reports }, 'links', signal)).rejects.toThrow('1 (2.0)');
});

it('the admission of an older node conflicts with a first link since it was checked', async () => {
  const expected = requireReadsAll(records, 2);
  await prepareFormat({ records, reports: () => Promise.resolve(new Map()) }, 'links', signal);
  expect(await records.write(new Map([['members/2', Uint8Array.of(1)]]), expected, signal)).toBe(
    false,
  );
});

it('a seal-wrap key is lost only if the seal and every node say so', async () => {
  const reporting = (isSealWrapClosed: boolean) =>
    ({ details: { isSealWrapClosed } }) as NodeReport;
  const check = (report: NodeReport | undefined, isLost = true) =>
    requireSealWrapLost(
      {
        seal: { sealWrapState: () => 'closed', isSealWrapLost: () => isLost },
        reports: () => Promise.resolve(new Map([[2, report]])),
      },
      1,
      signal,
    );
  await expect(check(reporting(false))).rejects.toThrow('node 2 can still decrypt');
  await expect(check(undefined)).rejects.toThrow('node 2 is unreachable');
  await expect(check(reporting(true), false)).rejects.toThrow('may still open');
  await check(reporting(true));
});
