import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { loadSodium, systemKey } from '../../../src/barrier/index.ts';
import {
  FORMAT_MIN,
  SecretBytes,
  SystemRandom,
  utf8Bytes,
  utf8Text,
} from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../src/raft/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
  describeCertificate,
} from '../../../src/server/cluster/certificates/index.ts';
import type { Participation } from '../../../src/server/cluster/consensus/participation.ts';
import { caKey, canSign } from '../../../src/server/cluster/records/ca-key.ts';
import { Members } from '../../../src/server/cluster/records/members.ts';
import { SystemRecords } from '../../../src/server/cluster/records/system-records.ts';
import { EpochSweep } from '../../../src/server/keys/epoch-sweep.ts';
import { KeyringKeeper } from '../../../src/server/keys/keyring-keeper.ts';
import { CertificateIssuer } from '../../../src/server/members/certificate-issuer.ts';
import { Admission } from '../../../src/server/members/joining/admission.ts';
import { Renewal } from '../../../src/server/members/renewal/renewal.ts';
import {
  encodeTransaction,
  openStore,
  type Store,
  type Transaction,
  type TransactionResult,
} from '../../../src/store/index.ts';
import { KEYRING_RECORD, ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { locationOf } from '../../barrier/fixture.ts';
import { ManualClock } from '../../harness/manual-clock.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };
const HOUR_MS = 3_600_000;
const place = { ...locationOf('a'), namespace: ROOT_NAMESPACE };
const random = new SystemRandom();
const log = quietLogger;
const { signal } = new AbortController();

let clock: ManualClock;
let store: Store;
let records: SystemRecords;
let keyring: KeyringKeeper;
let sweep: EpochSweep;
let rootKey: SecretBytes;

beforeEach(async () => {
  await loadSodium();
  clock = new ManualClock();
  clock.nowMs = Date.now();
  store = await openStore({ directory: temporaryFolder(), clock, log, metrics: quietMetrics });
  const commit = (transaction: Transaction) => {
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    const entry = { index, term: 1 as Term, kind: 'command' as const, data };
    return Promise.resolve(store.apply([entry], membership)[0] as TransactionResult);
  };
  records = new SystemRecords(store, commit);
  keyring = new KeyringKeeper({ records, clusterId: CLUSTER_ID, clock, random, log });
  rootKey = SecretBytes.take(random.bytes(32));
  const root = { key: rootKey, id: 'root' };
  const first = new Map([[KEYRING_RECORD, keyring.firstKeyring(root, ROOT_NAMESPACE)]]);
  await records.write(first, new Map(), signal);
  keyring.open(root);
  const participation = { isLeader: () => true, commit } as unknown as Participation;
  sweep = new EpochSweep({ participation, store, clock, log, metrics: quietMetrics }, keyring);
});
afterEach(async () => {
  keyring[Symbol.dispose]();
  rootKey[Symbol.dispose]();
  await store[Symbol.asyncDispose]();
});

/** Sweeps like the leader, until nothing is left to do. */
async function sweepAll(): Promise<void> {
  while (keyring.needsSweep()) await sweep.run(signal);
}

it('the CA signs after any number of rotations, though their epochs are gone', async () => {
  using members = new Members(records, [], {}, { log: quietLogger, metrics: quietMetrics });
  const ca = await createClusterCa({ clusterId: CLUSTER_ID, clock, random });
  const deps = {
    records,
    members,
    barrier: () => keyring.barrier(),
    caPem: ca.certificatePem,
    clusterId: CLUSTER_ID,
    clock,
    random,
    log,
  };
  const issuer = new CertificateIssuer(deps);
  const admission = new Admission({ ...deps, issuer });
  await issuer.storeCaKey(ca.privateKeyPem);
  for (let rotation = 0; rotation < 3; rotation++) {
    await keyring.rotate();
    await sweepAll();
    clock.nowMs += HOUR_MS;
    await sweepAll();
  }
  expect(keyring.epochs).toEqual([3, 4]);
  const barrier = keyring.barrier();
  expect(barrier && canSign(records, barrier)).toBe(true);

  const { joinToken } = await admission.createJoinToken({
    kind: 'voter',
    region: '',
    ttlMs: 60_000,
    name: '',
  });
  const { csrPem } = await createCertificateRequest({ name: 'b' });
  const { member } = await admission.join({
    joinToken,
    certificateRequest: csrPem,
    name: 'b',
    apiAddress: '127.0.0.1:1',
    peerAddress: '127.0.0.1:2',
    metricsAddress: '',
    version: '1',
    dataFormat: FORMAT_MIN,
    region: '',
    kind: 'voter',
  });
  await expect.poll(() => members.get(member.node)).toBeDefined();
  const caller = { node: member.node, address: '', altNames: '' };
  const renewed = await new Renewal({ ...deps, issuer, keys: { isVouched: () => false } }).renew(
    caller,
    csrPem,
  );
  expect(describeCertificate(renewed).identity?.node).toBe(member.node);
});

it('an epoch stays as long as any record uses it, even one that cannot be decrypted', async () => {
  const value = keyring.barrier()?.sealValue(place, utf8Bytes('kept')) ?? new Uint8Array();
  const key = keyring.barrier()?.sealLocation(place) ?? new Uint8Array();
  const damaged = Uint8Array.from(value);
  damaged[60] = (damaged[60] ?? 0) ^ 1;
  store.apply(
    [
      {
        index: (store.revision + 1) as LogIndex,
        term: 1 as Term,
        kind: 'command',
        data: encodeTransaction({ reads: [], writes: [{ kind: 'put', key, value: damaged }] }),
      },
    ],
    membership,
  );
  for (let rotation = 0; rotation < 3; rotation++) await keyring.rotate();
  clock.nowMs += HOUR_MS;
  await sweep.run(signal);
  // Epoch 2 was never used, and epoch 3 is the previous one.
  expect(keyring.epochs).toEqual([1, 3, 4]);
  expect(keyring.census.get(1)).toMatchObject({ records: 1 });
  expect(utf8Text(keyring.barrier()?.openValue(place, value) ?? new Uint8Array())).toBe('kept');
});

it.each(['is closed', 'has stalled'])(
  'an epoch stays readable until a view from before the rewrap %s',
  async (end) => {
    const sealed = keyring.barrier()?.sealValue(caKey.place, utf8Bytes('key'));
    await records.write(new Map([[caKey.name, sealed]]), new Map(), signal);
    using view = store.view();
    await keyring.rotate();
    await sweepAll();
    clock.nowMs += 24 * HOUR_MS;
    const timers = vi.spyOn(clock, 'after');
    const dropping = sweepAll();
    await expect.poll(() => timers.mock.calls.length).toBeGreaterThan(2);
    const old = view.get(systemKey(caKey.name))?.value ?? new Uint8Array();
    expect(keyring.barrier()?.readValue(caKey.place, old, utf8Text)).toBe('key');
    if (end === 'is closed') view[Symbol.dispose]();
    else clock.nowMs += HOUR_MS;
    await dropping;
    expect(keyring.epochs).toEqual([2]);
  },
);

it('a CA key that does not open any more is noticed', async () => {
  const barrier = keyring.barrier();
  if (barrier === undefined) throw new Error('It was opened');
  expect(canSign(records, barrier)).toBe(false);
  const sealed = barrier.sealValue(caKey.place, utf8Bytes('key'));
  await records.write(new Map([[caKey.name, sealed]]), new Map(), signal);
  expect(canSign(records, barrier)).toBe(true);
  // The effect of two rotations before the sweeper supported this record.
  for (let rotation = 0; rotation < 2; rotation++) await keyring.rotate();
  await keyring.dropEpochs([1]);
  expect(canSign(records, barrier)).toBe(false);
});
