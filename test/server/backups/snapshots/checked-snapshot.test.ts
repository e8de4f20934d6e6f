import { expect, it } from 'vitest';
import { checkedSnapshot } from '../../../../src/server/backups/snapshots/checked-snapshot.ts';
import { toFile } from '../../../../src/server/backups/snapshots/snapshot-file.ts';
import { snapshotHeader } from '../../../../src/server/backups/snapshots/snapshot-header.ts';
import { commit, open, put, tempDirectory } from '../../../store/harness.ts';

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

it('a copy of a snapshot is identical, and lacks its end if the snapshot is damaged', async () => {
  await using directory = await tempDirectory();
  await using store = await open(directory.path);
  // More than the check buffers before it waits for its consumer.
  for (const name of ['a', 'b', 'c']) commit(store, { writes: [put(name, name.repeat(400_000))] });
  await using source = await store.openSnapshot();
  const file = await bytesOf(toFile(snapshotHeader('c', 1, source.meta), source.chunks()));
  async function* parts(bytes: Buffer) {
    for (let at = 0; at < bytes.length; at += 100_000) yield bytes.subarray(at, at + 100_000);
  }
  expect((await bytesOf(checkedSnapshot(parts(file)))).equals(file)).toBe(true);
  for (const at of [file.length - 1, Math.floor(file.length / 2)]) {
    const damaged = Buffer.from(file);
    damaged[at] = (damaged[at] ?? 0) ^ 1;
    await expect(bytesOf(checkedSnapshot(parts(damaged)))).rejects.toMatchObject({
      code: 'store.snapshot-invalid',
    });
  }
  await expect(bytesOf(checkedSnapshot(parts(file.subarray(0, -1))))).rejects.toMatchObject({
    code: 'store.snapshot-invalid',
  });
});
