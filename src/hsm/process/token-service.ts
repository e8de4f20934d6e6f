import type { HashName, KeyPairType } from '../../formats/key-pairs/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type {
  KekInfo,
  KeyPair,
  KeyPairFindings,
  KeyPairUse,
  NamedKeyPair,
  ProbeFinding,
  SigningMechanism,
  TokenAddress,
  TokenInventory,
  WrapMechanism,
} from '../token.ts';
import { type Carrier, makeCarrier, sendKey, trustCarrier } from './carry-key.ts';
import { Cryptoki } from './cryptoki.ts';
import { named } from './failure.ts';
import { findToken } from './find-token.ts';
import { initializeToken } from './initialize-token.ts';
import { attributesOfKey, inventoryOf, labelled } from './inventory.ts';
import { openCanary } from './kek.ts';
import { Keks } from './keks.ts';
import { KeyPairs } from './key-pairs.ts';
import { OpenToken } from './open-token.ts';
import { probeKek } from './probe.ts';
import type { HsmCalls, TokenFacts } from './protocol.ts';

interface Opened {
  readonly token: OpenToken;
  readonly keks: Keks;
  readonly pairs: KeyPairs;
}

/**
 * Answers the calls to a process, and adds the token and the attempted action to each error. The calls are synchronous,
 * because an HSM process may block.
 */
export class TokenService implements HsmCalls {
  #open: Opened | undefined;
  #label = '';

  open(address: TokenAddress): TokenFacts {
    this.#label = address.label;
    return this.#named('open the token', () => {
      const cryptoki = Cryptoki.load(address.module, address.libraryParameters);
      const { slot, facts } = findToken(cryptoki, address);
      const token = new OpenToken(cryptoki, slot, address.label);
      this.#open = { token, keks: new Keks(token, address.rsaBits), pairs: new KeyPairs(token) };
      return facts;
    });
  }

  login(pin: string): void {
    this.#run('log in', ({ token }) => token.login(pin));
  }

  initialize(module: string, label: string, soPin: string, pin: string): void {
    this.#label = label;
    this.#named('initialise a token', () => initializeToken(module, label, soPin, pin));
  }

  generateKek(label: string, wanted?: WrapMechanism): KekInfo {
    return this.#run(`generate key "${label}"`, ({ keks }) => keks.generate(label, wanted));
  }

  findKek(label: string, mechanism: WrapMechanism, fingerprint?: Uint8Array): KekInfo | undefined {
    return this.#run(`find key "${label}"`, ({ keks }) => keks.find(label, mechanism, fingerprint));
  }

  hasLabel(label: string): boolean {
    return this.#run(`find key "${label}"`, ({ token }) =>
      token.session(false, (session) => labelled(token.cryptoki, session, label).length > 0),
    );
  }

  destroyKek(label: string, kek?: KekInfo): void {
    this.#run(`destroy key "${label}"`, ({ keks }) => keks.destroy(label, kek));
  }

  wrap(kek: KekInfo, secret: Uint8Array, context: Uint8Array): Uint8Array {
    return this.#run(`wrap under key "${kek.label}"`, ({ keks }) =>
      keks.wrap(kek, secret, context),
    );
  }

  unwrap(kek: KekInfo, wrapped: Uint8Array, context: Uint8Array): Uint8Array {
    return this.#run(`unwrap under key "${kek.label}"`, ({ keks }) =>
      keks.unwrap(kek, wrapped, context),
    );
  }

  proveKek(kek: KekInfo): void {
    this.#run(`prove key "${kek.label}"`, ({ token, keks }) =>
      keks.withKey(kek, (session, key) => openCanary(token.cryptoki, session, key, kek)),
    );
  }

  probeKek(kek: KekInfo): readonly ProbeFinding[] {
    return this.#run(`probe key "${kek.label}"`, ({ token: { cryptoki, slot }, keks }) =>
      keks.withKey(kek, (_session, key) => probeKek({ cryptoki, slot, key, kek })),
    );
  }

  inventory(): TokenInventory {
    return this.#run('list what is stored', ({ token }) =>
      token.session(false, (session) => inventoryOf(token.cryptoki, token.slot, session)),
    );
  }

  attributesOf(kek: KekInfo): Readonly<Record<string, boolean>> {
    return this.#run(`read the attributes of key "${kek.label}"`, ({ token, keks }) =>
      keks.withKey(kek, (session, key) => attributesOfKey(token.cryptoki, session, key)),
    );
  }

  makeCarrier(label: string): Carrier {
    return this.#run('create a transport key', ({ token }) =>
      token.session(true, (session) => makeCarrier(token.cryptoki, session, label)),
    );
  }

  trustCarrier(soPin: string, label: string, carrier: Carrier): void {
    this.#run('have a public key trusted by the security officer', ({ token }) =>
      trustCarrier(token.cryptoki, token.slot, soPin, label, carrier),
    );
  }

  sendKek(label: string, carrierLabel: string, carrier: Carrier): Uint8Array {
    return this.#run(`send key "${label}"`, ({ token }) =>
      token.session(true, (session) =>
        sendKey(token.cryptoki, session, label, carrierLabel, carrier),
      ),
    );
  }

  receiveKek(label: string, carrierLabel: string, wrapped: Uint8Array): KekInfo {
    return this.#run(`receive key "${label}"`, ({ keks }) =>
      keks.receive(label, carrierLabel, wrapped),
    );
  }

  changePin(pin: string, next: string): void {
    this.#run('set another PIN', ({ token }) => token.changePin(pin, next));
  }

  generateKeyPair(label: string, type: KeyPairType, use: KeyPairUse): KeyPair {
    return this.#run(`generate key "${label}"`, ({ token, pairs }) =>
      token.storing(label, () => pairs.generate(label, type, use)),
    );
  }

  mayHaveLeaked(): boolean {
    return this.#open?.token.cryptoki.mayHaveLeaked === true;
  }

  findKeyPair(pair: NamedKeyPair): KeyPair | undefined {
    return this.#run('find a private key', ({ pairs }) => pairs.find(pair));
  }

  examineKeyPair(pair: KeyPair): KeyPairFindings {
    return this.#run(`examine key "${pair.label}"`, ({ pairs }) => pairs.examine(pair));
  }

  sign(pair: KeyPair, mechanism: SigningMechanism, data: Uint8Array): Promise<Uint8Array> {
    return this.#runAsync(`sign with key "${pair.label}"`, ({ pairs }) =>
      pairs.sign(pair, mechanism, data),
    );
  }

  decrypt(pair: KeyPair, hash: HashName, ciphertext: Uint8Array): Promise<Uint8Array> {
    return this.#runAsync(`decrypt with key "${pair.label}"`, ({ pairs }) =>
      pairs.decrypt(pair, hash, ciphertext),
    );
  }

  randomBytes(count: number): Uint8Array {
    return this.#run('generate random bytes', ({ token }) => token.randomBytes(count));
  }

  #opened(): Opened {
    if (this.#open === undefined) throw new StrongroomError('hsm.misuse', 'No token is open');
    return this.#open;
  }

  #run<T>(attempt: string, task: (opened: Opened) => T): T {
    return this.#named(attempt, () => task(this.#opened()));
  }

  async #runAsync<T>(attempt: string, task: (opened: Opened) => Promise<T>): Promise<T> {
    try {
      return await task(this.#opened());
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
