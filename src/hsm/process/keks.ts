import pkcs11 from 'pkcs11js';
import { equalBytes, hex, StrongroomError } from '../../lib/index.ts';
import { type KekInfo, type WrapMechanism, wrapMechanisms } from '../token.ts';
import { receiveKey } from './carry-key.ts';
import { CryptokiError, type Handle } from './cryptoki.ts';
import { isMechanismRefused, mayBeDataError } from './failure.ts';
import { generateAes, generateRsa } from './generate-key.ts';
import { labelled } from './inventory.ts';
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
import type { OpenToken } from './open-token.ts';
import { returnValue } from './return-values.ts';
import { wrapWithPublicKey } from './wrap-public.ts';

const SECRET_BYTES_MAX = 64;

/** The key-encryption keys of a token, inside its HSM process. */
export class Keks {
  readonly #token: OpenToken;
  readonly #rsaBits: number | undefined;

  constructor(token: OpenToken, rsaBits?: number) {
    this.#rsaBits = rsaBits;
    this.#token = token;
  }

  /** Without a wanted mechanism, the key is created for the best one that the token supports. */
  generate(label: string, wanted?: WrapMechanism): KekInfo {
    if (wanted !== undefined) return this.#generate(label, wanted);
    for (const mechanism of wrapMechanisms) {
      try {
        return this.#generate(label, mechanism);
      } catch (error) {
        if (!isLacking(error) || mechanism === wrapMechanisms.at(-1)) throw error;
      }
    }
    throw new StrongroomError('hsm.misuse', 'There is no mechanism to wrap with');
  }

  find(label: string, mechanism: WrapMechanism, fingerprint?: Uint8Array): KekInfo | undefined {
    const { cryptoki } = this.#token;
    return this.#token.session(false, (session) => {
      const found = decryptingKeys(cryptoki, session, label, mechanism).map((key) =>
        describeKey(cryptoki, session, key, label, mechanism),
      );
      if (fingerprint === undefined) return this.#only(label, found);
      const match = found.find((kek) => equalBytes(kek.fingerprint, fingerprint));
      if (match === undefined && found.length > 0) throw this.#keyMismatch(label, fingerprint);
      return match;
    });
  }

  destroy(label: string, kek?: KekInfo): void {
    const { cryptoki } = this.#token;
    this.#token.session(true, (session) => {
      const objects =
        kek === undefined ? labelled(cryptoki, session, label) : objectsOf(cryptoki, session, kek);
      if (objects.length === 0) throw this.#keyMissing(label);
      cryptoki.destroy(session, objects);
    });
  }

  receive(label: string, carrierLabel: string, wrapped: Uint8Array): KekInfo {
    this.#token.session(true, (session) =>
      receiveKey(this.#token.cryptoki, session, label, carrierLabel, wrapped),
    );
    const kek = this.find(label, 'aes-gcm');
    if (kek === undefined) throw this.#keyMissing(label);
    return kek;
  }

  wrap(kek: KekInfo, secret: Uint8Array, context: Uint8Array): Uint8Array {
    if (secret.length > SECRET_BYTES_MAX) {
      throw new StrongroomError('hsm.misuse', `Cannot wrap over ${SECRET_BYTES_MAX} bytes`);
    }
    if (kek.mechanism !== 'aes-gcm') return wrapWithPublicKey(kek, secret);
    return this.withKey(kek, (session, key) =>
      wrapAes(this.#token.cryptoki, session, key, kek, secret, context),
    );
  }

  unwrap(kek: KekInfo, wrapped: Uint8Array, context: Uint8Array): Uint8Array {
    const { cryptoki, slot, label } = this.#token;
    return this.withKey(kek, (session, key) => {
      try {
        return kek.mechanism === 'aes-gcm'
          ? unwrapAes(cryptoki, session, key, kek, wrapped, context)
          : cryptoki.decrypt(session, oaep(kek.mechanism), key, wrapped);
      } catch (error) {
        if (!mayBeDataError(error)) throw error;
        // Damaged data and a dead token give the same error, so a canary decides.
        cryptoki.withSession(slot, false, (fresh) => openCanary(cryptoki, fresh, key, kek));
        throw new StrongroomError(
          'hsm.data-refused',
          `Cannot unwrap under key "${kek.label}" on token "${label}": the token refused the data (${(error as Error).message}) and the key itself works, so the wrapped bytes are damaged or were wrapped by another key`,
          { details: { token: label, key: kek.label } },
        );
      }
    });
  }

  /** Finds the exact key by its fingerprint, and repeats `task` once with a new session if the old one was stale. */
  withKey<T>(kek: KekInfo, task: (session: Handle, key: Handle) => T): T {
    const attempt = (): T =>
      this.#token.session(false, (session) => task(session, this.#key(session, kek)));
    try {
      return attempt();
    } catch (error) {
      if (!(error instanceof CryptokiError) || returnValue(error.code).class !== 'session') {
        throw error;
      }
      return attempt();
    }
  }

  /** Creates a key and tests it. If the test fails, the key is removed. */
  #generate(label: string, mechanism: WrapMechanism): KekInfo {
    const { cryptoki, slot } = this.#token;
    return this.#token.session(true, (session) => {
      if (decryptingKeys(cryptoki, session, label, mechanism).length > 0) {
        throw new StrongroomError(
          'hsm.key-exists',
          `Token "${this.#token.label}" already has a key "${label}": keys are never overwritten, choose another label`,
        );
      }
      this.#requireMechanism(mechanism);
      const created = this.#token.storing(label, () =>
        mechanism === 'aes-gcm'
          ? generateAes(cryptoki, session, label)
          : generateRsa(cryptoki, slot, session, label, this.#rsaBits),
      );
      try {
        const kek = describeKey(cryptoki, session, created[0], label, mechanism);
        // The test runs in a separate session, because a refused operation may make a session unusable.
        cryptoki.withSession(slot, false, (fresh) => openCanary(cryptoki, fresh, created[0], kek));
        return kek;
      } catch (error) {
        cryptoki.withSession(slot, true, (fresh) => cryptoki.destroy(fresh, created));
        if (!isMechanismRefused(error)) throw error;
        throw this.#lacks(mechanism, (error as CryptokiError).message);
      }
    });
  }

  /** Checks that the token supports a mechanism, because some tokens create keys that they cannot use. */
  #requireMechanism(mechanism: WrapMechanism): void {
    const { cryptoki, slot } = this.#token;
    const number = mechanism === 'aes-gcm' ? pkcs11.CKM_AES_GCM : pkcs11.CKM_RSA_PKCS_OAEP;
    try {
      cryptoki.call('C_GetMechanismInfo', (m) => m.C_GetMechanismInfo(slot, number));
    } catch (error) {
      if (!isMechanismRefused(error)) throw error;
      throw this.#lacks(mechanism, (error as CryptokiError).message);
    }
  }

  #lacks(mechanism: WrapMechanism, response: string): StrongroomError {
    return new StrongroomError(
      'hsm.policy-violation',
      `Token "${this.#token.label}" cannot wrap with ${mechanism} (${response}): leave "mechanism" out of the slot's configuration, and the best available one is used`,
      { details: { token: this.#token.label, lacks: mechanism } },
    );
  }

  #key(session: Handle, kek: KekInfo): Handle {
    const { cryptoki, slot } = this.#token;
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
        `Token "${this.#token.label}" is no longer present: ${(cause as Error).message}; insert it again`,
        { details: { token: this.#token.label } },
      );
    }
    throw this.#keyMissing(kek.label);
  }

  #only(label: string, found: readonly KekInfo[]): KekInfo | undefined {
    if (found.length <= 1) return found[0];
    throw new StrongroomError(
      'hsm.key-ambiguous',
      `Token "${this.#token.label}" has ${found.length} keys labelled "${label}": remove all but one, or name the fingerprint`,
    );
  }

  #keyMissing(label: string): StrongroomError {
    return new StrongroomError(
      'hsm.key-missing',
      `Token "${this.#token.label}" has no key "${label}": it was destroyed, or this is another token`,
      { details: { token: this.#token.label, key: label } },
    );
  }

  #keyMismatch(label: string, fingerprint: Uint8Array): StrongroomError {
    return new StrongroomError(
      'hsm.key-mismatch',
      `Token "${this.#token.label}" has a key "${label}", but not the one with fingerprint ${hex(fingerprint)}: somebody replaced it`,
      { details: { token: this.#token.label, key: label } },
    );
  }
}

function isLacking(error: unknown): boolean {
  return error instanceof StrongroomError && error.details['lacks'] !== undefined;
}
