import { X509Certificate } from 'node:crypto';
import { hasCode, type Payload, StrongroomError, unreachable } from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { Vault } from '../../vault/index.ts';
import { HeadKeeper } from '../audit/heads/head-keeper.ts';
import { BackupTurns } from '../backups/backup-turns.ts';
import { answerCrossCheck } from '../cluster/integrity/cross-checks.ts';
import { handleNodes } from '../cluster/peers/handle-nodes.ts';
import { peerChannelCredentials } from '../cluster/peers/peer-credentials.ts';
import {
  type Exchange,
  handlePeer,
  PeerCalls,
  type PeerHandlers,
} from '../cluster/peers/peer-exchange.ts';
import { PeerLinks } from '../cluster/peers/peer-links.ts';
import type { NodeReport, PeerRequest } from '../cluster/peers/peer-request.ts';
import { hasRight } from '../cluster/peers/peer-rights.ts';
import { watchPreviousLeaders } from '../cluster/peers/previous-leaders.ts';
import { recordAddresses } from '../cluster/records/members.ts';
import { isSalvaged } from '../cluster/records/salvage-mark.ts';
import type { Scrubber } from '../cluster/scrub/scrubber.ts';
import type { ReplicatedSealRecords } from '../keys/seal-records.ts';
import type { HostGrants } from '../members/addresses/host-grants.ts';
import { caTrustOf } from '../members/ca-rotation/ca-rotation.ts';
import type { Renewal } from '../members/renewal/renewal.ts';
import type { Foundation } from './foundation.ts';

const LEADER_MS = 10_000;
const WRITE_MS = 15_000;

interface ExchangeDeps {
  readonly scrubber: Scrubber;
  readonly renewal: Renewal;
  readonly hostGrants: HostGrants;
  readonly sealRecords: ReplicatedSealRecords;
  readonly seal: Pick<Seal, 'objectionTo'>;
  readonly report: () => NodeReport;
}

/** Connects this node to the others, and answers their requests. */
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
  const handlers = { report: deps.report, work: workOf(foundation, deps) };
  handleNodes(foundation.peers.port, {
    self: participation.self,
    vault: () => afterMigration(foundation),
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

/** Passes each request of another node to the part that answers it. */
function workOf(foundation: Foundation, deps: ExchangeDeps): PeerHandlers['work'] {
  const { records, members, participation, identity, clock, late } = foundation;
  const heads = new HeadKeeper({ records, clusterId: identity.clusterId, clock });
  const backups = new BackupTurns({
    records,
    isLeader: () => participation.isLeader(),
    self: identity.node,
    members: () => members.all().length,
    clock,
  });
  const writeLimit = () => AbortSignal.timeout(WRITE_MS);
  return async (request, caller) => {
    const from = caller.node;
    switch (request.kind) {
      case 'confirm':
        return { revision: await confirmApplied(foundation) };
      case 'digests':
        refuseSalvaged(foundation);
        return foundation.integrity.digests(request, AbortSignal.timeout(LEADER_MS));
      case 'scrub':
        return deps.scrubber.progress(request);
      case 'verify':
        return foundation.integrity.checks.progress(request);
      case 'witness':
        refuseSalvaged(foundation);
        return answerCrossCheck(foundation.store, request);
      case 'audit-head':
        return heads.accept(from, request.head);
      case 'rule-uses':
        return late.vault.get().ruleUses.store(request.uses, writeLimit());
      case 'deliveries':
        return late.deliveries.get().store(request.deliveries, writeLimit());
      case 'logins': {
        const { loginReports } = late.vault.get();
        const limit = writeLimit();
        await loginReports.store(request.reports, limit);
        return request.cut && loginReports.storeCut(from, request.cut, limit);
      }
      case 'keep-traces':
        return foundation.tracing?.storeParts(request.traceIds);
      case 'show-keys': {
        const { challenge } = request;
        const proof = foundation.keys.of({ as: 'asked', node: identity.node, to: from, challenge });
        return { proof: Buffer.from(proof() ?? []).toString('base64') };
      }
      case 'try-envelope': {
        const envelope = Buffer.from(request.envelope, 'base64');
        return { objection: await deps.seal.objectionTo(request.slot, envelope) };
      }
      case 'authority':
        return caTrustOf(foundation.peers.tls(), foundation.keys, identity.node);
      case 'renew-certificate':
        return { certificate: await deps.renewal.renew(caller, request.csr, request.proof) };
      case 'allow-hosts':
        return deps.hostGrants.allowByKey(from, request.hosts, request.proof);
      case 'advertise': {
        const { apiAddress, peerAddress, metricsAddress, version } = request;
        const mayMoveApi = hasRight(members.get(from), 'api-address', caller.hasKeys);
        const now = { peerAddress, metricsAddress, version, ...(mayMoveApi ? { apiAddress } : {}) };
        await deps.renewal.refuseTakenAddress(from, peerAddress);
        return recordAddresses(records, from, now, writeLimit());
      }
      case 'here-i-am':
        members.met({ node: from, peerAddress: request.peerAddress });
        return { places: [...members.announced()] };
      case 'backup-begin':
        return { turn: await backups.begin(from, request.everyMs), isExtra: backups.isExtra };
      case 'backup-beat':
        return { goOn: backups.beat(from, request.turn) };
      case 'backup-end':
        return { noted: await backups.end(from, request.turn, request.outcome) };
      case 'seal-records':
        return deps.sealRecords.writeFor(from, request);
      default:
        return unreachable(request);
    }
  };
}

/** The vault for forwarded requests. They wait while this node migrates, because their clients have no other leader. */
function afterMigration({ late }: Foundation): Pick<Vault, 'handle'> {
  const vault = late.vault.get();
  const migration = late.migration.ifSet();
  if (migration?.isInCharge() !== true) return vault;
  return {
    handle: (request) => migration.untilOver(request.signal).then(() => vault.handle(request)),
  };
}

/** A salvaged state is no evidence for or against another. `request.invalid` would count as an abstention. */
function refuseSalvaged({ records }: Foundation): void {
  if (isSalvaged(records))
    throw new StrongroomError('raft.stopped', 'Cannot compare states: this one was salvaged');
}

async function confirmApplied({ store, participation }: Foundation): Promise<number> {
  const { index } = store.applied();
  // A node without a vote may restart without the others. A restarted voter needs a majority first.
  if (participation.isNonVoter()) await store.persist(index);
  return index;
}
