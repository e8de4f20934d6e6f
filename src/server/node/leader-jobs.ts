import { withTimeout } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { RaftNode } from '../../raft/index.ts';
import { clockFault } from '../cluster/clock/clock-fault.ts';
import { DigestRounds, digestsOf } from '../cluster/integrity/digest-rounds.ts';
import { leadOnlyFit } from '../cluster/leadership/fit-leader.ts';
import { unfitness } from '../cluster/leadership/fitness.ts';
import { replaceOlderLeader } from '../cluster/leadership/older-leader.ts';
import {
  PreferredRegion,
  preferredNodes,
  readPreference,
} from '../cluster/leadership/preferred-region.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import { knownVersions } from '../cluster/upgrades/known-versions.ts';
import { STOPPING } from '../members/stop-turn.ts';
import { Migration } from '../migration/migration.ts';
import type { Service } from './service.ts';

const FIT_LEADER_MS = 500;
const OLDER_LEADER_MS = 2_000;
const PREFERRED_REGION_MS = 1_000;
const RESPONSE_MS = 5_000;

/** On a voter: hands leadership to a node that can serve. */
export function fitLeader(service: Service, raft: RaftNode): BackgroundJob {
  const { clock, log, metrics, late } = service;
  const check = leadOnlyFit({
    raft,
    unfitness: () => unfitnessOf(service) ?? late.migration.get().unfitness(),
    reports: async (signal) => (await service.reports(signal)).values(),
    preferred: () => preferredNodes(service),
    clock,
    log,
    metrics,
  });
  return new BackgroundJob(service, {
    name: 'leader-fitness',
    everyMs: FIT_LEADER_MS,
    async run(signal) {
      await check(signal);
    },
  });
}

function unfitnessOf({ stopTurn, seal, sinks, space, clock }: Service) {
  // Kubernetes no longer updates the files of a pod that stops, so only another leader learns who is still wanted.
  if (stopTurn.phase !== undefined) return { because: STOPPING, graceMs: 0 };
  return unfitness(seal, sinks, space.lack, clockFault(clock));
}

/** Migrates the data of earlier releases on the leader, and makes a voter the leader for that. */
export function openMigration(service: Service): Migration {
  const { participation, integrity, exchange } = service;
  return new Migration({
    ...service,
    commit: (transaction, signal) => participation.commit(transaction, signal),
    whenChecked: (signal) => integrity.checks.whenChecked(signal),
    isFit: () => unfitnessOf(service) === undefined,
    query: (node) => exchange.calls.report(node, AbortSignal.timeout(RESPONSE_MS)),
  });
}

/** On a voter: asks a leader with an older build to hand over. */
export function newestLeads(service: Service, raft: RaftNode): BackgroundJob {
  const { records, version, sourceDateMs, clock, log } = service;
  const check = replaceOlderLeader({
    raft,
    own: { version, details: { sourceDateMs } },
    query: (node) => service.exchange.calls.report(node, AbortSignal.timeout(RESPONSE_MS)),
    reports: async (signal) => (await service.reports(signal)).values(),
    hasBuildLed: () => knownVersions(records).some((known) => known.version === version),
    clock,
    log,
  });
  return new BackgroundJob(service, {
    name: 'older-leader',
    everyMs: OLDER_LEADER_MS,
    async run(signal) {
      await check(signal);
    },
  });
}

/** On a voter: returns leadership to the preferred region. */
export function preferredLeads(service: Service, raft: RaftNode): BackgroundJob {
  const { records, members, clock, log } = service;
  const preferred = new PreferredRegion({
    raft,
    preference: () => readPreference(records),
    regionOf: (node) => members.get(node)?.region,
    own: service.report,
    async query(node, signal) {
      using limit = withTimeout(signal, RESPONSE_MS);
      return await service.contacts.query(node, limit);
    },
    isRestoring: () => records.get(RESTORING_RECORD) !== undefined,
    clock,
    log,
  });
  return new BackgroundJob(service, {
    name: 'preferred-region',
    everyMs: PREFERRED_REGION_MS,
    run: (signal) => preferred.check(signal),
  });
}

/** On the leader: compares the states of the voters. */
export function digestRounds(service: Service, raft: RaftNode): BackgroundJob {
  const { participation, integrity, identity, store, records, clock, log, metrics } = service;
  const { compareEveryMs, verifyEveryMs } = service.config.integrity;
  const rounds = new DigestRounds({
    store,
    records,
    isLeader: () => participation.isLeader(),
    voters: () => raft.status().membership.voters,
    async query(node, request) {
      const limit = AbortSignal.timeout(RESPONSE_MS);
      if (node === identity.node) return integrity.digests(request, limit);
      const { calls } = service.exchange;
      return digestsOf(await calls.request(node, { kind: 'digests', ...request }, limit));
    },
    verifyEveryMs,
    clock,
    log: log.child({ part: 'integrity' }),
    metrics,
  });
  return new BackgroundJob(service, {
    name: 'state-comparison',
    everyMs: compareEveryMs,
    async run() {
      await rounds.round();
    },
  });
}
