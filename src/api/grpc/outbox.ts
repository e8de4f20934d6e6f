import type { CallLimits } from '../calls/call-limits.ts';
import type { StreamingCall } from './streaming-call.ts';

/**
 * Data on an open stream that its caller has not read yet. It counts towards the limits of the connection,
 * the address and the node until it is read or the stream is closed. An ended stream still holds unread data.
 */
export class Outbox {
  readonly #call: StreamingCall;
  readonly #limits: Pick<CallLimits, 'hold'>;
  readonly #waiting = new Set<() => void>();
  readonly #onRead: () => void;
  #unreadBytes = 0;

  /** @param onRead runs whenever the caller has read some of the data. */
  constructor(call: StreamingCall, limits: Pick<CallLimits, 'hold'>, onRead: () => void) {
    this.#call = call;
    this.#limits = limits;
    this.#onRead = onRead;
    call.onClose(() => {
      for (const release of this.#waiting) release();
    });
  }

  get unreadBytes(): number {
    return this.#unreadBytes;
  }

  write(message: Uint8Array): void {
    const { length } = message;
    const counted = this.#limits.hold(this.#call.peer, length);
    const release = () => {
      if (!this.#waiting.delete(release)) return;
      counted();
      this.#unreadBytes -= length;
    };
    this.#waiting.add(release);
    this.#unreadBytes += length;
    this.#call.send(message, () => {
      release();
      this.#onRead();
    });
  }
}
