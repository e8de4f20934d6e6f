import type { LogIndex } from './message.ts';

interface Sent {
  readonly last: LogIndex;
  readonly bytes: number;
}

/** Appends in flight to one peer, limited in number and in payload bytes. */
export class Inflights {
  readonly #countMax: number;
  readonly #bytesMax: number;
  #sent: Sent[] = [];
  #bytes = 0;

  constructor(countMax: number, bytesMax: number) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  get count(): number {
    return this.#sent.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the window is full. One append may exceed the byte limit, because a larger entry must still be sent. */
  get full(): boolean {
    return this.#sent.length >= this.#countMax || this.#bytes >= this.#bytesMax;
  }

  add(last: LogIndex, bytes: number): void {
    this.#sent.push({ last, bytes });
    this.#bytes += bytes;
  }

  /** The peer has acknowledged everything up to `index`. */
  freeUpTo(index: LogIndex): void {
    let freed = 0;
    for (const sent of this.#sent) {
      if (sent.last > index) break;
      freed += 1;
      this.#bytes -= sent.bytes;
    }
    if (freed > 0) this.#sent.splice(0, freed);
  }

  clear(): void {
    this.#sent = [];
    this.#bytes = 0;
  }
}
