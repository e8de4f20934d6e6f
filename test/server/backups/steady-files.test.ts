import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { DirectoryStorage } from '../../../src/server/backups/storage/directory-storage.ts';
import { run } from '../../cli/fake-io.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const MIB = 1024 * 1024;
const snapshot = Array.from({ length: 40 }, () => new Uint8Array(MIB));

async function* chunks() {
  yield* snapshot;
}

// If the file was only synced at its end, that blocked the log of a node on the same disk until the others
// had elected another leader.
it.each([
  [
    'a backup',
    (folder: string) =>
      new DirectoryStorage(folder).write('one', chunks(), new AbortController().signal),
  ],
  [
    'a snapshot that an operator saves',
    (folder: string) =>
      run(['operator', 'snapshot', 'save', join(folder, 'one')], {}, { snapshot }),
  ],
])('%s goes to the disk while it is written', async (_, write) => {
  const folder = temporaryFolder();
  const probe = await open(join(folder, 'probe'), 'w');
  const syncs = vi.spyOn(Object.getPrototypeOf(probe), 'datasync');
  await probe.close();
  try {
    await write(folder);
    expect(syncs).toHaveBeenCalledTimes(5);
  } finally {
    syncs.mockRestore();
  }
});
