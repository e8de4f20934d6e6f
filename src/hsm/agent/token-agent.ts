import pkcs11 from 'pkcs11js';
import type { HashName, KeyPairType } from '../../key-pairs/index.ts';
import { equalBytes, hex, StrongroomError } from '../../lib/index.ts';
import {
  type KekInfo,
  type KeyPair,
  type KeyPairFindings,
  type KeyPairUse,
  type NamedKeyPair,
  type ProbeFinding,
  type SigningMechanism,
  type TokenAddress,
  type TokenInventory,
  type WrapMechanism,
  wrapMechanisms,
} from '../token.ts';
import { type Carrier, makeCarrier, receiveKey, sendKey, trustCarrier } from './carry-key.ts';
import { Cryptoki, CryptokiError, type Handle } from './cryptoki.ts';
import { mayBeDataError, named } from './failure.ts';
import { generateAes, generateRsa } from './generate-key.ts';
import { initializeToken } from './initialize-token.ts';
import { attributesOfKey, inventoryOf } from './inventory.ts';
import {
  decryptingKeys,
  describeKey,
  isKek,
  oaep,
  objectsOf,
  openCanary,
  unwrapAes,
  wrapAes,
} from './kek.ts';
import { KeyPairs } from './key-pairs.ts';
import { probeKek } from './probe.ts';
import type { AgentCalls, TokenFacts } from './protocol.ts';
import { CKR, returnValue } from './return-values.ts';
import { wrapWithPublicKey } from './wrap-public.ts';

// The binding lacks these constants (PKCS#11 v2.40, `pkcs11t.h`).
const CKS_RO_USER_FUNCTIONS = 1;
const CKS_RW_USER_FUNCTIONS = 3;

const SECRET_BYTES_MAX = 64;
const RANDOM_CHUNK_BYTES = 4096;
const RANDOM_BYTES_MAX = 65_536;

interface OpenToken {
  readonly cryptoki: Cryptoki;
  readonly slot: Handle;
  readonly label: string;
  /** A session that stays open, because the login ends with the last session of this process. */
  loginSession?: Handle;
  pairs?: KeyPairs;
}

/** The token of this agent. Its calls are synchronous, because an agent may block. */
export class TokenAgent implements AgentCalls {
  #open: OpenToken | undefined;
  #label = '';

  open(address: TokenAddress): TokenFacts {
    this.#label = address.label;
    return this.#named('open the token', () => {
      const cryptoki = Cryptoki.load(address.module, address.libraryParameters);
      const { slot, facts } = findToken(cryptoki, address);
      this.#open = { cryptoki, slot, label: address.label };
      return facts;
    });
  }

  login(pin: string): void {
    this.#named('log in', () => {
      const open = this.#opened();
      const { cryptoki, slot } = open;
      const loginSession = cryptoki.openSession(slot, false);
      cryptoki.call('C_Login', (m) => m.C_Login(loginSession, pkcs11.CKU_USER, pin));
      open.loginSession = loginSession;
    });
  }

  initialize(module: string, label: string, soPin: string, pin: string): void {
    this.#label = label;
    this.#named('initialise a token', () => initializeToken(module, label, soPin, pin));
  }

  generateKek(label: string, wanted?: WrapMechanism): KekInfo {
    return this.#named(`generate key "${label}"`, () => {
      if (wanted !== undefined) return this.#generate(label, wanted);
      for (const mechanism of wrapMechanisms) {
        try {
          return this.#generate(label, mechanism);
        } catch (error) {
          if (!isLacking(error) || mechanism === wrapMechanisms.at(-1)) throw error;
        }
      }
      throw new StrongroomError('hsm.misuse', 'There is no mechanism to wrap with');
    });
  }

  findKek(label: string, mechanism: WrapMechanism, fingerprint?: Uint8Array): KekInfo | undefined {
    return this.#named(`find key "${label}"`, () => {
      const { cryptoki } = this.#opened();
      return this.#session(false, (session) => {
        const found = decryptingKeys(cryptoki, session, label, mechanism).map((key) =>
          describeKey(cryptoki, session, key, label, mechanism),
        );
        if (fingerprint === undefined) return this.#only(label, found);
        const match = found.find((kek) => equalBytes(kek.fingerprint, fingerprint));
        if (match === undefined && found.length > 0) throw this.#keyMismatch(label, fingerprint);
        return match;
      });
    });
  }

  destroyKek(label: string, kek?: KekInfo): void {
    this.#named(`destroy key "${label}"`, () => {
      const { cryptoki } = this.#opened();
      this.#session(true, (session) => {
        const objects =
          kek === undefined
            ? cryptoki.find(session, [{ type: pkcs11.CKA_LABEL, value: label }])
            : objectsOf(cryptoki, session, kek);
        if (objects.length === 0) throw this.#keyMissing(label);
        destroy(cryptoki, session, objects);
      });
    });
  }

  wrap(kek: KekInfo, secret: Uint8Array, context: Uint8Array): Uint8Array {
    return this.#named(`wrap under key "${kek.label}"`, () => {
      if (secret.length > SECRET_BYTES_MAX) {
        throw new StrongroomError('hsm.misuse', `Cannot wrap over ${SECRET_BYTES_MAX} bytes`);
      }
      if (kek.mechanism !== 'aes-gcm') return wrapWithPublicKey(kek, secret);
      return this.#withKey(kek, (session, key) =>
        wrapAes(this.#opened().cryptoki, session, key, kek, secret, context),
      );
    });
  }

  unwrap(kek: KekInfo, wrapped: Uint8Array, context: Uint8Array): Uint8Array {
    return this.#named(`unwrap under key "${kek.label}"`, () =>
      this.#withKey(kek, (session, key) => {
        try {
          return this.#unwrapOnce(session, key, kek, wrapped, context);
        } catch (error) {
          if (!mayBeDataError(error)) throw error;
          // Damaged data and a dead token give the same error, so a canary decides.
          this.#opened().cryptoki.withSession(this.#opened().slot, false, (fresh) =>
            openCanary(this.#opened().cryptoki, fresh, key, kek),
          );
          throw new StrongroomError(
            'hsm.data-refused',
            `Cannot unwrap under key "${kek.label}" on token "${this.#label}": the token refused the data (${(error as Error).message}) and the key itself works, so the wrapped bytes are damaged or not made by it`,
            { details: { token: this.#label, key: kek.label } },
          );
        }
      }),
    );
  }

  proveKek(kek: KekInfo): void {
    this.#named(`prove key "${kek.label}"`, () =>
      this.#withKey(kek, (session, key) => openCanary(this.#opened().cryptoki, session, key, kek)),
    );
  }

  probeKek(kek: KekInfo): readonly ProbeFinding[] {
    return this.#named(`probe key "${kek.label}"`, () =>
      this.#withKey(kek, (_session, key) =>
        probeKek({ cryptoki: this.#opened().cryptoki, slot: this.#opened().slot, key, kek }),
      ),
    );
  }

  inventory(): TokenInventory {
    return this.#named('list what is stored', () => {
      const { cryptoki, slot } = this.#opened();
      return this.#session(false, (session) => inventoryOf(cryptoki, slot, session));
    });
  }

  attributesOf(kek: KekInfo): Readonly<Record<string, boolean>> {
    return this.#named(`read the attributes of key "${kek.label}"`, () =>
      this.#withKey(kek, (session, key) => attributesOfKey(this.#opened().cryptoki, session, key)),
    );
  }

  makeCarrier(label: string): Carrier {
    return this.#named('create a transport key', () =>
      this.#session(true, (session) => makeCarrier(this.#opened().cryptoki, session, label)),
    );
  }

  trustCarrier(soPin: string, label: string, carrier: Carrier): void {
    this.#named('have a public key trusted by the security officer', () => {
      const { cryptoki, slot } = this.#opened();
      trustCarrier(cryptoki, slot, soPin, label, carrier);
    });
  }

  sendKek(label: string, carrierLabel: string, carrier: Carrier): Uint8Array {
    return this.#named(`send key "${label}"`, () =>
      this.#session(true, (session) =>
        sendKey(this.#opened().cryptoki, session, label, carrierLabel, carrier),
      ),
    );
  }

  receiveKek(label: string, carrierLabel: string, wrapped: Uint8Array): KekInfo {
    return this.#named(`receive key "${label}"`, () => {
      this.#session(true, (session) =>
        receiveKey(this.#opened().cryptoki, session, label, carrierLabel, wrapped),
      );
      const kek = this.findKek(label, 'aes-gcm');
      if (kek === undefined) throw this.#keyMissing(label);
      return kek;
    });
  }

  changePin(pin: string, next: string): void {
    this.#named('set another PIN', () => {
      const { cryptoki } = this.#opened();
      this.#session(true, (session) =>
        cryptoki.call('C_SetPIN', (m) => m.C_SetPIN(session, pin, next)),
      );
    });
  }

  generateKeyPair(label: string, type: KeyPairType, use: KeyPairUse): KeyPair {
    return this.#named(`generate key "${label}"`, () =>
      this.#storing(label, () => this.#pairs().generate(label, type, use)),
    );
  }

  findKeyPair(pair: NamedKeyPair): KeyPair | undefined {
    return this.#named('find a private key', () => this.#pairs().find(pair));
  }

  examineKeyPair(pair: KeyPair): KeyPairFindings {
    return this.#named(`examine key "${pair.label}"`, () => this.#pairs().examine(pair));
  }

  sign(pair: KeyPair, mechanism: SigningMechanism, data: Uint8Array): Promise<Uint8Array> {
    return this.#later(`sign with key "${pair.label}"`, () =>
      this.#pairs().sign(pair, mechanism, data),
    );
  }

  decrypt(pair: KeyPair, hash: HashName, ciphertext: Uint8Array): Promise<Uint8Array> {
    return this.#later(`decrypt with key "${pair.label}"`, () =>
      this.#pairs().decrypt(pair, hash, ciphertext),
    );
  }

  randomBytes(count: number): Uint8Array {
    return this.#named('draw random bytes', () => {
      if (!Number.isSafeInteger(count) || count < 1 || count > RANDOM_BYTES_MAX) {
        throw new StrongroomError('hsm.misuse', `Cannot draw ${count} random bytes`);
      }
      const { cryptoki, slot } = this.#opened();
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
    });
  }

  /** Creates a key and tests it. If the test fails, the key is removed. */
  #generate(label: string, mechanism: WrapMechanism): KekInfo {
    const { cryptoki, slot } = this.#opened();
    return this.#session(true, (session) => {
      if (decryptingKeys(cryptoki, session, label, mechanism).length > 0) {
        throw new StrongroomError(
          'hsm.key-exists',
          `Token "${this.#label}" has a key "${label}" already: keys are never overwritten, choose another label`,
        );
      }
      this.#requireMechanism(mechanism);
      const created = this.#storing(label, () =>
        mechanism === 'aes-gcm'
          ? generateAes(cryptoki, session, label)
          : generateRsa(cryptoki, slot, session, label),
      );
      try {
        const kek = describeKey(cryptoki, session, created[0], label, mechanism);
        // The test runs in a separate session, because a refused operation may make a session unusable.
        cryptoki.withSession(slot, false, (fresh) => openCanary(cryptoki, fresh, created[0], kek));
        return kek;
      } catch (error) {
        cryptoki.withSession(slot, true, (fresh) => destroy(cryptoki, fresh, created));
        if (!isMechanismRefused(error)) throw error;
        throw this.#lacks(mechanism, (error as CryptokiError).message);
      }
    });
  }

  /** Explains the general failure of a token that cannot store a key. */
  #storing<T>(label: string, generate: () => T): T {
    const { cryptoki, slot } = this.#opened();
    try {
      return generate();
    } catch (error) {
      if (!(error instanceof CryptokiError)) throw error;
      if (error.code !== CKR.GENERAL_ERROR && error.code !== CKR.FUNCTION_FAILED) throw error;
      // If the token answers this call, it is alive and merely cannot store keys.
      cryptoki.call('C_GetTokenInfo', (m) => m.C_GetTokenInfo(slot));
      throw new StrongroomError(
        'hsm.token-read-only',
        `Cannot generate key "${label}" on token "${this.#label}": ${error.message}, though it answers otherwise; it is read-only or its storage is full`,
        { details: { method: error.method, ckrNumber: error.code, token: this.#label } },
      );
    }
  }

  /** Checks that the token supports a mechanism, because some tokens create keys that they cannot use. */
  #requireMechanism(mechanism: WrapMechanism): void {
    const { cryptoki, slot } = this.#opened();
    const number = mechanism === 'aes-gcm' ? pkcs11.CKM_AES_GCM : pkcs11.CKM_RSA_PKCS_OAEP;
    try {
      cryptoki.call('C_GetMechanismInfo', (m) => m.C_GetMechanismInfo(slot, number));
    } catch (error) {
      if (!isMechanismRefused(error)) throw error;
      throw this.#lacks(mechanism, (error as CryptokiError).message);
    }
  }

  #lacks(mechanism: WrapMechanism, answer: string): StrongroomError {
    return new StrongroomError(
      'hsm.policy-violation',
      `Token "${this.#label}" cannot wrap with ${mechanism} (${answer}): leave "mechanism" out of the slot's configuration, and the best available one is used`,
      { details: { token: this.#label, lacks: mechanism } },
    );
  }

  #unwrapOnce(
    session: Handle,
    key: Handle,
    kek: KekInfo,
    wrapped: Uint8Array,
    context: Uint8Array,
  ): Uint8Array {
    const { cryptoki } = this.#opened();
    if (kek.mechanism !== 'aes-gcm') {
      return cryptoki.decrypt(session, oaep(kek.mechanism), key, wrapped);
    }
    return unwrapAes(cryptoki, session, key, kek, wrapped, context);
  }

  /** Finds the exact key by its fingerprint, and repeats `task` once with a new session if the old one was stale. */
  #withKey<T>(kek: KekInfo, task: (session: Handle, key: Handle) => T): T {
    const attempt = (): T =>
      this.#session(false, (session) => task(session, this.#key(session, kek)));
    try {
      return attempt();
    } catch (error) {
      if (!(error instanceof CryptokiError) || returnValue(error.code).class !== 'session') {
        throw error;
      }
      return attempt();
    }
  }

  /**
   * Runs `task` in a session after checking the login. Without a login, private keys are invisible, which would look as
   * if they had been destroyed.
   */
  #session<T>(writable: boolean, task: (session: Handle) => T): T {
    const { cryptoki, slot } = this.#opened();
    return cryptoki.withSession(slot, writable, (session) => {
      const { state } = cryptoki.call('C_GetSessionInfo', (m) => m.C_GetSessionInfo(session));
      if (state !== CKS_RO_USER_FUNCTIONS && state !== CKS_RW_USER_FUNCTIONS) {
        throw new StrongroomError(
          'hsm.unavailable',
          `The login to token "${this.#label}" was lost: a new agent logs in again`,
          { details: { token: this.#label } },
        );
      }
      return task(session);
    });
  }

  #key(session: Handle, kek: KekInfo): Handle {
    const { cryptoki, slot } = this.#opened();
    const keys = decryptingKeys(cryptoki, session, kek.label, kek.mechanism);
    const found = keys.find((key) => isKek(cryptoki, session, key, kek));
    if (found !== undefined) return found;
    if (keys.length > 0) throw this.#keyMismatch(kek.label, kek.fingerprint);
    // A removed token shows no keys either, so check the token before reporting a missing key.
    try {
      cryptoki.call('C_GetTokenInfo', (m) => m.C_GetTokenInfo(slot));
    } catch (cause) {
      throw new StrongroomError(
        'hsm.token-missing',
        `Token "${this.#label}" has gone: ${(cause as Error).message}; insert it again`,
        { details: { token: this.#label } },
      );
    }
    throw this.#keyMissing(kek.label);
  }

  #only(label: string, found: readonly KekInfo[]): KekInfo | undefined {
    if (found.length <= 1) return found[0];
    throw new StrongroomError(
      'hsm.key-ambiguous',
      `Token "${this.#label}" has ${found.length} keys labelled "${label}": remove all but one, or name the fingerprint`,
    );
  }

  #keyMissing(label: string): StrongroomError {
    return new StrongroomError(
      'hsm.key-missing',
      `Token "${this.#label}" has no key "${label}": it was destroyed, or this is another token`,
      { details: { token: this.#label, key: label } },
    );
  }

  #keyMismatch(label: string, fingerprint: Uint8Array): StrongroomError {
    return new StrongroomError(
      'hsm.key-mismatch',
      `Token "${this.#label}" has a key "${label}", but not the one with fingerprint ${hex(fingerprint)}: somebody replaced it`,
      { details: { token: this.#label, key: label } },
    );
  }

  #opened(): OpenToken {
    if (this.#open === undefined) throw new StrongroomError('hsm.misuse', 'No token is open');
    return this.#open;
  }

  #pairs(): KeyPairs {
    const open = this.#opened();
    open.pairs ??= new KeyPairs({
      ...open,
      session: (writable, task) => this.#session(writable, task),
    });
    return open.pairs;
  }

  async #later<T>(attempt: string, task: () => Promise<T>): Promise<T> {
    try {
      return await task();
    } catch (error) {
      throw named(error, attempt, this.#label);
    }
  }

  #named<T>(attempt: string, task: () => T): T {
    try {
      return task();
    } catch (error) {
      throw named(error, attempt, this.#label);
    }
  }
}

function destroy(cryptoki: Cryptoki, session: Handle, objects: readonly Handle[]): void {
  for (const object of objects) {
    cryptoki.call('C_DestroyObject', (m) => m.C_DestroyObject(session, object));
  }
}

/** Whether the token refused a mechanism, or a hash in it, as unsupported. */
function isMechanismRefused(error: unknown): boolean {
  const refusals: readonly number[] = [
    CKR.ARGUMENTS_BAD,
    CKR.FUNCTION_NOT_SUPPORTED,
    CKR.MECHANISM_INVALID,
    CKR.MECHANISM_PARAM_INVALID,
  ];
  return error instanceof CryptokiError && refusals.includes(error.code);
}

function isLacking(error: unknown): boolean {
  return error instanceof StrongroomError && error.details['lacks'] !== undefined;
}

const trimmed = (text: string): string => text.replaceAll('\0', ' ').trimEnd();

function findToken(
  cryptoki: Cryptoki,
  address: TokenAddress,
): { readonly slot: Handle; readonly facts: TokenFacts } {
  const slots = cryptoki.call('C_GetSlotList', (m) => m.C_GetSlotList(true));
  if (slots.length === 0) {
    throw new StrongroomError(
      'hsm.unavailable',
      `Module ${address.module} shows no slot at all: the device behind it is out of reach`,
    );
  }
  const tokens = slots.flatMap((slot) => {
    try {
      const info = cryptoki.call('C_GetTokenInfo', (m) => m.C_GetTokenInfo(slot));
      return [{ slot, facts: factsOf(info) }];
    } catch {
      // A failure of another token is ignored. If ours is missing, that is reported later.
      return [];
    }
  });
  const matching = tokens.filter(
    ({ facts }) =>
      facts.label === address.label &&
      (address.serial === undefined || facts.serial === address.serial),
  );
  const [match] = matching;
  if (match === undefined) {
    throw new StrongroomError(
      'hsm.token-missing',
      `Token "${address.label}"${address.serial === undefined ? '' : ` with serial ${address.serial}`} is not present in module ${address.module}: it shows ${tokens.length} other tokens; insert it, or correct the label or the module's own configuration`,
    );
  }
  if (matching.length > 1) {
    const serials = matching.map(({ facts }) => facts.serial).join(', ');
    throw new StrongroomError(
      'hsm.token-ambiguous',
      `${matching.length} tokens are labelled "${address.label}": set the serial in the slot's configuration to one of ${serials}`,
    );
  }
  return match;
}

function factsOf(info: pkcs11.TokenInfo): TokenFacts {
  return {
    label: trimmed(info.label),
    serial: trimmed(info.serialNumber),
    manufacturer: trimmed(info.manufacturerID),
    model: trimmed(info.model),
    pinCountLow: (info.flags & pkcs11.CKF_USER_PIN_COUNT_LOW) !== 0,
    pinFinalTry: (info.flags & pkcs11.CKF_USER_PIN_FINAL_TRY) !== 0,
    pinLocked: (info.flags & pkcs11.CKF_USER_PIN_LOCKED) !== 0,
  };
}
