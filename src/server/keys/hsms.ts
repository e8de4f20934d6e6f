import type { KeyPairType } from '../../formats/key-pairs/index.ts';
import {
  openToken,
  type PinGuard,
  type PinSource,
  superviseToken,
  type Token,
  type TokenAddress,
  type TokenOptions,
  tokenKey,
} from '../../hsm/index.ts';
import { type Cancellation, hex, StrongroomError, sha256 } from '../../lib/index.ts';
import {
  type HsmKeyPair,
  type HsmKeys,
  type NamedKeyPair,
  noHsms,
  notConfigured,
} from '../../vault/index.ts';
import type { HsmConfig } from '../config/index.ts';
import { type AskPin, addressOf, pinSourceOf } from './slots.ts';

/** The labels of the seal's keys and marks, also of earlier generations and other clusters. */
const KEK_LABEL = /^strongroom\/[0-9a-f]{32}\//i;

interface Hsm {
  readonly address: TokenAddress;
  readonly pin: PinSource;
  readonly options: TokenOptions;
  /** The HSM token, to which the first call logs in. */
  readonly token: Token;
}

/**
 * The HSMs whose keys engines use. Each has an HSM process of its own, even if a seal slot uses the same token. So the node
 * can always unseal, no matter how many signatures wait here.
 */
export class Hsms implements HsmKeys, AsyncDisposable {
  readonly #hsms: ReadonlyMap<string, Hsm>;
  readonly #generations = new Map<string, Promise<HsmKeyPair>>();
  readonly #isKek: ((fingerprint: string) => boolean) | undefined;

  constructor(
    configured: readonly HsmConfig[],
    deps: Omit<TokenOptions, 'guard'> & {
      readonly askPin: AskPin;
      readonly guardOf: (hsm: string) => PinGuard;
      /** Whether a slot of the seal has this key. */
      readonly isKek?: (fingerprint: string) => boolean;
    },
  ) {
    const { askPin, guardOf, isKek, ...shared } = deps;
    this.#isKek = isKek;
    this.#hsms = new Map(
      configured.map((candidate) => {
        const address = addressOf(candidate);
        const pin = pinSourceOf(candidate, `HSM "${candidate.name}"`, askPin);
        const options = { ...shared, guard: guardOf(candidate.name) };
        const token = superviseToken(address, pin, options);
        return [candidate.name, { address, pin, options, token }];
      }),
    );
  }

  tokenOf(hsm: string): string | undefined {
    return this.#hsms.get(hsm)?.address.label;
  }

  async find(hsm: string, named: NamedKeyPair): Promise<HsmKeyPair | undefined> {
    const { token, address, pin, options } = this.#require(hsm);
    const found = await token.findKeyPair(named);
    if (found !== undefined) return found;
    // Some modules show a process only the keys that existed when it started.
    await using fresh = await openToken(address, pin, options);
    return await fresh.findKeyPair(named);
  }

  /** A generation can outlast its request. A retry waits for it, because tokens accept two keys with one label. */
  generate(hsm: string, label: string, type: KeyPairType, use: 'sign' | 'decrypt') {
    const id = JSON.stringify([hsm, label, type, use]);
    const running =
      this.#generations.get(id) ??
      this.#generate(hsm, label, type, use).finally(() => this.#generations.delete(id));
    this.#generations.set(id, running);
    return running;
  }

  /** Uses a separate login, because this can block one for minutes. */
  async #generate(hsm: string, label: string, type: KeyPairType, use: 'sign' | 'decrypt') {
    const { address, pin, options } = this.#require(hsm);
    // Any object with the label of a removed node's mark keeps that node from unsealing.
    if (KEK_LABEL.test(label))
      throw new StrongroomError(
        'hsm.key-not-allowed',
        `Cannot create key "${label}": such labels are reserved for the seal; choose another one`,
      );
    await using token = await openToken(address, pin, options);
    return await token.generateKeyPair(label, type, use);
  }

  use(hsm: string, pair: HsmKeyPair, signal?: Cancellation) {
    const found = this.#hsms.get(hsm);
    if (found === undefined) return noHsms.use(hsm, pair);
    const key = tokenKey(found.token, pair, signal);
    // An engine that decrypts with an RSA key of the seal would open the root key's envelope for a token.
    const decrypt: typeof key.decrypt = async (...parts) => {
      if (!KEK_LABEL.test(pair.label) && this.#isKek?.(hex(sha256(pair.publicKey))) !== true)
        return await key.decrypt(...parts);
      throw new StrongroomError(
        'hsm.key-not-allowed',
        `Cannot decrypt with key "${pair.label}": it protects a root key; use another one`,
      );
    };
    return { ...key, decrypt };
  }

  /** Random bytes of the first HSM that answers. @throws StrongroomError `hsm.*` if none does. */
  async randomBytes(count: number): Promise<Uint8Array> {
    let failure: unknown = new StrongroomError('hsm.unavailable', 'No HSM is configured');
    for (const { token } of this.#hsms.values()) {
      try {
        return await token.randomBytes(count);
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  /** Ends the logins. The next call logs in again. */
  rest(): void {
    for (const { token } of this.#hsms.values()) token.rest();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#hsms.values()].map(({ token }) => token[Symbol.asyncDispose]()));
  }

  #require(hsm: string): Hsm {
    const found = this.#hsms.get(hsm);
    if (found === undefined) throw notConfigured(hsm);
    return found;
  }
}
