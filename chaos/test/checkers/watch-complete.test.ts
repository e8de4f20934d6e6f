import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  type ReportedChange,
  type WatchInput,
  type WatchOutput,
  watchComplete,
} from '../../checkers/watch-complete.ts';
import { Scribe, verdict } from './evidence.ts';

/** One writer (0) and several watchers (10 and up). Each watcher receives the changes after its position. */
class Story extends Scribe<WatchInput, WatchOutput> {
  readonly changes: ReportedChange[] = [];
  revision = 0;
  readonly positions = new Map<number, number>();

  puts(path: string): this {
    const change = this.#make(path);
    const { version, revision } = change;
    return this.ok(0, 'write', { kind: 'put', path }, { kind: 'changed', version, revision });
  }

  /** A change of unknown outcome that took effect. */
  makes(path: string): this {
    this.#make(path);
    return this.maybe(0, 'write', { kind: 'put', path });
  }

  lists(watcher: number): this {
    this.positions.set(watcher, this.revision);
    return this.ok(watcher, 'read', { kind: 'list' }, { kind: 'listed', revision: this.revision });
  }

  /** A batch with all changes since the last one. Tests can alter it. */
  hears(
    watcher: number,
    change: (events: readonly ReportedChange[]) => readonly ReportedChange[] = (all) => all,
  ): this {
    const after = this.positions.get(watcher) ?? 0;
    const events = change(this.changes.filter((one) => one.revision > after));
    this.positions.set(watcher, this.revision);
    const output = { kind: 'told', events, revision: this.revision } as const;
    return this.ok(watcher, 'told', { kind: 'watch', after }, output);
  }

  isCompacted(watcher: number, floor: number): this {
    const after = this.positions.get(watcher) ?? 0;
    return this.ok(watcher, 'told', { kind: 'watch', after }, { kind: 'compacted', floor });
  }

  #make(path: string): ReportedChange {
    const version = this.changes.filter((one) => one.path === path).length + 1;
    const change = { kind: 'put', path, version, revision: ++this.revision };
    this.changes.push(change);
    return change;
  }
}

const story = () => new Story();
const judged = ({ entries }: Story) => verdict(watchComplete, entries);

describe('the checker of watches', () => {
  test('accepts events in order, over several batches, with changes of unknown outcome', async () => {
    const shown = story().lists(10).puts('a').makes('b').hears(10).puts('a').hears(10);
    expect(await judged(shown)).toBe('ok');
  });

  test('rejects a skipped change, and names it and the following batch', async () => {
    const shown = story()
      .lists(10)
      .puts('a')
      .puts('b')
      .puts('c')
      .hears(10, ([a, , c]) => [a, c] as ReportedChange[]);
    expect(await judged(shown)).toBe(
      'tried: watcher 10 did not receive the put of b at revision 2 (2)',
    );
  });

  test('rejects a change of unknown outcome that only one of two watchers received', async () => {
    const shown = story()
      .lists(10)
      .lists(11)
      .makes('a')
      .hears(10)
      .hears(11, () => []);
    expect(await judged(shown)).toContain('watcher 11 did not receive the put of a');
  });

  test('rejects events that are repeated or out of order', async () => {
    const twice = story()
      .lists(10)
      .puts('a')
      .hears(10)
      .puts('b')
      .hears(10, (events) => [{ kind: 'put', path: 'a', version: 1, revision: 1 }, ...events]);
    expect(await judged(twice)).toContain('twice, or out of order');
    const reversed = story()
      .lists(10)
      .puts('a')
      .puts('b')
      .hears(10, (events) => [...events].reverse());
    expect(await judged(reversed)).toContain('twice, or out of order');
  });

  test('rejects an event without a change, and one that differs from its change', async () => {
    const invented = story()
      .lists(10)
      .puts('a')
      .hears(10, (events) => [...events, { kind: 'put', path: 'x', version: 1, revision: 2 }]);
    invented.revision = 2;
    expect(await judged(invented)).toContain('may resume at 1');
    const ghost = story().lists(10).puts('a');
    ghost.revision = 2;
    ghost.hears(10, (events) => [...events, { kind: 'put', path: 'x', version: 1, revision: 2 }]);
    expect(await judged(ghost)).toContain('revision 2 was reported, but never written');
    const changed = story()
      .lists(10)
      .puts('a')
      .hears(10, ([a]) => [{ ...(a as ReportedChange), version: 9 }]);
    expect(await judged(changed)).toContain('two watchers report revision 1 differently');
  });

  test('rejects one change of unknown outcome that is reported as two', async () => {
    const shown = story()
      .lists(10)
      .makes('a')
      .hears(10, ([a]) => [a as ReportedChange]);
    shown.revision = 2;
    shown.hears(10, () => [{ kind: 'put', path: 'a', version: 2, revision: 2 }]);
    expect(await judged(shown)).toContain('but never written');
  });

  test('rejects a watcher that receives nothing until the end', async () => {
    const shown = story().lists(10).puts('a').hears(10).puts('b');
    expect(await judged(shown)).toContain('received nothing after revision 1');
  });

  test('accepts a refusal for compacted revisions, and rejects one for retained revisions', async () => {
    const gap = story().lists(10).puts('a').hears(10).puts('b').isCompacted(10, 2).lists(10);
    expect(await judged(gap.puts('c').hears(10))).toBe('ok');
    const wrong = story().lists(10).puts('a').hears(10).isCompacted(10, 1);
    expect(await judged(wrong)).toContain('refused as compacted');
  });

  test('proves nothing if no watcher received an event', async () => {
    expect(await judged(story().puts('a'))).toBe('undecided');
  });

  test('accepts every correct stream, and rejects it when one event is dropped, doubled or moved', async () => {
    const steps = fc.array(fc.constantFrom('put', 'unknown', 'hear 10', 'hear 11'), {
      minLength: 1,
      maxLength: 30,
    });
    await fc.assert(
      fc.asyncProperty(steps, fc.nat(), async (plan, pick) => {
        const honest = play(plan).hears(10).hears(11);
        if (honest.changes.length === 0) return;
        expect(await judged(honest)).toBe('ok');
        const at = pick % 3;
        const corruptions = [
          (events: readonly ReportedChange[]) => events.filter((_, index) => index !== at),
          (events: readonly ReportedChange[]) =>
            events.flatMap((one, index) => (index === at ? [one, one] : [one])),
          (events: readonly ReportedChange[]) => [
            ...events.slice(at + 1),
            ...events.slice(0, at + 1),
          ],
        ];
        for (const corrupt of corruptions) {
          const bad = play(plan)
            .puts('a')
            .puts('b')
            .puts('c')
            .puts('d')
            .hears(10, corrupt)
            .hears(11);
          expect(await judged(bad)).not.toBe('ok');
        }
      }),
      { numRuns: 60 },
    );
  });
});

function play(plan: readonly string[]): Story {
  const shown = story().lists(10).lists(11);
  plan.forEach((what, at) => {
    const path = `p${at % 3}`;
    if (what === 'put') shown.puts(path);
    else if (what === 'unknown') shown.makes(path);
    else shown.hears(what === 'hear 10' ? 10 : 11);
  });
  // Watcher 10 is now up to date, so its next batch contains exactly the four changes that follow.
  return shown.hears(10);
}
