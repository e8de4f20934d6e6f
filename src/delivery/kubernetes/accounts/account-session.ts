import { VaultHttp, type VaultHttpOptions } from '../../../client/vault-http/index.ts';
import {
  ANY_CODE,
  type Clock,
  type Random,
  rethrowUnless,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  FollowedChanges,
  LoginSession,
  logNotices,
  ReadGate,
  type ReadingPorts,
  SharedReads,
  SharedResponses,
} from '../../index.ts';

/** A service account, and how it logs in to the vault. */
export interface AccountLogin {
  readonly connection: VaultHttpOptions;
  /** Mount of the auth method, such as `kubernetes`. */
  readonly authMount: string;
  readonly role: string;
  readonly namespace: string;
  readonly serviceAccount: string;
}

export interface SessionPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Interval between reads if the server does not report changes. */
const EVERY_MS = 60_000;
const GATE = { perSecondMax: 100, atOnceMax: 8 };
const BACKOFF = { minMs: 1_000, maxMs: 60_000 };
const REVOKE_MS = 5_000;

interface Waiting {
  readonly ready: () => void;
  readonly failed: (error: StrongroomError) => void;
}

/** One vault login for all pods of a service account. It ends with the last of them. */
export class AccountSession implements AsyncDisposable {
  readonly #http: VaultHttp;
  readonly #session: LoginSession;
  readonly #changes: FollowedChanges;
  readonly #gate: ReadGate;
  readonly #common: SharedResponses;
  readonly #end = new AbortController();
  readonly #ports: SessionPorts;
  readonly #done: Promise<void>;
  readonly #waiting = new Set<Waiting>();

  /** @param token creates a token of the service account for each login. */
  constructor(login: AccountLogin, token: () => Promise<string>, ports: SessionPorts) {
    const { connection, authMount, role } = login;
    this.#ports = ports;
    this.#http = new VaultHttp({
      ...connection,
      clock: ports.clock,
      onNotice: logNotices(ports.log, ports.clock),
    });
    this.#session = new LoginSession({
      http: this.#http,
      method: {
        type: 'kubernetes',
        prove: async () => ({
          kind: 'login',
          path: `auth/${authMount}/login`,
          body: { role, jwt: await token() },
        }),
      },
      backoff: BACKOFF,
      failed: (error) => {
        for (const { failed } of Array.from(this.#waiting)) failed(error);
      },
      ...ports,
    });
    this.#session.onLogin(() => {
      for (const { ready } of Array.from(this.#waiting)) ready();
      this.#waiting.clear();
    });
    this.#changes = new FollowedChanges({
      connection,
      session: this.#session,
      everyMs: EVERY_MS,
      ...ports,
    });
    this.#gate = new ReadGate({ ...GATE, ...ports });
    this.#common = new SharedResponses(ports.clock);
    this.#done = this.#session.run(this.#end.signal);
  }

  /** Calls `ready` once the session is logged in, and `failed` with each failure until then. */
  onceReady(waiting: Waiting, signal: AbortSignal): void {
    if (this.#session.current !== undefined) return waiting.ready();
    this.#waiting.add(waiting);
    signal.addEventListener('abort', () => this.#waiting.delete(waiting), { once: true });
  }

  /**
   * Reads the secrets of one pod. Most are read once for all pods, but each pod has its own database logins and
   * certificates.
   */
  reads(signal: AbortSignal): SharedReads {
    const follow: ReadingPorts['follow'] = this.#changes.follow;
    return new SharedReads({
      http: this.#http,
      session: this.#session,
      gate: this.#gate,
      common: this.#common,
      everyMs: EVERY_MS,
      follow,
      signal,
      broken: (error) =>
        this.#ports.log.error({ error: String(error) }, 'A read failed unexpectedly'),
      ...this.#ports,
    });
  }

  /** Revokes the token, which ends its leases, too. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort('nobody needs it');
    this.#changes[Symbol.dispose]();
    await this.#done;
    const token = this.#session.current?.token;
    try {
      if (token !== undefined)
        await this.#http.send({
          method: 'POST',
          path: 'auth/token/revoke-self',
          body: {},
          token,
          signal: AbortSignal.timeout(REVOKE_MS),
        });
    } catch (error) {
      // The token will soon expire anyway.
      const isLate = error instanceof Error && error.name === 'TimeoutError';
      if (!isLate) rethrowUnless(error, ANY_CODE);
    }
    this.#http[Symbol.dispose]();
  }
}
