import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { exactlyOnce, type OnceInput, type OnceOutput } from '../../checkers/exactly-once.ts';
import { Scribe, verdict } from './evidence.ts';

class Story extends Scribe<OnceInput, OnceOutput> {
  readonly made: string[] = [];

  /** An acknowledged attempt. The first attempt of a request makes its version. */
  sends(request: string, version = this.#versionOf(request), revision = 10 * version): this {
    return this.ok(
      0,
      'write',
      { kind: 'put', key: 'k', request },
      { kind: 'put', version, revision },
    );
  }

  /** An unanswered attempt, which may have made the version. */
  loses(request: string, isMade: boolean): this {
    if (isMade) this.#versionOf(request);
    return this.maybe(0, 'write', { kind: 'put', key: 'k', request });
  }

  reads(requests: readonly string[] = this.made, current = requests.length): this {
    const output = { kind: 'versions', requests: [...requests], current } as const;
    return this.ok(9, 'read', { kind: 'read', key: 'k' }, output);
  }

  #versionOf(request: string): number {
    if (!this.made.includes(request)) this.made.push(request);
    return this.made.indexOf(request) + 1;
  }
}

const story = () => new Story();
const judged = ({ entries }: Story) => verdict(exactlyOnce, entries);

describe('the checker of exactly-once writes', () => {
  test('accepts retries that get the first response, whether or not that one arrived', async () => {
    expect(await judged(story().sends('a').sends('a').loses('b', true).sends('b').reads())).toBe(
      'ok',
    );
    expect(await judged(story().loses('a', false).sends('b').reads())).toBe('ok');
  });

  test('rejects a request that was applied twice, by its responses and by its versions', async () => {
    expect(await judged(story().sends('a').sends('a', 2).reads(['a', 'a']))).toBe(
      'tried: k: a was answered differently when it was sent again (2)',
    );
    expect(await judged(story().loses('a', true).sends('a').reads(['a', 'a']))).toBe(
      'tried: k: a was made twice (3)',
    );
    expect(await judged(story().loses('a', true).loses('a', true).reads(['a', 'a']))).toContain(
      'made twice',
    );
  });

  test('rejects a retry that returns another revision', async () => {
    expect(await judged(story().sends('a', 1, 10).sends('a', 1, 11).reads(['a']))).toContain(
      'differently',
    );
  });

  test('rejects an acknowledged request that is missing, or has another version than it returned', async () => {
    expect(await judged(story().sends('a').reads([]))).toContain('acknowledged as version 1');
    expect(await judged(story().sends('a').loses('b', true).reads(['b', 'a']))).toContain(
      'acknowledged as version 1',
    );
  });

  test('rejects two requests that returned the same version', async () => {
    expect(await judged(story().sends('a').sends('b', 1).reads(['a', 'b']))).toContain(
      'two requests made version 1 (2)',
    );
  });

  test('rejects a version that nobody wrote, and metadata with another count', async () => {
    expect(await judged(story().sends('a').reads(['a', 'x']))).toContain(
      'nobody sent the request of version 2',
    );
    expect(await judged(story().sends('a').reads(['a'], 2))).toContain(
      'metadata reports 2 versions',
    );
  });

  test('proves nothing without the final read', async () => {
    expect(await judged(story().sends('a'))).toBe('undecided');
  });

  test('accepts every correct history, and rejects it with a version doubled, dropped or swapped', async () => {
    const steps = fc.array(
      fc.record({ request: fc.nat(7), isAnswered: fc.boolean(), isMade: fc.boolean() }),
      { minLength: 2, maxLength: 30 },
    );
    const play = (plan: readonly { request: number; isAnswered: boolean; isMade: boolean }[]) => {
      const shown = story().sends('first').sends('second');
      for (const { request, isAnswered, isMade } of plan)
        if (isAnswered) shown.sends(`r${request}`);
        else shown.loses(`r${request}`, isMade);
      return shown;
    };
    await fc.assert(
      fc.asyncProperty(steps, async (plan) => {
        const { made } = play(plan);
        expect(await judged(play(plan).reads())).toBe('ok');
        const [first = '', second = ''] = made;
        const corruptions = [[...made, first], made.slice(1), [second, first, ...made.slice(2)]];
        for (const bad of corruptions) expect(await judged(play(plan).reads(bad))).not.toBe('ok');
      }),
      { numRuns: 60 },
    );
  });
});
