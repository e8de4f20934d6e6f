import {
  requireResponse,
  VaultHttp,
  type VaultHttpOptions,
} from '../../../client/vault-http/index.ts';
import { StrongroomError, sleep } from '../../../lib/index.ts';
import { isSameToken, type LoginMethod, LoginSession } from '../../index.ts';
import type { SessionPorts } from '../index.ts';

export interface TransitOptions extends SessionPorts {
  readonly vault: VaultHttpOptions;
  readonly login: (connection: VaultHttpOptions) => LoginMethod;
  readonly mount: string;
  readonly key: string;
}

const CONNECTION = {
  // A lagging replica would report a previous version, or miss the one that another provider already uses.
  consistency: { kind: 'linearizable' },
  isRepeatable: true,
  // Two silent nodes fit into the API server's timeout, which is ten seconds in the sample.
  timeoutMs: 3_000,
  retriesMax: 1,
  socketsMax: 32,
} as const;
const BACKOFF = { minMs: 500, maxMs: 5_000 };
const LOGIN_WAIT_MS = 2_000;
const LOGIN_POLL_MS = 20;
const RESULTS = { hmac: 'hmac', encrypt: 'ciphertext', decrypt: 'plaintext' } as const;

/** Stays logged in, and runs the operations of one transit key on any node that responds. */
export class TransitSession implements AsyncDisposable {
  readonly #options: TransitOptions;
  readonly #http: VaultHttp;
  readonly #session: LoginSession;
  #loginFailure: StrongroomError | undefined;

  constructor(options: TransitOptions) {
    const connection = { ...options.vault, ...CONNECTION };
    this.#options = options;
    this.#http = new VaultHttp(connection);
    this.#session = new LoginSession({
      ...options,
      http: this.#http,
      method: options.login(connection),
      backoff: BACKOFF,
      failed: (error) => {
        this.#loginFailure = error;
      },
    });
    this.#session.onLogin(() => {
      this.#loginFailure = undefined;
    });
  }

  /** Logs in and renews the token until the signal fires. */
  run(signal: AbortSignal): Promise<void> {
    return this.#session.run(signal);
  }

  /** @throws StrongroomError */
  async call(operation: keyof typeof RESULTS, body: object): Promise<string> {
    const path = `${this.#options.mount}/${operation}/${this.#options.key}`;
    const request = { method: 'POST', path, body } as const;
    const token = await this.#tokenAfter(undefined);
    if (token === undefined)
      throw new StrongroomError('client.unreachable', 'The vault has not responded to the login');
    let response = await this.#http.send({ ...request, token });
    // A renewal may have saved the token after a failed login.
    if (response.status < 400) this.#loginFailure = undefined;
    if (response.status === 403) {
      await this.#session.recheck(token);
      const next = await this.#tokenAfter(token);
      if (next !== undefined) response = await this.#http.send({ ...request, token: next });
    }
    const { data } = (requireResponse(response, `Cannot use ${path}`).body ?? {}) as {
      readonly data?: Readonly<Record<string, unknown>> | null;
    };
    const result = data?.[RESULTS[operation]];
    if (typeof result === 'string') return result;
    throw new StrongroomError('node.internal', `${path} returned no ${RESULTS[operation]}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const token = this.#session.current?.token;
    const request = { method: 'POST', path: 'auth/token/revoke-self', retriesMax: 0 } as const;
    // A token that cannot be revoked expires by itself.
    if (token !== undefined) await this.#http.send({ ...request, token }).catch(() => undefined);
    this.#http[Symbol.dispose]();
  }

  /** Waits briefly for a token other than the rejected one. @throws StrongroomError if logins fail. */
  async #tokenAfter(rejected: string | undefined): Promise<string | undefined> {
    for (let waitedMs = 0; waitedMs < LOGIN_WAIT_MS; waitedMs += LOGIN_POLL_MS) {
      const token = this.#session.current?.token;
      if (!isSameToken(token, rejected)) return token;
      if (this.#loginFailure !== undefined) throw this.#loginFailure;
      await sleep(this.#options.clock, LOGIN_POLL_MS);
    }
    return undefined;
  }
}
