import { buffer } from 'node:stream/consumers';
import { type Barrier, SEALED_SPACE } from '../../src/barrier/index.ts';
import { type Clock, invariant } from '../../src/lib/index.ts';
import type { RestoreSources } from '../../src/plugins/features/index.ts';
import type { Store, View } from '../../src/store/index.ts';

/** Backups for a vault without a seal. Each is an open view of its store, and its file has only its number. */
export class KeptBackups implements RestoreSources {
  readonly #kept: { view: View; barrier: Barrier; takenAtMs: number }[] = [];
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #barrier: () => Barrier;

  constructor(store: Store, clock: Clock, barrier: () => Barrier) {
    this.#store = store;
    this.#clock = clock;
    this.#barrier = barrier;
  }

  take(): Uint8Array {
    const backup = {
      view: this.#store.view(),
      barrier: this.#barrier(),
      takenAtMs: this.#clock.wallMs(),
    };
    return Uint8Array.of(this.#kept.push(backup) - 1);
  }

  /** The encrypted records of a backup. */
  async records(file: Uint8Array) {
    const range = { start: Uint8Array.of(SEALED_SPACE), end: Uint8Array.of(SEALED_SPACE + 1) };
    const entries = await this.#find(file).view.range({ ...range, limit: 10_000 });
    return entries.map(({ key, value }) => ({ key, value }));
  }

  list() {
    const sources = this.#kept.map(({ takenAtMs }, at) => ({
      name: String(at),
      kind: 'backup',
      takenAtMs,
      isVerified: true,
    }));
    return Promise.resolve({ sources: sources.reverse() });
  }

  readonly open: RestoreSources['open'] = async (source) => ({
    ...this.#find(
      typeof source === 'string' ? Uint8Array.of(Number(source)) : await buffer(source),
    ),
    identity: {},
    clusterId: 'c',
    warnings: [],
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });

  clear(): void {
    for (const { view } of this.#kept.splice(0)) view[Symbol.dispose]();
  }

  #find([number = 0]: Uint8Array) {
    const found = this.#kept[number];
    invariant(found !== undefined, 'The backup was taken');
    return found;
  }
}
