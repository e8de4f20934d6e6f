import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DirectoryStorage } from '../../../../src/server/backups/storage/directory-storage.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

it('a list of backups skips a file that is gone, but fails for one that cannot be examined', async () => {
  const folder = temporaryFolder();
  const list = () => new DirectoryStorage(folder).list('', new AbortController().signal);
  writeFileSync(join(folder, 'older'), 'a');
  symlinkSync('nothing', join(folder, 'gone'));
  expect(await list()).toEqual([{ name: 'older', bytes: 1 }]);
  // A link to itself fails for root too, which may read every file.
  symlinkSync('newer', join(folder, 'newer'));
  await expect(list()).rejects.toThrow('Cannot list the backups');
});
