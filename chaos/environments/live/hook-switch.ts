import type { HealPlan } from '../../heal/heal-plan.ts';
import { fillIn, type HookName } from './hook-kinds.ts';
import { runCommand } from './live-capabilities.ts';
import type { Hook } from './target.ts';

type Words = Readonly<Record<string, string>>;

interface HookState {
  /** The placeholder values of each active fault, the newest last. */
  readonly layers: Map<string, Words>;
  /** The placeholder values of the last command. */
  words: Words;
}

/**
 * Switches one kind of hook on and off for each target (a node, or one direction of a link). Several faults may use it
 * on the same target: the newest one applies, and the hook is healed when the last one is lifted. The heal command is
 * on disk before the fault is injected, and stays there until it has succeeded.
 */
export class HookSwitch {
  readonly #name: HookName;
  readonly #hook: Hook;
  readonly #healPlan: HealPlan;
  readonly #targets = new Map<string, HookState>();

  constructor(name: HookName, hook: Hook, healPlan: HealPlan) {
    this.#name = name;
    this.#hook = hook;
    this.#healPlan = healPlan;
  }

  /** Adds a layer to a target. `words` are the placeholder values for the commands. */
  async addLayer(key: string, layer: string, words: Words): Promise<void> {
    const state = this.#targets.get(key) ?? { layers: new Map<string, Words>(), words };
    this.#targets.set(key, state);
    state.layers.delete(layer);
    state.layers.set(layer, words);
    await this.#inject(key, state, words);
  }

  /** Removes a layer from one target. Does nothing if it does not exist. */
  async removeLayer(key: string, layer: string): Promise<void> {
    const state = this.#targets.get(key);
    if (state === undefined) return;
    state.layers.delete(layer);
    const newest = [...state.layers.values()].at(-1);
    if (newest === undefined) return this.#heal(key, state);
    await this.#inject(key, state, newest);
  }

  /** Removes a layer from all targets. */
  async removeLayers(layer: string): Promise<void> {
    const keys = [...this.#targets].filter(([, state]) => state.layers.has(layer));
    await allOf(
      keys.map(
        ([key]) =>
          () =>
            this.removeLayer(key, layer),
      ),
    );
  }

  /** Heals every target that still has a fault. */
  async heal(): Promise<void> {
    await allOf(
      [...this.#targets].map(
        ([key, state]) =>
          () =>
            this.#heal(key, state),
      ),
    );
  }

  async #inject(key: string, state: HookState, words: Words): Promise<void> {
    state.words = words;
    const { inject, heal, timeoutMs } = this.#hook;
    const [program = '', ...args] = fillIn(heal, words);
    this.#healPlan.add({
      id: this.#id(key),
      what: `heal ${this.#name} of ${key}`,
      kind: 'hook',
      command: [program, ...args],
      timeoutMs,
      startsNode: this.#name.startsWith('process.'),
    });
    await runCommand(fillIn(inject, words), timeoutMs);
  }

  async #heal(key: string, state: HookState): Promise<void> {
    await runCommand(fillIn(this.#hook.heal, state.words), this.#hook.timeoutMs);
    this.#targets.delete(key);
    this.#healPlan.setAside(this.#id(key));
  }

  readonly #id = (key: string) => `hook ${this.#name} ${key}`;
}

/**
 * Runs all actions, even if some fail.
 * @throws the first failure.
 */
export async function allOf(actions: readonly (() => Promise<void>)[]): Promise<void> {
  const results = await Promise.allSettled(actions.map((action) => action()));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
