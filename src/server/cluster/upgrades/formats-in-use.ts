/**
 * Some features store what the previous release would misread, so they need a new data format. An upgraded cluster keeps
 * its format until the operator finishes the upgrade, so that it can go back until then. Finishing writes one record with
 * the allowed format. From then on, the previous release can neither join nor start. A new cluster writes the record when
 * it is initialised.
 *
 * The record is replicated, so a lost disk does not forget it, and no clock is involved. Its number only grows, because
 * each write expects the revision that it has read, and a restore retains `format/`. A replaced leader can therefore
 * only see a number that is too low, and refuses too much.
 */
import {
  type Cancellation,
  FORMAT_MIN,
  isTooOld,
  StrongroomError,
  tooOldReason,
  utf8Bytes,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Revision } from '../../../store/index.ts';
import {
  ALLOWED_FORMAT_RECORD,
  DATA_FORMAT,
  FEATURES,
  formatIn,
  type MarkedFeature,
} from '../../../vault/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { forgetSalvage, noteFormat } from '../../machine/data-directory/format.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import { readIdentity, writeIdentity } from '../records/identity.ts';
import { NEXT_NODE_RECORD } from '../records/members.ts';
import { isSalvaged } from '../records/salvage-mark.ts';
import type { SystemRecords } from '../records/system-records.ts';
import { isNewerBuild } from './newer-build.ts';

type Records = Pick<SystemRecords, 'get'>;
type ReadRecord = (name: string) => Uint8Array | undefined;

export interface FormatDeps {
  readonly records: Pick<SystemRecords, 'get' | 'write'>;
  readonly reports: (signal: Cancellation) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
}

/** The features whose record a restore takes over by `prepareFormat`. */
export const RESTORED_FEATURES = Object.keys(FEATURES) as readonly MarkedFeature[];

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
  { records, reports }: FormatDeps,
  signal: Cancellation,
): Promise<boolean> {
  for (;;) {
    // A node that joins changes the counter, so all are checked again.
    const expected = revisionsOf(records, NEXT_NODE_RECORD, ALLOWED_FORMAT_RECORD);
    requireOneRelease(await reports(signal));
    if (allowedFormat(records) >= DATA_FORMAT) return false;
    if (await records.write(new Map([formatNote(DATA_FORMAT)]), expected, signal)) return true;
  }
}

/** The record that allows a format. */
export function formatNote(format: number): readonly [string, Uint8Array] {
  return [ALLOWED_FORMAT_RECORD, utf8Bytes(String(format))];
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
 * Rejects a snapshot that may contain a format which this cluster must not store.
 * @throws StrongroomError `store.too-new`, `cluster.change-refused`
 */
export function requireRestorable(ofSnapshot: ReadRecord, ofCluster: ReadRecord): void {
  const formatBy = (read: ReadRecord) => {
    const value = read(ALLOWED_FORMAT_RECORD);
    return formatIn(value && { value });
  };
  const format = formatBy(ofSnapshot);
  if (format > DATA_FORMAT) throw tooNew('restore from this snapshot', format);
  requireAllowed(formatBy(ofCluster), format, 'restore from this snapshot');
}

function requireAllowed(allowed: number, format: number, action: string): void {
  if (format <= allowed) return;
  throw new StrongroomError(
    'cluster.change-refused',
    `Cannot ${action}: it needs data format ${format}, and the upgrade is not finished. Run "strongroom operator finish-upgrade", after which the cluster cannot go back to the previous release`,
  );
}

/**
 * On the leader, before a feature's first use: writes its record.
 * @throws StrongroomError `cluster.change-refused` if its format is not allowed yet.
 */
export async function prepareFormat(
  { records }: Pick<FormatDeps, 'records'>,
  feature: MarkedFeature,
  signal: Cancellation,
): Promise<void> {
  const { format, record, name } = FEATURES[feature];
  if (records.get(record) !== undefined) return;
  requireAllowed(allowedFormat(records), format, `create the first ${name}`);
  await records.write(new Map([[record, Uint8Array.of(1)]]), new Map(), signal);
}

/**
 * Rejects a joining node whose release is too old, or cannot read what the cluster stores.
 * @returns the revisions that the admission must expect, so that it conflicts with a change of the format.
 * @throws StrongroomError `cluster.join-refused`
 */
export function requireReadsAll(
  records: Records,
  { version, dataFormat }: { readonly version: string; readonly dataFormat: number },
): ReadonlyMap<string, Revision> {
  const refused = (why: string) =>
    new StrongroomError('cluster.join-refused', `Cannot admit the node: ${why}`);
  if (isTooOld(version)) throw refused(tooOldReason('it', version));
  const format = allowedFormat(records);
  if (dataFormat >= format) return revisionsOf(records, ALLOWED_FORMAT_RECORD);
  throw refused(
    `the cluster has data format ${format}, which its release does not support; install the release that the other nodes run`,
  );
}

function revisionsOf(records: Records, ...names: readonly string[]): ReadonlyMap<string, Revision> {
  return new Map(names.map((name) => [name, records.get(name)?.revision ?? (0 as Revision)]));
}

/**
 * Marks the data directory with the cluster's format, so that no older release uses it. Stops a node that does not know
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
    const format = allowedFormat(records);
    if (format <= noted || format < FORMAT_MIN || format > DATA_FORMAT) return;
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
  const stop = records.onChange(ALLOWED_FORMAT_RECORD, check);
  check();
  return { [Symbol.dispose]: stop };
}

async function noteInIdentity(dataDir: string, dataFormat: number): Promise<void> {
  const identity = await readIdentity(dataDir);
  if (identity === undefined || identity.dataFormat === dataFormat) return;
  await writeIdentity(dataDir, { ...identity, dataFormat });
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
