import { SeededRandom } from '../../../src/lib/index.ts';
import type { Step } from '../recording/steps.ts';

/** Something that an operator stores, and the requests whose results depend on it. */
export interface Trial {
  /** What was drawn. Each reported difference contains it. */
  readonly about: string;
  readonly setUp: readonly Step[];
  /** Each sequence runs after the upgrade and after going back. `{round}` gives its objects another name each time. */
  readonly sequences: readonly (readonly Step[])[];
}

/** The possible values of each field. */
export type Choices = Readonly<Record<string, readonly unknown[]>>;

export class Dice extends SeededRandom {
  one<Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)] as Item;
  }

  some<Item>(items: readonly Item[], share = 0.4): Item[] {
    return items.filter(() => this.float() < share);
  }

  /** Some of the fields, each with one of its values. */
  fields(choices: Choices, share = 0.4): Record<string, unknown> {
    const drawn = this.some(Object.entries(choices), share);
    return Object.fromEntries(drawn.map(([name, values]) => [name, this.one(values)]));
  }
}

export function times<Item>(count: number, create: (at: number) => Item): Item[] {
  return Array.from({ length: count }, (_, at) => create(at));
}
