import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  addNamespaceKey,
  type Barrier,
  createBarrier,
  loadSodium,
  newKeyring,
} from '../../../../src/barrier/index.ts';
import { FORMAT_MIN, SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, Term } from '../../../../src/raft/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
} from '../../../../src/server/cluster/certificates/index.ts';
import { Members, memberRecord } from '../../../../src/server/cluster/records/members.ts';
import { SystemRecords } from '../../../../src/server/cluster/records/system-records.ts';
import { CertificateIssuer } from '../../../../src/server/members/certificate-issuer.ts';
import { Admission } from '../../../../src/server/members/joining/admission.ts';
import {
  encodeTransaction,
  openStore,
  type Store,
  type TransactionResult,
} from '../../../../src/store/index.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const clusterId = '0123456789abcdef0123456789abcdef';
const membership = { voters: [1 as NodeId], learners: [], removed: [] };
const random = new SystemRandom();
const clock = systemClock;

describe('the admission of nodes', () => {
  let store: Store;
  let barrier: Barrier;
  let records: SystemRecords;
  let members: Members;
  let admission: Admission;

  beforeEach(async () => {
    await loadSodium();
    const directory = temporaryFolder();
    store = await openStore({ directory, clock, log: quietLogger, metrics: quietMetrics });
    records = new SystemRecords(store, async (transaction) => {
      const index = (store.revision + 1) as LogIndex;
      const data = encodeTransaction(transaction);
      const entry = { index, term: 1 as Term, kind: 'command' as const, data };
      return store.apply([entry], membership)[0] as TransactionResult;
    });
    members = new Members(records, [], {}, { log: quietLogger, metrics: quietMetrics });
    using empty = newKeyring(random);
    using keyring = addNamespaceKey(empty, ROOT_NAMESPACE, random);
    barrier = createBarrier({ keyring, random });
    const ca = await createClusterCa({ clusterId, clock, random });
    const deps = {
      records,
      members,
      barrier: () => barrier,
      caPem: ca.certificatePem,
      clusterId,
      clock,
      random,
      log: quietLogger,
    };
    const issuer = new CertificateIssuer(deps);
    admission = new Admission({ ...deps, issuer });
    await issuer.storeCaKey(ca.privateKeyPem);
  });
  afterEach(async () => {
    members[Symbol.dispose]();
    barrier[Symbol.dispose]();
    await store[Symbol.asyncDispose]();
  });

  const asked = async (port = 1) => {
    const wanted = { kind: 'voter', region: '', ttlMs: 60_000, name: '' };
    const { joinToken } = await admission.createJoinToken(wanted);
    const { csrPem } = await createCertificateRequest({ name: 'b' });
    return {
      joinToken,
      certificateRequest: csrPem,
      name: 'b',
      apiAddress: `127.0.0.1:${port}`,
      peerAddress: `127.0.0.1:${port + 1}`,
      metricsAddress: '',
      version: '1',
      dataFormat: FORMAT_MIN,
      region: '',
      kind: 'voter',
    };
  };

  it('admits a node again whose answer was lost, as the same member', async () => {
    const request = await asked();
    const { member } = await admission.join(request);
    expect((await admission.join(request)).member).toEqual(member);
  });

  it('admits only one of two nodes that join with the same name at the same moment', async () => {
    const requests = [await asked(1), await asked(3)];
    const joined = await Promise.allSettled(requests.map((request) => admission.join(request)));
    expect(joined.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  });

  it('refuses a removed node that still has its token and key', async () => {
    const request = await asked();
    const { member } = await admission.join(request);
    await expect.poll(() => members.get(member.node)).toBeDefined();
    await records.write(
      new Map([[memberRecord(member.node), undefined]]),
      new Map(),
      new AbortController().signal,
    );
    await expect.poll(() => members.get(member.node)).toBeUndefined();
    await expect(admission.join(request)).rejects.toMatchObject({ code: 'cluster.join-refused' });
  });
});
