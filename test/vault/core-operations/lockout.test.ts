import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  countWrong,
  findGuessed,
  NAMES_A_ROW,
  ROWS,
} from '../../../src/vault/core-operations/lockout/guessed-names.ts';
import type { Operation } from '../../../src/vault/index.ts';
import type { MountRef } from '../../../src/vault/records/mount-record.ts';
import type { StorageTransaction } from '../../../src/vault/storage/storage.ts';
import { riddle } from '../../harness/riddle.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const ANSWER = 'a river of ink';
const QUARTER_MS = 15 * 60_000;
let v: VaultFixture;

/** The riddle method, with the same protection against guesses as passwords. */
function guarded() {
  const plugin = riddle();
  const guessedName: Operation['guessedName'] = ({ name }) => String(name);
  const operations = plugin.operations.map((one) =>
    one.run.kind === 'login' ? { ...one, guessedName, locksOut: 'by-default' as const } : one,
  );
  return { ...plugin, operations };
}

/** Each guess has an address of its own, so that no address is delayed. */
let address = 0;
const guess = async (ask: VaultFixture['call'], name: string, answer: string) => {
  const remoteAddress = `10.${++address >> 16}.${(address >> 8) & 255}.${address & 255}:1`;
  const asked = { token: undefined, remoteAddress };
  try {
    await ask('riddle.login', { mount: 'gate', name, answer }, asked);
    return 'let in';
  } catch (error) {
    return String(error).includes('too many logins failed') ? 'locked out' : 'wrong';
  }
};
const here = (name: string, answer = 'a stone') =>
  guess((...asked) => v.call(...asked), name, answer);
/** Guesses on a node that only knows the stored data, like the next leader. */
const byNext = (name: string, answer = 'a stone') => guess(v.callOther, name, answer);
const times = <T>(count: number, run: () => Promise<T>) =>
  Promise.all(Array.from({ length: count }, run));

beforeEach(async () => {
  v = await startVault({ plugins: [guarded()] });
  await v.call('namespace.enableAuth', { path: 'gate', type: 'riddle' });
  await v.call('riddle.set', { mount: 'gate', name: 'sphinx', answer: ANSWER, policies: [] });
});
afterEach(() => v[Symbol.asyncDispose]());

it('logins of one name that wait for an attempt get it in the order of their arrival', async () => {
  const order: number[] = [];
  const arrivals = Array.from({ length: 20 }, (_, at) => at);
  await Promise.all(arrivals.map((at) => here('sphinx', ANSWER).then(() => order.push(at))));
  // Five attempts run at once, and may overtake each other.
  for (const [position, arrival] of order.entries()) expect(arrival).toBeLessThan(position + 5);
});

describe('a name that was guessed wrongly too often', () => {
  it('stays locked for the rest of its time when another node leads', async () => {
    for (let failed = 0; failed < 5; failed++) expect(await here('sphinx')).toBe('wrong');
    v.clock.advance(QUARTER_MS - 60_000);
    expect(await byNext('sphinx', ANSWER)).toBe('locked out');
    v.clock.advance(60_000);
    expect(await byNext('sphinx', ANSWER)).toBe('let in');
  });

  it('gets no more attempts after a change of leaders, whether or not the name exists', async () => {
    for (const name of ['sphinx', 'nobody']) {
      for (let failed = 0; failed < 4; failed++) expect(await here(name)).toBe('wrong');
      expect(await byNext(name)).toBe('wrong');
      expect(await byNext(name)).toBe('locked out');
      expect(await here(name)).toBe('locked out');
    }
  });

  it('is not admitted by a node that began its check before another locked it', async () => {
    await here('sphinx');
    v.set.beforeCommit = async () => {
      for (let failed = 0; failed < 5; failed++) await byNext('sphinx');
    };
    expect(await here('sphinx', ANSWER)).toBe('locked out');
  });

  it('is one name in all spellings that may mean the same person', async () => {
    const spellings = ['Sphinx', 'sphinx ', ' SPHINX', 'ｓｐｈｉｎｘ', 'sph\u00adinx'];
    for (const name of spellings) expect(await here(name)).toBe('wrong');
    expect(await byNext('sphinx', ANSWER)).toBe('locked out');
  });

  it('is listed by every node, and unlocked on all', async () => {
    await times(5, () => here('sphinx'));
    const shown = { name: 'sphinx', method: 'gate', untilMs: v.clock.wallMs() + QUARTER_MS };
    expect(await v.callOther('cluster.lockedNames')).toMatchObject({ total: 1, names: [shown] });
    await v.callOther('cluster.unlockName', { method: 'gate', name: 'Sphinx' });
    expect(await here('sphinx', ANSWER)).toBe('let in');
    expect(await v.call('cluster.lockedNames')).toMatchObject({ total: 0 });
  });

  it('starts a new count after a successful login, which costs no extra write', async () => {
    for (let failed = 0; failed < 4; failed++) await here('sphinx');
    const before = v.proposals.length;
    expect(await byNext('sphinx', ANSWER)).toBe('let in');
    expect(v.proposals.length - before).toBe(1);
    for (let failed = 0; failed < 4; failed++) expect(await here('sphinx')).toBe('wrong');
    expect(await here('sphinx', ANSWER)).toBe('let in');
  });

  it('has one attempt left if the limit is lowered below its failures', async () => {
    for (let failed = 0; failed < 4; failed++) await here('sphinx');
    await v.call('namespace.tuneAuth', { path: 'gate', lockoutFailures: 2 });
    expect(await here('sphinx')).toBe('wrong');
    expect(await here('sphinx', ANSWER)).toBe('locked out');
  });
});

describe('a flood of wrong answers for made-up names', () => {
  it('writes nothing for one attempt each, and batches the writes after that', async () => {
    const names = Array.from({ length: 200 }, (_, at) => `name-${at}`);
    const before = v.proposals.length;
    await Promise.all(names.map((name) => here(name)));
    expect(v.proposals.length).toBe(before);
    // The first commit lasts until all attempts have begun, of which each turn lets in at least one.
    v.set.beforeCommit = async () => {
      for (const _ of names) await nextTurn();
    };
    await Promise.all(names.map((name) => here(name)));
    expect(v.proposals.length - before).toBeLessThan(20);
    const next = await Promise.all(names.map((name) => byNext(name)));
    expect(new Set(next)).toEqual(new Set(['wrong']));
  });

  /**
   * Counts wrong answers.
   * @returns whether their record still exists.
   */
  async function countSome(): Promise<() => boolean> {
    await times(5, () => here('nobody'));
    const [row] = v.proposals.at(-1)?.writes ?? [];
    if (row?.kind !== 'put') throw new Error('Nothing was counted');
    const isThere = () => {
      using view = v.store.view();
      return view.get(row.key) !== undefined;
    };
    expect(isThere()).toBe(true);
    return isThere;
  }

  it('is forgotten with its auth method', async () => {
    const isThere = await countSome();
    await v.call('namespace.disableAuth', { path: 'gate' });
    expect(isThere()).toBe(false);
  });

  it('leaves no record behind', async () => {
    const isThere = await countSome();
    v.clock.advance(QUARTER_MS);
    v.vault.start();
    for (let second = 0; second < 60 && isThere(); second++) {
      v.clock.advance(1000);
      // Lets started work finish.
      for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
    }
    expect(isThere()).toBe(false);
  });

  it('fills a table of bounded size, and evicts no locked name', () => {
    const records = new Map<string, Uint8Array>();
    const storage = {
      get: (_: unknown, [row = '']: readonly string[]) => records.get(row),
      put: (_: unknown, [row = '']: readonly string[], value: Uint8Array) =>
        void records.set(row, value),
    } as unknown as StorageTransaction;
    const mount = { uuid: new Uint8Array(16), area: () => ({}) } as unknown as MountRef;
    const rule = { failuresMax: 5, lockedMs: QUARTER_MS, forgottenMs: QUARTER_MS };
    const victim = { mount, name: 'sphinx' };
    countWrong(storage, victim, { rule, nowMs: 0, before: 4 });
    for (let at = 0; at < ROWS * (NAMES_A_ROW + 2); at++)
      countWrong(storage, { mount, name: `name-${at}` }, { rule, nowMs: 1, before: 1 });
    expect(records.size).toBe(ROWS);
    const names = [...records.values()].flatMap((row) => JSON.parse(Buffer.from(row).toString()));
    expect(names.length).toBeLessThanOrEqual(ROWS * NAMES_A_ROW);
    expect(findGuessed(storage, victim, 1)).toMatchObject({ isLocked: true });
  });
});
