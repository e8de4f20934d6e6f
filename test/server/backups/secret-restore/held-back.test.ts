import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { heldBack } from '../../../../src/server/backups/secret-restore/held-back.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

it('batches that do not fit into memory come back in order, and leave no file', async () => {
  const folder = temporaryFolder();
  vi.stubEnv('TMPDIR', folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  const batches = [1, 2, 3].map((byte) => [new Uint8Array(100).fill(byte), undefined]);
  const check = async () => expect(readdirSync(folder)).toHaveLength(1);
  expect(await Readable.from(heldBack(Readable.from(batches), check, 150)).toArray()).toEqual(
    batches,
  );
  expect(readdirSync(folder)).toEqual([]);
});
