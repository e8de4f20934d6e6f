import type { VaultCore, VaultFeatures } from '../../vault/index.ts';
import { corsInForce } from './cors/cors-record.ts';
import { lagJob } from './drift/deliveries.ts';
import { RememberedRefusals } from './explain-access/remembered-refusals.ts';
import { DueNamespaces } from './indexing/due-namespaces.ts';
import { Inventory, inventoryJob } from './inventory/look-ahead.ts';
import { KnownValues } from './leaks/known-values.ts';
import { LeakRegistry, leakJob } from './leaks/leak-registry.ts';
import { pageHeadersInForce } from './page-headers/page-headers.ts';
import { auditNames } from './search/audit-names.ts';
import { SearchPace } from './search/search-pace.ts';
import { handOverSyncs } from './secret-sync/hand-over.ts';
import { syncJob } from './secret-sync/sync-records.ts';
import { Syncer } from './secret-sync/syncer.ts';
import { reportUsage } from './tenant-usage/usage-metrics.ts';

/** The state that features of a vault hold in memory. Some share it: the inventory uses the index of the search. */
export interface FeatureDeps extends Omit<VaultFeatures, 'plugins'> {
  readonly core: VaultCore;
  readonly due: DueNamespaces;
  readonly pace: SearchPace;
  readonly values: KnownValues;
  readonly leakRegistry: LeakRegistry;
  readonly refusals: RememberedRefusals;
  readonly copier: Syncer;
  /** Reports what expires soon, how old secrets are, and how many of them each person can read. */
  readonly inventory: Inventory;
  /** The types of engines whose deliveries are recorded. */
  readonly noted: ReadonlySet<string>;
}

/** @param allowAddresses networks of this machine or its link that may be contacted nevertheless. */
export function openFeatureParts(core: VaultCore): FeatureDeps {
  const { backend, engines, random, hash, records } = core;
  const due = new DueNamespaces(core, [inventoryJob, lagJob, leakJob, syncJob]);
  const pace = new SearchPace(core);
  const values = new KnownValues(core);
  const leakRegistry = new LeakRegistry({ ...core, due });
  const copier = new Syncer(core, due);
  const noted = new Set(backend.deliveries?.delivering.map(({ engine }) => engine));
  let stopReporting: (() => void) | undefined;
  return {
    core,
    due,
    pace,
    values,
    leakRegistry,
    copier,
    noted,
    refusals: new RememberedRefusals({ node: backend.node ?? 0, random, hash }),
    inventory: new Inventory({ ...core, due, pace, engines, noted, reach: core }),
    browsers: {
      cors: () => corsInForce(records),
      pageHeaders: () => pageHeadersInForce(records),
    },
    namespaceEnds(tx, namespace, above) {
      due.ends(tx, namespace);
      return handOverSyncs(tx, namespace, above);
    },
    recordsReturn: (tx, namespace) => due.arrives(tx, namespace),
    auditNames: auditNames({ ...core, pace }),
    start() {
      due.start();
      pace.start();
      values.start();
      leakRegistry.start();
      copier.start();
      stopReporting = reportUsage(core);
    },
    forget() {
      pace.names.forget();
      values.forget();
      copier.forget();
    },
    stop() {
      due[Symbol.dispose]();
      pace[Symbol.dispose]();
      values[Symbol.dispose]();
      leakRegistry[Symbol.dispose]();
      copier[Symbol.dispose]();
      stopReporting?.();
    },
  };
}
