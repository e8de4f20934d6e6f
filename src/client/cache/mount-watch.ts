import {
  backoffMs,
  hasCode,
  outageAgeMs,
  StrongroomError,
  sleep,
  spreadBackoffMs,
  type Timer,
} from '../../lib/index.ts';
import type { WatchBatch } from '../streams.ts';
import type { Follower } from './follower.ts';
import type { ChangeSettings, ChangeSource } from './secret-change.ts';

/** Followers that are added within this time share one stream. Later ones wait for the next stream. */
const GATHER_MS = 10;
/** The longer delays before a watch stream is replaced, if subscribers are added and removed all the time. */
const GATHER_LATER = { minMs: 300, maxMs: 10_000 };
const SETTLED_MS = 30_000;
/** Maximum number of paths in one watch stream. */
const PATHS_MAX = 1_000;
const PAUSE = { minMs: 50, maxMs: 2_000 };
/**
 * A node reports every second or two that nothing has changed. A message after a longer silence may have waited in a
 * buffer while this process was frozen: it is true, but does not prove that the copies are current.
 */
const SILENCE_MS = 5_000;
/** These failures take a few seconds, so an election is not reported. */
const QUIET_FAILURES = 7;
const REASONS_MAX = 16;
const TOKEN_CHECK_MS = 1_000;
const COMPARE = { kind: 'compare', version: 0, revision: 0 } as const;

interface WatchedMount {
  readonly namespace: string | undefined;
  readonly mount: string;
}

/** Watches one mount for all followers of its secrets. */
export class MountWatch {
  readonly #client: ChangeSource;
  readonly #target: WatchedMount;
  readonly #settings: ChangeSettings;
  readonly #onClosed: () => void;
  /** The subscribers by the path of their secret. */
  readonly #followers = new Map<string, Set<Follower>>();
  /** New subscribers, which may have missed changes that the others were already notified of. */
  readonly #fresh = new Set<Follower>();
  /** Fresh followers for which the present stream is already too far ahead. */
  readonly #behind = new Set<Follower>();
  /** The paths that the stream names. Undefined: the whole mount, because the node cannot watch single secrets yet. */
  #watched: ReadonlySet<string> | undefined = new Set();
  #knowsPaths = true;
  /** The revision up to which the established subscribers were notified of every change. 0 before the first one. */
  #notified = 0;
  /** Fires when the stream has to be replaced. */
  #streamEnd = new AbortController();
  #gathering: Timer | undefined;
  /** How many watch streams in a row were replaced soon after they were opened. */
  #replaced = 0;
  /** When the current stream was opened, on the monotonic clock. */
  #openedAtMs = 0;
  #isRunning = false;
  #isClosed = false;
  #failures = 0;
  readonly #reported = new Set<string>();
  /** Wall-clock time up to which all changes were reported. */
  #confirmedAtMs = 0;
  /** When the stream was opened, or when the node last sent a message. */
  #lastAtMs = 0;
  /** While the watch fails, the monotonic time at which all subscribers next get a `compare`. Otherwise 0. */
  #compareAtMs = 0;

  constructor(
    client: ChangeSource,
    target: WatchedMount,
    settings: ChangeSettings,
    onClosed: () => void,
  ) {
    this.#client = client;
    this.#target = target;
    this.#settings = settings;
    this.#onClosed = onClosed;
  }

  /** Whether this watch can take another subscriber for a path. */
  hasCapacityFor(path: string): boolean {
    return this.#followers.size < PATHS_MAX || this.#followers.has(path);
  }

  add(follower: Follower): void {
    const { path, afterRevision } = follower;
    const others = this.#followers.get(path);
    if (others === undefined) this.#followers.set(path, new Set([follower]));
    else others.add(follower);
    this.#fresh.add(follower);
    const isBehind = afterRevision > 0 && afterRevision < this.#notified;
    if (isBehind) this.#behind.add(follower);
    if (!this.#isRunning) void this.#run();
    // The stream is replaced by one that covers the new subscriber's path, and repeats the changes that it has missed.
    else if (!this.#isWatched(path) || isBehind) this.#restart();
  }

  #isWatched(path: string): boolean {
    return this.#watched?.has(path) ?? true;
  }

  #restart(): void {
    if (this.#gathering !== undefined) return;
    const { clock } = this.#settings;
    const isSettled = clock.monotonicMs() - this.#openedAtMs > SETTLED_MS;
    this.#replaced = isSettled ? 1 : this.#replaced + 1;
    const waitMs = backoffMs(GATHER_LATER, this.#replaced);
    this.#gathering = clock.after(waitMs, () => this.#streamEnd.abort());
  }

  remove(follower: Follower): void {
    this.#fresh.delete(follower);
    this.#behind.delete(follower);
    const others = this.#followers.get(follower.path);
    others?.delete(follower);
    if (others?.size === 0) this.#followers.delete(follower.path);
    if (this.#followers.size === 0) this.close();
  }

  confirmedAtMs(follower: Follower): number {
    return this.#fresh.has(follower) ? follower.confirmedAtMs : this.#confirmedAtMs;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#gathering?.cancel();
    this.#streamEnd.abort();
    this.#onClosed();
  }

  get #isOver(): boolean {
    return this.#isClosed || this.#client.isClosed;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    const { clock, random } = this.#settings;
    await sleep(clock, GATHER_MS);
    while (!this.#isOver) {
      this.#streamEnd = new AbortController();
      this.#gathering?.cancel();
      this.#gathering = undefined;
      const token = this.#settings.token();
      let failure: StrongroomError | undefined;
      try {
        failure = await this.#watch(token);
      } catch (error) {
        if (!(error instanceof StrongroomError)) throw error;
        failure = error;
      }
      if (failure?.traits.retry === 'never') await this.#refused(failure, token);
      else if (failure !== undefined) this.#report(failure);
      const waitMs =
        failure === undefined ? GATHER_MS : spreadBackoffMs(PAUSE, ++this.#failures, random);
      if (!this.#isOver) await sleep(clock, waitMs);
    }
  }

  #report(failure: StrongroomError): void {
    // The reason can change: a node is down at first, and then shows a certificate of another CA.
    const isNew = !this.#reported.has(failure.message) && this.#reported.size < REASONS_MAX;
    if (!isNew || this.#failures < QUIET_FAILURES || this.#isOver) return;
    this.#reported.add(failure.message);
    this.#settings.onFailing?.(failure);
  }

  /** Reads the watch stream of one node. @returns the failure that ended it, or undefined if it has to be replaced. */
  async #watch(token: string | undefined): Promise<StrongroomError | undefined> {
    const { mount, namespace } = this.#target;
    const streamEnd = this.#streamEnd;
    let lost: StrongroomError | undefined;
    const onInterrupted = (failure: StrongroomError) => {
      lost = failure;
      streamEnd.abort();
    };
    const options = { namespace, token, signal: streamEnd.signal, onInterrupted };
    this.#lastAtMs = this.#settings.clock.wallMs();
    this.#openedAtMs = this.#settings.clock.monotonicMs();
    const paths = this.#knowsPaths ? [...this.#followers.keys()] : [];
    this.#watched = this.#knowsPaths ? new Set(paths) : undefined;
    this.#behind.clear();
    const request = { mount, path: '', paths, afterRevision: this.#afterRevision() };
    for await (const batch of this.#client.watch(request, options)) {
      if (streamEnd.signal.aborted || !this.#onBatch(batch)) break;
    }
    return lost;
  }

  /** Returns the revision after which a new stream starts. 0, which means now, if no subscriber's revision is known. */
  #afterRevision(): number {
    let least = this.#notified;
    for (const { afterRevision } of this.#fresh)
      if (afterRevision > 0 && (least === 0 || afterRevision < least)) least = afterRevision;
    return least;
  }

  /**
   * Passes a batch of changes to the subscribers.
   * @returns false if the message does not prove that the copies are current.
   */
  #onBatch(batch: WatchBatch): boolean {
    const { events, revision: upTo } = batch;
    for (const { kind, path, version, revision } of events) {
      const change = { kind: kind === 'purge' ? 'gone' : 'changed', version, revision } as const;
      for (const follower of this.#followers.get(path) ?? []) {
        const knownUpTo = this.#fresh.has(follower) ? follower.afterRevision : this.#notified;
        if (revision > knownUpTo) follower.notify(change);
      }
    }
    this.#failures = 0;
    this.#reported.clear();
    this.#compareAtMs = 0;
    // New subscribers join the others once the stream has caught up with the changes that those already know.
    if (upTo >= this.#notified) this.#join(upTo);
    const nowMs = this.#settings.clock.wallMs();
    if (nowMs - this.#lastAtMs > SILENCE_MS) return false;
    this.#lastAtMs = nowMs;
    this.#confirmedAtMs = nowMs - outageAgeMs(batch);
    return true;
  }

  #join(upTo: number): void {
    this.#notified = upTo;
    for (const follower of this.#fresh) {
      if (this.#behind.has(follower)) continue;
      if (follower.afterRevision > upTo || !this.#isWatched(follower.path)) continue;
      if (follower.afterRevision === 0) follower.notify(COMPARE);
      this.#fresh.delete(follower);
    }
  }

  /**
   * Handles a watch that was refused or can't resume. All subscribers get a `compare`, at the latest when a watch has
   * started.
   */
  async #refused(failure: StrongroomError, token: string | undefined): Promise<void> {
    if (this.#isOver) return;
    const isOfBefore = this.#knowsPaths && failure.code === 'request.invalid';
    this.#knowsPaths = !isOfBefore;
    if (isOfBefore) return;
    const { clock, random, compareEveryMs, onUnwatched } = this.#settings;
    this.#notified = 0;
    for (const follower of this.#all()) {
      follower.confirmedAtMs = this.confirmedAtMs(follower);
      follower.afterRevision = 0;
      this.#fresh.add(follower);
    }
    const isBehind = hasCode(failure, 'store.compacted', 'replication.unknown-revision');
    if (isBehind || this.#settings.token() !== token) return;
    // The retry time has jitter, because many programs may have been refused at the same moment.
    const nextAtMs = () =>
      clock.monotonicMs() + compareEveryMs - random.below(Math.ceil(compareEveryMs / 5));
    if (this.#compareAtMs === 0) {
      onUnwatched(failure, this.#target.mount);
      this.#compareAtMs = nextAtMs();
    }
    const { signal } = this.#streamEnd;
    while (clock.monotonicMs() < this.#compareAtMs) {
      // A new token may be able to watch.
      if (signal.aborted || this.#settings.token() !== token) return;
      await sleep(clock, Math.min(TOKEN_CHECK_MS, this.#compareAtMs - clock.monotonicMs()), signal);
    }
    this.#compareAtMs = nextAtMs();
    for (const follower of this.#all()) follower.notify(COMPARE);
  }

  *#all(): Generator<Follower> {
    for (const followers of this.#followers.values()) yield* followers;
  }
}
