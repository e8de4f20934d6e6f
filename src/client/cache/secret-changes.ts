import { StrongroomError, SystemRandom, systemClock, utf8Bytes } from '../../lib/index.ts';
import { Follower } from './follower.ts';
import { MountWatch } from './mount-watch.ts';
import type {
  ChangeSettings,
  ChangeSource,
  SecretChange,
  SecretChangesOptions,
} from './secret-change.ts';

/** A subscription to the changes of a secret. It ends with `close`. */
export interface Following {
  /**
   * Wall-clock time up to which all changes were reported or are about to be. It does not advance while the vault does
   * not answer. 0: the vault has not answered yet.
   */
  readonly confirmedAtMs: number;
  close(): void;
}

export interface FollowOptions {
  readonly namespace?: string | undefined;
  /** The revision of your copy. Without it, you get one `compare` when the watch has started. */
  readonly afterRevision?: number | undefined;
}

const FOLLOWERS_MAX = 100_000;
const PATH_BYTES_MAX = 4_096;
const SPREAD_MS = 250;
const SPREAD_MS_MAX = 1_000;
const COMPARE_EVERY_MS = 60_000;

/**
 * Reports the changes of many secrets over one watch for each mount. Changes that happen while a node fails are
 * reported once another node answers.
 */
export class SecretChanges implements Disposable {
  readonly #client: ChangeSource;
  readonly #settings: ChangeSettings;
  /** The watches by mount. A mount has several if it has more subscribed paths than one stream can name. */
  readonly #watches = new Map<string, Set<MountWatch>>();
  #followers = 0;
  #isClosed = false;

  /** @throws StrongroomError `request.invalid` */
  constructor(client: ChangeSource, options: SecretChangesOptions = {}) {
    const { spreadMs = SPREAD_MS } = options;
    if (!(spreadMs >= 0 && spreadMs <= SPREAD_MS_MAX))
      throw new StrongroomError(
        'request.invalid',
        `Cannot follow changes: spreadMs must be from 0 to ${SPREAD_MS_MAX}, but is ${spreadMs}`,
      );
    this.#client = client;
    this.#settings = {
      token: options.token ?? (() => undefined),
      onUnwatched: options.onUnwatched ?? (() => {}),
      onFailing: options.onFailing,
      spreadMs,
      compareEveryMs: options.compareEveryMs ?? COMPARE_EVERY_MS,
      clock: options.clock ?? systemClock,
      random: options.random ?? new SystemRandom(),
    };
  }

  /**
   * Calls `onChange` after each change of a secret. Changes in quick succession are merged into one.
   * @param mount the mount of the secret, such as "secret" or "database".
   * @param path the path below the mount, such as "team/db".
   * @throws StrongroomError `request.overloaded`, `request.invalid`
   */
  follow(
    mount: string,
    path: string,
    onChange: (change: SecretChange) => void,
    { namespace, afterRevision = 0 }: FollowOptions = {},
  ): Following {
    if (this.#isClosed || this.#followers >= FOLLOWERS_MAX) {
      const why = this.#isClosed
        ? 'this SecretChanges was closed'
        : `the limit of ${FOLLOWERS_MAX} followed secrets is reached`;
      throw new StrongroomError('request.overloaded', `Cannot follow the secret: ${why}`);
    }
    if (utf8Bytes(path).length > PATH_BYTES_MAX)
      throw new StrongroomError(
        'request.invalid',
        `Cannot follow the secret: its path is longer than ${PATH_BYTES_MAX} bytes`,
      );
    const follower = new Follower(path, onChange, afterRevision, this.#settings);
    const watch = this.#watchOf(namespace, mount, path);
    watch.add(follower);
    this.#followers++;
    return {
      get confirmedAtMs() {
        return watch.confirmedAtMs(follower);
      },
      close: () => {
        if (follower.isClosed) return;
        follower.close();
        watch.remove(follower);
        this.#followers--;
      },
    };
  }

  close(): void {
    this.#isClosed = true;
    for (const watches of this.#watches.values()) for (const watch of watches) watch.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #watchOf(namespace: string | undefined, mount: string, path: string): MountWatch {
    const key = JSON.stringify([namespace, mount]);
    const watches = this.#watches.get(key) ?? new Set();
    this.#watches.set(key, watches);
    for (const watch of watches) if (watch.hasCapacityFor(path)) return watch;
    const onClosed = () => {
      watches.delete(created);
      if (watches.size === 0) this.#watches.delete(key);
    };
    const created = new MountWatch(this.#client, { namespace, mount }, this.#settings, onClosed);
    watches.add(created);
    return created;
  }
}
