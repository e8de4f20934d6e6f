import type { HashName, KeyPairType } from '../../formats/key-pairs/index.ts';
import type { ErrorCode, ErrorDetails } from '../../lib/index.ts';
import type {
  KekInfo,
  KeyPair,
  KeyPairFindings,
  KeyPairUse,
  NamedKeyPair,
  ProbeFinding,
  SigningMechanism,
  TokenAddress,
  TokenInfo,
  TokenInventory,
  WrapMechanism,
} from '../token.ts';
import type { Carrier } from './carry-key.ts';

/** The details of a token that are readable without a login. */
export interface TokenFacts extends TokenInfo {
  /** There was a wrong PIN since the last successful login (`CKF_USER_PIN_COUNT_LOW`). */
  readonly pinCountLow: boolean;
  readonly pinFinalTry: boolean;
  readonly pinLocked: boolean;
  /** A login may need a person at the device (`CKF_PROTECTED_AUTHENTICATION_PATH`). */
  readonly hasKeypad?: boolean;
  /** The deadline of the login, if the token's configuration has its own. */
  readonly loginMs?: number | undefined;
}

/** The calls from a node to its HSM process, with their arguments and results. */
export interface HsmCalls {
  open(address: Omit<TokenAddress, 'environment' | 'passEnvironment'>): TokenFacts;
  /** Logs in as the user. The PIN passes only through the private pipe between the two processes. */
  login(pin: string): void;
  /** Initialises an unused token. The PINs also pass through the private pipe. */
  initialize(module: string, label: string, soPin: string, pin: string): void;
  generateKek(label: string, mechanism?: WrapMechanism): KekInfo;
  findKek(label: string, mechanism: WrapMechanism, fingerprint?: Uint8Array): KekInfo | undefined;
  hasLabel(label: string): boolean;
  destroyKek(label: string, kek?: KekInfo): void;
  wrap(kek: KekInfo, secret: Uint8Array, context: Uint8Array): Uint8Array;
  unwrap(kek: KekInfo, wrapped: Uint8Array, context: Uint8Array): Uint8Array;
  proveKek(kek: KekInfo): void;
  probeKek(kek: KekInfo): readonly ProbeFinding[];
  inventory(): TokenInventory;
  attributesOf(kek: KekInfo): Readonly<Record<string, boolean>>;
  makeCarrier(label: string): Carrier;
  /** Marks a transport key as trusted, with the security officer's PIN. It has to come before any login. */
  trustCarrier(soPin: string, label: string, carrier: Carrier): void;
  sendKek(label: string, carrierLabel: string, carrier: Carrier): Uint8Array;
  receiveKek(label: string, carrierLabel: string, wrapped: Uint8Array): KekInfo;
  /** Changes the user PIN. Both PINs pass only through the private pipe. */
  changePin(pin: string, next: string): void;
  randomBytes(count: number): Uint8Array;
  generateKeyPair(label: string, type: KeyPairType, use: KeyPairUse): KeyPair;
  /**
   * Whether a generation has failed in a way that may leave its keys in the device's memory until this process ends.
   * tpm2-pkcs11 does that for each template that it refuses, and a TPM's resource manager allows only a few keys.
   */
  mayHaveLeaked(): boolean;
  findKeyPair(named: NamedKeyPair): KeyPair | undefined;
  examineKeyPair(pair: KeyPair): KeyPairFindings;
  sign(pair: KeyPair, mechanism: SigningMechanism, data: Uint8Array): Promise<Uint8Array>;
  decrypt(pair: KeyPair, hash: HashName, ciphertext: Uint8Array): Promise<Uint8Array>;
}

export type HsmMethod = keyof HsmCalls;
export type HsmResult<Method extends HsmMethod> = Awaited<ReturnType<HsmCalls[Method]>>;

export interface HsmRequest {
  readonly id: number;
  readonly method: HsmMethod;
  readonly args: readonly unknown[];
}

/** A `StrongroomError` in a form that can be sent between processes. */
export interface HsmFailure {
  readonly code: ErrorCode;
  readonly message: string;
  readonly details: ErrorDetails;
}

export type HsmReply =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly failure: HsmFailure };
