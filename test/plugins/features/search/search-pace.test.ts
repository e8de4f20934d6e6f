import { expect, it, vi } from 'vitest';
import { fromHex } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import { SearchPace } from '../../../../src/plugins/features/search/search-pace.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { storageOf } from '../../../../src/vault/storage/index.ts';
import { addTenant } from '../../../harness/tenants.ts';
import { json, SteppedClock, startVault } from '../../../harness/vault.ts';

it('many writes are indexed promptly after a search, but not after the regular inventory', async () => {
  await using v = await startVault();
  const clock = new SteppedClock();
  using pace = new SearchPace({
    backend: v.backend,
    storage: storageOf(v.backend),
    engines: [kvEngine()],
    clock,
    log: quietLogger,
    metrics: quietMetrics,
  });
  pace.start();
  const step = vi.spyOn(pace.names, 'step');
  const isIndexingAfterBurst = async () => {
    const put = (at: number) =>
      v.call('kv.put', { mount: 'secret', path: `db-${at}`, data: json({ a: 'b' }) });
    await Promise.all(Array.from({ length: 400 }, (_, at) => put(at)));
    step.mockClear();
    clock.advance(5_000);
    await new Promise(setImmediate);
    return step.mock.calls.length > 0;
  };
  await pace.catchUpOnce(ROOT_NAMESPACE, 100);
  expect(await isIndexingAfterBurst()).toBe(false);
  await pace.catchUp(ROOT_NAMESPACE, 100);
  expect(await isIndexingAfterBurst()).toBe(true);
});

it.each([
  [3, 'whole'],
  [1_200, 'building'],
])(
  'on a stalled machine, the first search among %i secrets leaves the index %s',
  async (count, state) => {
    await using v = await startVault();
    const put = (at: number) =>
      v.call('kv.put', { mount: 'secret', path: `db-${at}`, data: json({ a: 'b' }) });
    for (let done = 0; done < count; done += 100)
      await Promise.all(Array.from({ length: Math.min(100, count) }, (_, at) => put(done + at)));
    const clock = new SteppedClock();
    let nowMs = 0;
    vi.spyOn(clock, 'monotonicMs').mockImplementation(() => (nowMs += 1_000));
    using pace = new SearchPace({
      backend: v.backend,
      storage: storageOf(v.backend),
      engines: [kvEngine()],
      clock,
      log: quietLogger,
      metrics: quietMetrics,
    });
    await pace.catchUp(ROOT_NAMESPACE, 30);
    expect(pace.names.stateOf(ROOT_NAMESPACE)).toBe(state);
  },
);

it("a search finds a recent write without waiting until another tenant's names are read", async () => {
  await using v = await startVault();
  const tenant = fromHex(await addTenant(v, 'shop'));
  using pace = new SearchPace({
    backend: v.backend,
    storage: storageOf(v.backend),
    engines: [kvEngine()],
    clock: new SteppedClock(),
    log: quietLogger,
    metrics: quietMetrics,
  });
  await pace.catchUp(ROOT_NAMESPACE, 30);
  pace.names.need(tenant, 'inventory');
  await v.call('kv.put', { mount: 'secret', path: 'new', data: json({ a: 'b' }) });
  await pace.catchUp(ROOT_NAMESPACE, 30);
  expect(pace.names.stateOf(ROOT_NAMESPACE)).toBe('whole');
  expect(pace.names.hasRead(tenant)).toBe(false);
});
