import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type SetInput, type SetOutput, setElements } from '../../checkers/set-elements.ts';
import type { Entry } from '../../history/history.ts';
import { Scribe, verdict } from './evidence.ts';

const change = (kind: 'add' | 'remove', element: string): SetInput => ({
  kind,
  set: 's',
  element,
});
const read: SetInput = { kind: 'read', set: 's' };

/** A set as it would be in a cluster without faults. Each step has its own revision. */
class Story extends Scribe<SetInput, SetOutput> {
  revision = 0;
  readonly there = new Set<string>();
  /** Elements that may be removed at any time. */
  readonly doomed = new Set<string>();

  done(kind: 'add' | 'remove', element: string): this {
    this.there[kind === 'add' ? 'add' : 'delete'](element);
    const output = { kind: 'done', revision: ++this.revision } as const;
    return this.ok(0, 'write', change(kind, element), output);
  }

  unknown(kind: 'add' | 'remove', element: string): this {
    if (kind === 'remove') this.doomed.add(element);
    return this.maybe(0, 'write', change(kind, element));
  }

  sees(...elements: string[]): this {
    return this.ok(1, 'read', read, { kind: 'elements', elements, revision: this.revision });
  }
}

const story = () => new Story();
const judged = ({ entries }: Story) => verdict(setElements, entries);

describe('the checker of sets', () => {
  test('accepts a correct set, whichever way unknown outcomes went', async () => {
    expect(await judged(story().done('add', 'a').sees('a').done('remove', 'a').sees())).toBe('ok');
    expect(await judged(story().unknown('add', 'a').sees())).toBe('ok');
    expect(await judged(story().unknown('add', 'a').sees().sees('a').sees('a'))).toBe('ok');
    expect(
      await judged(story().done('add', 'a').unknown('remove', 'a').sees('a').sees().sees()),
    ).toBe('ok');
  });

  test('rejects an acknowledged element that a later read misses, and names both operations', async () => {
    const shown = await judged(story().done('add', 'b').sees('b').done('add', 'a').sees('b'));
    expect(shown).toBe('tried: s: a is lost (2)');
  });

  test('rejects an element of unknown outcome that was seen and is gone', async () => {
    expect(await judged(story().unknown('add', 'a').sees('a').sees())).toBe(
      'tried: s: a is lost (3)',
    );
  });

  test('rejects an element that is returned twice', async () => {
    expect(await judged(story().done('add', 'a').sees('a', 'a'))).toContain('twice (1)');
  });

  test('rejects an addition that finds its own element, because it was applied twice', async () => {
    const twice = story().ok(0, 'write', change('add', 'a'), { kind: 'there' });
    expect(await judged(twice)).toContain('was there before');
  });

  test('rejects an element that comes back after its removal', async () => {
    const sure = story().done('add', 'a').done('remove', 'a').sees('a');
    expect(await judged(sure)).toBe('tried: s: a was removed and came back (3)');
    const unsure = story().done('add', 'a').unknown('remove', 'a').sees().sees('a');
    expect(await judged(unsure)).toBe('tried: s: a was gone and came back (4)');
  });

  test('rejects an element that nobody added, and one that is read before it was added', async () => {
    expect(await judged(story().sees('x'))).toContain('x was never added');
    expect(await judged(story().sees('a').done('add', 'a'))).toContain('before it was added');
  });

  test('rejects a read that lacks an addition included in its revision', async () => {
    const overlapping: Entry<SetInput, SetOutput>[] = [
      {
        client: 0,
        effect: 'write',
        input: change('add', 'a'),
        calledAt: 0,
        returnedAt: 50,
        outcome: 'ok',
        output: { kind: 'done', revision: 7 },
      },
      {
        client: 1,
        effect: 'read',
        input: read,
        calledAt: 10,
        returnedAt: 20,
        outcome: 'ok',
        output: { kind: 'elements', elements: [], revision: 7 },
      },
    ];
    expect(await verdict(setElements, overlapping)).toContain('a is lost');
    const [add, late] = overlapping;
    const before = { ...late, output: { kind: 'elements', elements: [], revision: 6 } };
    expect(await verdict(setElements, [add, before] as Entry[])).toBe('ok');
  });

  test('proves nothing without a read', async () => {
    expect(await judged(story().done('add', 'a'))).toBe('undecided');
    expect(await verdict(setElements, [])).toBe('undecided');
  });

  test('accepts every history of one set, and rejects it when a read loses or gains an element', async () => {
    const steps = fc.array(
      fc.record({ kind: fc.constantFrom('add', 'remove', 'read'), known: fc.boolean() }),
      { minLength: 3, maxLength: 40 },
    );
    await fc.assert(
      fc.asyncProperty(steps, fc.nat(), async (plan, pick) => {
        const shown = play(plan);
        if ((await judged(shown)) === 'undecided') return;
        expect(await judged(shown)).toBe('ok');
        const sure = [...shown.there].filter((one) => !shown.doomed.has(one));
        const last = sure[pick % Math.max(1, sure.length)];
        const without = [...shown.there].filter((one) => one !== last);
        const lossy = play(plan);
        lossy.sees(...lossy.there).sees(...without);
        expect(await judged(lossy)).toContain(last === undefined ? 'ok' : 'is lost');
        const haunted = play(plan);
        haunted.sees(...haunted.there, 'ghost');
        expect(await judged(haunted)).toContain('never added');
      }),
      { numRuns: 60 },
    );
  });
});

/** Every other operation of unknown outcome takes effect. */
function play(plan: readonly { readonly kind: string; readonly known: boolean }[]): Story {
  const shown = story();
  const removed = new Set<string>();
  plan.forEach(({ kind, known }, at) => {
    const victim = [...shown.there].find((one) => !removed.has(one) && !one.startsWith('maybe'));
    if (kind === 'read') shown.sees(...shown.there);
    else if (kind === 'add') {
      const element = known ? `e${at}` : `maybe${at}`;
      if (known) shown.done('add', element);
      else {
        shown.unknown('add', element);
        if (at % 2 === 0) shown.there.add(element);
      }
    } else if (victim !== undefined) {
      removed.add(victim);
      if (known) shown.done('remove', victim);
      else {
        shown.unknown('remove', victim);
        if (at % 2 === 0) shown.there.delete(victim);
      }
    }
  });
  return shown;
}
