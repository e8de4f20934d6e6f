import { type Cancellation, withTimeout } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { RegionalPinGuard, Seal } from '../../seal/index.ts';
import { levelDbPatch } from '../../store/index.ts';
import { DATA_FORMAT, type RunningVault } from '../../vault/index.ts';
import { describeCertificate } from '../cluster/certificates/index.ts';
import { noSpaceReason } from '../cluster/leadership/fitness.ts';
import type { Needs } from '../cluster/needs.ts';
import type { LastContacts } from '../cluster/peers/last-contacts.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import { STOPPING } from '../members/stop-turn.ts';
import type { Migration } from '../migration/migration.ts';
import type { OutageRestarts } from '../regions/outage-restarts.ts';
import type { NodeHealth } from './node-health.ts';

const REPORT_MS = 1_000;
const CONTACTS_MS = 5_000;

/** Cached, because each query of a missing library would try to load it. */
let levelDbFault: string | undefined;

interface ReportParts {
  readonly seal: Seal;
  readonly regionalPins: Pick<RegionalPinGuard, 'report'>;
  readonly restarts: Pick<OutageRestarts, 'completeAtMs'>;
  readonly health: Pick<NodeHealth, 'fault' | 'healthy'>;
  /** Undefined while the node starts. */
  readonly vault: Pick<RunningVault, 'serves' | 'outageLeftMs'> | undefined;
  /** Whether a worker may still have the root key, which the main process has dropped. */
  readonly isSealing: boolean;
  readonly migration: Pick<Migration, 'isInCharge' | 'obstacle'> | undefined;
  readonly stopPhase: NodeReport['details']['stopPhase'];
}

/** This node's report about itself. */
export function reportOf(
  parts: Needs<
    'version' | 'sourceDateMs' | 'gates' | 'space' | 'store' | 'participation' | 'peers'
  >,
  deps: ReportParts,
): NodeReport {
  const { seal, regionalPins, health, vault, isSealing, stopPhase, migration } = deps;
  const { participation, identity, version, sourceDateMs, clock } = parts;
  const position = participation.position();
  const { space } = parts;
  const lack = space.lack ?? space.others?.lack;
  // A node that serves may still be no good leader, and no reason to stop another voter.
  const reason =
    health.fault() ||
    position.reason ||
    migration?.obstacle() ||
    (lack === undefined ? '' : noSpaceReason(lack)) ||
    (stopPhase === undefined ? '' : STOPPING);
  const status = seal.status();
  const crowds = [...parts.gates].flatMap(({ crowd }) => crowd || []).join(', ');
  const log = participation.raft?.status();
  const { ageMs, inOutage } = participation.stateAge();
  const isProven = Number.isFinite(position.completeAgoMs);
  // The age includes the steps of the clock since the proof.
  const completeAgoMs = Number.isFinite(ageMs) ? ageMs : position.completeAgoMs;
  const serving = health.healthy() ? vault : undefined;
  return {
    node: identity.node,
    leader: participation.leader(),
    role: position.role,
    term: position.term,
    commit: position.commit,
    applied: position.applied,
    lagMs: position.lagMs,
    healthy: reason === '',
    reason,
    version,
    details: {
      certificateEndsMs: describeCertificate(parts.peers.tls().certificatePem).notAfterMs,
      certificateBeginsMs: describeCertificate(parts.peers.tls().certificatePem).notBeforeMs,
      clock: { wallMs: clock.machineMs(), standing: clock.standing() },
      isGlassBroken: status.isGlassBroken,
      ...(stopPhase === undefined ? {} : { stopPhase }),
      dataFormat: DATA_FORMAT,
      isMigrating: migration?.isInCharge(),
      ...(sourceDateMs === undefined ? {} : { sourceDateMs }),
      isSealWrapClosed: seal.sealWrapState() === 'closed',
      logTerm: log?.lastTerm ?? parts.store.applied().term,
      logIndex: log?.lastIndex ?? 0,
      completeAtMs: isProven ? Math.round(clock.wallMs() - completeAgoMs) : 0,
      recordedCompleteAtMs: isProven ? undefined : deps.restarts.completeAtMs(),
      source: position.source,
      ...(Number.isFinite(ageMs) ? { stateAgeMs: Math.round(ageMs) } : {}),
      inOutage,
      serves: serving?.serves() ?? 'nothing',
      outageLeftMs: Math.round(serving?.outageLeftMs() ?? 0),
      checkedAtMs: Math.round(parts.store.checkedAtMs ?? 0),
      levelDbFault: (levelDbFault ??= levelDbPatch().fault ?? ''),
      logins: [...status.logins],
      pinAttempts: regionalPins.report(),
      ...(space.lack === undefined ? {} : { lacksRoom: space.lack }),
      ...(Number.isFinite(space.roomBytes) ? { roomBytes: space.roomBytes } : {}),
    },
    seal: {
      state: isSealing ? 'unsealed' : status.state,
      restartReady: status.restartReady,
      // The reason is shown next to the seal, where operators look first, unless the seal has its own.
      reason: status.reason || reason || crowds,
      lastProofAtMs: status.lastProofAtMs,
      slots: status.slots.map(({ name, kind, health, kekFingerprint, kekGeneration, reason }) => ({
        name,
        kind,
        health,
        kekFingerprint,
        kekGeneration,
        reason,
      })),
    },
  };
}

/** Reports by node id; undefined for a node that does not answer in time. */
export async function collectReports(
  parts: Needs<'members'>,
  own: () => NodeReport,
  contacts: Pick<LastContacts, 'query'>,
  signal: Cancellation,
  timeoutMs = REPORT_MS,
): Promise<ReadonlyMap<number, NodeReport | undefined>> {
  using limit = withTimeout(signal, timeoutMs);
  const self = parts.identity.node;
  const queries = parts.members.all().map(async ({ node }) => {
    if (node === self) return [node, own()] as const;
    const report = await contacts.query(node, limit).catch(() => undefined);
    return [node, report] as const;
  });
  return new Map(await Promise.all(queries));
}

/** Keeps the last contacts current while nobody requests a status. */
export function refreshContacts(parts: Needs<'members'>, contacts: LastContacts): BackgroundJob {
  const { members, identity } = parts;
  return new BackgroundJob(parts, {
    name: 'last-contacts',
    everyMs: CONTACTS_MS,
    first: 'again',
    async run(signal) {
      using limit = withTimeout(signal, CONTACTS_MS);
      await contacts.refresh(
        members.all().filter(({ node }) => node !== identity.node),
        limit,
      );
    },
  });
}
