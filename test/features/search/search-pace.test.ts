import { expect, it, vi } from 'vitest';
import { kvEngine } from '../../../src/engines/index.ts';
import { SearchPace } from '../../../src/features/search/search-pace.ts';
import { quietLogger, quietMetrics } from '../../../src/telemetry/index.ts';
import { storageOf } from '../../../src/vault/storage/index.ts';
import { json, SteppedClock, startVault } from '../../harness/vault.ts';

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
  await pace.catchUpOnce(100);
  expect(await isIndexingAfterBurst()).toBe(false);
  await pace.catchUp(100);
  expect(await isIndexingAfterBurst()).toBe(true);
});
