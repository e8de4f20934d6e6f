import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  type TokenInput,
  type TokenOutput,
  tokenLifetimes,
} from '../../checkers/token-lifetimes.ts';
import { Scribe, verdict } from './evidence.ts';

const bounds = { staleness: 1_000, slack: 100 };

interface Wanted {
  readonly parent?: string;
  readonly ttlMs?: number;
  readonly uses?: number;
}

class Story extends Scribe<TokenInput, TokenOutput> {
  makes(token: string, { parent, ttlMs = 3_600_000, uses = 0 }: Wanted = {}): this {
    const input = { kind: 'create', token, parent, ttlMs, uses } as const;
    return this.ok(0, 'write', input, { kind: 'made' });
  }

  revokes(token: string): this {
    return this.ok(0, 'write', { kind: 'revoke', token }, { kind: 'revoked' });
  }

  mayRevoke(token: string): this {
    return this.maybe(0, 'write', { kind: 'revoke', token });
  }

  use(
    token: string,
    kind: 'used' | 'denied',
    wants: 'linearizable' | 'stale' = 'linearizable',
  ): this {
    return this.ok(1, 'read', { kind: 'use', token, node: 'n', wants }, { kind });
  }

  trespass(token: string, kind: 'trespassed' | 'denied'): this {
    return this.ok(1, 'read', { kind: 'trespass', token, node: 'n' }, { kind });
  }

  /** A call that was retried for this long until it was refused. */
  deniedAfter(ms: number, token: string): this {
    const input = { kind: 'use', token, node: 'n', wants: 'linearizable' } as const;
    const span = { calledAt: this.now + 1, returnedAt: this.now + ms };
    const output = { kind: 'denied' } as const;
    this.entries.push({ ...span, client: 1, effect: 'read', input, outcome: 'ok', output });
    return this.wait(ms + 5);
  }

  mayUse(token: string): this {
    return this.maybe(1, 'read', { kind: 'use', token, node: 'n', wants: 'linearizable' });
  }
}

const story = () => new Story();
const judged = ({ entries }: Story) => verdict(tokenLifetimes, entries, bounds);

describe('the checker of token lifetimes', () => {
  test('accepts a revoked token that a stale node still accepts for a while', async () => {
    const shown = story().makes('a').use('a', 'used').revokes('a').use('a', 'denied');
    expect(await judged(shown.use('a', 'used', 'stale'))).toBe('ok');
  });

  test('rejects a use after the acknowledged revocation, and names the three operations', async () => {
    const shown = story().makes('a').use('a', 'used').revokes('a').use('a', 'used');
    expect(await judged(shown)).toBe('tried: a was used at n after it was revoked (3)');
  });

  test("rejects access beyond the token's rights, and does not mistake that refusal for its end", async () => {
    const shown = story().makes('a').trespass('a', 'denied').use('a', 'used');
    expect(await judged(shown)).toBe('ok');
    expect(await judged(shown.trespass('a', 'trespassed'))).toBe(
      'tried: a was allowed at n to do what its policies forbid (2)',
    );
  });

  test('rejects a stale use beyond the staleness bound', async () => {
    const shown = story().makes('a').revokes('a').wait(1_100).use('a', 'used', 'stale');
    expect(await judged(shown)).toContain('after it was revoked');
    const within = story().makes('a').revokes('a').wait(900).use('a', 'used', 'stale');
    expect(await judged(within)).toBe('ok');
  });

  test('rejects a child or grandchild that outlives its parent', async () => {
    const family = () => story().makes('a').makes('b', { parent: 'a' }).makes('c', { parent: 'b' });
    expect(await judged(family().use('c', 'used').revokes('a').use('c', 'denied'))).toBe('ok');
    expect(await judged(family().revokes('a').use('c', 'used'))).toContain(
      'c was used at n after its ancestor a was revoked',
    );
    expect(await judged(family().revokes('c').use('b', 'denied').use('a', 'used'))).toContain(
      'b was refused at n before its end',
    );
  });

  test('rejects a token that is refused too early, unless a revocation of unknown outcome explains it', async () => {
    expect(await judged(story().makes('a').use('a', 'used').use('a', 'denied'))).toBe(
      'tried: a was refused at n before its end (2)',
    );
    expect(
      await judged(story().makes('a').use('a', 'used').mayRevoke('a').use('a', 'denied')),
    ).toBe('ok');
  });

  test('rejects a token that comes back after a quorum has refused it', async () => {
    const shown = story().makes('a').mayRevoke('a').use('a', 'denied').use('a', 'used');
    expect(await judged(shown)).toBe('tried: a was refused and then honoured (2)');
  });

  test('rejects a use after the expiry, and a refusal before it', async () => {
    const life = () => story().makes('a', { ttlMs: 2_000 }).use('a', 'used');
    expect(await judged(life().wait(2_500).use('a', 'used'))).toContain('after its time');
    expect(await judged(life().wait(1_000).use('a', 'denied'))).toContain('before its end');
    expect(await judged(life().wait(2_500).use('a', 'denied'))).toBe('ok');
  });

  test('rejects one use too many, and a refusal before all uses can have been taken', async () => {
    const life = () => story().makes('a', { uses: 2 }).use('a', 'used');
    expect(await judged(life().use('a', 'used').use('a', 'denied'))).toBe('ok');
    expect(await judged(life().use('a', 'used').use('a', 'used'))).toContain(
      'was used 3 times (4)',
    );
    expect(await judged(life().use('a', 'denied'))).toContain('before its end');
    expect(await judged(life().mayUse('a').use('a', 'denied'))).toBe('ok');
    // The earlier attempts of this call may have consumed the uses, so later calls may be refused, too.
    expect(await judged(life().deniedAfter(30, 'a').use('a', 'denied'))).toBe('ok');
    expect(await judged(life().deniedAfter(5, 'a').use('a', 'denied'))).toContain('before its end');
  });

  test('proves nothing when no token was used', async () => {
    expect(await judged(story().makes('a').revokes('a'))).toBe('undecided');
  });

  test('accepts every correct lifetime, and rejects it with one answer inverted', async () => {
    const steps = fc.array(
      fc.record({
        who: fc.nat(3),
        what: fc.constantFrom('use', 'use', 'child', 'revoke', 'unknown'),
      }),
      { minLength: 3, maxLength: 40 },
    );
    await fc.assert(
      fc.asyncProperty(steps, fc.nat(), async (plan, pick) => {
        const shown = story().makes('t').use('t', 'used');
        const dead = new Set<string>();
        const parents = new Map<string, string>();
        const isDead = (name: string | undefined): boolean =>
          name !== undefined && (dead.has(name) || isDead(parents.get(name)));
        plan.forEach(({ who, what }, at) => {
          const names = ['t', ...parents.keys()];
          const name = names[who % names.length] ?? 't';
          if (what === 'use') shown.use(name, isDead(name) ? 'denied' : 'used');
          else if (what === 'child' && !isDead(name)) {
            parents.set(`c${at}`, name);
            shown.makes(`c${at}`, { parent: name });
          } else if (what === 'revoke') {
            dead.add(name);
            shown.revokes(name);
          } else if (what === 'unknown' && at % 2 === 0) {
            dead.add(name);
            shown.mayRevoke(name);
          }
        });
        expect(await judged(shown)).toBe('ok');
        const isCertain = (name: string | undefined): boolean =>
          name === undefined ||
          (!shown.entries.some(
            ({ input, outcome }) =>
              input.kind === 'revoke' && input.token === name && outcome === 'maybe',
          ) &&
            isCertain(parents.get(name)));
        const uses = shown.entries.filter(
          ({ input }) => input.kind === 'use' && isCertain(input.token),
        );
        const victim = uses[pick % Math.max(1, uses.length)];
        if (victim === undefined) return;
        const kind = victim.output?.kind === 'used' ? 'denied' : 'used';
        const turned = shown.entries.map((one) =>
          one === victim ? { ...one, output: { kind } } : one,
        );
        // If the only use was refused, no token ever worked, and the result is "undecided".
        expect(await verdict(tokenLifetimes, turned as typeof shown.entries, bounds)).not.toBe(
          'ok',
        );
      }),
      { numRuns: 80 },
    );
  });
});
