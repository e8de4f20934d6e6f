import { withTimeout } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { RaftNode } from '../../raft/index.ts';
import { RESTORING_RECORD } from '../backups/snapshots/retained-records.ts';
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
import { markGoneNodes, signEndNotices } from '../cluster/lost-majority/sign-notices.ts';
import { knownVersions } from '../cluster/upgrades/known-versions.ts';
import { EpochSweep } from '../keys/epoch-sweep.ts';
import { rotateAfterBreakGlass } from '../keys/rotate-root.ts';
import type { Foundation } from './foundation.ts';
import type { Service } from './service.ts';

const SWEEP_MS = 2_000;
const NOTICES_LOOK_MS = 1_000;
const MARKS_LOOK_MS = 5_000;
const SPREAD_LOOK_MS = 10_000;
const GLASS_LOOK_MS = 10_000;
const FIT_LEADER_MS = 500;
const OLDER_LEADER_MS = 2_000;
const PREFERRED_REGION_MS = 1_000;
const RESPONSE_MS = 5_000;

/** On a voter: hands leadership to a node that can serve. */
export function fitLeader(foundation: Foundation, service: Service, raft: RaftNode): BackgroundJob {
  const { clock, log, metrics } = foundation;
  const { seal, sinks } = service;
  const check = leadOnlyFit({
    raft,
    unfitness: () => unfitness(seal, sinks, foundation.space.lack, clockFault(clock)),
    reports: async (signal) => (await service.reports(signal)).values(),
    preferred: () => preferredNodes(foundation),
    clock,
    log,
    metrics,
  });
  return new BackgroundJob(foundation, {
    name: 'leader-fitness',
    everyMs: FIT_LEADER_MS,
    async run(signal) {
      await check(signal);
    },
  });
}

/** On a voter: asks a leader with an older build to hand over. */
export function newestLeads(
  foundation: Foundation,
  service: Service,
  raft: RaftNode,
): BackgroundJob {
  const { records, version, sourceDateMs, clock, log } = foundation;
  const check = replaceOlderLeader({
    raft,
    own: { version, details: { sourceDateMs } },
    query: (node) => service.exchange.calls.report(node, AbortSignal.timeout(RESPONSE_MS)),
    reports: async (signal) => (await service.reports(signal)).values(),
    hasBuildLed: () => knownVersions(records).some((known) => known.version === version),
    clock,
    log,
  });
  return new BackgroundJob(foundation, {
    name: 'older-leader',
    everyMs: OLDER_LEADER_MS,
    async run(signal) {
      await check(signal);
    },
  });
}

/** On a voter: returns leadership to the preferred region. */
export function preferredLeads(
  foundation: Foundation,
  service: Service,
  raft: RaftNode,
): BackgroundJob {
  const { records, members, clock, log } = foundation;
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
  return new BackgroundJob(foundation, {
    name: 'preferred-region',
    everyMs: PREFERRED_REGION_MS,
    run: (signal) => preferred.check(signal),
  });
}

/** On the leader: compares the states of the voters. */
export function digestRounds(
  foundation: Foundation,
  service: Service,
  raft: RaftNode,
): BackgroundJob {
  const { participation, integrity, identity, store, records, clock, log, metrics } = foundation;
  const { compareEveryMs, verifyEveryMs } = foundation.config.integrity;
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
  return new BackgroundJob(foundation, {
    name: 'state-comparison',
    everyMs: compareEveryMs,
    async run() {
      await rounds.round();
    },
  });
}

export function rewrap(foundation: Foundation, { keyring }: Service): BackgroundJob {
  const sweep = new EpochSweep(foundation, keyring);
  return new BackgroundJob(foundation, {
    name: 'rewrap',
    everyMs: SWEEP_MS,
    async run(signal) {
      await sweep.run(signal);
    },
  });
}

/** On the leader: signs the notices for written-off nodes, once the CA's key can be used. */
export function signNotices(foundation: Foundation, { keyring }: Service): BackgroundJob {
  const { participation } = foundation;
  return new BackgroundJob(foundation, {
    name: 'end-notices',
    everyMs: NOTICES_LOOK_MS,
    async run(signal) {
      const barrier = keyring.barrier();
      if (participation.isLeader() && barrier !== undefined) {
        await signEndNotices(foundation, barrier, signal);
      }
    },
  });
}

/** On the leader: marks removed nodes in the HSMs, until every HSM could be reached. */
export function markGone(foundation: Foundation, { seal }: Service): BackgroundJob {
  const { participation } = foundation;
  return new BackgroundJob(foundation, {
    name: 'hsm-member-marks',
    everyMs: MARKS_LOOK_MS,
    async run(signal) {
      if (participation.isLeader()) await markGoneNodes(foundation, seal, signal);
    },
  });
}

/** On the leader: lets the present key of every slot open the seal-wrapped mounts. */
export function spreadSealWrap(foundation: Foundation, { seal }: Service): BackgroundJob {
  const { participation } = foundation;
  return new BackgroundJob(foundation, {
    name: 'seal-wrap-keys',
    everyMs: SPREAD_LOOK_MS,
    async run() {
      if (participation.isLeader() && seal.state() === 'unsealed') await seal.spreadSealWrap();
    },
  });
}

/** On the leader: replaces a root key that people opened with shares, as soon as an HSM works again. */
export function recoverFromBreakGlass(foundation: Foundation, service: Service): BackgroundJob {
  const { participation, log } = foundation;
  const parts = { ...service, log };
  return new BackgroundJob(foundation, {
    name: 'break-glass-rotation',
    everyMs: GLASS_LOOK_MS,
    async run(signal) {
      if (participation.isLeader()) await rotateAfterBreakGlass(parts, signal);
    },
  });
}
