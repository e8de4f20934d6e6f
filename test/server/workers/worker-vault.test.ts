import { expect, test } from 'vitest';
import { quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { workerAccess, workerVault } from '../../../src/server/workers/worker-vault.ts';
import type { VaultRequest } from '../../../src/vault/index.ts';
import { startVault } from '../../harness/vault.ts';

test('a read that has to write reaches the main process as a write, so no sample is lost', async () => {
  await using v = await startVault();
  const access = workerAccess(1, { freshen: async () => {}, stateAge: () => v.set.stateAge });
  const own = {
    ...v.vault,
    handle: (request: VaultRequest) => access.forward({ ...request, needsWrite: true }),
  };
  const link = { forward: async ({ needsWrite }: VaultRequest) => ({ payload: { needsWrite } }) };
  const worker = workerVault(own, link as never, { isTraced: false, metrics: quietMetrics });
  const request: Partial<VaultRequest> = {
    operation: 'kv.get',
    payload: { mount: 'secret', path: 'a' },
    signal: new AbortController().signal,
  };
  expect(await worker.handle(request as VaultRequest)).toEqual({ payload: { needsWrite: true } });
});
