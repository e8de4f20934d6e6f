import { expect, it } from 'vitest';
import { SeededRandom } from '../../../../src/lib/index.ts';
import {
  DEFAULT_KEY,
  requireKey,
} from '../../../../src/plugins/features/identity-tokens/key-operations.ts';
import { rootNamespace } from '../../../../src/vault/namespaces/namespace-registry.ts';
import { startVault } from '../../../harness/vault.ts';

it('the default signing key is not generated for a cancelled request', async () => {
  await using v = await startVault();
  const reason = new Error('cancelled');
  const context = {
    namespace: rootNamespace,
    nowMs: v.clock.wallMs(),
    random: new SeededRandom(1),
    signal: AbortSignal.abort(reason),
  };
  const creating = v.core.runner.run(
    (storage) => requireKey({ ...context, storage }, DEFAULT_KEY),
    {
      signal: new AbortController().signal,
    },
  );
  await expect(creating).rejects.toBe(reason);
});
