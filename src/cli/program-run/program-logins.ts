import { KeptLogin, likelyLogin, type SecretChanges } from '../../client/index.ts';
import type { KnownSecret, SecretLocation } from '../../delivery/run/index.ts';
import { SystemRandom, systemClock } from '../../lib/index.ts';
import type { ProgramSession } from './program-session.ts';

/** Logins at other servers that the vault issues to one program, such as `database/creds/shop-read`. */
export class ProgramLogins implements AsyncDisposable {
  readonly #session: ProgramSession;
  readonly #onLeft: (path: string) => void;
  readonly #logins = new Map<string, KeptLogin>();
  /** Paths of secrets that only look like those of logins. */
  readonly #secrets = new Set<string>();
  #changes: SecretChanges | undefined;

  /** @param onLeft called for each login that is about to end and is not replaced. */
  constructor(session: ProgramSession, onLeft: (path: string) => void) {
    this.#session = session;
    this.#onLeft = onLeft;
  }

  get isEmpty(): boolean {
    return this.#logins.size === 0;
  }

  /** Reads a login from the vault. @returns undefined if the path is that of a KV secret. @throws StrongroomError */
  async read(secret: SecretLocation): Promise<KnownSecret | undefined> {
    const path = `${secret.mount}/${secret.path}`;
    if (likelyLogin(path) === undefined || this.#secrets.has(path)) return undefined;
    const login = this.#logins.get(path) ?? this.#loginAt(path);
    if (!(await login.isThere())) {
      this.#secrets.add(path);
      return undefined;
    }
    this.#logins.set(path, login);
    return {
      // The program is restarted once for all logins of a token, and not with one that has expired in an outage.
      fields: { ...(await login.get({ waits: true })) },
      place: secret,
      revision: 0,
      copyMs: 0,
      isLogin: true,
    };
  }

  /** Calls `listener` whenever a login was replaced. */
  onReplaced(listener: () => void): void {
    for (const login of this.#logins.values()) login.listen(listener);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#changes?.close();
    await Promise.all([...this.#logins.values()].map((login) => login.close()));
  }

  #loginAt(path: string): KeptLogin {
    const session = this.#session;
    return new KeptLogin(path, {
      call: (operation, payload, options) => session.call(operation, payload, options),
      tokens: session.tokens,
      follow: (mount, name, changed, afterRevision) => {
        this.#changes ??= session.changes();
        return this.#changes.follow(mount, name, changed, { afterRevision });
      },
      onLeft: () => this.#onLeft(path),
      clock: systemClock,
      random: new SystemRandom(),
    });
  }
}
