import { latin1Text } from '../../lib/index.ts';

/** Up to this number, keys are compared one by one. Larger maps have an index. */
const COMPARED_MAX = 12;

export interface Keyed {
  readonly key: Uint8Array;
}

/** A map in the order of insertion. It compares keys while there are few, as in most transactions. */
export class KeyMap<V extends Keyed> {
  #values: V[] = [];
  /** The position of each key, once there are many. */
  #positions: Map<string, number> | undefined;

  get size(): number {
    return this.#values.length;
  }

  get(key: Uint8Array): V | undefined {
    return this.#values[this.#find(key)];
  }

  /** Replaces the value with the same key, if there is one. */
  set(value: V): void {
    const at = this.#find(value.key);
    if (at >= 0) this.#values[at] = value;
    else this.#push(value);
  }

  values(): readonly V[] {
    return this.#values.slice();
  }

  /** Removes the values whose keys `isKept` rejects. */
  filter(isKept: (key: Uint8Array) => boolean): void {
    const previous = this.#values;
    this.#values = [];
    this.#positions = undefined;
    for (const value of previous) if (isKept(value.key)) this.#push(value);
  }

  #push(value: V): void {
    this.#values.push(value);
    if (this.#positions !== undefined) this.#positions.set(latin1Text(value.key), this.size - 1);
    else if (this.size > COMPARED_MAX) {
      this.#positions = new Map(this.#values.map(({ key }, at) => [latin1Text(key), at]));
    }
  }

  /** The position of a key; -1 if it isn't in the map. */
  #find(key: Uint8Array): number {
    if (this.#positions !== undefined) return this.#positions.get(latin1Text(key)) ?? -1;
    for (let at = 0; at < this.#values.length; at++) {
      const value = this.#values[at];
      if (value !== undefined && isSame(value.key, key)) return at;
    }
    return -1;
  }
}

/** Compares keys from the end, because all keys of one mount begin in the same way. */
function isSame(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let at = a.length - 1; at >= 0; at--) if (a[at] !== b[at]) return false;
  return true;
}
