/** The stored form of the index of due work. It is in the root namespace, so reading it loads no other. */
import {
  decodeRecord,
  encodeRecord,
  type Plugin,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
} from '../../../vault/index.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../../../vault/storage/index.ts';

/** The kind of these records, and the first parts of their paths. They are on disk, so never change them. */
export const DUE_WORK = 73;
const [UP_TO, MARK, RESULT, TOTALS, VISITED] = ['up-to', 'mark', 'result', 'totals', 'visited'];
const area: RecordArea = { namespace: ROOT_NAMESPACE, mount: SYSTEM_MOUNT, kind: DUE_WORK };

/** All jobs share the record of the latest visit. It is written only this often, so that they seldom conflict. */
const VISITED_EVERY_MS = 60_000;

/** A background job that has work in namespaces. */
export interface DueJob {
  /** It is on disk, so never change it. */
  readonly name: string;
  /** Whether a change of the record under this store key makes its namespace due. */
  dependsOn(key: Uint8Array): boolean;
}

export type Counts = Readonly<Record<string, number>>;

/** What a job has found in a namespace. Without `isDue` and `dueAtMs`, only a change brings the job back. */
export interface Visit {
  /** Whether the next round has to visit it again. */
  readonly isDue?: boolean | undefined;
  /** When it becomes due, even if nothing changes. */
  readonly dueAtMs?: number | undefined;
  /** Its part of the job's totals. */
  readonly counts?: Counts | undefined;
}

export interface SettledVisit extends Visit {
  readonly id: string;
  /** The mark that the visit's view had. */
  readonly mark: string;
}

export interface MarkedUpTo {
  /** The changes up to this revision have their marks. */
  readonly revision: number;
  /** Set while every namespace gets its marks: the id of the last one that has them. */
  readonly sweptTo?: string | undefined;
}

type Result = Pick<Visit, 'counts' | 'dueAtMs'>;

/** Marks a namespace when the time has come that its last visit has named. */
export function duePlugin(): Plugin {
  return {
    kind: 'system',
    type: 'due',
    about: 'Finds the namespaces in which background jobs have work.',
    operations: [],
    records: {
      result: {
        number: DUE_WORK,
        inRestore: 'data',
        async ended({ settle }, path) {
          const [, job = '', id = ''] = path;
          await settle((tx) => {
            putResult(tx, path, { counts: read<Result>(tx, path)?.counts });
            putMark(tx, job, id, `time ${tx.revision}`);
          });
        },
      },
    },
  };
}

export function markedUpTo(storage: StorageView): MarkedUpTo | undefined {
  return read<MarkedUpTo>(storage, [UP_TO]);
}

export function putMarkedUpTo(tx: StorageTransaction, upTo: MarkedUpTo): void {
  tx.put(area, [UP_TO], encodeRecord(upTo));
}

/** The latest time by which a visit has removed a mark; 0 if none has since `forgetVisitTime`. */
export function visitTimeMs(storage: StorageView): number {
  return read<{ readonly atMs: number }>(storage, [VISITED])?.atMs ?? 0;
}

/** Call this in the transaction that begins to mark every namespace. */
export function forgetVisitTime(tx: StorageTransaction): void {
  tx.delete(area, [VISITED]);
}

/** @param mark differs from every mark that an earlier cause has left. */
export function putMark(tx: StorageTransaction, job: string, id: string, mark: string): void {
  tx.put(area, [MARK, job, id], encodeRecord({ mark }));
}

/** A page of the namespaces that are due for a job. */
export async function marksOf(
  view: StorageView,
  job: string,
  after: string | undefined,
  limit: number,
): Promise<readonly Pick<SettledVisit, 'id' | 'mark'>[]> {
  const found: Pick<SettledVisit, 'id' | 'mark'>[] = [];
  const last = after === undefined ? undefined : [MARK, job, after];
  for await (const { path, value } of view.walk(area, [MARK, job], last)) {
    const { mark } = decodeRecord<{ readonly mark: string }>(value);
    if (found.push({ id: path[2] ?? '', mark }) === limit) break;
  }
  return found;
}

export function totalsOf(storage: StorageView, job: string): Counts {
  return read<Counts>(storage, [TOTALS, job]) ?? {};
}

/**
 * Stores the results of visits, and removes the marks that they have dealt with. It writes only what has changed.
 * @param atMs the latest time that the visits have used.
 */
export function settleVisits(
  tx: StorageTransaction,
  job: string,
  visits: readonly SettledVisit[],
  atMs: number,
): void {
  const before = totalsOf(tx, job);
  let totals = before;
  for (const { id, mark, isDue, dueAtMs, counts } of visits) {
    const [markPath, path] = [
      [MARK, job, id],
      [RESULT, job, id],
    ];
    const stored = read<Result>(tx, path) ?? {};
    const result = { counts, dueAtMs };
    if (JSON.stringify(stored) !== JSON.stringify(result)) {
      totals = addCounts(addCounts(totals, stored.counts, -1), counts);
      putResult(tx, path, result);
    }
    if (isDue !== true && read<{ readonly mark: string }>(tx, markPath)?.mark === mark)
      tx.delete(area, markPath);
  }
  if (visits.some(({ isDue }) => isDue !== true) && atMs > visitTimeMs(tx) + VISITED_EVERY_MS)
    tx.put(area, [VISITED], encodeRecord({ atMs }));
  if (totals !== before) tx.put(area, [TOTALS, job], encodeRecord(totals));
}

export function addCounts(totals: Counts, counts: Counts = {}, factor: 1 | -1 = 1): Counts {
  const sums = { ...totals };
  for (const [name, count] of Object.entries(counts)) {
    sums[name] = (sums[name] ?? 0) + factor * count;
    if (sums[name] === 0) delete sums[name];
  }
  return sums;
}

function putResult(tx: StorageTransaction, path: readonly string[], result: Result): void {
  const { counts, dueAtMs } = result;
  if (dueAtMs !== undefined) tx.put(area, path, encodeRecord(result), { expiresAtMs: dueAtMs });
  else if (counts === undefined) tx.delete(area, path);
  else tx.put(area, path, encodeRecord(result));
}

function read<T>(storage: StorageView, path: readonly string[]): T | undefined {
  const bytes = storage.get(area, path);
  return bytes === undefined ? undefined : decodeRecord<T>(bytes);
}
