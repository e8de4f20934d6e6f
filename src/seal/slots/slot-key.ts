import type { SecretBytes } from '../../lib/index.ts';
import type { Envelope, EnvelopeContext } from '../envelope.ts';
import type { SlotKind } from '../records.ts';

/** The part of an envelope that describes its wrapping key. */
export type KekFacts = Pick<
  EnvelopeContext,
  'mechanism' | 'kekLabel' | 'kekFingerprint' | 'kekGeneration' | 'parameters'
>;

/** Facts that people found out about a slot's next key. The node that creates or adopts the key must find the same. */
export interface ExpectedKek {
  /** Serial of the token that they inspected. */
  readonly serial?: string | undefined;
  /** Fingerprint of a key that is in the token already, and is used instead of creating one. */
  readonly fingerprint?: Uint8Array | undefined;
  /** That key's canary, if its HSM chooses the IV, because the fingerprint alone does not find it then. */
  readonly canary?: Uint8Array | undefined;
}

/** A node's last successful login to the token of a slot. */
export type SlotLogin = { readonly slot: string; readonly serial: string; readonly ageMs: number };

/** A slot that opens without people: it wraps and unwraps by itself. */
export interface SlotKey extends AsyncDisposable {
  readonly name: string;
  readonly kind: Exclude<SlotKind, 'shamir'>;
  /** Creates a new key; `generation` counts from 1, and a higher one is used if it is taken. */
  createKek(generation: number): Promise<KekFacts>;
  /** Destroys a key from `createKek` that has sealed nothing. Never rejects: a key that remains is logged. */
  discardKek(kek: KekFacts): Promise<void>;
  /** Wraps 32 bytes under the key that the context names. */
  wrap(context: EnvelopeContext, secret: SecretBytes): Promise<Uint8Array>;
  /** Unwraps an envelope's secret. @throws StrongroomError `hsm.*`, `seal.*`, `cluster.removed` */
  unwrap(envelope: Envelope): Promise<SecretBytes>;
  /**
   * The newer version of an envelope's key, if its service has rotated it. Only key services do that.
   * @throws StrongroomError `hsm.*`, also if the slot now leads to an unrelated key.
   */
  successorOf?(envelope: Envelope): Promise<KekFacts | undefined>;
  /** Random bytes from the device, to be mixed with the node's own; undefined if the slot has no device. */
  randomBytes(count: number): Promise<Uint8Array | undefined>;
  /** Permanently records in the device that a node was removed; does nothing if the slot has no device. */
  markGone(node: number): Promise<void>;
  /** Proves that the slot could be reached after a restart. @throws StrongroomError `hsm.*` if not. */
  rehearse(): Promise<void>;
  /** Only HSMs have logins. */
  lastLogin?(): SlotLogin | undefined;
  /** Logs out; the next use logs in again. */
  rest(): void;
}
