import { expect, it } from 'vitest';
import { deferred, SharedLimit } from '../../../src/lib/index.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

function hangingServers() {
  const clock = new SteppedClock();
  const limit = new SharedLimit(clock, () => new Error('full'));
  const open = deferred<void>();
  const started: string[] = [];
  const send = (server: string, count: number, stop?: AbortController) =>
    Array.from({ length: count }, () =>
      limit
        .run(
          server,
          () => {
            started.push(server);
            return open.promise;
          },
          stop,
        )
        .then(
          () => 'ok',
          (error: Error) => error.message,
        ),
    );
  return { clock, send, started, respond: () => open.resolve() };
}

it('a server gets 128 checks at once, and 512 more wait for it without delaying another server', async () => {
  const { send, started, respond } = hangingServers();
  const rush = send('a', 640);
  expect(await send('a', 1)[0]).toBe('full');
  const [other] = send('b', 1);
  expect(started).toEqual([...Array(128).fill('a'), 'b']);
  respond();
  expect(new Set(await Promise.all([...rush, other]))).toEqual(new Set(['ok']));
});

it('all servers together hold at most 2,048 requests, and a cancelled one frees its place', async () => {
  const { send, started, respond } = hangingServers();
  const held = ['a', 'b', 'c', 'd'].flatMap((server) => send(server, 511));
  const stop = new AbortController();
  const cancelled = send('e', 4, stop);
  expect(started).toHaveLength(512);
  expect(await send('f', 1)[0]).toBe('full');
  stop.abort(new Error('gone'));
  expect(new Set(await Promise.all(cancelled))).toEqual(new Set(['gone']));
  const later = send('f', 4);
  respond();
  expect(new Set(await Promise.all([...held, ...later]))).toEqual(new Set(['ok']));
  expect(started).not.toContain('e');
});

it('a check waits five seconds for its turn, and one that has begun goes on', async () => {
  const { clock, send, respond } = hangingServers();
  const [running, [waiting]] = [send('a', 128), send('a', 1)];
  clock.advance(5_000);
  expect(await waiting).toBe('full');
  respond();
  expect(new Set(await Promise.all(running))).toEqual(new Set(['ok']));
});
