import {
  backoffMs,
  hasCode,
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
/** If followers are added and removed all the time, the stream is replaced less often. */
const GATHER_LATER = { minMs: 300, maxMs: 10_000 };
const SETTLED_MS = 30_000;
/** Paths that one stream can name. */
const PATHS_MAX = 1_000;
const PAUSE = { minMs: 50, maxMs: 2_000 };
/**
 * A node reports every second or two that nothing has changed. A message after a longer silence may have waited in a
 * buffer while this process was frozen: it is true, but does not prove that the copies are current.
 */
const SILENCE_MS = 5_000;
const COMPARE = { kind: 'compare', version: 0, revision: 0 } as const;

interface WatchedMount {
  readonly namespace: string | undefined;
  readonly mount: string;
}

/** Watches one mount for all followers of its secrets. */
export class MountWatch {
  readonly #client: ChangeSource;
  readonly #place: WatchedMount;
  readonly #settings: ChangeSettings;
  readonly #onClosed: () => void;
  /** By path. */
  readonly #followers = new Map<string, Set<Follower>>();
  /** Followers that may have to be notified of changes before `#notified`. */
  readonly #fresh = new Set<Follower>();
  /** Fresh followers for which the present stream is already too far ahead. */
  readonly #behind = new Set<Follower>();
  /** The paths that the stream names. Undefined: the whole mount, because the node cannot watch single secrets yet. */
  #watched: ReadonlySet<string> | undefined = new Set();
  #knowsPaths = true;
  /** All other followers were notified of every change up to this revision. 0: no changes were reported yet. */
  #notified = 0;
  /** Fires when the stream has to be replaced. */
  #turn = new AbortController();
  #gathering: Timer | undefined;
  /** How many streams in a row were soon replaced. */
  #replaced = 0;
  /** Monotonic. */
  #openedAtMs = 0;
  #isRunning = false;
  #isClosed = false;
  #failures = 0;
  /** Wall-clock time up to which all changes were reported. */
  #confirmedAtMs = 0;
  /** When the stream was opened, or when the node last sent a message. */
  #lastAtMs = 0;
  /** Monotonic time at which all followers compare next. 0: the watch works. */
  #compareAtMs = 0;

  constructor(
    client: ChangeSource,
    place: WatchedMount,
    settings: ChangeSettings,
    onClosed: () => void,
  ) {
    this.#client = client;
    this.#place = place;
    this.#settings = settings;
    this.#onClosed = onClosed;
  }

  /** Whether it can take a follower of this path. */
  hasRoomFor(path: string): boolean {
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
    // The new stream repeats the changes since then, for this follower alone.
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
    this.#gathering = clock.after(waitMs, () => this.#turn.abort());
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
    this.#turn.abort();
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
      this.#turn = new AbortController();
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
      const waitMs =
        failure === undefined ? GATHER_MS : spreadBackoffMs(PAUSE, ++this.#failures, random);
      if (!this.#isOver) await sleep(clock, waitMs);
    }
  }

  /** Follows the stream of one node. @returns why it ended. Undefined: it has to be replaced. */
  async #watch(token: string | undefined): Promise<StrongroomError | undefined> {
    const { mount, namespace } = this.#place;
    const turn = this.#turn;
    let lost: StrongroomError | undefined;
    const onInterrupted = (failure: StrongroomError) => {
      lost = failure;
      turn.abort();
    };
    const options = { namespace, token, signal: turn.signal, onInterrupted };
    this.#lastAtMs = this.#settings.clock.wallMs();
    this.#openedAtMs = this.#settings.clock.monotonicMs();
    const paths = this.#knowsPaths ? [...this.#followers.keys()] : [];
    this.#watched = this.#knowsPaths ? new Set(paths) : undefined;
    this.#behind.clear();
    const request = { mount, path: '', paths, afterRevision: this.#afterRevision() };
    for await (const batch of this.#client.watch(request, options)) {
      if (turn.signal.aborted || !this.#heard(batch)) break;
    }
    return lost;
  }

  /** The revision to resume after. 0, from now on, if no follower's revision is known. */
  #afterRevision(): number {
    let least = this.#notified;
    for (const { afterRevision } of this.#fresh)
      if (afterRevision > 0 && (least === 0 || afterRevision < least)) least = afterRevision;
    return least;
  }

  /** @returns false if the message does not prove that the copies are current. */
  #heard({ events, revision: upTo }: WatchBatch): boolean {
    for (const { kind, path, version, revision } of events) {
      const shown = { kind: kind === 'purge' ? 'gone' : 'changed', version, revision } as const;
      for (const follower of this.#followers.get(path) ?? []) {
        const knownUpTo = this.#fresh.has(follower) ? follower.afterRevision : this.#notified;
        if (revision > knownUpTo) follower.tell(shown);
      }
    }
    this.#failures = 0;
    this.#compareAtMs = 0;
    // Otherwise these changes were reported before, and are repeated for a new follower.
    if (upTo >= this.#notified) this.#join(upTo);
    const nowMs = this.#settings.clock.wallMs();
    if (nowMs - this.#lastAtMs > SILENCE_MS) return false;
    this.#lastAtMs = nowMs;
    this.#confirmedAtMs = nowMs;
    return true;
  }

  #join(upTo: number): void {
    this.#notified = upTo;
    for (const follower of this.#fresh) {
      if (this.#behind.has(follower)) continue;
      if (follower.afterRevision > upTo || !this.#isWatched(follower.path)) continue;
      if (follower.afterRevision === 0) follower.tell(COMPARE);
      this.#fresh.delete(follower);
    }
  }

  /**
   * The missed changes are no longer available, or the watch was refused. All followers compare, at the latest when a
   * watch has started.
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
    // Jitter, because many programs may have been refused at the same moment.
    const nextAtMs = () =>
      clock.monotonicMs() + compareEveryMs - random.below(Math.ceil(compareEveryMs / 5));
    if (this.#compareAtMs === 0) {
      onUnwatched(failure, this.#place.mount);
      this.#compareAtMs = nextAtMs();
    }
    await sleep(clock, this.#compareAtMs - clock.monotonicMs(), this.#turn.signal);
    if (clock.monotonicMs() < this.#compareAtMs) return;
    this.#compareAtMs = nextAtMs();
    for (const follower of this.#all()) follower.tell(COMPARE);
  }

  *#all(): Generator<Follower> {
    for (const followers of this.#followers.values()) yield* followers;
  }
}
