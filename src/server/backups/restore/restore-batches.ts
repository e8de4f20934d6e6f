import type { Write } from '../../../store/index.ts';

export type Put = Extract<Write, { kind: 'put' }>;
export type KeyWrite = Extract<Write, { kind: 'put' | 'delete' }>;

/** Size limit of a batch. It is far below that of an entry, because a restore must not delay other writes. */
export const BATCH_BYTES_MAX = 512 * 1024;
/** The most that a write takes in addition to its key and value. It also limits the number of very small records. */
const WRITE_OVERHEAD_BYTES = 32;

/**
 * Splits restored records into transactions. Their records together are no larger than a batch, and a larger record is
 * alone. A secret near the largest size fits into an entry by itself, but perhaps not next to others.
 */
export async function* batchesOf<One extends KeyWrite>(
  records: AsyncIterable<One>,
): AsyncGenerator<readonly One[]> {
  let batch: One[] = [];
  let bytes = 0;
  for await (const record of records) {
    const more =
      record.key.length + (record.kind === 'put' ? record.value.length : 0) + WRITE_OVERHEAD_BYTES;
    if (batch.length > 0 && bytes + more > BATCH_BYTES_MAX) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(record);
    bytes += more;
  }
  if (batch.length > 0) yield batch;
}
