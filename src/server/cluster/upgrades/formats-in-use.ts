/**
 * Some features store what an older release would misread. The first use of one waits until every node runs a release
 * that knows it, and leaves a record. From then on, an older release can neither join nor start again.
 *
 * A format after 4 also waits until the operator finishes the upgrade, so that the cluster can go back until then.
 * Finishing writes one record with the allowed format. A new cluster writes it when it is initialised.
 *
 * The record is replicated, so a lost disk does not forget it, and no clock is involved. Its number only grows, because
 * each write expects the revision that it has read, and a restore retains `format/`. A replaced leader can therefore
 * only see a number that is too low, and refuses too much.
 */
import { type Cancellation, StrongroomError, utf8Bytes } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Revision } from '../../../store/index.ts';
import {
  ALLOWED_FORMAT_RECORD,
  AUTOMATIC_FORMAT_MAX,
  DATA_FORMAT,
  FEATURES,
  FROM_020_RECORD,
  formatIn,
  type MarkedFeature,
} from '../../../vault/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { forgetSalvage, noteFormat } from '../../machine/data-directory/format.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import { readIdentity, writeIdentity } from '../records/identity.ts';
import { NEXT_NODE_RECORD } from '../records/members.ts';
import { isSalvaged } from '../records/salvage-mark.ts';
import type { SystemRecord, SystemRecords } from '../records/system-records.ts';
import { isNewerBuild } from './newer-build.ts';

type Records = Pick<SystemRecords, 'get'>;
type Stored = Pick<SystemRecord, 'value'>;

export interface FormatDeps {
  readonly records: Records;
  readonly reports: (signal: Cancellation) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
}

type WritingDeps = FormatDeps & { readonly records: Pick<SystemRecords, 'write'> };

const WRITE_MS = 15_000;

const MARKS = Object.values(FEATURES).filter((feature) => 'record' in feature);

/** The features whose record a restore takes over by `prepareFormat`. The other two belong to the cluster's keys. */
export const RESTORED_FEATURES: readonly MarkedFeature[] = Object.entries(FEATURES)
  .filter(([name, feature]) => 'record' in feature && name !== 'dualControl' && name !== 'sealWrap')
  .map(([name]) => name as MarkedFeature);

/** The newest format that the cluster may store. */
export function allowedFormat(records: Records): number {
  return formatIn(records.get(ALLOWED_FORMAT_RECORD));
}

export function formatStatus(records: Records) {
  const dataFormat = allowedFormat(records);
  return {
    dataFormat,
    pendingDataFormat: DATA_FORMAT > dataFormat ? DATA_FORMAT : 0,
  };
}

/**
 * On the leader: allows this release's format, if every node runs this release.
 * @returns false if the format was already allowed.
 * @throws StrongroomError `cluster.change-refused`
 */
export async function finishUpgrade(
  { records, reports }: WritingDeps,
  signal: Cancellation,
  { isNewCluster = false } = {},
): Promise<boolean> {
  for (;;) {
    const expected = untilNextJoin(records, ALLOWED_FORMAT_RECORD);
    requireOneRelease(await reports(signal));
    const before = allowedFormat(records);
    if (before >= DATA_FORMAT) return false;
    const changes = new Map([[ALLOWED_FORMAT_RECORD, utf8Bytes(String(DATA_FORMAT))]]);
    if (before === AUTOMATIC_FORMAT_MAX && !isNewCluster)
      changes.set(FROM_020_RECORD, Uint8Array.of(1));
    if (await records.write(changes, expected, signal)) return true;
  }
}

/** On the only node of a new cluster, which has no release to go back to. */
export async function allowOwnFormat(records: WritingDeps['records']): Promise<void> {
  const deps = { records, reports: async () => new Map() };
  await finishUpgrade(deps, AbortSignal.timeout(WRITE_MS), { isNewCluster: true });
}

/** Compares the nodes with each other, because the leader may be the one that is not upgraded yet. */
function requireOneRelease(reports: ReadonlyMap<number, NodeReport | undefined>): void {
  const reached = [...reports.values()].filter((report) => report !== undefined);
  const newest = Math.max(DATA_FORMAT, ...reached.map(formatOf));
  const old = [...reports].filter(
    ([, report]) =>
      report === undefined ||
      formatOf(report) < newest ||
      reached.some((other) => isNewerBuild(other, report)),
  );
  if (old.length === 0) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot finish the upgrade while a node may run an older release: ${nodeList(old)}. First update, start or remove these nodes`,
  );
}

/**
 * Rejects a snapshot that may contain a format which this cluster must not store, by the `ALLOWED_FORMAT_RECORD` of each.
 * @throws StrongroomError `store.too-new`, `cluster.change-refused`
 */
export function requireRestorable(
  ofSnapshot: Stored | undefined,
  ofCluster: Stored | undefined,
): void {
  const format = formatIn(ofSnapshot);
  if (format > DATA_FORMAT) throw tooNew('restore from this snapshot', format);
  requireAllowed(formatIn(ofCluster), format, 'restore from this snapshot');
}

function requireAllowed(allowed: number, format: number, action: string): void {
  if (format <= allowed) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot ${action}: it needs data format ${format}, and the upgrade is not finished. Run "strongroom operator finish-upgrade", after which the cluster cannot go back to the previous release`,
  );
}

/**
 * On the leader: rejects the first use of a feature unless its format is allowed, and all nodes know it.
 * @throws StrongroomError `cluster.change-refused`
 */
export async function requireAllNodesKnow(
  { records, reports }: FormatDeps,
  feature: MarkedFeature,
  signal: Cancellation,
): Promise<void> {
  const { format, record, name } = FEATURES[feature];
  if (records.get(record) !== undefined) return;
  requireAllowed(allowedFormat(records), format, `create the first ${name}`);
  // Unreachable nodes are ignored after a finished upgrade, because it checked their release, and so does each join.
  // The move of namespace keys still waits for them, because postponing it fails no request.
  const ignoresUnreachable =
    allowedFormat(records) > AUTOMATIC_FORMAT_MAX && feature !== 'keyRecords';
  const old = [...(await reports(signal))].filter(([, report]) =>
    report === undefined ? !ignoresUnreachable : formatOf(report) < format,
  );
  if (old.length === 0) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot create the first ${name} while a node may run a release that does not support them: ${nodeList(old)}. First update, start or remove these nodes`,
  );
}

/** On the leader, before a feature's first use: writes its record. @throws StrongroomError `cluster.change-refused` */
export async function prepareFormat(
  deps: WritingDeps,
  feature: MarkedFeature,
  signal: Cancellation,
): Promise<void> {
  const { records } = deps;
  const { record } = FEATURES[feature];
  while (records.get(record) === undefined) {
    const expected = untilNextJoin(records, record);
    await requireAllNodesKnow(deps, feature, signal);
    if (await records.write(new Map([[record, Uint8Array.of(1)]]), expected, signal)) return;
  }
}

/** The revisions that a write of `record` expects. A node that joins changes the counter, so all are checked again. */
function untilNextJoin(records: Records, record: string): ReadonlyMap<string, Revision> {
  return new Map([revisionOf(records, NEXT_NODE_RECORD), revisionOf(records, record)]);
}

function revisionOf(records: Records, name: string): readonly [string, Revision] {
  return [name, records.get(name)?.revision ?? (0 as Revision)];
}

/**
 * Rejects a release that cannot read what the cluster stores.
 * @returns the revisions that the admission must expect, so that it conflicts with a change of the format.
 * @throws StrongroomError `cluster.join-refused`
 */
export function requireReadsAll(
  records: Records,
  dataFormat: number,
): ReadonlyMap<string, Revision> {
  const newest = newestInUse(records);
  const unknown = MARKS.filter(({ format }) => format > dataFormat).map(({ record }) => record);
  if (newest === undefined || dataFormat >= newest.format)
    return new Map([ALLOWED_FORMAT_RECORD, ...unknown].map((name) => revisionOf(records, name)));
  throw new StrongroomError(
    'cluster.join-refused',
    `Cannot admit the node: the cluster has ${newest.what}, which its release does not support; install the release that the other nodes run`,
  );
}

/**
 * Once a format is in use, marks the data directory, so that no older release uses it. Stops a node that does not know
 * the format, as when it was started from an old copy of its machine.
 */
export function noteFormatsInUse(deps: {
  readonly records: SystemRecords;
  readonly config: NodeConfig;
  readonly version: string;
  readonly log: Logger;
  readonly end: (because: unknown) => void;
}): Disposable {
  const { records, config, version, log, end } = deps;
  const { dataDir } = config;
  let noted = 0;
  // One note is written after the other, so that an older format never overwrites a newer one.
  let writing = Promise.resolve();
  const note = async () => {
    // The recovery restarts the node, and no older release may start it before.
    if (isSalvaged(records)) return;
    await forgetSalvage(dataDir);
    const format = newestInUse(records)?.format ?? 0;
    if (format <= noted || format > DATA_FORMAT) return;
    await Promise.all([noteFormat(dataDir, version, format), noteInIdentity(dataDir, format)]);
    noted = format;
  };
  const check = () => {
    const format = allowedFormat(records);
    if (format > DATA_FORMAT) end(tooNew('run in this cluster', format));
    writing = writing.then(note).catch((error: unknown) => {
      log.warn({ error: String(error) }, 'Could not record the format of the data directory');
    });
  };
  const watched = [ALLOWED_FORMAT_RECORD, ...MARKS.map(({ record }) => record)];
  const stops = watched.map((record) => records.onChange(record, check));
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

/** A finished upgrade counts as a use of its format, because an older release does not know the features of that one. */
function newestInUse(records: Records) {
  const format = allowedFormat(records);
  if (format > AUTOMATIC_FORMAT_MAX) return { format, what: `data format ${format}` };
  const feature = MARKS.find(({ record }) => records.get(record) !== undefined);
  return feature && { format: feature.format, what: `${feature.name}s` };
}

function formatOf(report: NodeReport | undefined): number {
  return report?.details.dataFormat ?? 0;
}

function nodeList(reports: readonly (readonly [number, NodeReport | undefined])[]): string {
  return reports
    .map(([node, report]) => `${node} (${report?.version ?? 'unreachable'})`)
    .join(', ');
}

function tooNew(action: string, format: number): StrongroomError {
  return new StrongroomError(
    'store.too-new',
    `Cannot ${action}: it has data format ${format}, and this release knows formats up to ${DATA_FORMAT}. Install a newer release`,
  );
}
