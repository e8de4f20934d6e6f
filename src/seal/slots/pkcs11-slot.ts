import {
  exchangedToken,
  type KekInfo,
  type PinGuard,
  superviseToken,
  type Token,
  type TokenOptions,
  type WrapMechanism,
} from '../../hsm/index.ts';
import { equalBytes, hasCode, hex, SecretBytes, StrongroomError, sha256 } from '../../lib/index.ts';
import { contextBytes, corrupt, type Envelope, type EnvelopeContext } from '../envelope.ts';
import type { Pkcs11SlotConfig } from '../slot-config.ts';
import { markGone, refuseGone } from './gone-mark.ts';
import type { ExpectedKek, KekFacts, SlotKey, SlotLogin } from './slot-key.ts';

/** How many labels left by aborted ceremonies are skipped. */
const GENERATIONS_TRIED_MAX = 64;
/** How long no key is generated after an interruption has left one, because Vault's clients retry by themselves. */
const RETRY_PAUSE_MS = 60_000;

/** A key that lives in a PKCS#11 token and never leaves it. */
export class Pkcs11Slot implements SlotKey {
  readonly kind = 'pkcs11';
  readonly name: string;
  readonly #config: Pkcs11SlotConfig;
  readonly #clusterId: string;
  readonly #nodeId: number | undefined;
  readonly #token: Token;
  readonly #log: TokenOptions['log'];
  readonly #clock: TokenOptions['clock'];
  #interrupted: { readonly label: string; readonly atMs: number } | undefined;
  #next: ExpectedKek = {};
  #postponed: KekFacts | undefined;
  /** Labels of the keys that were created here. A key that people brought is theirs to destroy. */
  readonly #made = new Set<string>();

  constructor(
    config: Pkcs11SlotConfig,
    { clusterId, nodeId }: { readonly clusterId: string; readonly nodeId: number | undefined },
    options: Omit<TokenOptions, 'guard'>,
    guard: PinGuard,
  ) {
    this.name = config.name;
    this.#config = config;
    this.#clusterId = clusterId;
    this.#nodeId = nodeId;
    this.#log = options.log;
    this.#clock = options.clock;
    this.#token = superviseToken(config.token, config.pin, { ...options, guard });
  }

  /** Until disposed, the next key must be this one. */
  expect(next: ExpectedKek): Disposable {
    this.#next = next;
    return {
      [Symbol.dispose]: () => {
        this.#next = {};
      },
    };
  }

  async createKek(generation: number): Promise<KekFacts> {
    const { fingerprint, serial } = this.#next;
    const kek = await (fingerprint === undefined
      ? this.#makeKek(generation)
      : this.#takeKek(generation, fingerprint));
    // The serial is checked in the login that created the key. From here on, the fingerprint identifies the key.
    const { info } = this.#token;
    if (serial === undefined || serial === info.serial) return kek;
    await this.discardKek(kek);
    this.#token.rest();
    throw exchangedToken(this.name, info, serial);
  }

  /** Makes the next `createKek` return this unused key, which people are copying to other nodes. */
  postpone(kek: KekFacts): void {
    this.#postponed = kek;
  }

  /** Lets the next use see keys that have just arrived, although the module caches its list. */
  searchAgain(): void {
    this.#token.searchAgain();
  }

  async #makeKek(generation: number): Promise<KekFacts> {
    const postponed = this.#postponed;
    this.#postponed = undefined;
    if (postponed !== undefined && postponed.kekGeneration >= generation) {
      const kek = kekOf({ ...postponed, slot: this.name });
      if (await this.#holds(kek)) return factsOf(kek, postponed.kekGeneration);
    }
    for (let tried = 0; ; tried++) {
      const kekGeneration = generation + tried;
      const label = this.#labelOf(kekGeneration);
      try {
        const kek = await this.#token.generateKek(label, this.#config.mechanism);
        this.#made.add(label);
        await this.#requireSound(kek);
        const { mechanism } = kek;
        this.#log.info({ slot: this.name, mechanism }, 'Created a key in the HSM');
        if (this.#config.mechanism === undefined && mechanism !== 'aes-gcm') {
          this.#log.warn(
            { slot: this.name, mechanism },
            'This HSM has no AES-GCM, so its key wraps in a weaker way: see "What the HSM must support" in docs/guides/operations/hsm.md',
          );
        }
        return factsOf(kek, kekGeneration);
      } catch (error) {
        if (!hasCode(error, 'hsm.key-exists') || tried === GENERATIONS_TRIED_MAX) {
          if (hasCode(error, 'hsm.generation-interrupted'))
            this.#interrupted = { label, atMs: this.#clock.monotonicMs() };
          throw error;
        }
        this.#refuseQuickRetry(label);
      }
    }
  }

  /** The remaining key is neither used nor destroyed, because another leader may have created it. */
  #refuseQuickRetry(label: string): void {
    const last = this.#interrupted;
    if (last?.label !== label || this.#clock.monotonicMs() - last.atMs >= RETRY_PAUSE_MS) return;
    throw new StrongroomError(
      'hsm.generation-interrupted',
      `The generation of key "${label}" was just interrupted, and each retry could leave another key in the token: check the device, rsaBits and timeouts, and try again in a minute`,
      { details: { slot: this.name, key: label } },
    );
  }

  /** Finds the key that a ceremony has brought into the token, under the label of a future generation. */
  async #takeKek(generation: number, fingerprint: Uint8Array): Promise<KekFacts> {
    const { mechanism = 'aes-gcm' } = this.#config;
    if (mechanism !== 'aes-gcm')
      throw new StrongroomError(
        'seal.slot-unfit',
        `Cannot adopt a key for slot "${this.name}": only aes-gcm keys can be imported, and its configuration requires ${mechanism}`,
        { details: { slot: this.name } },
      );
    const { canary } = this.#next;
    const proof = canary !== undefined && equalBytes(sha256(canary), fingerprint) ? { canary } : {};
    for (let next = generation; next <= generation + GENERATIONS_TRIED_MAX; next++) {
      const kek = { label: this.#labelOf(next), mechanism, fingerprint, ...proof };
      if (!(await this.#holds(kek))) continue;
      await this.#requireSound(kek);
      this.#log.info({ slot: this.name }, 'Adopted an existing key in the HSM');
      return factsOf(kek, next);
    }
    throw new StrongroomError(
      'hsm.key-missing',
      `Token "${this.#config.token.label}" of slot "${this.name}" has no key of a future generation with fingerprint ${hex(fingerprint)}: import it first`,
      { details: { slot: this.name } },
    );
  }

  async #holds(kek: KekInfo): Promise<boolean> {
    try {
      await this.#token.proveKek(kek);
      return true;
    } catch (error) {
      if (hasCode(error, 'hsm.key-missing', 'hsm.key-mismatch')) return false;
      throw error;
    }
  }

  #labelOf(generation: number): string {
    return `strongroom/${this.#clusterId}/${this.name}/g${generation}`;
  }

  discardKek(kek: KekFacts): Promise<void> {
    return this.#discard(kekOf({ ...kek, slot: this.name }));
  }

  wrap(context: EnvelopeContext, secret: SecretBytes): Promise<Uint8Array> {
    return this.#token.wrap(kekOf(context), secret.reveal(), contextBytes(context));
  }

  async unwrap(envelope: Envelope): Promise<SecretBytes> {
    const { context, wrapped } = envelope;
    if (this.#nodeId !== undefined) {
      await refuseGone(this.#token, this.#clusterId, this.#nodeId);
    }
    return SecretBytes.take(
      await this.#token.unwrap(kekOf(context), wrapped, contextBytes(context)),
    );
  }

  markGone(node: number): Promise<void> {
    return markGone(this.#token, this.#clusterId, node);
  }

  randomBytes(count: number): Promise<Uint8Array> {
    return this.#token.randomBytes(count);
  }

  rehearse(): Promise<void> {
    return this.#token.rehearse();
  }

  lastLogin(): SlotLogin | undefined {
    const ageMs = this.#token.loginAgeMs;
    if (ageMs === undefined) return undefined;
    return { slot: this.name, serial: this.#token.info.serial, ageMs: Math.ceil(ageMs) };
  }

  rest(): void {
    this.#token.rest();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#token[Symbol.asyncDispose]();
  }

  /** Tries to destroy a key, and only logs a failure, because the connection may already be dead. */
  async #discard(kek: KekInfo): Promise<void> {
    if (!this.#made.delete(kek.label)) return;
    try {
      await this.#token.destroyKek(kek.label, kek);
    } catch (error) {
      this.#log.warn(
        { slot: this.name, label: kek.label, error: String(error) },
        'An unused key stays in the token: destroy it with the tools of the HSM',
      );
    }
  }

  /** Probes a new key before anything is sealed, because the token's attributes are only claims. */
  async #requireSound(kek: KekInfo): Promise<void> {
    const findings = await this.#token.probeKek(kek).catch(async (error: unknown) => {
      await this.#discard(kek);
      throw error;
    });
    for (const { check, answer } of findings.filter(({ isUntried }) => isUntried === true))
      this.#log.warn(
        { slot: this.name, check, answer },
        'A forbidden use of the new key could not be tried',
      );
    const failed = findings.filter((finding) => !finding.passed);
    if (failed.length === 0) return;
    const allowed = failed.map((finding) => finding.check).join(', ');
    if (this.#config.allowLaxToken === true) {
      this.#log.warn(
        { slot: this.name, allowed },
        'This token does not protect its key well enough; it is accepted because allowLaxToken is set',
      );
      return;
    }
    await this.#discard(kek);
    throw new StrongroomError(
      'hsm.policy-violation',
      `Token "${this.#config.token.label}" of slot "${this.name}" allowed what it must refuse: ${allowed}; use its FIPS mode or another token, or set allowLaxToken for a trial`,
      { details: { slot: this.name } },
    );
  }
}

const factsOf = (kek: KekInfo, kekGeneration: number): KekFacts => ({
  mechanism: kek.mechanism,
  kekLabel: kek.label,
  kekFingerprint: kek.fingerprint,
  kekGeneration,
  parameters: kek.publicKey ?? kek.canary ?? new Uint8Array(0),
});

/** A key's facts, and the slot that error messages name. */
type NamedKek = KekFacts & Pick<EnvelopeContext, 'slot'>;

/** The key that an envelope names, in the form that the token needs. */
export function kekOf(context: NamedKek): KekInfo {
  const { kekLabel: label, kekFingerprint: fingerprint, parameters } = context;
  const mechanism = wrapMechanism(context);
  if (mechanism === 'aes-gcm') {
    const canary = parameters.length === 0 ? {} : { canary: parameters };
    return { label, mechanism, fingerprint, ...canary };
  }
  return { label, mechanism, fingerprint, publicKey: parameters };
}

function wrapMechanism(context: NamedKek): WrapMechanism {
  const { mechanism } = context;
  switch (mechanism) {
    case 'aes-gcm':
    case 'rsa-oaep-sha1':
    case 'rsa-oaep-sha256':
      return mechanism;
    default:
      throw corrupt(context.slot, 'it names no mechanism of an HSM');
  }
}
