import { type Cancellation, deferred, StrongroomError } from '../../../lib/index.ts';
import { type NodeId, nextIncarnation } from '../../../raft/index.ts';
import {
  ConsistencyGate,
  ReplicaFollower,
  SharedRound,
  serveSource,
} from '../../../replication/index.ts';
import { readPreference } from '../leadership/preferred-region.ts';
import { watchForks } from '../lost-majority/recoveries.ts';
import { forgetSoleVoter } from '../lost-majority/sole-voter.ts';
import { feedReplicas } from './feed-replicas.ts';
import { feedWorkers } from './feed-workers.ts';
import { NearestVoters } from './nearest-voters.ts';
import type { Participation, Position } from './participation.ts';
import { openSidecar } from './sidecar.ts';
import { sourceOrder } from './source-order.ts';
import { mayFeed } from './takes-part.ts';
import { trackAge } from './track-age.ts';
import type { ParticipationOptions } from './voter.ts';

const GROUP = 0;
const READ_INDEX_MS = 5_000;

/** Follows the committed log from another node, and feeds those that follow this one. */
export async function startReplica(options: ParticipationOptions): Promise<Participation> {
  const { config, identity, store, members, keys, clock, random, log, metrics } = options;
  const node = identity.node as NodeId;
  const { clusterId } = identity;
  const sidecar = await openSidecar(config);
  const incarnation = await nextIncarnation(sidecar, { clusterId, groupId: GROUP, node });
  // A recovery that a crash cut short before the change of kind must not run at a later promotion.
  await forgetSoleVoter(config.dataDir);
  const self = { clusterId, node, incarnation };
  const failed = deferred<{ readonly because: unknown }>();
  const follower = new ReplicaFollower({
    self,
    region: identity.region,
    store,
    sources: () => sourcesOf(options),
    credentials: options.credentials,
    clock,
    random,
    probes: options.probes,
    log: log.child({ part: 'replica' }),
    metrics,
    stalenessMaxMs: config.replica.stalenessMaxMs,
    ageMs: (): number => age.state().ageMs,
    mayFeed: (source) => mayFeed(source, members.get(source.node), { node, keys }),
    commitMin: () => options.recoveries.firstRevision,
    beforeFollowing: (stalenessMs) => options.notices.beforeFollowing(stalenessMs),
    onFailed: (because) => failed.resolve({ because }),
  });
  keys.onChange(() => follower.recheck());
  options.recoveries.onNotice(() => {
    follower.freshness.forget();
    follower.recheck();
  });
  // All followers of this replica share one request to its own source.
  const rounds = new SharedRound(() => follower.readIndex(AbortSignal.timeout(READ_INDEX_MS)));
  const readIndex = (signal: Cancellation) => rounds.join(signal);
  const gate = new ConsistencyGate({
    store,
    freshness: follower.freshness,
    clock,
    stalenessMaxMs: config.replica.stalenessMaxMs,
    failure: () => follower.failure(),
    forkBefore: watchForks(options.records),
  });
  const age = trackAge(options, follower.freshness, () => follower.failure() !== undefined);
  const feed = { self, source: follower.recent, store, readIndex, clock };
  const feeding = feedReplicas(feed, options);
  serveSource(options.peerServices, follower);
  follower.start();
  return {
    self,
    raft: undefined,
    readIndex,
    isNonVoter: () => true,
    isLeader: () => false,
    leader: () => 0,
    ...waysToLeader(options),
    commit: refuseWrite,
    admitRestore: refuseWrite,
    freshen: (consistency, signal) => gate.ready(consistency, signal),
    stateAge: () => age.state(),
    age,
    position: () => positionOf(follower),
    feedWorkers: (port) => feedWorkers(port, feed, log),
    onLeading: () => () => {},
    stopped: failed.promise,
    async [Symbol.asyncDispose]() {
      feeding[Symbol.dispose]();
      age[Symbol.dispose]();
      await follower[Symbol.asyncDispose]();
    },
  };
}

/** Chooses the voters to which this replica sends requests for the leader. */
function waysToLeader({ identity, members, records, clock, random }: ParticipationOptions) {
  const nearest = new NearestVoters(identity.region, () => preferredRegion(records), clock);
  // A voter knows the leader and forwards requests to it, unless it is cut off.
  const anyVoter = (tried: ReadonlySet<number>, isForClient = true) => {
    const untried = members.all().filter(({ kind, node }) => kind === 'voter' && !tried.has(node));
    // The node's own requests report no failures, so they must not depend on a few voters.
    const voters = isForClient ? nearest.among(untried) : untried;
    return voters[random.below(Math.max(1, voters.length))]?.node;
  };
  return {
    whenLeaderKnown(_signal, fallback) {
      const voter = anyVoter(new Set(), fallback === 'others');
      if (voter !== undefined) return Promise.resolve(voter);
      throw new StrongroomError(
        'raft.no-leader',
        'This replica knows of no voter yet; retry later',
      );
    },
    anotherWay: anyVoter,
    forwardFailed: (voter, error) => nearest.failed(voter, error),
  } satisfies Partial<Participation>;
}

function positionOf(follower: ReplicaFollower): Position {
  const { state, source, sourceCommit, appliedIndex } = follower.status();
  const lag = follower.lag();
  return {
    role: 'replica',
    term: 0,
    source: state === 'following' || state === 'snapshot' ? source : undefined,
    commit: sourceCommit,
    applied: appliedIndex,
    lagMs: Number.isFinite(lag.ms) ? Math.round(lag.ms) : 0,
    completeAgoMs: lag.ms,
    healthy: lag.fresh,
    isCatchingUp: follower.isCatchingUp,
    reason: lag.fresh ? '' : `it is ${state}, and may be staler than its bound`,
  };
}

function sourcesOf({ config, identity, members, records, addressOf }: ParticipationOptions) {
  const { upstreams } = config.replica;
  return sourceOrder(identity, members.all(), upstreams, preferredRegion(records)).flatMap(
    ({ node, kind }) => {
      const isRelay = kind === 'replica';
      const address = addressOf(node);
      return address === undefined ? [] : [{ node: node as NodeId, address, isRelay }];
    },
  );
}

function preferredRegion(records: ParticipationOptions['records']): string | undefined {
  try {
    return readPreference(records)?.region;
  } catch {
    // Sources are also ordered while the state is damaged or closed, and any order is safe.
    return undefined;
  }
}

function refuseWrite(): never {
  throw new StrongroomError('raft.not-leader', 'A read replica does not accept writes itself');
}
