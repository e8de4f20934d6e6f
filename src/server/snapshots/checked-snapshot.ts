import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { verifySnapshotFile } from './snapshot-file.ts';

/**
 * Passes a snapshot file on, and ends without an error only if it was complete.
 * @throws StrongroomError `store.snapshot-invalid`, `store.too-new`, and the errors of `file`
 */
export async function* checkedSnapshot(
  file: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const looked = new PassThrough();
  const verdict = verifySnapshotFile(looked);
  // The promise is awaited below. This avoids an unhandled rejection until then.
  verdict.catch(() => undefined);
  try {
    for await (const chunk of file) {
      if (!looked.write(chunk)) await Promise.race([once(looked, 'drain'), verdict]);
      yield chunk;
    }
    looked.end();
    await verdict;
  } finally {
    looked.destroy();
  }
}
