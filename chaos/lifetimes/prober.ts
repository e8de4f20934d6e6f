import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { connect, createSecureContext, TLSSocket } from 'node:tls';
import { requireResponse, type VaultHttp } from '../../src/client/vault-http/index.ts';
import { errorMessage } from '../../src/lib/index.ts';
import type { DatabaseControl } from '../environments/fault-controls.ts';
import { HOST_NAME } from './operator.ts';
import type { Credential } from './plan.ts';

/** PostgreSQL's class "invalid authorization specification". */
const REFUSED = /^28/;
const LOOKUP_MS = 2_000;
const ACCOUNTS_AGE_MS = 400;
const LOGIN_AGE_MS = 10_000;

/** Uses credentials as a program would. */
export class Prober {
  readonly #database: DatabaseControl;
  readonly #http: VaultHttp;
  readonly #ca: string;
  readonly #logins = new Map<
    string,
    { readonly atMs: number; readonly refusal: string | undefined }
  >();
  #accounts:
    | { readonly atMs: number; readonly rows: ReturnType<DatabaseControl['query']> }
    | undefined;

  constructor(database: DatabaseControl, http: VaultHttp, ca: string) {
    this.#database = database;
    this.#http = http;
    this.#ca = ca;
  }

  /** @returns why the value is refused, or undefined if it works. @throws if there is no answer. */
  async refusal(credential: Credential, value: string): Promise<string | undefined> {
    if (value === '') return 'it is gone';
    if (credential === 'certificate') return await this.#shakeHands(value);
    return await (credential === 'token' ? this.#lookUp(value) : this.#logIn(value));
  }

  /** A login costs a process and a password hash, so it is repeated early only if the account has changed. */
  async #logIn(value: string): Promise<string | undefined> {
    const [username = '', password = ''] = value.split(' ');
    const atMs = performance.now();
    if (this.#accounts === undefined || atMs - this.#accounts.atMs > ACCOUNTS_AGE_MS) {
      const query =
        'SELECT rolname, rolpassword, rolcanlogin, rolvaliduntil > now() FROM pg_authid';
      this.#accounts = { atMs, rows: this.#database.query(query) };
    }
    const account = (await this.#accounts.rows).find(({ rolname }) => rolname === username);
    const key = JSON.stringify([value, account]);
    const known = this.#logins.get(key);
    if (known !== undefined && atMs - known.atMs < LOGIN_AGE_MS) return known.refusal;
    let refusal: string | undefined;
    try {
      await this.#database.query('SELECT 1', [], { username, password });
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && REFUSED.test(String(error.code))))
        throw error;
      refusal = error.message;
    }
    // An account that is newer than the list would later be mistaken for a dropped one that works.
    if ((account === undefined) === (refusal !== undefined))
      this.#logins.set(key, { atMs, refusal });
    return refusal;
  }

  async #shakeHands(pem: string): Promise<string | undefined> {
    const [near, far] = duplexPair();
    try {
      const secureContext = createSecureContext({ cert: pem, key: pem });
      const client = connect({ socket: near, ca: this.#ca, servername: HOST_NAME }).on(
        'error',
        () => {},
      );
      new TLSSocket(far, { isServer: true, secureContext }).on('error', (error) =>
        client.destroy(error),
      );
      await once(client, 'secureConnect');
      return undefined;
    } catch (error) {
      return errorMessage(error);
    } finally {
      near.destroy();
      far.destroy();
    }
  }

  async #lookUp(token: string): Promise<string | undefined> {
    const response = await this.#http.send({
      method: 'GET',
      path: 'auth/token/lookup-self',
      token,
      timeoutMs: LOOKUP_MS,
    });
    if (response.status === 403) return 'permission denied';
    requireResponse(response, 'Cannot look up a token');
    return undefined;
  }
}
