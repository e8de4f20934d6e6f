import type { ChannelCredentials } from '@grpc/grpc-js';
import {
  backoffMs,
  type Cancellation,
  type Clock,
  deferred,
  errorMessage,
  hasCode,
  hex,
  InvariantError,
  type OnBack,
  type Random,
  type ReachabilityProbes,
  StrongroomError,
  spreadBackoffMs,
  type Timer,
} from '../../lib/index.ts';
import { BackgroundJob, runGuarded } from '../../lib/jobs/index.ts';
import type { Counter, Logger, Metrics } from '../../lib/telemetry/index.ts';
import type { NodeId, SelfIdentity } from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import { Freshness } from '../consistency/freshness.ts';
import { CAUGHT_UP_MS } from './feed-messages.ts';
import { FollowedSource, type ProvenSource } from './followed-source.ts';
import { IncomingSnapshot } from './incoming-snapshot.ts';
import { exportLag } from './lag-metrics.ts';
import { RecentEntries } from './recent-entries.ts';
import { SharedBacklog, type Source } from './shared-backlog.ts';
import { type Feeding, queryFeeding } from './source-query.ts';

export interface ReplicaFollowerOptions {
  readonly self: SelfIdentity;
  readonly region: string;
  readonly store: Store;
  /** The possible sources in order of preference: near ones first. */
  readonly sources: () => readonly Source[];
  /** Returns the credentials for a new connection, because certificates are renewed while the node runs. */
  readonly credentials: (peer: NodeId) => ChannelCredentials;
  readonly channelOptions?: (node: NodeId) => Readonly<Record<string, string | number>>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Reports when a silent source responds again. */
  readonly probes?: Pick<ReachabilityProbes, 'silent'>;
  /** The limit for `lag().fresh`, above which a gate should serve nothing. */
  readonly stalenessMaxMs: number;
  /** The age of the state including the time before a restart, for the lag metric; infinite if unknown. */
  readonly ageMs?: () => number;
  readonly probeIntervalMs?: number;
  readonly idleMs?: number;
  /** How often to look for a better source than the present one. */
  readonly betterMs?: number;
  /** Whether to accept data from a source, according to its proofs; default: from every source. */
  readonly mayFeed?: (proven: ProvenSource) => boolean;
  /** The lowest commit index that a source may have. One below it has the history from before a recovery. */
  readonly commitMin?: () => number;
  /** Awaited when a source has responded, before anything of it is used. */
  readonly beforeFollowing?: (stalenessMs: number) => Promise<void>;
  /** Called when this replica cannot continue: its state diverged, or its disk failed. */
  readonly onFailed?: (error: unknown) => void;
}

export type FollowState = 'connecting' | 'following' | 'snapshot' | 'failed' | 'stopped';

export interface ReplicaStatus {
  readonly state: FollowState;
  readonly source: NodeId | undefined;
  readonly appliedIndex: number;
  /** The source's commit index in its last message. */
  readonly sourceCommit: number;
}

export interface ReplicaLag {
  readonly entries: number;
  /** How old the state can be; infinite before the first confirmation. */
  readonly ms: number;
  readonly fresh: boolean;
}

const PROBE_INTERVAL_MS = 250;
const IDLE_MS = 3000;
/** The longest greeting timeout. Later attempts get more time, in case every handshake is slow. */
const GREETING_MS_MAX = 60_000;
/** The pause between connection attempts. It is short, so that a reconnected region is soon fresh again. */
const BACKOFF = { minMs: 100, maxMs: 1_000 };
/** A source that was lost or stale is the last choice for this long, and for longer each time. */
const SOURCE_BACKOFF = { minMs: 5_000, maxMs: 300_000 };
/** How often a replica that follows a worse source looks for a better one. */
const BETTER_MS = 10_000;
/** How often a stale replica queries its relays. */
const RELAY_LOOK_MS = 500;
/** A snapshot that has been arriving for longer is not given up for a relay's. */
const YOUNG_SNAPSHOT_MS = 10_000;
const CHALLENGE_BYTES = 16;

/** Feeds a replica's store from one source at a time, and changes to the next one if it is lost. */
export class ReplicaFollower implements AsyncDisposable {
  /** The entries received last, for replicas that follow this one. */
  readonly recent: RecentEntries;
  readonly freshness: Freshness;
  readonly #options: ReplicaFollowerOptions;
  readonly #stop = new AbortController();
  readonly #snapshot: IncomingSnapshot;
  readonly #backlog: SharedBacklog;
  readonly #stopExporting: () => void;
  readonly #reconnects: Counter;
  readonly #snapshots: Counter;
  #session: FollowedSource | undefined;
  #source: NodeId | undefined;
  #state: FollowState = 'connecting';
  #sourceCommit = 0;
  #failure: StrongroomError | undefined;
  #running: Promise<void> | undefined;
  #connectingSinceMs = 0;
  #snapshotSinceMs = 0;
  /** The relay to follow next. */
  #joining: NodeId | undefined;
  /** Ends the current pause. */
  #wake: () => void = () => undefined;
  readonly #onBack = new Map<NodeId, OnBack>();
  readonly #avoided = new Map<NodeId, { readonly untilMs: number; readonly losses: number }>();

  constructor(options: ReplicaFollowerOptions) {
    this.#options = options;
    const { store, clock, metrics } = options;
    this.recent = new RecentEntries(store.revision);
    this.freshness = new Freshness({
      store,
      clock,
      requestReadIndex: (signal) => this.readIndex(signal),
      probeIntervalMs: options.probeIntervalMs ?? PROBE_INTERVAL_MS,
    });
    this.#snapshot = new IncomingSnapshot(store);
    this.#backlog = new SharedBacklog({
      clock,
      store,
      sources: options.sources,
      query: ({ node, address }) => queryFeeding(address, options.credentials(node), clock),
    });
    const startedAtMs = clock.monotonicMs();
    this.#stopExporting = exportLag(metrics, () => {
      const { entries, ms } = this.lag();
      const knownMs =
        [options.ageMs?.(), ms].find(Number.isFinite) ?? clock.monotonicMs() - startedAtMs;
      return [{ region: options.region, entries, ms: knownMs }];
    });
    this.#reconnects = metrics.counter({
      name: 'strongroom_replication_source_changes_total',
      help: 'Times that this replica began to follow a source',
    });
    this.#snapshots = metrics.counter({
      name: 'strongroom_replication_snapshots_total',
      help: 'Snapshots that this replica has received',
    });
  }

  start(): void {
    this.#running ??= this.#run();
  }

  status(): ReplicaStatus {
    return {
      state: this.#state,
      source: this.#source,
      appliedIndex: this.#options.store.revision,
      sourceCommit: this.#sourceCommit,
    };
  }

  feeding(): Feeding {
    return {
      source: this.#state === 'connecting' ? 0 : (this.#source ?? 0),
      appliedIndex: this.#options.store.revision,
      backlogIndex: this.#isBehind ? (this.#session?.backlogIndex ?? 0) : 0,
    };
  }

  /** Whether a backlog is arriving, here or at the relay. */
  get isCatchingUp(): boolean {
    return this.feeding().backlogIndex > 0 || this.#backlog.isRelayFetching;
  }

  lag(): ReplicaLag {
    const ms = this.freshness.stalenessMs();
    const entries = Math.max(0, this.#sourceCommit - this.#options.store.revision);
    const fresh = this.#failure === undefined && ms <= this.#options.stalenessMaxMs;
    return { entries, ms, fresh };
  }

  /** The reason why this replica may serve nothing, if any. */
  failure(): StrongroomError | undefined {
    return this.#failure;
  }

  /** Leaves the source if it may no longer feed this replica. Call it when the allowed sources change. */
  recheck(): void {
    const isListed = this.#options.sources().some(({ node }) => node === this.#source);
    const isHopeless = this.#state === 'connecting' && !isListed;
    if (isHopeless || this.#session?.refusal !== undefined) this.#session?.close();
  }

  /** Requests a read index from the source. @throws StrongroomError `replication.unreachable`, `raft.no-leader` */
  async readIndex(signal: Cancellation): Promise<number> {
    if (this.#session === undefined) {
      throw new StrongroomError(
        'replication.unreachable',
        `Cannot confirm the state of replica ${this.#options.self.node}: it follows no source at the moment`,
      );
    }
    return await this.#session.readIndex(signal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    this.#stopExporting();
    this.#session?.close();
    await this.#running;
    await this.freshness[Symbol.asyncDispose]();
  }

  get #isBehind(): boolean {
    return this.freshness.stalenessMs() > Math.min(this.#options.stalenessMaxMs / 2, CAUGHT_UP_MS);
  }

  async #run(): Promise<void> {
    let failures = 0;
    let retry: Source | undefined;
    while (!this.#stop.signal.aborted && this.#failure === undefined) {
      const source = retry ?? this.#inOrder()[0];
      if (source !== undefined && (await this.#follow(source, failures))) failures = 0;
      else failures++;
      if (this.#joining !== undefined) await this.#snapshot.abandon();
      const wanted = this.#joining ?? this.#snapshot.takeRetry();
      this.#joining = undefined;
      retry = this.#inOrder().find(({ node }) => node === wanted);
      if (retry !== undefined) continue;
      // Every source is tried once before the first pause.
      const [next] = this.#inOrder();
      if (next === undefined || this.#isAvoided(next)) await this.#pause(failures);
    }
    await this.#snapshot.abandon();
    if (this.#failure === undefined) this.#state = 'stopped';
  }

  /** The best source first. Recently lost ones come last, starting with the one that was lost the longest time ago. */
  #inOrder(): readonly Source[] {
    const { sources, self } = this.#options;
    const avoidedUntil = (source: Source) =>
      this.#isAvoided(source) ? (this.#avoided.get(source.node)?.untilMs ?? 0) : 0;
    return sources()
      .filter(({ node }) => node !== self.node)
      .sort((a, b) => avoidedUntil(a) - avoidedUntil(b));
  }

  #isAvoided({ node }: Source): boolean {
    return (this.#avoided.get(node)?.untilMs ?? 0) > this.#options.clock.monotonicMs();
  }

  /** Makes a source the last choice for a while. The time doubles if it is soon lost again. */
  #avoid(node: NodeId): void {
    const nowMs = this.#options.clock.monotonicMs();
    const before = this.#avoided.get(node);
    const isSoon =
      before !== undefined && nowMs - before.untilMs < backoffMs(SOURCE_BACKOFF, before.losses);
    const losses = isSoon ? before.losses + 1 : 1;
    this.#avoided.set(node, { untilMs: nowMs + backoffMs(SOURCE_BACKOFF, losses), losses });
  }

  /**
   * Ends the session if its source cannot prove that it is fresh, because others may be able to, or if a better source
   * may be available again. The next session continues exactly where the state is. A source that is delivering a
   * backlog is left only for a relay that fetches the same.
   */
  #watchSource(source: Source, session: FollowedSource): Timer {
    const { clock, log, stalenessMaxMs, idleMs = IDLE_MS } = this.#options;
    const staleMs = stalenessMaxMs / 2;
    const betterMs = this.#options.betterMs ?? BETTER_MS;
    let checkedAtMs = clock.monotonicMs();
    // Counts only from the first message, because over a long distance, connecting alone takes a while, and missed
    // entries must arrive before any proof.
    let followingMs: number | undefined;
    let timer: Timer | undefined;
    let isOver = false;
    const relays = this.#watchRelays(source, session);
    const cancel = () => {
      isOver = true;
      relays.stop();
      timer?.cancel();
    };
    const check = () => {
      const nowMs = clock.monotonicMs();
      const isFollowing = this.#state === 'following';
      if (isFollowing) followingMs ??= nowMs;
      // An attempt may last a minute, in which TCP retries ever more rarely. Probes find out sooner that the network
      // has recovered.
      const isLate = nowMs - this.#connectingSinceMs >= idleMs;
      if (this.#state === 'connecting' && isLate) this.#silent(source);
      const isDelivering = nowMs - session.deliveredAtMs < idleMs;
      // After an outage, the relay needs a moment to reconnect.
      const awaitsRelay =
        source.isRelay === true && relays.bypassableForMs() < Math.min(idleMs, staleMs);
      if ((isDelivering || awaitsRelay) && this.#isBehind) return;
      const hadTime = followingMs !== undefined && nowMs - followingMs > staleMs;
      if (isFollowing && hadTime && this.freshness.stalenessMs() > staleMs) {
        log.warn(
          { source: source.node },
          'The source cannot prove that it is fresh; switching to the next',
        );
        this.#avoid(source.node);
        session.close();
        cancel();
        return;
      }
      if (isFollowing && nowMs - checkedAtMs >= betterMs) {
        checkedAtMs = nowMs;
        const [best] = this.#inOrder();
        if (best !== undefined && best.node !== source.node) {
          log.info({ source: source.node, better: best.node }, 'Switching to a better source');
          session.close();
          cancel();
        }
      }
    };
    const round = () => {
      if (isOver) return;
      timer = clock.after(Math.min(staleMs, betterMs) / 4, round);
      void runGuarded(this.#options, 'replica-source', check);
    };
    round();
    return { cancel };
  }

  /** While this replica is behind, finds out whether it could pass the relay that it follows, or should join one. */
  #watchRelays(source: Source, session: FollowedSource) {
    const { clock, log } = this.#options;
    let bypassable: { readonly sinceMs: number; readonly untilMs: number } | undefined;
    const job = new BackgroundJob(this.#options, {
      name: 'replica-relays',
      everyMs: RELAY_LOOK_MS,
      first: 'again',
      run: async () => {
        if (!this.#isBehind) this.#backlog.caughtUp();
        if (source.isRelay === true) {
          const isWaiting = this.#isBehind && this.#state === 'following';
          const canBypass = isWaiting && (await this.#backlog.canBypass(source));
          const untilMs = clock.monotonicMs();
          bypassable = canBypass ? { sinceMs: bypassable?.sinceMs ?? untilMs, untilMs } : undefined;
          return;
        }
        const snapshotMs =
          this.#state === 'snapshot' ? clock.monotonicMs() - this.#snapshotSinceMs : 0;
        if (this.feeding().backlogIndex === 0 || snapshotMs > YOUNG_SNAPSHOT_MS) return;
        const relay = await this.#backlog.relayToJoin(source);
        if (relay === undefined || this.#session !== session) return;
        log.info(
          { source: source.node, better: relay.node },
          'Switching to a replica that fetches the same backlog',
        );
        this.#avoided.delete(relay.node);
        this.#joining = relay.node;
        session.close();
      },
    });
    return {
      stop: () => job.stop(),
      bypassableForMs: () =>
        bypassable === undefined ? 0 : bypassable.untilMs - bypassable.sinceMs,
    };
  }

  /** Follows one source until its stream ends. @returns whether the source sent anything */
  async #follow(source: Source, failures: number): Promise<boolean> {
    const { log, store } = this.#options;
    let heard = false;
    this.#state = 'connecting';
    this.#connectingSinceMs = this.#options.clock.monotonicMs();
    const session = this.#open(source, failures, () => {
      if (!heard) log.info({ source: source.node, from: store.revision }, 'Following a source');
      heard = true;
    });
    this.#session = session;
    this.#source = source.node;
    this.#reconnects.add();
    const watch = this.#watchSource(source, session);
    try {
      await session.run();
    } catch (error) {
      // A source that this replica left by itself is not lost.
      if (!session.wasLeft) this.#handleFailure(error, source);
      if (!heard && !this.#stop.signal.aborted) this.#silent(source);
    } finally {
      watch.cancel();
      session.close();
      this.#session = undefined;
      this.#source = undefined;
    }
    return heard;
  }

  /** Probes a silent source. Call it repeatedly, because the probes stop some seconds after the last call. */
  #silent({ node, address }: Source): void {
    this.#options.probes?.silent(address, this.#onBackOf(node));
  }

  #onBackOf(node: NodeId): OnBack {
    const known = this.#onBack.get(node);
    if (known !== undefined) return known;
    const onBack = (probedAtMs: number) => this.#back(node, probedAtMs);
    this.#onBack.set(node, onBack);
    return onBack;
  }

  /** Stops avoiding a source that is reachable again, and prefers it to an earlier connection attempt. */
  #back(node: NodeId, probedAtMs: number): void {
    this.#avoided.delete(node);
    const isLost = this.#state === 'connecting' && this.#connectingSinceMs < probedAtMs;
    if (isLost) this.#session?.close();
    this.#wake();
  }

  #open(source: Source, failures: number, onHeard: () => void): FollowedSource {
    const { self, region, store, credentials, channelOptions, clock, random } = this.#options;
    const { idleMs = IDLE_MS } = this.#options;
    return new FollowedSource({
      self,
      node: source.node,
      address: source.address,
      credentials: credentials(source.node),
      channelOptions: channelOptions?.(source.node) ?? {},
      region,
      store,
      recent: this.recent,
      snapshot: this.#snapshot,
      clock,
      idleMs,
      greetingMs: backoffMs({ minMs: idleMs, maxMs: GREETING_MS_MAX }, failures + 1),
      stalenessMs: () => this.freshness.stalenessMs(),
      challenge: hex(random.bytes(CHALLENGE_BYTES)),
      mayFeed: this.#options.mayFeed ?? (() => true),
      commitMin: this.#options.commitMin ?? (() => 0),
      beforeFollowing: () => this.#options.beforeFollowing?.(this.freshness.stalenessMs()),
      onProgress: (sourceCommit) => {
        onHeard();
        if (this.#state === 'connecting') this.#state = 'following';
        this.#sourceCommit = sourceCommit;
      },
      onSnapshot: (phase) => {
        this.#state = phase === 'installed' ? 'following' : 'snapshot';
        if (phase !== 'started') return;
        this.#snapshots.add();
        this.#snapshotSinceMs = clock.monotonicMs();
      },
    });
  }

  #handleFailure(error: unknown, source: Source): void {
    if (this.#stop.signal.aborted) return;
    const { log, onFailed } = this.#options;
    const fatal =
      error instanceof InvariantError ||
      hasCode(error, 'store.diverged', 'store.disk-failed', 'store.corrupt');
    if (!fatal) {
      this.#avoid(source.node);
      // A lost source is normal whenever a voter restarts. Only staleness shows a real problem.
      const why = errorMessage(error);
      log.info({ source: source.node, why }, 'Lost the source; switching to the next');
      return;
    }
    this.#state = 'failed';
    this.#failure = hasCode(error, 'store.diverged', 'store.disk-failed', 'store.corrupt')
      ? error
      : new StrongroomError('store.corrupt', 'A broken invariant stopped the replica', {
          cause: error,
        });
    this.freshness.forget();
    log.error({ source: source.node, error }, 'The replica has stopped serving');
    onFailed?.(error);
  }

  /** Pauses before the next attempt, with a randomized backoff, so that many replicas do not return at once. */
  async #pause(failures: number): Promise<void> {
    const { clock, random } = this.#options;
    const woken = deferred<void>();
    const wake = (): void => woken.resolve();
    this.#wake = wake;
    const timer = clock.after(spreadBackoffMs(BACKOFF, failures, random), wake);
    this.#stop.signal.addEventListener('abort', wake, { once: true });
    if (!this.#stop.signal.aborted) await woken.promise;
    timer.cancel();
    this.#stop.signal.removeEventListener('abort', wake);
  }
}
