import { describe, expect, it } from 'vitest';
import { MemoryBackend } from '../../../../bench/load/memory-backend.ts';
import {
  addNamespaceKey,
  createBarrier,
  loadSodium,
  newKeyring,
} from '../../../../src/barrier/index.ts';
import { deferred, SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import {
  createVault,
  noFeatures,
  ROOT_NAMESPACE,
  type VaultRequest,
} from '../../../../src/vault/index.ts';
import { ResponseBudget } from '../../../../src/vault/request/backpressure/response-budget.ts';
import { json } from '../../../harness/vault.ts';

const MIB = 1024 * 1024;

describe('answers that cannot go out yet', () => {
  it('are limited by their bytes, and further reads wait until there is capacity', async () => {
    await loadSodium();
    const random = new SystemRandom();
    using empty = newKeyring(random);
    using keyring = addNamespaceKey(empty, ROOT_NAMESPACE, random);
    using barrier = createBarrier({ keyring, random });
    let disk = Promise.resolve();
    let records = 0;
    const none = () => Promise.reject(new Error('This test asks for no such thing'));
    const vault = createVault({
      backend: new MemoryBackend(barrier),
      seal: new Proxy({} as never, { get: () => none }),
      cluster: new Proxy({} as never, { get: () => none }),
      recovery: new Proxy({} as never, { get: () => none }),
      audit: { list: none, hash: none, heads: none, search: none, hashOf: () => 'hashed' },
      sinks: [
        {
          name: 'slow',
          kind: 'memory',
          target: 'memory',
          append() {
            records++;
            return disk;
          },
          head: () => ({ sequence: 0, hash: new Uint8Array(32) }),
          close: () => Promise.resolve(),
        },
      ],
      engines: [kvEngine()],
      features: noFeatures,
      clock: systemClock,
      random,
      log: quietLogger,
      metrics: quietMetrics,
    });
    const { rootToken } = await vault.bootstrap();
    const ask = (operation: string, payload: VaultRequest['payload']) =>
      vault.handle({
        operation,
        payload: { mount: 'secret', path: 'large', ...payload },
        namespace: '',
        token: rootToken,
        requestId: undefined,
        consistency: undefined,
        correlationId: 'test',
        remoteAddress: '192.0.2.1',
        signal: new AbortController().signal,
      });
    await ask('kv.put', { data: json({ value: 'x'.repeat(MIB - 100) }) });

    const { promise, resolve } = deferred<void>();
    disk = promise;
    records = 0;
    const reads = Array.from({ length: 150 }, () => ask('kv.get', {}));
    // Each turn of the event loop lets some continue. When none does any more, the others wait for capacity.
    for (let before = -1; before < records; ) {
      before = records;
      for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
    }
    expect(records).toBe(2 * 65);
    resolve();
    expect(await Promise.all(reads)).toHaveLength(150);
    await vault.stop();
  });

  it('let waiting reads continue in order, as capacity becomes free', async () => {
    const budget = new ResponseBudget(10);
    const done: number[] = [];
    const releases: (() => void)[] = [];
    const read = async (at: number) => {
      const room = budget.enter();
      if (room !== undefined) await room;
      done.push(at);
      releases.push(budget.hold({ data: new Uint8Array(10) }));
    };
    const reads = [1, 2, 3, 4].map(read);
    for (let count = 1; count <= 4; count++) {
      await reads[count - 1];
      expect(done).toEqual([1, 2, 3, 4].slice(0, count));
      releases.shift()?.();
    }
    expect(budget.enter()).toBeUndefined();
  });
});
