import { crc32 } from 'node:zlib';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { describeSnapshot } from '../../../../src/server/backups/snapshots/describe-snapshot.ts';
import { toFile } from '../../../../src/server/backups/snapshots/snapshot-file.ts';
import { snapshotHeader } from '../../../../src/server/backups/snapshots/snapshot-header.ts';
import { commit, open, put, tempDirectory } from '../../../store/harness.ts';

async function* parts(bytes: Uint8Array) {
  yield await Promise.resolve(bytes);
}

it('a snapshot of a newer release is distinguished from a damaged one, whichever format has changed', async () => {
  await using directory = await tempDirectory();
  await using store = await open(directory.path);
  commit(store, { writes: [put('a', 'one')] });
  const saved: Uint8Array[] = [];
  await using snapshot = await store.openSnapshot();
  const header = snapshotHeader('c', systemClock.wallMs(), snapshot.meta);
  for await (const part of toFile(
    { ...header, addedLater: true } as typeof header,
    snapshot.chunks(),
  )) {
    saved.push(part);
  }
  // Additional fields of a later release aren't a reason to refuse a snapshot.
  expect((await describeSnapshot(parts(Buffer.concat(saved)))).header.clusterId).toBe('c');

  const outer = Buffer.concat([Buffer.from('strongroom snapshot 12\n'), ...saved.slice(1)]);
  await expect(describeSnapshot(parts(outer))).rejects.toMatchObject({
    code: 'store.too-new',
    message: expect.stringContaining('its format is 12, and this release reads 1'),
  });

  // Length, kind, number and checksum, followed by the store's own format.
  const first = Buffer.from(saved[2] ?? []);
  first[13] = 200;
  first.writeUInt32BE(crc32(first.subarray(13), crc32(first.subarray(4, 9))), 9);
  const inner = Buffer.concat([...saved.slice(0, 2), first, ...saved.slice(3)]);
  await expect(describeSnapshot(parts(inner))).rejects.toMatchObject({ code: 'store.too-new' });
});
