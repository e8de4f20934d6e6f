import type { HashName, KeyPairType } from '../formats/key-pairs/index.ts';
import type { Cancellation, SecretBytes } from '../lib/index.ts';

/** Identifies one token in one module. Slot numbers are not used, because modules change them. */
export interface TokenAddress {
  /** Path of the PKCS#11 module. */
  readonly module: string;
  readonly label: string;
  /** The token's serial number; required if two tokens have the same label. */
  readonly serial?: string;
  /** Additional variables for the HSM process, such as SOFTHSM2_CONF. Never a PIN. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Variables of this process that the HSM process gets, although they have names like secrets. */
  readonly passEnvironment?: readonly string[];
  /** Reserved parameters of `C_Initialize`. NSS needs its `configdir='sql:...'`. */
  readonly libraryParameters?: string;
  /** Deadlines that replace the defaults for this device. */
  readonly deadlines?: Partial<TokenDeadlines>;
  /** The size of new RSA keys for wrapping. */
  readonly rsaBits?: number;
}

export interface TokenDeadlines {
  /** The deadline for starting the HSM process and the module, and finding the token. */
  readonly openMs: number;
  readonly loginMs: number;
  /** The deadline for generating or probing a key. RSA keys take minutes on slow devices. */
  readonly generateMs: number;
  /** The deadline for every other call. */
  readonly callMs: number;
}

/** The supported mechanisms for wrapping, the best one first. */
export const wrapMechanisms = ['aes-gcm', 'rsa-oaep-sha256', 'rsa-oaep-sha1'] as const;
export type WrapMechanism = (typeof wrapMechanisms)[number];

export interface KekInfo {
  readonly label: string;
  readonly mechanism: WrapMechanism;
  /** Identifies the key without its label: SHA-256 over a GCM encryption of zeros, the canary, or the SPKI. */
  readonly fingerprint: Uint8Array;
  /** The public key as DER (SubjectPublicKeyInfo), only for RSA. It is sufficient for wrapping. */
  readonly publicKey?: Uint8Array;
  /**
   * A block of zeros, encrypted with this key. It is for tokens that create their own initialisation vectors. They
   * never return the same ciphertext twice, so the key is identified by decrypting this one.
   */
  readonly canary?: Uint8Array;
  /** The key of another vault, which wraps without a context, and with an initialisation vector of 12 bytes. */
  readonly isForeign?: true;
}

/** A key pair for signatures or decryption by users. A KEK, in contrast, only wraps the root key. */
export interface KeyPair {
  /** The key's CKA_LABEL, or "". */
  readonly label: string;
  /** The key's CKA_ID, or empty. */
  readonly id: Uint8Array;
  readonly type: KeyPairType;
  /** The public key as DER (SubjectPublicKeyInfo). It identifies the pair, whatever its label is. */
  readonly publicKey: Uint8Array;
}

/** Selects a key pair. Undefined fields are ignored. */
export type NamedKeyPair = Partial<Pick<KeyPair, 'label' | 'id'>>;

/** A key has only one of the two uses (SP 800-57 5.2). */
export type KeyPairUse = 'sign' | 'decrypt';

/** How to sign. The input is a digest, except for EdDSA, which hashes the message itself. */
export type SigningMechanism =
  | { readonly kind: 'ecdsa' | 'eddsa' | 'rsa-pkcs1v15' }
  | { readonly kind: 'rsa-pss'; readonly hash: HashName; readonly saltBytes: number };

export interface TokenInfo {
  readonly label: string;
  readonly serial: string;
  readonly manufacturer: string;
  readonly model: string;
}

/** The objects in a token, with their names but no values. */
export interface TokenInventory {
  readonly firmware: string;
  /** How many characters a PIN may have; 0 if the token does not say. */
  readonly pinCharsMax: number;
  readonly objects: readonly { readonly kind: string; readonly label: string }[];
}

/** One result of the conformance probe: a use that the token should refuse. */
export interface ProbeFinding {
  readonly check: string;
  /** The token's response. `allowed` means that the token failed the check. */
  readonly answer: string;
  /** False only if the token allowed the use. */
  readonly passed: boolean;
  /** The use could not be tried, so it must not be reported as refused. `answer` says why. */
  readonly isUntried?: true;
}

/** The attributes of a key pair that signs, and the results of trying forbidden uses. */
export interface KeyPairFindings {
  readonly attributes: Readonly<Record<string, boolean>>;
  readonly probe: readonly ProbeFinding[];
}

/**
 * One logged-in token with its own process. Every call has a deadline. A process that stops responding or crashes
 * is killed and replaced. All failures have `hsm.*` codes.
 */
export interface Token extends AsyncDisposable {
  /** The token's details at the last login. */
  readonly info: TokenInfo;
  /**
   * Creates a non-extractable key with one permitted mechanism. If the key does not work, it is removed.
   * @param mechanism default: the first of `wrapMechanisms` that the token supports.
   * @throws StrongroomError `hsm.key-exists` if a key has this label already, `hsm.policy-violation` if the token
   *   lacks the mechanism.
   */
  generateKek(label: string, mechanism?: WrapMechanism): Promise<KekInfo>;
  /**
   * @param fingerprint selects one of several keys with this label.
   * @throws StrongroomError `hsm.key-ambiguous` for several keys and no fingerprint, `hsm.key-mismatch` if only other
   *   keys have this label.
   */
  findKek(
    label: string,
    mechanism: WrapMechanism,
    fingerprint?: Uint8Array,
  ): Promise<KekInfo | undefined>;
  /** Whether any object has this label, whatever its type is. */
  hasLabel(label: string): Promise<boolean>;
  /** Lets a new process look for the next missing key, even if one has looked recently. */
  searchAgain(): void;
  /**
   * Destroys every key with this label, or only `kek`, because two nodes may have created one each. Data that the key
   * has wrapped is lost.
   */
  destroyKek(label: string, kek?: KekInfo): Promise<void>;
  /** Wraps at most 64 bytes. `context` is authenticated if the mechanism supports that (AES-GCM). */
  wrap(kek: KekInfo, secret: Uint8Array, context: Uint8Array): Promise<Uint8Array>;
  /** Unwraps a secret. @throws StrongroomError `hsm.data-refused` only if the key still decrypts its canary. */
  unwrap(kek: KekInfo, wrapped: Uint8Array, context: Uint8Array): Promise<Uint8Array>;
  /** Proves that the exact key exists and decrypts, with a canary that belongs to its fingerprint. */
  proveKek(kek: KekInfo): Promise<void>;
  /** Tries forbidden uses of the KEK: reading it, making it extractable, and others. */
  probeKek(kek: KekInfo): Promise<readonly ProbeFinding[]>;
  /** Lists all objects in the token, to prove that there are no others. */
  inventory(): Promise<TokenInventory>;
  /** Returns the permitted uses of this key, according to the token. */
  attributesOf(kek: KekInfo): Promise<Readonly<Record<string, boolean>>>;
  /** Changes the token's PIN. The source still has the old PIN until somebody replaces it. */
  changePin(next: SecretBytes): Promise<void>;
  randomBytes(count: number): Promise<Uint8Array>;
  /**
   * Creates a non-extractable key pair. On some tokens this takes a minute, in which the login does nothing else.
   * @throws StrongroomError `hsm.key-exists`
   */
  generateKeyPair(label: string, type: KeyPairType, use: KeyPairUse): Promise<KeyPair>;
  /** Finds a key pair by label or id. @throws StrongroomError `hsm.key-ambiguous` if several pairs match. */
  findKeyPair(named: NamedKeyPair): Promise<KeyPair | undefined>;
  /** Reads the attributes of a pair that signs, and tries to extract its private key. */
  examineKeyPair(pair: KeyPair): Promise<KeyPairFindings>;
  /**
   * Signs data. Parallel calls share one HSM process, and the token processes several at a time.
   * @param signal cancels the call while it waits, so that the next one can run.
   * @returns for ECDSA, both numbers one after the other.
   */
  sign(
    pair: KeyPair,
    mechanism: SigningMechanism,
    data: Uint8Array,
    signal?: Cancellation,
  ): Promise<Uint8Array>;
  /** Decrypts with RSA-OAEP. @throws StrongroomError `hsm.data-refused` for data of another key. */
  decrypt(
    pair: KeyPair,
    hash: HashName,
    ciphertext: Uint8Array,
    signal?: Cancellation,
  ): Promise<Uint8Array>;
  /**
   * Proves that a login after a restart would work. It uses a separate process after each change of the PIN source or the
   * module's file, and once an hour. The current login stays.
   * @throws StrongroomError `hsm.*`, the failure that would prevent the restart.
   */
  rehearse(): Promise<void>;
  /** The time since the last successful login began, including those of `rehearse`; undefined before the first. */
  readonly loginAgeMs: number | undefined;
  /** Ends the HSM process and its login. The next call starts another one. */
  rest(): void;
}
