import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';

const MEMORY_BYTES_MAX = 64 * 1024 * 1024;

/**
 * Reads all batches, and yields them only after `check` has succeeded. Batches that do not fit into memory wait in a
 * private temporary folder, so they must be ciphertext.
 */
export async function* heldBack<Batch>(
  batches: AsyncIterable<Batch>,
  check: () => Promise<void>,
  memoryBytesMax = MEMORY_BYTES_MAX,
): AsyncGenerator<Batch> {
  const held: (Buffer | string)[] = [];
  let bytes = 0;
  let folder: string | undefined;
  try {
    for await (const batch of batches) {
      const encoded = serialize(batch);
      bytes += encoded.length;
      if (bytes > memoryBytesMax) folder ??= await mkdtemp(join(tmpdir(), 'strongroom-restore-'));
      const file = folder && join(folder, String(held.length));
      if (file !== undefined) await writeFile(file, encoded);
      held.push(file ?? encoded);
    }
    await check();
    for (const one of held)
      yield deserialize(typeof one === 'string' ? await readFile(one) : one) as Batch;
  } finally {
    if (folder !== undefined) await rm(folder, { recursive: true, force: true });
  }
}
