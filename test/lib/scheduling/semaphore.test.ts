import { expect, test } from 'vitest';
import { deferred, Semaphore } from '../../../src/lib/index.ts';

const never = new AbortController().signal;

test('a semaphore admits its limit at once, and the others in order of arrival', async () => {
  const semaphore = new Semaphore(2, () => new Error('late'));
  const begun: number[] = [];
  const ends = [deferred<void>(), deferred<void>(), deferred<void>(), deferred<void>()];
  const all = ends.map(({ promise }, at) =>
    semaphore.use(never, () => {
      begun.push(at);
      return promise;
    }),
  );
  await Promise.resolve();
  expect(begun).toEqual([0, 1]);
  ends[1]?.reject(new Error('it failed'));
  await expect(all[1]).rejects.toThrow('it failed');
  expect(begun).toEqual([0, 1, 2]);
  for (const one of ends) one.resolve();
  await Promise.all([all[0], all[2], all[3]]);
  expect(begun).toEqual([0, 1, 2, 3]);
});

test('a caller that times out leaves the queue, and holds no slot', async () => {
  const semaphore = new Semaphore(1, () => new Error('late'));
  const first = deferred<void>();
  const working = semaphore.use(never, () => first.promise);
  const patience = new AbortController();
  const impatient = semaphore.use(patience.signal, () => Promise.resolve('never'));
  const last = semaphore.use(never, () => Promise.resolve('last'));
  patience.abort();
  await expect(impatient).rejects.toThrow('late');
  await expect(semaphore.use(patience.signal, () => Promise.resolve())).rejects.toThrow('late');
  first.resolve();
  await working;
  expect(await last).toBe('last');
  expect(await semaphore.use(patience.signal, () => Promise.resolve('free'))).toBe('free');
});

test('a caller is refused if too many wait already', async () => {
  const queue = { waitingMax: 1, full: () => new Error('full') };
  const semaphore = new Semaphore(1, undefined, queue);
  const first = deferred<void>();
  const working = semaphore.use(undefined, () => first.promise);
  const patience = new AbortController();
  const waiting = semaphore.use(patience.signal, () => Promise.resolve());
  await expect(semaphore.use(never, () => Promise.resolve())).rejects.toThrow('full');
  patience.abort(new Error('gone'));
  await expect(waiting).rejects.toThrow('gone');
  const next = semaphore.use(never, () => Promise.resolve('next'));
  first.resolve();
  await working;
  expect(await next).toBe('next');
});
