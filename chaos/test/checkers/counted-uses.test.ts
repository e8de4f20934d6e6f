import { describe, expect, test } from 'vitest';
import {
  loginsCounted,
  openedOnce,
  type UsesInput,
  type UsesOutput,
} from '../../checkers/counted-uses.ts';
import { Scribe, verdict } from './evidence.ts';

/** Operations of several clients on one secret id. */
class Story extends Scribe<UsesInput, UsesOutput> {
  makes(uses: number): this {
    return this.ok(0, 'write', { kind: 'make', item: 'id', uses }, { kind: 'made' });
  }

  uses(kind: 'used' | 'refused', client = 1): this {
    return this.ok(client, 'write', { kind: 'use', item: 'id' }, { kind });
  }

  loses(): this {
    return this.maybe(2, 'write', { kind: 'use', item: 'id' });
  }

  ends(): this {
    return this.ok(0, 'write', { kind: 'end', item: 'id' }, { kind: 'ended' });
  }

  sees(uses: number): this {
    return this.ok(9, 'read', { kind: 'look', item: 'id' }, { kind: 'left', uses });
  }
}

const made = (uses: number) => new Story().makes(uses);
const judged = ({ entries }: Story) => verdict(loginsCounted, entries);

describe('the checker of limited uses', () => {
  test('accepts a refusal after the last use, and uses whose response was lost', async () => {
    expect(await judged(made(2).uses('used').uses('used').uses('refused').sees(0))).toBe('ok');
    expect(await judged(made(2).uses('used').loses().uses('refused').sees(0))).toBe('ok');
    expect(await judged(made(2).uses('used').loses().uses('used').sees(0))).toBe('ok');
    expect(await judged(made(3).uses('used').loses().sees(2))).toBe('ok');
    expect(await judged(made(3).uses('used').ends().uses('refused').sees(0))).toBe('ok');
  });

  test('rejects a use too many, and one after the end', async () => {
    expect(await judged(made(1).uses('used').uses('used'))).toBe(
      'tried: id has 1 uses and was used 2 times (3)',
    );
    expect(await judged(made(3).uses('used').ends().uses('used'))).toBe(
      'tried: id was used after it was revoked (3)',
    );
  });

  test('rejects lost uses, as shown by a refusal or by the remaining count', async () => {
    expect(await judged(made(2).uses('used').uses('refused'))).toBe(
      'tried: id was refused with uses left (3)',
    );
    expect(await judged(made(3).uses('used').sees(1))).toBe(
      'tried: id had 3 uses, was used 1 times and has 1 left (3)',
    );
    expect(await judged(made(3).uses('used').sees(3))).toContain('has 3 left');
  });

  test('rejects items that still exist long after their expiry', async () => {
    const story = made(1)
      .uses('used')
      .ok(9, 'read', { kind: 'outlive', item: 'tokens' }, { kind: 'left', uses: 2 });
    expect(await judged(story)).toContain('still exist long after their expiry');
  });

  test('proves nothing about items that were never used', async () => {
    expect(await verdict(openedOnce, made(1).entries)).toBe('undecided');
  });
});
