import { describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import { checkSecrets } from '../../checkers/linearizability/check-secrets.ts';
import { checkLinearizability } from '../../checkers/linearizability/checker.ts';
import { secretModel } from '../../checkers/linearizability/secret-model.ts';
import { altered, madeHistory } from './made-history.ts';

const plainly = (history: Parameters<typeof checkSecrets>[0]) =>
  checkLinearizability(secretModel, history).kind;

describe('the check of secrets', () => {
  test('agrees with the plain search on thousands of small histories', () => {
    const counts = { linearizable: 0, violation: 0, undecided: 0 };
    for (let seed = 0; seed < 6_000; seed++) {
      const random = new SeededRandom(seed);
      const options = {
        operations: 4 + random.below(8),
        clients: 1 + random.below(4),
        unanswered: 20 + random.below(60),
        longestMs: 10,
      };
      const right = madeHistory(options, random);
      expect(checkSecrets(right).kind, `seed ${seed}`).toBe('linearizable');
      const history = altered(right, random);
      const verdict = plainly(history);
      expect(checkSecrets(history).kind, `seed ${seed}`).toBe(verdict);
      counts[verdict]++;
    }
    // The comparison is only meaningful if both results occur often.
    expect(counts.linearizable).toBeGreaterThan(1_000);
    expect(counts.violation).toBeGreaterThan(1_000);
    expect(counts.undecided).toBe(0);
  });

  test('decides histories with 38 to 88 unanswered writes in few steps', () => {
    const counts: number[] = [];
    for (let seed = 0; counts.length < 30; seed++) {
      const random = new SeededRandom(seed);
      const unanswered = 6 + (seed % 9);
      const options = { operations: 1_200, clients: 6, unanswered, longestMs: 20 };
      const history = madeHistory(options, random);
      const count = history.filter((step) => step.output === undefined).length;
      if (count < 38 || count > 88) continue;
      counts.push(count);
      // About 50 steps for each operation. The plain search takes millions.
      expect(checkSecrets(history, 60_000).kind, `seed ${seed}`).toBe('linearizable');
    }
    expect(Math.min(...counts)).toBeLessThan(45);
    expect(Math.max(...counts)).toBeGreaterThan(80);
  });
});
