import { getHeapStatistics } from 'node:v8';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { processorMs } from '../../harness/processor-ms.ts';
import { type Parser, parsers } from './parsers.ts';

/** For a longer search, raise STRONGROOM_TEST_FUZZ_RUNS and set STRONGROOM_PROPERTY_SEED=random. */
const RUNS = Number(process.env['STRONGROOM_TEST_FUZZ_RUNS'] ?? 300);
/** A cost that grows with the square of 256 KiB is far beyond these. */
const PROCESSOR_MS_MAX = 2_000;
const MEMORY_BYTES_MAX = 256 * 2 ** 20;

/** @throws an error that the parser doesn't declare. */
async function isAccepted({ parse, isDeclared }: Parser, bytes: Uint8Array): Promise<boolean> {
  try {
    await parse(Buffer.from(bytes));
    return true;
  } catch (error) {
    if (isDeclared(error)) return false;
    throw error;
  }
}

function memoryBytes(): number {
  const { used_heap_size, external_memory } = getHeapStatistics();
  return used_heap_size + external_memory;
}

describe.each(Object.entries(parsers))('the parser of %s', (_, parser) => {
  it('throws only its own error for altered input', async () => {
    let accepted = 0;
    const property = fc.asyncProperty(parser.small, async (bytes) => {
      if (await isAccepted(parser, bytes)) accepted++;
    });
    await fc.assert(property, { numRuns: RUNS });
    // Otherwise the samples would be invalid, and reach only the first check.
    expect(accepted).toBeGreaterThan(0);
  });

  it('needs little time and memory for inflated input', async () => {
    for (const bytes of fc.sample(parser.large, Math.ceil(RUNS / 60))) {
      const before = memoryBytes();
      const ms = await processorMs(() => isAccepted(parser, bytes));
      expect(ms).toBeLessThan(PROCESSOR_MS_MAX);
      expect(memoryBytes() - before).toBeLessThan(MEMORY_BYTES_MAX);
    }
  });
});
