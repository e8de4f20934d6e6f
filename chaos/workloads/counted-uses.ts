import type { UsesInput, UsesOutput } from '../checkers/counted-uses.ts';
import type { History } from '../history/history.ts';
import { type Actor, type ActorBounds, type ActorOptions, concludeAs, runActors } from './actor.ts';
import type { Work } from './workload.ts';

/** The work of one workload in a run, with the state that its end needs. */
interface Course {
  run(): Promise<void>;
  conclude(): Promise<void>;
}

/** Connects both phases of a workload, so that they share the same state. */
export function courseOf(begin: (work: Work<ActorBounds>) => Course) {
  const begun = new WeakMap<History, Course>();
  const of = (work: Work<ActorBounds>) => {
    const course = begun.get(work.history) ?? begin(work);
    begun.set(work.history, course);
    return course;
  };
  return {
    run: (work: Work<ActorBounds>) => of(work).run(),
    conclude: (work: Work<ActorBounds>) => of(work).conclude(),
  };
}

/** @returns false if the request was refused. */
export async function orRefused(
  answer: Promise<unknown>,
  isRefusal: (error: unknown) => boolean,
): Promise<boolean> {
  try {
    await answer;
    return true;
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}

/** The operations on one kind of item. */
export interface Kind<Held> {
  readonly make: (actor: Actor, uses: number, options: ActorOptions) => Promise<Held>;
  /** @returns false if the use was refused. */
  readonly use: (actor: Actor, held: Held, options: ActorOptions) => Promise<boolean>;
  readonly end?: (actor: Actor, held: Held, options: ActorOptions) => Promise<unknown>;
  /** @returns the number of remaining uses. */
  readonly inspect: (actor: Actor, held: Held, options: ActorOptions) => Promise<number>;
  readonly usesMax: number;
}

interface Item<Held> {
  readonly name: string;
  readonly uses: number;
  readonly held: Held;
  tried: number;
}

/** Number of items that clients use at a time. The oldest are replaced, but are still checked at the end. */
const OPEN_MAX = 8;
/** Number of items that are checked at the end. */
const LOOKED_AT_MAX = 100;
/** One in this many steps revokes an item. */
const END_EVERY = 12;

/** Clients that share items and use them up, sometimes at the same time. The checkers are in `counted-uses`. */
export class SharedUses<Held> implements Course {
  readonly #work: Work<ActorBounds>;
  readonly #kind: Kind<Held>;
  readonly #open: Item<Held>[] = [];
  readonly #made: Item<Held>[] = [];

  constructor(work: Work<ActorBounds>, kind: Kind<Held>) {
    this.#work = work;
    this.#kind = kind;
  }

  run(): Promise<void> {
    return runActors(this.#work, (actor) => this.#step(actor));
  }

  conclude(): Promise<void> {
    return concludeAs(this.#work, async (actor) => {
      for (const { name: item, held } of this.#made.slice(-LOOKED_AT_MAX))
        await this.#act(actor, 'read', { kind: 'look', item }, async (options) => ({
          kind: 'left',
          uses: await this.#kind.inspect(actor, held, options),
        }));
    });
  }

  async #step(actor: Actor): Promise<void> {
    const { random } = actor;
    if (this.#open.length < 3 || random.below(6) === 0) return this.#make(actor);
    const item = this.#open[random.below(this.#open.length)];
    if (item === undefined) return;
    if (this.#kind.end !== undefined && random.below(END_EVERY) === 0)
      return this.#end(actor, item);
    // Each item is tried twice more than its limit allows.
    if (++item.tried >= item.uses + 2) this.#close(item);
    await this.#act(actor, 'write', { kind: 'use', item: item.name }, async (options) => ({
      kind: (await this.#kind.use(actor, item.held, options)) ? 'used' : 'refused',
    }));
  }

  async #make(actor: Actor): Promise<void> {
    const name = `i${actor.id}-${actor.count}`;
    const uses = 1 + actor.random.below(this.#kind.usesMax);
    await this.#act(actor, 'write', { kind: 'make', item: name, uses }, async (options) => {
      const held = await this.#kind.make(actor, uses, options);
      const item = { name, uses, held, tried: 0 };
      this.#made.push(item);
      this.#open.push(item);
      if (this.#open.length > OPEN_MAX) this.#open.shift();
      return { kind: 'made' };
    });
  }

  async #end(actor: Actor, item: Item<Held>): Promise<void> {
    await this.#act(actor, 'write', { kind: 'end', item: item.name }, async (options) => {
      await this.#kind.end?.(actor, item.held, options);
      return { kind: 'ended' };
    });
    // From now on, all uses must be refused.
    item.tried = item.uses;
  }

  #close(item: Item<Held>): void {
    const at = this.#open.indexOf(item);
    if (at !== -1) this.#open.splice(at, 1);
  }

  async #act(
    actor: Actor,
    effect: 'read' | 'write',
    input: UsesInput,
    call: (options: ActorOptions) => Promise<UsesOutput>,
  ): Promise<void> {
    await actor.act<UsesOutput>({ effect, input, call });
  }
}
