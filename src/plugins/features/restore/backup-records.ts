import { concatBytes } from '../../../lib/index.ts';
import { clusterHold, DAMAGED, type RecordArea, unlessDamaged } from '../../../vault/index.ts';
import { isPostponed } from '../../../vault/records/index.ts';
import type { RestoreJob } from './restore-job.ts';

/** A page fits into one transaction. A larger record is a page by itself. */
const PAGE_RECORDS = 128;
const PAGE_BYTES = 256 * 1024;

export interface BackupRecord {
  readonly path: readonly string[];
  readonly value: Uint8Array;
  readonly deadline: { readonly expiresAtMs?: number };
}

interface Page {
  readonly records: readonly BackupRecord[];
  /** The number of records that cannot be decrypted. */
  readonly damaged: number;
  /** The paths of all records, also of those whose values are damaged. */
  readonly paths: readonly (readonly string[])[];
}

/** The backup's records below a folder, in pages. Their values are overwritten when the next page is read. */
export async function* pagesOf(
  { backup, source }: RestoreJob,
  area: RecordArea,
  folder: readonly string[] = [],
): AsyncGenerator<Page> {
  const barrier = backup.barrier.aside();
  const range = barrier.rangeBelow({ ...area, path: folder });
  const wasOnHold = clusterHold(source) !== undefined;
  for (let { start } = range; ; ) {
    const limits = { limit: PAGE_RECORDS, bytesMax: PAGE_BYTES, deadlines: true };
    const found = await backup.view.range({ start, end: range.end, ...limits });
    let bytes = 0;
    const entries = found.filter(({ key, value }, at) => {
      bytes += key.length + value.length;
      return at === 0 || bytes <= PAGE_BYTES;
    });
    const last = entries.at(-1);
    if (last === undefined) return;
    const paths: (readonly string[])[] = [];
    const records = entries.flatMap(({ key, value, expiresAtMs }) => {
      const record = unlessDamaged(() => {
        const location = barrier.openLocation(key);
        paths.push(location.path);
        const opened = barrier.openValue(location, value);
        const isDue = wasOnHold && isPostponed(source, area, location.path, opened);
        const dueAtMs = isDue ? 1 : expiresAtMs;
        const deadline = dueAtMs === undefined ? {} : { expiresAtMs: dueAtMs };
        return { path: location.path, value: opened, deadline };
      });
      return record === DAMAGED ? [] : [record];
    });
    try {
      yield { records, paths, damaged: entries.length - records.length };
    } finally {
      for (const { value } of records) value.fill(0);
    }
    start = concatBytes(last.key, Uint8Array.of(0));
  }
}

export function damageReport(path: string, damaged: number) {
  const detail = `records that cannot be decrypted in this backup: ${damaged}`;
  return damaged === 0 ? [] : [{ result: 'skipped', path, detail } as const];
}
