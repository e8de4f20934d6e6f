import { describe, expect, it } from 'vitest';
import { DEFAULT_TUNING } from '../../../../src/raft/index.ts';
import {
  BATCH_BYTES_MAX,
  batchesOf,
} from '../../../../src/server/backups/restore/restore-batches.ts';
import { encodeTransaction } from '../../../../src/store/index.ts';

const MIB = 1024 * 1024;

async function batched(sizes: readonly number[]) {
  async function* records() {
    for (const [at, size] of sizes.entries()) {
      yield { kind: 'put' as const, key: Uint8Array.of(2, at >> 8, at), value: Buffer.alloc(size) };
    }
  }
  const batches: (readonly { readonly value: Uint8Array }[])[] = [];
  for await (const writes of batchesOf(records())) {
    batches.push(writes);
    const { length } = encodeTransaction({ reads: [], writes });
    expect(length).toBeLessThanOrEqual(DEFAULT_TUNING.entryBytesMax);
  }
  return batches.map((batch) => batch.map(({ value }) => value.length));
}

describe('a restore uses transactions that fit into a log entry', () => {
  it('even if the largest secrets lie between small ones', async () => {
    const small = BATCH_BYTES_MAX - 100;
    const large = MIB + 16 * 1024;
    expect(await batched([small, large, 1, large, large, small])).toEqual([
      [small],
      [large],
      [1],
      [large],
      [large],
      [small],
    ]);
  });

  it('with as many records each as fit', async () => {
    const half = BATCH_BYTES_MAX / 2 - 35;
    expect(await batched([half, half, half])).toEqual([[half, half], [half]]);
    expect(await batched([half, half + 1])).toEqual([[half], [half + 1]]);
    expect(await batched([])).toEqual([]);
  });

  it('however small the records are', async () => {
    const batches = await batched(Array.from({ length: 40_000 }, () => 0));
    expect(batches.flat()).toHaveLength(40_000);
    expect(batches.length).toBeGreaterThan(2);
  });
});
