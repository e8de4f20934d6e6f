import { describe, expect, test } from 'vitest';
import { deferred, KeyedMutex } from '../../../src/lib/index.ts';

describe('a mutex by keys', () => {
  test('admits one task per key at a time in order of arrival, and blocks no other key', async () => {
    const mutex = new KeyedMutex();
    const shown: string[] = [];
    const first = deferred<void>();
    const enter = (key: string, name: string, until?: Promise<void>) =>
      mutex.run(key, async () => {
        shown.push(`${name} in`);
        await until;
        shown.push(`${name} out`);
      });
    const all = [enter('a', '1', first.promise), enter('a', '2'), enter('a', '3')];
    await enter('b', 'other');
    expect(shown).toEqual(['1 in', 'other in', 'other out']);
    first.resolve();
    await all[0];
    all.push(enter('a', '4'));
    await Promise.all(all);
    expect(shown.slice(3).filter((one) => one.endsWith('in'))).toEqual(['2 in', '3 in', '4 in']);
    expect(shown.slice(3)).toEqual(['1 out', ...[2, 3, 4].flatMap((n) => [`${n} in`, `${n} out`])]);
  });

  test('is released after a failed task, for waiting and new callers', async () => {
    const mutex = new KeyedMutex();
    const failing = mutex.run('a', () => Promise.reject(new Error('It failed')));
    const waiting = mutex.run('a', () => Promise.resolve('done'));
    await expect(failing).rejects.toThrow('It failed');
    expect(await waiting).toBe('done');
    expect(mutex.acquire('a'), 'nobody holds it').toBeUndefined();
    const turn = mutex.acquire('a');
    mutex.release('a');
    await turn;
    mutex.release('a');
    expect(mutex.acquire('a')).toBeUndefined();
  });
});
