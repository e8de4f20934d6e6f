import { expect, test } from 'vitest';
import { TOKEN_KEY_LOCATION } from '../../../src/vault/tokens/authenticator.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { startVault } from '../../harness/vault.ts';

test('a vault that has lost its token key is not initialised again, but gives key holders a root token', async () => {
  await using v = await startVault();
  await changeStored(v, (storage) => storage.delete(TOKEN_KEY_LOCATION, TOKEN_KEY_LOCATION.path));
  expect(v.vault.isBootstrapped()).toBe(true);
  await expect(v.vault.bootstrap()).rejects.toMatchObject({ code: 'seal.already-initialized' });
  const { rootToken: token } = await v.vault.makeRootToken(0);
  expect(await v.codeOf('policy.list', {}, { token })).toBe('ok');
});
