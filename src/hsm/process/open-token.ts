import pkcs11 from 'pkcs11js';
import { StrongroomError } from '../../lib/index.ts';
import { type Cryptoki, CryptokiError, type Handle, responseOf } from './cryptoki.ts';
import { CKR } from './return-values.ts';

// The binding lacks these constants (PKCS#11 v2.40, `pkcs11t.h`).
const CKS_RO_USER_FUNCTIONS = 1;
const CKS_RW_USER_FUNCTIONS = 3;

const RANDOM_CHUNK_BYTES = 4096;
const RANDOM_BYTES_MAX = 65_536;

/** A token that an HSM process has found: its login and its sessions. */
export class OpenToken {
  readonly cryptoki: Cryptoki;
  readonly slot: Handle;
  readonly label: string;
  /** The accepted PIN, only if each session needs a login of its own. */
  #sessionPin: string | undefined;

  constructor(cryptoki: Cryptoki, slot: Handle, label: string) {
    this.cryptoki = cryptoki;
    this.slot = slot;
    this.label = label;
  }

  login(pin: string): void {
    // This session is never closed, because the login ends with the last session of this process.
    const session = this.cryptoki.openSession(this.slot, false);
    this.cryptoki.call('C_Login', (m) => m.C_Login(session, pkcs11.CKU_USER, pin));
    if (this.#isLoginShared()) return;
    this.#sessionPin = pin;
    this.cryptoki.onSession = (opened) => this.#logInSession(opened);
  }

  changePin(pin: string, next: string): void {
    this.session(true, (session) =>
      this.cryptoki.call('C_SetPIN', (m) => m.C_SetPIN(session, pin, next)),
    );
    if (this.#sessionPin !== undefined) this.#sessionPin = next;
  }

  /** PKCS#11 gives all sessions one login. NetHSM does not, and shows that only when a call needs the user. */
  #isLoginShared(): boolean {
    const { cryptoki, slot } = this;
    const response = responseOf(() =>
      cryptoki.withSession(slot, false, (session) => {
        if (!this.#isLoggedIn(session))
          throw new CryptokiError('C_GetSessionInfo', CKR.USER_NOT_LOGGED_IN);
        cryptoki.call('C_GenerateRandom', (m) => m.C_GenerateRandom(session, Buffer.alloc(16)));
      }),
    );
    return response !== CKR.USER_NOT_LOGGED_IN;
  }

  /** After one failure the PIN is forgotten, so that the next login is that of a new process, behind the PIN guard. */
  #logInSession(session: Handle): void {
    const pin = this.#sessionPin;
    if (pin === undefined) throw this.#loginLost();
    const response = responseOf(() =>
      this.cryptoki.call('C_Login', (m) => m.C_Login(session, pkcs11.CKU_USER, pin)),
    );
    if (response === CKR.OK || response === CKR.USER_ALREADY_LOGGED_IN) return;
    this.#sessionPin = undefined;
    throw this.#loginLost();
  }

  #isLoggedIn(session: Handle): boolean {
    const { state } = this.cryptoki.call('C_GetSessionInfo', (m) => m.C_GetSessionInfo(session));
    return state === CKS_RO_USER_FUNCTIONS || state === CKS_RW_USER_FUNCTIONS;
  }

  #loginLost(): StrongroomError {
    return new StrongroomError(
      'hsm.unavailable',
      `The login to token "${this.label}" was lost: a new HSM process logs in again`,
      { details: { token: this.label } },
    );
  }

  /**
   * Runs `task` in a session after checking the login. Without a login, private keys are invisible, which would look as
   * if they had been destroyed.
   */
  session<T>(writable: boolean, task: (session: Handle) => T): T {
    const { cryptoki, slot } = this;
    return cryptoki.withSession(slot, writable, (session) => {
      if (!this.#isLoggedIn(session)) throw this.#loginLost();
      return task(session);
    });
  }

  /** Explains the general failure of a token that cannot store a key. */
  storing<T>(label: string, generate: () => T): T {
    const { cryptoki, slot } = this;
    try {
      return generate();
    } catch (error) {
      if (!(error instanceof CryptokiError)) throw error;
      if (error.code !== CKR.GENERAL_ERROR && error.code !== CKR.FUNCTION_FAILED) throw error;
      // If the token answers this call, it is alive and merely cannot store keys.
      cryptoki.call('C_GetTokenInfo', (m) => m.C_GetTokenInfo(slot));
      throw new StrongroomError(
        'hsm.token-read-only',
        `Cannot generate key "${label}" on token "${this.label}": ${error.message}, although it responds to other calls; it is read-only or its storage is full`,
        { details: { method: error.method, ckrNumber: error.code, token: this.label } },
      );
    }
  }

  randomBytes(count: number): Uint8Array {
    if (!Number.isSafeInteger(count) || count < 1 || count > RANDOM_BYTES_MAX) {
      throw new StrongroomError('hsm.misuse', `Cannot generate ${count} random bytes`);
    }
    const { cryptoki, slot } = this;
    const out = new Uint8Array(count);
    cryptoki.withSession(slot, false, (session) => {
      // Random bytes are requested in chunks, because NSS refuses long requests.
      for (let at = 0; at < count; at += RANDOM_CHUNK_BYTES) {
        const chunk = Buffer.alloc(Math.min(RANDOM_CHUNK_BYTES, count - at));
        cryptoki.call('C_GenerateRandom', (m) => m.C_GenerateRandom(session, chunk));
        out.set(chunk, at);
      }
    });
    return out;
  }
}
