import { describe, expect, test } from 'vitest';
import type { SecretInput, SecretOutput } from '../../checkers/linearizability/secret-model.ts';
import { linearizable } from '../../checkers/linearizable.ts';
import { sessionGuarantees } from '../../checkers/session-guarantees.ts';
import type { Entry } from '../../history/history.ts';
import { judge, Scribe, verdict } from './evidence.ts';

type SecretEntry = Entry<SecretInput, SecretOutput>;

const put = (key: string, at: readonly [number, number], revision: number): SecretEntry => ({
  client: at[0],
  effect: 'write',
  input: { kind: 'put', key, value: `${key} ${at.join(' ')}` },
  calledAt: at[0],
  returnedAt: at[1],
  outcome: 'ok',
  output: { kind: 'put', version: 1, revision },
});
const got = (put: SecretEntry, at: readonly [number, number], revision: number): SecretEntry => ({
  ...put,
  effect: 'read',
  client: at[0],
  calledAt: at[0],
  returnedAt: at[1],
  input: { kind: 'get', key: put.input.key },
  output: {
    kind: 'got',
    value: put.input.kind === 'put' ? put.input.value : '',
    version: 1,
    revision,
  },
});
const verdictOn = (...entries: readonly SecretEntry[]) => verdict(linearizable, entries);

describe('revisions of several secrets', () => {
  test('share one counter, so a later write of another secret has a higher revision', async () => {
    expect(await verdictOn(put('a', [0, 5], 10), put('b', [10, 15], 9))).toBe(
      'a write of b was answered with revision 9, and before it began a write of a had been answered with 10 (2)',
    );
    expect(await verdictOn(put('a', [0, 5], 10), put('b', [10, 15], 11))).toBe('ok');
  });

  test('identify the impossible answer', async () => {
    const found = await judge(linearizable, [put('b', [10, 15], 9), put('a', [0, 5], 10)]);
    expect(found).toMatchObject({ kind: 'violation', impossible: 1 });
    expect(found).toHaveProperty('history.1.input.key', 'b');
  });

  test('may come in either order if operations overlap, but never twice', async () => {
    expect(await verdictOn(put('a', [0, 12], 10), put('b', [10, 15], 9))).toBe('ok');
    expect(await verdictOn(put('a', [0, 12], 10), put('b', [10, 15], 10))).toBe(
      'writes of a and of b were both answered with revision 10 (2)',
    );
  });

  test('also increase across reads, which create none themselves', async () => {
    const [a, b] = [put('a', [0, 5], 10), put('b', [10, 15], 12)];
    expect(await verdictOn(a, b, got(a, [20, 25], 12), got(b, [30, 35], 12))).toBe('ok');
    expect(await verdictOn(a, b, got(a, [20, 25], 11))).toBe(
      'a read of a was answered with revision 11, and before it began a write of b had been answered with 12 (2)',
    );
  });

  test('are unknown for a write without a response', async () => {
    const { output: _, ...unanswered } = put('b', [6, 8], 0);
    const lost: SecretEntry = { ...unanswered, outcome: 'maybe', error: 'client.unreachable' };
    expect(await verdictOn(put('a', [0, 5], 10), lost, put('c', [10, 15], 11))).toBe('ok');
  });

  test('are compared between the sessions of all clients', async () => {
    const shown = new Scribe();
    shown.ok(0, 'write', { kind: 'write', key: 'a' }, { version: 1, revision: 10 });
    shown.ok(1, 'write', { kind: 'write', key: 'b' }, { version: 1, revision: 9 });
    const wants = { kind: 'session' };
    shown.ok(2, 'read', { kind: 'read', key: 'c', wants }, { version: 0, revision: 0 });
    expect(await verdict(sessionGuarantees, shown.entries)).toMatch(/^tried: a write of b/);
  });
});
