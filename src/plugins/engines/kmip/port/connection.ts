import type { Duplex } from 'node:stream';
import { CancelSource, StrongroomError, type Timer } from '../../../../lib/index.ts';
import { tags } from '../protocol/constants.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { HEAD_BYTES } from '../protocol/ttlv.ts';
import type { ClientSession } from './client-session.ts';
import { rejectMessage, respond } from './respond.ts';

/**
 * Serves one client, one message at a time. The next is read only after the response has left, so a client that
 * doesn't read holds at most one request and one response in memory.
 */
export class Connection {
  readonly #socket: Duplex;
  readonly #session: ClientSession;
  #deadline: Timer | undefined;
  #running: CancelSource | undefined;
  #isStopping = false;
  #wake = () => {};
  /** Resolves when the last response has left. */
  readonly served: Promise<void>;

  constructor(socket: Duplex, session: ClientSession) {
    this.#socket = socket;
    this.#session = session;
    socket.on('readable', () => this.#wake());
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#deadline?.cancel();
      this.#running?.abort(new StrongroomError('request.cancelled', 'The client has disconnected'));
      this.#wake();
    });
    this.served = this.#serve();
  }

  /** Closes the connection after the request in progress. */
  stop(): void {
    this.#isStopping = true;
    this.#wake();
  }

  async #serve(): Promise<void> {
    try {
      while (!this.#session.isOver) {
        const message = await this.#readMessage();
        if (message === undefined) break;
        await this.#write(await this.#run(message));
      }
    } catch (error) {
      // The start of the next message is unknown, so the connection ends.
      await this.#write(await rejectMessage(this.#session, error));
    }
    this.#closeAfter(limits.transferMsMax);
    // Further input is discarded, because closing with unread data would reset the connection and lose the response.
    this.#socket.removeAllListeners('readable').on('data', () => {});
    this.#socket.end();
  }

  async #readMessage(): Promise<Buffer | undefined> {
    this.#closeAfter(limits.idleMsMax);
    const head = Buffer.alloc(HEAD_BYTES);
    if (!(await this.#fill(head.subarray(0, 1)))) return undefined;
    this.#closeAfter(limits.transferMsMax);
    if (!(await this.#fill(head.subarray(1)))) return undefined;
    if (head.readUIntBE(0, 3) !== tags.RequestMessage)
      refuse('InvalidMessage', 'This port serves only KMIP requests in binary TTLV');
    const length = HEAD_BYTES + head.readUInt32BE(4);
    if (length > limits.requestBytesMax)
      refuse('InvalidMessage', `The request has over ${limits.requestBytesMax} bytes`);
    const message = Buffer.concat([head], length);
    return (await this.#fill(message.subarray(HEAD_BYTES))) ? message : undefined;
  }

  /** @returns false if the connection ends first. */
  async #fill(target: Buffer): Promise<boolean> {
    const socket = this.#socket;
    for (let filled = 0; filled < target.length; ) {
      if (socket.destroyed || this.#isStopping) return false;
      const chunk = socket.read(
        Math.min(target.length - filled, socket.readableLength || 1),
      ) as Buffer | null;
      if (chunk !== null) filled += chunk.copy(target, filled);
      else
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
    }
    return true;
  }

  #run(message: Buffer): Promise<Buffer> {
    const running = new CancelSource();
    this.#running = running;
    this.#setDeadline(limits.requestMsMax, () =>
      running.abort(
        new StrongroomError(
          'request.deadline-exceeded',
          'The request took too long, and its outcome is unknown',
        ),
      ),
    );
    return respond(this.#session, message, running);
  }

  #write(response: Buffer): Promise<void> {
    this.#running = undefined;
    this.#closeAfter(limits.transferMsMax);
    return new Promise((resolve) => this.#socket.write(response, () => resolve()));
  }

  #closeAfter(ms: number): void {
    this.#setDeadline(ms, () => this.#socket.destroy());
  }

  #setDeadline(ms: number, expire: () => void): void {
    this.#deadline?.cancel();
    if (!this.#socket.destroyed) this.#deadline = this.#session.clock.after(ms, expire);
  }
}
