import { StrongroomError, type TrustedCa } from '../../../lib/index.ts';

/**
 * Whether the deliveries are known to have arrived when a connection has ended. `arrived`: the other side has all of
 * them. `closed`: it ended the connection properly, and can have missed only data that arrived at that moment.
 * `broken`: unknown.
 */
export type Ending = 'arrived' | 'closed' | 'broken';

/** A destination for audit records. */
export interface Receiver {
  /** Whether the destination confirms the records. If not, those in transit are lost with a connection. */
  readonly confirms: boolean;
  /** Whether the connection has ended since the last delivery. */
  readonly isLost: boolean;
  /** How long records are collected between deliveries, for a destination that needs few and large ones. */
  readonly pauseMs?: number;
  /**
   * Resolves when the destination has the lines, each of which ends with a newline, or when the operating system has
   * accepted them for sending.
   */
  deliver(lines: Buffer): Promise<void>;
  close(): Promise<Ending>;
}

export interface ReceiverAddress {
  /** The destination: `tls://host:port`, `tcp://host:port`, `unix:///path`, `https://...` or `http://...` */
  readonly to: string;
  /** PEM of the authorities that may issue the destination's certificate; default: those of the system. */
  readonly ca?: TrustedCa;
  /** Returns the Authorization header. It is called for each connection, because the value may change. */
  readonly authorization?: () => Promise<string>;
  /** Headers that prove the sender of a message; created again for each attempt. */
  readonly signature?: (body: Uint8Array) => Promise<Readonly<Record<string, string>>>;
}

export function undelivered(because: string, cause?: unknown): StrongroomError {
  return new StrongroomError('audit.sink-failed', `Cannot send audit records: ${because}`, {
    cause,
  });
}
