import { isInMount, kindOfKey } from '../../../barrier/index.ts';
import type { Cancellation, Clock } from '../../../lib/index.ts';
import { SYSTEM_MOUNT } from '../../../vault/index.ts';
import type { Ending } from '../../../vault/plugin/index.ts';
import type { StorageAccess, TransactionRunner } from '../../../vault/storage/index.ts';
import { DELIVERIES } from '../drift/stored-deliveries.ts';
import type { DueNamespaces } from '../indexing/due-namespaces.ts';
import type { DueJob } from '../indexing/due-records.ts';
import type { EndingSoon } from './ending-soon.ts';
import type { Age } from './problems.ts';
import type { ReadableCounts } from './reach.ts';
import { noteSentWarnings, unsentWarnings } from './sent-warnings.ts';
import { ENDINGS_MAX, INVENTORY, noteReadsKnown, storeEndings } from './stored-endings.ts';
import { type SurveyDeps, splitCounts, surveyNamespace } from './survey-namespace.ts';

/** Maximum time to index recent writes before an inventory. */
const CATCH_UP_MS = 100;

export type { EndingSoon };

/** Nearly everything in a namespace can change who reads what. Reads and the inventory's own records can't. */
export const inventoryJob: DueJob = {
  name: 'inventory',
  dependsOn: (key) =>
    !isInMount(key, SYSTEM_MOUNT) ||
    (kindOfKey(key) !== INVENTORY && kindOfKey(key) !== DELIVERIES),
};

export interface Ahead {
  readonly ages: ReadonlyMap<Age, number>;
  /** The earliest expiries in each namespace. */
  readonly endings: readonly EndingSoon[];
  /** Everything that ends soon, including what is missing in `endings`. */
  readonly ending: readonly {
    readonly kind: Ending['kind'];
    readonly within: EndingSoon['within'];
  }[];
  readonly reach: ReadableCounts;
}

export interface AheadDeps extends SurveyDeps {
  readonly due: DueNamespaces;
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly clock: Clock;
}

/** Data that the leader collects regularly, for metrics and warnings. */
export class Inventory {
  readonly #deps: AheadDeps;

  constructor(deps: AheadDeps) {
    this.#deps = deps;
  }

  /** Visits the namespaces that are due, with pauses. @returns undefined while this node still reads their names. */
  async lookAhead(signal: Cancellation): Promise<Ahead | undefined> {
    const { due, runner, clock, pace } = this.#deps;
    const nowMs = clock.wallMs();
    const endings: EndingSoon[] = [];
    const counted: Pick<EndingSoon, 'kind' | 'within'>[] = [];
    let isBuilding = false;
    const totals = await due.visit(inventoryJob, signal, async (view, namespace) => {
      // The root comes last, and its list says that all others are right.
      if (isBuilding && namespace.path === '') return {};
      await pace.catchUpOnce(namespace.uuid, CATCH_UP_MS);
      const state = pace.names.stateOf(namespace.uuid);
      if (state === 'building') {
        isBuilding = true;
        return { isDue: true };
      }
      const scope = { storage: view, namespace, nowMs };
      const { warnings, counts, dueAtMs } = await surveyNamespace(this.#deps, scope, signal);
      for (const { ending, within } of warnings) counted.push({ kind: ending.kind, within });
      const stored = warnings.slice(0, ENDINGS_MAX);
      for (const { ending, within } of stored)
        endings.push({ ...ending, namespace: namespace.path, namespaceId: namespace.uuid, within });
      const list = {
        endings: stored.map(({ ending }) => ending),
        more: warnings.length > stored.length,
        lookedAtMs: nowMs,
      };
      await runner.run((tx) => storeEndings(tx, namespace.uuid, list), { signal });
      // Warnings are counted and sent in each round, and a full index may have hidden some.
      return { counts, dueAtMs, isDue: warnings.length > 0 || state === 'full' };
    });
    if (isBuilding) return undefined;
    await runner.run((tx) => noteReadsKnown(tx, nowMs), { signal });
    return { ...splitCounts(totals), endings, ending: counted };
  }

  /** Returns the warnings that a receiver hasn't got yet. */
  async unsent(receiver: string, endings: readonly EndingSoon[]): Promise<readonly EndingSoon[]> {
    using view = this.#deps.storage.view();
    return await unsentWarnings(view, receiver, endings);
  }

  /** Records that a receiver has got warnings. @param all what ends soon. Other records are removed. */
  async noteSent(
    receiver: string,
    taken: readonly EndingSoon[],
    all: readonly EndingSoon[],
    signal: Cancellation,
  ): Promise<void> {
    await this.#deps.runner.run((tx) => noteSentWarnings(tx, receiver, taken, all), { signal });
  }
}
