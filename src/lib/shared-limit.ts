/** Limits concurrent work, both in total and per key. */
export class SharedLimit {
  readonly #max: number;
  readonly #maxOfOne: number;
  readonly #underWay = new Map<string, number>();
  #count = 0;

  constructor({ max, maxOfOne }: { readonly max: number; readonly maxOfOne: number }) {
    this.#max = max;
    this.#maxOfOne = maxOfOne;
  }

  /** Admits one piece of work for a key. @returns a function to call at the end; undefined if a limit is reached. */
  enter(key: string): (() => void) | undefined {
    const here = this.#underWay.get(key) ?? 0;
    if (this.#count >= this.#max || here >= this.#maxOfOne) return undefined;
    this.#count++;
    this.#underWay.set(key, here + 1);
    return () => {
      this.#count--;
      const left = (this.#underWay.get(key) ?? 1) - 1;
      if (left === 0) this.#underWay.delete(key);
      else this.#underWay.set(key, left);
    };
  }
}
