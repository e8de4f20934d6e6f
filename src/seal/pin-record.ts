import {
  type Cancellation,
  type Clock,
  compareBytes,
  hasCode,
  utf8Bytes,
  utf8Text,
} from '../lib/index.ts';
import { pinRecord, type SealRecords } from './records.ts';

/** The cluster's shared record of logins to one slot's token. */
export interface PinState {
  /** The node that is presenting a PIN now. The record does not say which PIN, because it may be the right one. */
  readonly claim?: string;
  /** Consecutive logins before the claimed one whose outcome was never reported. */
  readonly lost?: number;
  /** Identifies the PIN being presented, but only to the node that made the claim. */
  readonly mark?: string;
  /** The token already counted a wrong PIN before this login. */
  readonly low?: true;
  /** Tags of refused PINs. */
  readonly rejected: readonly string[];
}

/** How many tags of refused PINs are stored. The oldest are dropped. */
export const REJECTED_MAX = 16;

export interface PinReading {
  readonly bytes: Uint8Array | undefined;
  readonly state: PinState;
}

/**
 * A record of logins for a copy of the cluster's state, without the login that was in progress when the copy was made,
 * because nobody reports its outcome to the copy. Refused PINs stay refused.
 */
export function loginsInCopy(bytes: Uint8Array | undefined): Uint8Array | undefined {
  const { rejected } = decodePinState(bytes);
  return rejected.length === 0 ? undefined : utf8Bytes(JSON.stringify({ rejected }));
}

/** The replicated record of one slot's logins. */
export class PinRecord {
  readonly #records: SealRecords;
  readonly #name: string;

  constructor(records: SealRecords, slot: string) {
    this.#records = records;
    this.#name = pinRecord(slot);
  }

  read(): PinReading {
    const bytes = this.#records.read(this.#name);
    return { bytes, state: decodePinState(bytes) };
  }

  /** Writes the record. @returns false if another node has changed it meanwhile. */
  async replace(before: PinReading, after: PinState): Promise<boolean> {
    const empty = after.claim === undefined && after.rejected.length === 0;
    const bytes = empty ? undefined : utf8Bytes(JSON.stringify(after));
    if (same(before.bytes, bytes)) return true;
    try {
      await this.#records.write(
        new Map([[this.#name, bytes]]),
        new Map([[this.#name, before.bytes]]),
      );
      return true;
    } catch (error) {
      if (hasCode(error, 'store.conflict')) return false;
      throw error;
    }
  }

  /** Waits until the record changes or `signal` is aborted; returns true if neither happened within `ms`. */
  unchangedFor(
    ms: number,
    { bytes }: PinReading,
    clock: Clock,
    signal: Cancellation,
  ): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isUnchanged: boolean): void => {
        timer.cancel();
        signal.removeEventListener('abort', aborted);
        stop();
        resolve(isUnchanged);
      };
      const aborted = (): void => end(false);
      signal.addEventListener('abort', aborted);
      const timer = clock.after(ms, () => end(true));
      const check = (): void => {
        if (!same(this.#records.read(this.#name), bytes)) end(false);
      };
      const stop = this.#records.onChange(check);
      if (signal.aborted) end(false);
      else check();
    });
  }
}

export function decodePinState(bytes: Uint8Array | undefined): PinState {
  if (bytes === undefined) return { rejected: [] };
  try {
    const value = JSON.parse(utf8Text(bytes)) as Partial<PinState>;
    const rejected = Array.isArray(value.rejected) ? value.rejected.map(String) : [];
    const { claim, lost, mark, low } = value;
    if (typeof claim !== 'string') return { rejected };
    return {
      rejected,
      claim,
      ...(typeof lost === 'number' ? { lost } : {}),
      ...(typeof mark === 'string' ? { mark } : {}),
      ...(low === true ? { low } : {}),
    };
  } catch {
    // A damaged PIN record is treated as empty. The token's own counter still protects it.
    return { rejected: [] };
  }
}

function same(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return compareBytes(a, b) === 0;
}
