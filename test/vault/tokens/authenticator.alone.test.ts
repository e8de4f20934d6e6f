import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { hashToken } from '../../../src/vault/tokens/token-name.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

vi.mock('../../../src/vault/tokens/token-name.ts', async (importOriginal) => {
  const original = await importOriginal<typeof import('../../../src/vault/tokens/token-name.ts')>();
  return { ...original, hashToken: vi.fn<typeof hashToken>(original.hashToken) };
});

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault();
});
afterEach(() => v[Symbol.asyncDispose]());

/** Whether the next request had to hash its token again. */
async function isHashed(token: string): Promise<boolean> {
  vi.mocked(hashToken).mockClear();
  await v.codeOf('token.lookupSelf', {}, { token });
  return vi.mocked(hashToken).mock.calls.some(([, hashed]) => hashed === token);
}

it('a valid token is cached after its first request, until the cache is cleared', async () => {
  const token = (await v.call('token.create')).token;
  expect(await isHashed(token)).toBe(true);
  expect(await isHashed(token)).toBe(false);
  v.vault.forget();
  expect(await isHashed(token)).toBe(true);
});

it('a refused token takes no space in the cache', async () => {
  const token = (await v.call('token.create')).token;
  await v.call('token.revokeSelf', {}, { token });
  // The first refusal removes it from the cache.
  await v.codeOf('token.lookupSelf', {}, { token });
  expect(await isHashed(token)).toBe(true);
  expect(await isHashed(token)).toBe(true);
});
