import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { KubernetesApi, ObjectWatch } from '../../../src/delivery/kubernetes/index.ts';
import { SeededRandom, type StrongroomError, sleep, systemClock } from '../../../src/lib/index.ts';
import { type ApiServer, startApiServer } from '../../harness/kubernetes/api-server.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';

const SECRETS = '/api/v1/namespaces/shop/secrets';
let cluster: ApiServer;
let api: KubernetesApi;
let end: AbortController;
let shown: string[];
let failures: StrongroomError[];

beforeEach(async () => {
  cluster = await startApiServer();
  api = new KubernetesApi({ host: cluster.host, ca: cluster.ca, token: () => cluster.token });
  end = new AbortController();
  shown = [];
  failures = [];
});
afterEach(async () => {
  end.abort();
  api[Symbol.dispose]();
  await cluster[Symbol.asyncDispose]();
});

function start(labelSelector = 'ours=yes') {
  // Pauses of some seconds are much shorter here.
  const clock = {
    ...systemClock,
    after: (ms: number, done: () => void) => systemClock.after(ms > 60_000 ? ms : ms / 50, done),
  };
  const onFailure = (failure: StrongroomError) => failures.push(failure);
  const watch = new ObjectWatch(
    { path: '/api/v1/secrets', labelSelector },
    { api, clock, random: new SeededRandom(1), onFailure },
    ({ metadata: { name } }, isGone) => shown.push(isGone ? `${name} gone` : name),
  );
  void watch.run(end.signal);
  return watch;
}
const put = (name: string, value: string, ours = 'yes') =>
  cluster.put(`${SECRETS}/${name}`, { metadata: { labels: { ours } }, data: { value } });

it('an object watch reports existing objects and each change, and nothing twice', async () => {
  put('a', '1');
  put('other', '1', 'no');
  const watch = start();
  await expect.poll(() => shown).toEqual(['a']);
  put('b', '1');
  put('a', '2');
  put('a', '2');
  cluster.remove(`${SECRETS}/b`);
  await expect.poll(() => shown).toEqual(['a', 'b', 'a', 'b gone']);
  expect([...watch.objects.keys()]).toEqual(['shop/a']);
});

it('an object watch resumes after a lost connection, without a new list', async () => {
  put('a', '1');
  start();
  const asked = () => cluster.requests.filter((one) => one === 'GET /api/v1/secrets').length;
  await expect.poll(asked).toBe(2);
  cluster.interrupt();
  put('b', '1');
  await expect.poll(() => shown).toEqual(['a', 'b']);
  expect(asked()).toBe(3);
});

it('an object watch lists again if the server has forgotten its position, and reports only the changes', async () => {
  put('a', '1');
  put('b', '1');
  start();
  await expect.poll(() => shown).toEqual(['a', 'b']);
  cluster.broken = 503;
  cluster.interrupt();
  await expect.poll(() => failures.length).toBeGreaterThan(0);
  cluster.remove(`${SECRETS}/a`);
  put('c', '1');
  cluster.forget();
  cluster.broken = undefined;
  await expect.poll(() => shown).toEqual(['a', 'b', 'a gone', 'c']);
});

it('an object watch neither warns nor pauses if the server ends its watches without any event', async () => {
  const clock = new SteppedClock();
  let watchedSeconds = 0;
  // Kubernetes promises no bookmarks ("Watch bookmarks" in its API concepts).
  const quiet: Pick<KubernetesApi, 'request' | 'stream'> = {
    request: async () => ({ metadata: { resourceVersion: '1' } }),
    async *stream(_, { query, signal }) {
      await sleep(clock, Number(query?.['timeoutSeconds']) * 1_000, signal);
      signal.throwIfAborted();
      watchedSeconds += Number(query?.['timeoutSeconds']);
      yield* [];
    },
  };
  const onFailure = (failure: StrongroomError) => failures.push(failure);
  const deps = { api: quiet, clock, random: new SeededRandom(1), onFailure };
  void new ObjectWatch({ path: SECRETS }, deps, () => {}).run(end.signal);
  for (let second = 0; second < 3_600; second++) {
    await setImmediate();
    clock.advance(1_000);
  }
  expect(failures).toEqual([]);
  expect(watchedSeconds).toBeGreaterThan(3_400);
});
