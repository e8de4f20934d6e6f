import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { CancelSource, deferred, FairQueue, type Requester } from '../../../src/lib/index.ts';

/** A queue whose jobs run until the test ends them, the oldest first. */
function startQueue(runningMax: number, tenantRunningMax: number, waitingMax: number[] = []) {
  const full = () => new Error('full');
  const queue = new FairQueue({ runningMax, tenantRunningMax, waitingMax, full });
  const started: string[] = [];
  const refused: string[] = [];
  const running: (() => void)[] = [];
  return {
    queue,
    started,
    refused,
    /** @param names each is a tenant and the names within it, such as "a/address/user". */
    add: async (names: string, signal?: Requester['signal']) => {
      for (const name of names.split(' ')) {
        const [tenant = '', ...within] = name.split('/');
        const job = () => {
          const { promise, resolve } = deferred<void>();
          started.push(name);
          running.push(resolve);
          return promise;
        };
        queue.run({ tenant, within, signal }, job).catch(() => refused.push(name));
      }
      await nextTurn();
    },
    finishAll: async () => {
      for (let end = running.shift(); end !== undefined; end = running.shift()) {
        end();
        await nextTurn();
      }
      return started.join(' ');
    },
  };
}

it('tenants take turns, and a newcomer waits only for the job that is running', async () => {
  const { add, finishAll } = startQueue(1, 1);
  await add('a a a a b b c');
  expect(await finishAll()).toBe('a b c a b a a');
});

it('a tenant gets no more turns from more addresses and users, which take turns within it', async () => {
  const { add, finishAll } = startQueue(1, 1);
  await add('a/1/x a/1/x a/1/y a/2/x b/1/x b/1/x');
  expect(await finishAll()).toBe('a/1/x b/1/x a/2/x b/1/x a/1/y a/1/x');
});

it('one tenant leaves a slot free for the others', async () => {
  const { add, started, finishAll } = startQueue(3, 2);
  await add('a a a a');
  expect(started).toEqual(['a', 'a']);
  await add('b c');
  expect(started).toEqual(['a', 'a', 'b']);
  expect(await finishAll()).toBe('a a b c a a');
});

it('a full share refuses only its own jobs, at each level', async () => {
  const { add, refused } = startQueue(1, 1, [4, 3, 2]);
  await add('busy a/1/x a/1/x a/1/x a/1/y a/1/z a/2/x a/3/x b/1/x');
  expect(refused).toEqual(['a/1/x', 'a/1/z', 'a/3/x']);
});

it('a cancelled job gives up its place at once, and never starts', async () => {
  const { add, refused, finishAll } = startQueue(1, 1, [1]);
  const leaving = new CancelSource();
  await add('a a/left', leaving);
  leaving.abort(new Error('left'));
  await add('b', leaving);
  await add('a/next');
  expect(refused).toEqual(['a/left', 'b']);
  expect(await finishAll()).toBe('a a/next');
});

it('a job that fails frees its slot', async () => {
  const { queue } = startQueue(1, 1);
  const failing = queue.run({}, () => Promise.reject(new Error('broken')));
  const next = queue.run({}, async () => 'done');
  await expect(failing).rejects.toThrow('broken');
  expect(await next).toBe('done');
});
