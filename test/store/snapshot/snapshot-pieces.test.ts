import { expect, it } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import { snapshotOf, snapshotParts } from '../../../src/store/snapshot/snapshot-pieces.ts';
import { commit, open, put, removeRange, tempDirectory } from '../harness.ts';

const RECORDS = 3_000;

async function all<T>(items: AsyncIterable<T>): Promise<readonly T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

async function* each<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* await Promise.resolve(items);
}

it('a snapshot is reassembled exactly from its pieces, and unchanged data gives the same pieces', async () => {
  await using directory = await tempDirectory();
  await using store = await open(directory.path);
  const random = new SeededRandom(1);
  const name = (at: number) => `secret ${String(at).padStart(6, '0')}`;
  const fill = (at: number, length: number) =>
    put(name(at), Buffer.from(random.bytes(length)).toString('base64'));
  const taken = async () => {
    await using source = await store.openSnapshot();
    const chunks = (await all(source.chunks())).map((chunk) => Buffer.from(chunk));
    const parts = await all(snapshotParts(each(chunks)));
    expect(Buffer.concat(await all(snapshotOf(each(parts)))).equals(Buffer.concat(chunks))).toBe(
      true,
    );
    const pieces = parts.flatMap((part) => (part.kind === 'pieces' ? part.pieces : []));
    return new Set(pieces.map((piece) => Buffer.from(piece).toString('latin1')));
  };
  await taken();
  for (let at = 0; at < RECORDS; at += 2) commit(store, { writes: [fill(at, 200)] });
  // Larger than a piece, and larger than a chunk.
  commit(store, { writes: [fill(1, 300_000), fill(3, 100_000)] });
  const before = await taken();
  expect(before.size).toBeGreaterThan(100);

  commit(store, {
    writes: [fill(500, 900), fill(1_001, 90), removeRange(name(2_000), name(2_010))],
  });
  const after = await taken();
  const fresh = [...after].filter((piece) => !before.has(piece));
  // The pieces around each change, and the last transactions that the store remembers.
  expect(fresh.length).toBeLessThan(12);
});
