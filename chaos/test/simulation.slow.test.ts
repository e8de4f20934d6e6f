import { describe, expect, it } from 'vitest';
import { runAllSeeds } from './run-seeds.ts';

describe('whole clusters from one seed', () => {
  it('keep every guarantee of Raft under mixtures of faults, and converge afterwards', async () => {
    // The long tests run these seeds and hundreds more (`seeds.long.test.ts`).
    const { faults } = await runAllSeeds(10);
    expect(Math.min(faults['kill']?.times ?? 0, faults['partition']?.times ?? 0)).toBeGreaterThan(
      6,
    );
  }, 240_000);
});
