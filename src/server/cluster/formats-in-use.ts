/**
 * Some features store what an older release would misread. The first use of one waits until every node runs a release
 * that knows it, and leaves a record. From then on, an older release can neither join nor start again.
 */
import { type Cancellation, StrongroomError } from '../../lib/index.ts';
import { SEAL_WRAP_RECORD } from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import {
  ACME_FORMAT,
  IMPORTED_FORMAT,
  KEY_RECORDS_FORMAT,
  LINKED_FORMAT,
  MONGODB_FORMAT,
  NEW_KEYS_FORMAT,
  noteFormat,
  PLUGINS_FORMAT,
  SEAL_WRAPPED_FORMAT,
  TRANSFER_FORMAT,
} from '../data-directory/format.ts';
import type { Foundation } from '../wiring/foundation.ts';
import { readIdentity, writeIdentity } from './identity.ts';
import type { NodeReport } from './peer-request.ts';
import { NEXT_NODE_RECORD } from './removal.ts';
import type { SystemRecords } from './system-records.ts';

type Records = Pick<SystemRecords, 'get'>;

export interface Feature {
  readonly format: number;
  /** The record that exists once the feature was used. */
  readonly record: string;
  readonly name: string;
}

export interface FormatDeps {
  readonly records: Records;
  readonly reports: (signal: Cancellation) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
}

export const SEAL_WRAPPED: Feature = {
  format: SEAL_WRAPPED_FORMAT,
  record: SEAL_WRAP_RECORD,
  name: 'seal-wrapped mount',
};
export const LINKS: Feature = { format: LINKED_FORMAT, record: 'format/links', name: 'link' };
export const KEY_RECORDS: Feature = {
  format: KEY_RECORDS_FORMAT,
  record: 'format/namespace-keys',
  name: 'separately stored namespace key',
};
export const TRANSFERS: Feature = {
  format: TRANSFER_FORMAT,
  record: 'format/transfers',
  name: 'cluster transfer',
};
export const PLUGINS: Feature = {
  format: PLUGINS_FORMAT,
  record: 'format/plugins',
  name: 'external plug-in',
};
export const IMPORTED: Feature = {
  format: IMPORTED_FORMAT,
  record: 'format/imported',
  name: 'imported snapshot',
};
/** The features that engines announce with `prepareUse`. */
export const ENGINE_FEATURES = {
  mldsa: { format: NEW_KEYS_FORMAT, record: 'format/mldsa', name: 'ML-DSA key' },
  acme: { format: ACME_FORMAT, record: 'format/acme', name: 'ACME client setting' },
  mongodb: { format: MONGODB_FORMAT, record: 'format/mongodb', name: 'MongoDB connection' },
} as const satisfies Record<string, Feature>;
/** The features whose record `prepareFormat` writes. The newest format first. */
export const MARKED_FEATURES = [
  TRANSFERS,
  IMPORTED,
  PLUGINS,
  ...Object.values(ENGINE_FEATURES),
  KEY_RECORDS,
  LINKS,
];
const FEATURES = [...MARKED_FEATURES, SEAL_WRAPPED];

/** On the leader: rejects the first use of a feature unless all nodes know it. @throws StrongroomError `cluster.change-refused` */
export async function requireAllNodesKnow(
  { records, reports }: FormatDeps,
  { format, record, name }: Feature,
  signal: Cancellation,
): Promise<void> {
  if (records.get(record) !== undefined) return;
  const old = [...(await reports(signal))].filter(
    ([, report]) => (report?.details.dataFormat ?? 0) < format,
  );
  if (old.length === 0) return;
  const nodes = old.map(([node, report]) =>
    report === undefined ? `${node} (unreachable)` : `${node} (${report.version})`,
  );
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot create the first ${name} while a node may run a release that does not support them: ${nodes.join(', ')}. First update, start or remove these nodes`,
  );
}

/** On the leader, before a feature's first use: writes its record. @throws StrongroomError `cluster.change-refused` */
export async function prepareFormat(
  deps: FormatDeps & { readonly records: Pick<SystemRecords, 'write'> },
  feature: Feature,
  signal: Cancellation,
): Promise<void> {
  const { records } = deps;
  while (records.get(feature.record) === undefined) {
    // A node that joins meanwhile changes the counter, so the nodes are then checked again.
    const expected = new Map([
      revisionOf(records, NEXT_NODE_RECORD),
      revisionOf(records, feature.record),
    ]);
    await requireAllNodesKnow(deps, feature, signal);
    if (await records.write(new Map([[feature.record, Uint8Array.of(1)]]), expected, signal))
      return;
  }
}

function revisionOf(records: Records, name: string): readonly [string, Revision] {
  return [name, records.get(name)?.revision ?? (0 as Revision)];
}

/**
 * Rejects a release that cannot read what the cluster stores.
 * @returns the revisions that the admission must expect, so that it conflicts with the first use of a feature.
 * @throws StrongroomError `cluster.join-refused`
 */
export function requireReadsAll(
  records: Records,
  dataFormat: number,
): ReadonlyMap<string, Revision> {
  const newest = newestInUse(records);
  const unknown = FEATURES.filter(({ format }) => format > dataFormat);
  if (newest === undefined || dataFormat >= newest.format)
    return new Map(unknown.map(({ record }) => revisionOf(records, record)));
  throw new StrongroomError(
    'cluster.join-refused',
    `Cannot admit the node: the cluster has ${newest.name}s, which its release does not support; install the release that the other nodes run`,
  );
}

/** Once a feature is in use, marks the data directory, so that no older release uses it. */
export function noteFormatsInUse({
  records,
  config,
  version,
  log,
}: Pick<Foundation, 'records' | 'config' | 'version' | 'log'>): Disposable {
  const { dataDir } = config;
  let noted = 0;
  // One note is written after the other, so that an older format never overwrites a newer one.
  let writing = Promise.resolve();
  const note = async () => {
    const format = newestInUse(records)?.format ?? 0;
    if (format <= noted) return;
    await Promise.all([noteFormat(dataDir, version, format), noteInIdentity(dataDir, format)]);
    noted = format;
  };
  const check = () => {
    writing = writing.then(note).catch((error: unknown) => {
      log.warn({ error: String(error) }, 'Could not record the format of the data directory');
    });
  };
  const stops = FEATURES.map(({ record }) => records.onChange(record, check));
  check();
  return {
    [Symbol.dispose]() {
      for (const stop of stops) stop();
    },
  };
}

async function noteInIdentity(dataDir: string, dataFormat: number): Promise<void> {
  const identity = await readIdentity(dataDir);
  if (identity === undefined || identity.dataFormat === dataFormat) return;
  await writeIdentity(dataDir, { ...identity, dataFormat });
}

function newestInUse(records: Records): Feature | undefined {
  return FEATURES.find(({ record }) => records.get(record) !== undefined);
}
