import { systemKey } from '../../../barrier/index.ts';
import { SnapshotReader } from '../../../store/index.ts';
import { RESTORING_RECORD } from '../../cluster/records/system-records.ts';
import { invalid } from './snapshot-failure.ts';

const MARKER = { start: systemKey(RESTORING_RECORD), end: systemKey(`${RESTORING_RECORD}\0`) };
/** Limit on what is read ahead. Only a few small records of the cluster itself come before the marker. */
const AHEAD_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Refuses the chunks of a state in which a restore had begun and not ended. Such a state passes every checksum, but
 * lacks records. Each snapshot file passes here when it is written and when it is read, because earlier releases wrote
 * such files, and marked them as verified. Only the chunks decide, so it holds on any node, whatever its clock says.
 *
 * @param checkNext may refuse the state by the small records after the marker.
 * @returns all chunks, of which only the first few have been read.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export async function refuseHalfRestored(
  chunks: AsyncIterable<Uint8Array>,
  checkNext?: (reader: SnapshotReader) => Promise<void>,
): Promise<AsyncIterable<Uint8Array>> {
  const source = chunks[Symbol.asyncIterator]();
  const ahead: Uint8Array[] = [];
  async function* readAhead(): AsyncGenerator<Uint8Array> {
    for (let bytes = 0; bytes <= AHEAD_BYTES_MAX; ) {
      const next = await source.next();
      if (next.done === true) return;
      ahead.push(next.value);
      bytes += next.value.length;
      yield next.value;
    }
    throw invalid('its first records are too large');
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    try {
      yield* ahead.splice(0);
      yield* { [Symbol.asyncIterator]: () => source };
    } finally {
      await source.return?.();
    }
  }
  try {
    const reader = new SnapshotReader(readAhead());
    const marker = await reader.next(MARKER);
    if (marker !== undefined)
      throw invalid('it was taken during a restore, so it has only a part of the data');
    await checkNext?.(reader);
    return all();
  } catch (error) {
    await source.return?.();
    throw error;
  }
}
