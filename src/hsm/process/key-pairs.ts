import { constants, createPublicKey, publicEncrypt } from 'node:crypto';
import pkcs11 from 'pkcs11js';
import type { HashName, KeyPairType } from '../../formats/key-pairs/index.ts';
import { equalBytes, StrongroomError, unreachable } from '../../lib/index.ts';
import type {
  KeyPair,
  KeyPairFindings,
  KeyPairUse,
  NamedKeyPair,
  SigningMechanism,
} from '../token.ts';
import { CryptokiError, type Handle, type Mechanism } from './cryptoki.ts';
import { describePair, privateKeys } from './describe-pair.ts';
import { mayBeDataError } from './failure.ts';
import { CKM_EDDSA, generateKeyPair } from './generate-key.ts';
import { attributesOfKey, labelOf } from './inventory.ts';
import type { OpenToken } from './open-token.ts';
import { probeKey } from './probe.ts';
import { returnValue } from './return-values.ts';
import { oaepWith, pssWith } from './rsa-mechanisms.ts';

/** The most parallel sessions: what most tokens process at once, and the threads of this process. */
const SESSIONS_MAX = 8;
const CANARY = new Uint8Array(32).fill(0x5a);

/** The key pairs of a token, inside its HSM process. Several sessions work in parallel and stay open. */
export class KeyPairs {
  readonly #token: OpenToken;
  /** Cached object handles, which are valid in all sessions of a process. */
  readonly #handles = new Map<string, Handle>();
  readonly #idle: Handle[] = [];
  readonly #waiting: (() => void)[] = [];
  #open = 0;

  constructor(token: OpenToken) {
    this.#token = token;
  }

  generate(label: string, type: KeyPairType, use: KeyPairUse): KeyPair {
    const { cryptoki } = this.#token;
    return this.#token.session(true, (session) => {
      if (privateKeys(cryptoki, session, { label }).length > 0) {
        throw this.#failure(
          'hsm.key-exists',
          `already has a private key "${label}": keys are never overwritten, choose another label`,
        );
      }
      let halves = generateKeyPair(cryptoki, session, label, type, use);
      if (labelOf(cryptoki, session, halves[0]) !== label) {
        // NetHSM stores one name for each key and prefers the id, so nobody would find this key by its label.
        cryptoki.destroy(session, halves);
        halves = generateKeyPair(cryptoki, session, label, type, use, Buffer.from(label));
      }
      try {
        const { sensitive, extractable } = attributesOfKey(cryptoki, session, halves[0]);
        if (sensitive === true && extractable === false)
          return describePair(cryptoki, session, halves[0]);
        throw this.#failure('hsm.policy-violation', `generated key "${label}" as extractable`);
      } catch (error) {
        cryptoki.destroy(session, halves);
        throw error;
      }
    });
  }

  find(named: NamedKeyPair): KeyPair | undefined {
    const { cryptoki } = this.#token;
    return this.#token.session(false, (session) => {
      const found = privateKeys(cryptoki, session, named);
      const [only] = found;
      if (found.length > 1) {
        throw this.#failure(
          'hsm.key-ambiguous',
          `has ${found.length} private keys of this label: name one by its id`,
        );
      }
      return only === undefined ? undefined : describePair(cryptoki, session, only);
    });
  }

  /** Reads the attributes of a signing key pair, and tries to extract its private key. */
  examine(pair: KeyPair): KeyPairFindings {
    const { cryptoki, slot } = this.#token;
    const key = this.#handleOf(pair);
    const isRsa = pair.type.startsWith('rsa-');
    const onCurve = pair.type === 'ed25519' ? 'eddsa' : 'ecdsa';
    const mechanism = inPkcs11({ kind: isRsa ? 'rsa-pkcs1v15' : onCurve });
    return {
      attributes: this.#token.session(false, (session) => attributesOfKey(cryptoki, session, key)),
      probe: probeKey({
        cryptoki,
        slot,
        key,
        value: isRsa ? pkcs11.CKA_PRIVATE_EXPONENT : pkcs11.CKA_VALUE,
        prove: (session) => cryptoki.signNow(session, mechanism, key, CANARY),
      }),
    };
  }

  sign(pair: KeyPair, mechanism: SigningMechanism, data: Uint8Array): Promise<Uint8Array> {
    const { cryptoki } = this.#token;
    const one = (signed: Uint8Array) =>
      this.#work(pair, (session, key) => cryptoki.sign(session, inPkcs11(mechanism), key, signed));
    return this.#judged(pair, one(data), () => one(CANARY));
  }

  decrypt(pair: KeyPair, hash: HashName, ciphertext: Uint8Array): Promise<Uint8Array> {
    const { cryptoki } = this.#token;
    const one = (sealed: Uint8Array) =>
      this.#work(pair, (session, key) =>
        cryptoki.decryptMeanwhile(session, oaepWith(hash), key, sealed),
      );
    return this.#judged(pair, one(ciphertext), () => one(sealedCanary(pair, hash)));
  }

  /** Uses a canary to find out whether the data or the token caused a failure, because both look the same. */
  async #judged(
    pair: KeyPair,
    work: Promise<Uint8Array>,
    canary: () => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    try {
      return await work;
    } catch (error) {
      if (!mayBeDataError(error)) throw error;
      await canary();
      throw this.#failure(
        'hsm.data-refused',
        `refused the data (${(error as Error).message}), and key "${pair.label}" itself works`,
      );
    }
  }

  /** Runs one operation in its own session. It is repeated once with a new handle if the old one was stale. */
  async #work<T>(
    pair: KeyPair,
    task: (session: Handle, key: Handle) => Promise<T>,
    isFirst = true,
  ): Promise<T> {
    const key = this.#handleOf(pair);
    const session = await this.#take();
    try {
      const done = await task(session, key);
      this.#release(session);
      return done;
    } catch (error) {
      // The session may be unusable after a failed operation.
      this.#discard(session);
      const isStale = error instanceof CryptokiError && returnValue(error.code).class === 'session';
      if (!isStale || !isFirst) throw error;
    }
    this.#handles.clear();
    return await this.#work(pair, task, false);
  }

  #handleOf(pair: KeyPair): Handle {
    const { cryptoki } = this.#token;
    const name = Buffer.from(pair.publicKey).toString('latin1');
    const known = this.#handles.get(name);
    if (known !== undefined) return known;
    const named = pair.id.length === 0 ? { label: pair.label } : { id: pair.id };
    const handle = this.#token.session(false, (session) => {
      const found = privateKeys(cryptoki, session, named);
      const match = found.find((key) =>
        equalBytes(describePair(cryptoki, session, key).publicKey, pair.publicKey),
      );
      if (match !== undefined) return match;
      throw found.length === 0
        ? this.#failure('hsm.key-missing', `has no private key "${pair.label}" any more`)
        : this.#failure(
            'hsm.key-mismatch',
            `has a different private key "${pair.label}" than before`,
          );
    });
    this.#handles.set(name, handle);
    return handle;
  }

  async #take(): Promise<Handle> {
    while (this.#idle.length === 0 && this.#open >= SESSIONS_MAX)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const idle = this.#idle.pop();
    if (idle !== undefined) return idle;
    const { cryptoki, slot } = this.#token;
    const session = cryptoki.openSession(slot, false);
    this.#open += 1;
    return session;
  }

  #release(session: Handle): void {
    this.#idle.push(session);
    this.#waiting.shift()?.();
  }

  #discard(session: Handle): void {
    this.#open -= 1;
    try {
      this.#token.cryptoki.call('C_CloseSession', (m) => m.C_CloseSession(session));
    } catch {
      // An error on closing is ignored, because the session was closed already.
    }
    this.#waiting.shift()?.();
  }

  #failure(
    code:
      | 'hsm.data-refused'
      | 'hsm.key-ambiguous'
      | 'hsm.key-exists'
      | 'hsm.key-mismatch'
      | 'hsm.key-missing'
      | 'hsm.policy-violation',
    what: string,
  ): StrongroomError {
    const { label: token } = this.#token;
    return new StrongroomError(code, `Token "${token}" ${what}`, { details: { token } });
  }
}

/** Encrypts a message that the key can certainly decrypt. */
function sealedCanary({ publicKey }: KeyPair, hash: HashName): Uint8Array {
  const key = createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' });
  const padding = constants.RSA_PKCS1_OAEP_PADDING;
  return publicEncrypt({ key, padding, oaepHash: hash }, CANARY);
}

function inPkcs11(mechanism: SigningMechanism): Mechanism {
  switch (mechanism.kind) {
    case 'ecdsa':
      return { mechanism: pkcs11.CKM_ECDSA };
    case 'eddsa':
      return { mechanism: CKM_EDDSA };
    case 'rsa-pkcs1v15':
      return { mechanism: pkcs11.CKM_RSA_PKCS };
    case 'rsa-pss':
      return pssWith(mechanism.hash, mechanism.saltBytes);
    default:
      return unreachable(mechanism);
  }
}
