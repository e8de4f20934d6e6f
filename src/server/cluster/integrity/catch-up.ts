import { join } from 'node:path';
import {
  type Cancellation,
  type Clock,
  deferred,
  StrongroomError,
  sleep,
} from '../../../lib/index.ts';
import {
  LAST_COPY_ADVICE,
  logBegins,
  type NodeId,
  nextIncarnation,
  nodeDisk,
} from '../../../raft/index.ts';
import { ReplicaFollower, type ReplicaStatus } from '../../../replication/index.ts';
import { readRebuildNote } from '../../machine/data-directory/rebuild-note.ts';
import { openSidecar } from '../consensus/sidecar.ts';
import type { ParticipationOptions } from '../consensus/voter.ts';
import type { Member } from '../records/member.ts';

const LOOK_MS = 50;
const LOG_EVERY_MS = 10_000;

/**
 * Why a voter's log cannot bring its state up to date: the state was lost, or an older one is back. Undefined if the
 * log can. Raft alone would discard the log then, and with it the right to vote.
 */
export async function gapBeforeLog(dataDir: string, revision: number): Promise<string | undefined> {
  const begins = await logBegins(await nodeDisk(join(dataDir, 'log')));
  if (begins === undefined || begins <= revision + 1) return undefined;
  return `its log begins at entry ${begins}, but its state ends at ${revision}`;
}

/**
 * Fills a voter's new state before the voter takes part again. Any other node can feed it, as it would feed a read
 * replica. So it needs no leader, and two damaged voters of three can recover through the third. The voter's own log
 * does not change. If that log goes back to the first entry, no other node is needed, because Raft replays it.
 *
 * @throws StrongroomError `store.corrupt` if there is neither such a log nor another node.
 */
export async function catchUp(options: ParticipationOptions, signal: Cancellation): Promise<void> {
  const { config, identity, members, log, store } = options;
  const note = await readRebuildNote(config.dataDir);
  const begins = await logBegins(await nodeDisk(join(config.dataDir, 'log')));
  // If a replay has led to a wrong state before, the fault may be in the log.
  if (begins === 1 && (note?.atMs.length ?? 0) <= 1) {
    log.warn({}, "Rebuilding the state from this node's log, which is complete");
    return;
  }
  if (!members.all().some(({ node }) => node !== identity.node)) {
    throw new StrongroomError(
      'store.corrupt',
      `Cannot rebuild the state of node ${identity.node}: its log is not enough, and it knows no other node. Its data directory is the last copy, so keep all files, and run "strongroom operator salvage"`,
    );
  }
  const failed = deferred<never>();
  failed.promise.catch(() => undefined);
  const follower = await startFollower(options, (because) => failed.reject(because));
  try {
    await Promise.race([caughtUp(follower, begins, options, signal), failed.promise]);
  } finally {
    await follower[Symbol.asyncDispose]();
  }
  await store.persist(store.applied().index);
  log.info({ revision: store.revision }, 'The new state has caught up: this node takes part again');
}

async function startFollower(
  options: ParticipationOptions,
  onFailed: (because: unknown) => void,
): Promise<ReplicaFollower> {
  const { config, identity, store, members, clock, random, log, metrics } = options;
  const { clusterId } = identity;
  const node = identity.node as NodeId;
  const sidecar = await openSidecar(config);
  const incarnation = await nextIncarnation(sidecar, { clusterId, groupId: 0, node });
  const follower = new ReplicaFollower({
    self: { clusterId, node, incarnation },
    region: identity.region,
    store,
    sources: () =>
      votersFirst(members.all()).flatMap(({ node: source }) => {
        const address = members.peerAddressOf(source);
        return address === undefined ? [] : [{ node: source as NodeId, address }];
      }),
    credentials: options.credentials,
    clock,
    random,
    probes: options.probes,
    log: log.child({ part: 'rebuild' }),
    metrics,
    stalenessMaxMs: config.replica.stalenessMaxMs,
    commitMin: () => options.recoveries.firstRevision,
    onFailed,
  });
  follower.start();
  return follower;
}

/** Sorts possible sources with voters first, because a sealed node cannot verify a read replica: see `mayFeed`. */
export function votersFirst<One extends Pick<Member, 'kind'>>(
  members: readonly One[],
): readonly One[] {
  const isLast = ({ kind }: One) => Number(kind === 'replica');
  return [...members].sort((a, b) => isLast(a) - isLast(b));
}

/**
 * Whether the state contains everything that the source had committed when it last reported, and everything before the
 * start of this node's log. The source may be a replica that was killed and is still behind that start. To stop there
 * would leave a gap, and Raft would discard the log and the right to vote.
 *
 * @param logBegins first entry of this node's log; undefined if there is none
 */
export function hasCaughtUp(
  { state, appliedIndex, sourceCommit }: ReplicaStatus,
  logBegins: number | undefined,
): boolean {
  if (state !== 'following' || sourceCommit === 0) return false;
  return appliedIndex >= sourceCommit && appliedIndex + 1 >= (logBegins ?? 0);
}

/** Resolves once {@link hasCaughtUp} returns true. */
async function caughtUp(
  follower: ReplicaFollower,
  logBegins: number | undefined,
  { clock, log }: { readonly clock: Clock; readonly log: ParticipationOptions['log'] },
  signal: Cancellation,
): Promise<void> {
  let loggedAtMs = clock.monotonicMs();
  for (;;) {
    signal.throwIfAborted();
    const status = follower.status();
    if (hasCaughtUp(status, logBegins)) return;
    if (clock.monotonicMs() - loggedAtMs >= LOG_EVERY_MS) {
      loggedAtMs = clock.monotonicMs();
      log.warn({ ...status, logBegins, advice: LAST_COPY_ADVICE }, 'Still rebuilding the state');
    }
    await sleep(clock, LOOK_MS, signal);
  }
}
