import type { Clock, Random, StrongroomError } from '../../lib/index.ts';
import type { CallOptions } from '../options.ts';
import type { WatchBatch, WatchOptions, WatchRequest } from '../streams.ts';

/** A notification that a secret changed. It contains no values, so read the secret to get them. */
export interface SecretChange {
  /**
   * - `changed`: the secret has a new version, its newest one was deleted or restored, or its metadata changed.
   * - `gone`: all versions were removed. The secret may come back.
   * - `compare`: changes may have been missed, or cannot be watched. Read the secret, and compare it with your copy.
   */
  readonly kind: 'changed' | 'gone' | 'compare';
  /** The version that changed, or 0 if there is none. */
  readonly version: number;
  /** The revision of the change. A read with `{ kind: 'at-least', revision }` sees it on any node. 0 for `compare`. */
  readonly revision: number;
}

/** The part of a client that reports changes. */
export interface ChangeSource {
  readonly isClosed: boolean;
  watch(request: WatchRequest, options?: CallOptions & WatchOptions): AsyncIterable<WatchBatch>;
}

export interface SecretChangesOptions {
  /** Returns the token to watch with. It is called for each new connection. Default: the client's token. */
  readonly token?: (() => string | undefined) | undefined;
  /**
   * Called once if the changes of a mount cannot be watched, for example because the token lacks the right. Its
   * followers then get a `compare` from time to time.
   */
  readonly onUnwatched?: ((because: StrongroomError, mount: string) => void) | undefined;
  /** Called once for each reason why a watch keeps failing. It is still retried. */
  readonly onFailing?: ((because: StrongroomError) => void) | undefined;
  /**
   * Each subscriber is notified after a random part of this time, so that a thousand programs do not read at once.
   * Default: 250, at most 1000.
   */
  readonly spreadMs?: number | undefined;
  /** How often followers get a `compare` if changes cannot be watched. Default: each minute. */
  readonly compareEveryMs?: number | undefined;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
}

/** `SecretChangesOptions` with the defaults filled in. */
export interface ChangeSettings {
  readonly token: () => string | undefined;
  readonly onUnwatched: (because: StrongroomError, mount: string) => void;
  readonly onFailing: SecretChangesOptions['onFailing'];
  readonly spreadMs: number;
  readonly compareEveryMs: number;
  readonly clock: Clock;
  readonly random: Random;
}
