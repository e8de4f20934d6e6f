import { SecretChanges } from '../../../client/index.ts';
import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import { type Clock, isInvalidToken, type Random } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { LoginSession } from '../../login/index.ts';
import type { Answer } from '../reads/found.ts';
import { ChangeStream } from './change-stream.ts';

export interface FollowedChangesOptions {
  readonly connection: VaultHttpOptions;
  readonly session: Pick<LoginSession, 'current' | 'tokens'>;
  /** How often to compare versions if the server does not report changes. */
  readonly everyMs: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface FollowedSecret extends Disposable {
  /** Wall-clock time up to which all changes were reported; 0 if unknown. */
  readonly confirmedAtMs: number;
}

/** Notifies each `Reading` when its secret changes, with one watch for each mount. */
export class FollowedChanges implements Disposable {
  readonly #changes: SecretChanges;
  readonly #namespace: string | undefined;

  constructor({ connection, session, everyMs, clock, random, log }: FollowedChangesOptions) {
    this.#namespace = connection.namespace;
    this.#changes = new SecretChanges(new ChangeStream(connection), {
      token: () => session.current?.token,
      compareEveryMs: everyMs,
      clock,
      random,
      onFailing: ({ message }) => log.warn({ error: message }, 'Cannot receive changes: retrying'),
      onUnwatched: (error, mount) => {
        if (isInvalidToken(error)) session.tokens.current?.lifetime.rejected();
        else
          log.info(
            { mount, because: error.message, seconds: Math.round(everyMs / 1_000) },
            'The server cannot watch this path for changes: polling instead',
          );
      },
    });
  }

  readonly follow = (
    { mount, path, revision }: NonNullable<Answer['followed']>,
    changed: (revision: number) => void,
  ): FollowedSecret => {
    const options = { namespace: this.#namespace, afterRevision: revision };
    const notify = ({ revision }: { readonly revision: number }) => changed(revision);
    const following = this.#changes.follow(mount, path, notify, options);
    return {
      get confirmedAtMs() {
        return following.confirmedAtMs;
      },
      [Symbol.dispose]: () => following.close(),
    };
  };

  [Symbol.dispose](): void {
    this.#changes.close();
  }
}
