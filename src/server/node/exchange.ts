import { X509Certificate } from 'node:crypto';
import { hasCode, type Payload, StrongroomError } from '../../lib/index.ts';
import type { Deliveries } from '../../plugins/features/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import { HeadKeeper } from '../audit/heads/head-keeper.ts';
import { BackupTurns } from '../backups/backup-turns.ts';
import { hostsInAltNames } from '../cluster/certificates/index.ts';
import { handleNodes } from '../cluster/peers/handle-nodes.ts';
import { peerChannelCredentials } from '../cluster/peers/peer-credentials.ts';
import { handlePeer, PeerCalls, type PeerHandlers } from '../cluster/peers/peer-exchange.ts';
import { PeerLinks } from '../cluster/peers/peer-links.ts';
import type { NodeReport, PeerRequest } from '../cluster/peers/peer-request.ts';
import { hasRight } from '../cluster/peers/peer-rights.ts';
import { watchPreviousLeaders } from '../cluster/peers/previous-leaders.ts';
import { recordAddresses } from '../cluster/records/members.ts';
import type { ReplicatedSealRecords } from '../keys/seal-records.ts';
import { caTrustOf } from '../members/ca-rotation/ca-rotation.ts';
import type { Admission } from '../members/joining/admission.ts';
import type { Foundation } from './foundation.ts';

const LEADER_MS = 10_000;
const WRITE_MS = 15_000;

export interface Exchange extends AsyncDisposable {
  readonly calls: PeerCalls;
  /** Sends a request of this node to the leader. If this node leads, it answers itself. */
  callLeader(request: PeerRequest): Promise<Payload>;
}

interface ExchangeDeps {
  readonly admission: Admission;
  readonly sealRecords: ReplicatedSealRecords;
  readonly objectionTo: PeerHandlers['objectionTo'];
  readonly report: () => NodeReport;
  readonly vault: () => RunningVault | undefined;
  readonly deliveries: () => Deliveries | undefined;
}

/** Carries everything between nodes except Raft and the feed: forwarded requests, and the nodes' own. */
export function openExchange(foundation: Foundation, deps: ExchangeDeps): Exchange {
  const { participation, identity, clock, log } = foundation;
  const links = new PeerLinks({
    self: participation.self,
    credentials: (node) =>
      peerChannelCredentials(foundation.peers.tls(), { clusterId: identity.clusterId, node }),
    keys: foundation.keys,
    addressOf: (node) => foundation.members.peerAddressOf(node),
    clock,
    probes: foundation.probes,
    log: log.child({ part: 'forwarding' }),
  });
  const { tracing } = foundation;
  const calls = new PeerCalls(
    links,
    { ...foundation, node: identity.node },
    tracing && ((node) => tracing.forwardsTo(node)),
  );
  tracing?.setNotifier((node, traceIds) =>
    calls.request(node, { kind: 'keep-traces', traceIds: [...traceIds] }),
  );
  const handlers = handlersOf(foundation, deps);
  handleNodes(foundation.peers.port, {
    self: participation.self,
    vault() {
      const vault = deps.vault();
      if (vault === undefined) throw new StrongroomError('node.stopping', 'The node is starting');
      return vault;
    },
    handlers,
    members: foundation.members,
    keys: foundation.keys,
    clock,
    log: log.child({ part: 'forwarding' }),
  });
  const unwatch = participation.raft?.onStatusChange(
    watchPreviousLeaders(links, (previous, signal) => calls.report(previous, signal)),
  );
  return {
    calls,
    async callLeader(request) {
      const leader = await participation.whenLeaderKnown(
        AbortSignal.timeout(LEADER_MS),
        'this-node',
      );
      if (leader !== identity.node) return sendToLeader(calls, leader, request);
      const { subjectAltName: altNames = '', validTo } = new X509Certificate(
        foundation.peers.tls().certificatePem,
      );
      const self = {
        node: identity.node,
        address: '',
        altNames,
        endsAtMs: Date.parse(validTo),
        hasKeys: true,
      };
      const done = await handlePeer(handlers, self, request);
      return done as Payload;
    },
    async [Symbol.asyncDispose]() {
      unwatch?.();
      await links[Symbol.asyncDispose]();
    },
  };
}

/** Sends a request to the leader. A read replica tries any voter, which names the leader if it isn't one itself. */
async function sendToLeader(calls: PeerCalls, node: number, request: PeerRequest) {
  try {
    return await calls.request(node, request);
  } catch (error) {
    if (!hasCode(error, 'raft.not-leader')) throw error;
    const { leader } = await calls.report(node, AbortSignal.timeout(LEADER_MS));
    if (leader === 0 || leader === node) throw error;
    return calls.request(leader, request);
  }
}

function handlersOf(foundation: Foundation, deps: ExchangeDeps): PeerHandlers {
  const { records, identity, clock } = foundation;
  const heads = new HeadKeeper({ records, clusterId: identity.clusterId, clock });
  const backups = new BackupTurns({
    records,
    isLeader: () => foundation.participation.isLeader(),
    self: identity.node,
    members: () => foundation.members.all().length,
    clock,
  });
  return {
    report: deps.report,
    objectionTo: deps.objectionTo,
    digests: (request) => foundation.integrity.digests(request, AbortSignal.timeout(LEADER_MS)),
    auditHead: (from, { head }) => heads.accept(from, head),
    async ruleUses({ uses }) {
      const vault = deps.vault();
      if (vault === undefined) throw new StrongroomError('node.stopping', 'The node is starting');
      await vault.ruleUses.store(uses, AbortSignal.timeout(WRITE_MS));
    },
    async confirm() {
      const { store } = foundation;
      const { index } = store.applied();
      // A node without a vote may restart without the others. A restarted voter needs a majority first.
      if (foundation.participation.isNonVoter()) await store.persist(index);
      return index;
    },
    async logins(from, { reports, cut }) {
      const vault = deps.vault();
      if (vault === undefined) throw new StrongroomError('node.stopping', 'The node is starting');
      const limit = AbortSignal.timeout(WRITE_MS);
      await vault.loginReports.store(reports, limit);
      if (cut !== undefined) await vault.loginReports.storeCut(from, cut, limit);
    },
    async deliveries({ deliveries }) {
      const stored = deps.deliveries();
      if (stored === undefined) throw new StrongroomError('node.stopping', 'The node is starting');
      await stored.store(deliveries, AbortSignal.timeout(WRITE_MS));
    },
    storeTraces: ({ traceIds }) => foundation.tracing?.storeParts(traceIds),
    showKeys(to, { challenge }) {
      const proof = foundation.keys.of({ as: 'asked', node: identity.node, to, challenge })();
      return { proof: Buffer.from(proof ?? []).toString('base64') };
    },
    authority: () => caTrustOf(foundation.peers.tls()),
    renewCertificate: ({ node, address: from, altNames, endsAtMs }, csr) =>
      deps.admission.renew(node, csr, { from, hosts: hostsInAltNames(altNames), endsAtMs }),
    allowHosts: (from, hosts, proof) => deps.admission.allowHostsByKey(from, hosts, proof),
    async advertise({ node, hasKeys }, { apiAddress, peerAddress, metricsAddress, version }) {
      const mayMoveApi = hasRight(foundation.members.get(node), 'api-address', hasKeys);
      const now = { peerAddress, metricsAddress, version, ...(mayMoveApi ? { apiAddress } : {}) };
      await deps.admission.refuseTakenAddress(node, peerAddress);
      return recordAddresses(records, node, now, AbortSignal.timeout(WRITE_MS));
    },
    hereIAm(node, { peerAddress }) {
      foundation.members.met({ node, peerAddress });
      return { places: [...foundation.members.announced()] };
    },
    backups,
    sealRecords: (from, request) => deps.sealRecords.writeFor(from, request),
  };
}
