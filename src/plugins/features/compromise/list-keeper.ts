import { deferred, KeyedMutex } from '../../../lib/index.ts';
import type { VaultCore } from '../../../vault/index.ts';
import { currentList, markLeaked } from './leak-marks.ts';
import { findOpenItems, type OpenItems } from './open-items.ts';

/** How long a request waits for a new check. In a large vault, it then gets the result of the previous one. */
const WAIT_MS = 4_000;

/** On the leader: runs one marking and one check at a time, because each reads every secret. */
export class ListKeeper {
  readonly #core: VaultCore;
  readonly #mutex = new KeyedMutex();
  /** By barrier, so that no result outlives a seal or a restore. */
  readonly #results = new WeakMap<object, { readonly key: string; readonly found: OpenItems }>();
  #checking: Promise<void> | undefined;

  constructor(core: VaultCore) {
    this.#core = core;
  }

  mark(): Promise<void> {
    return this.#mutex.run('marks', () => markLeaked(this.#core));
  }

  /** Returns undefined until the first check has ended. */
  async openItems(): Promise<OpenItems | undefined> {
    const { clock, records } = this.#core;
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    const waited = deferred<void>();
    const timer = clock.after(WAIT_MS, () => waited.resolve());
    await Promise.race([this.#checking, waited.promise]).finally(() => timer.cancel());
    const last = this.#results.get(records.barrier());
    return last?.key === currentList(this.#core)?.key ? last?.found : undefined;
  }

  async #check(): Promise<void> {
    const barrier = this.#core.records.barrier();
    await this.mark();
    const list = currentList(this.#core);
    if (list?.isMarked !== true) return;
    this.#results.set(barrier, { key: list.key, found: await findOpenItems(this.#core, list) });
  }
}
