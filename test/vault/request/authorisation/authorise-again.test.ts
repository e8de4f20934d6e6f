import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const policy = Array.from({ length: 5_000 }, (_, at) => `path "a/${at}" { policy = "read" }`).join(
  '\n',
);
const DENIED = 'auth.permission-denied';

type Change = (v: VaultFixture, token: string) => Promise<unknown>;

it.each<[string, number, Change, string]>([
  [
    'is refused if its token was revoked',
    0,
    (v, token) => v.call('token.revoke', { token }),
    DENIED,
  ],
  [
    'is refused if its policy was deleted',
    0,
    (v) => v.call('policy.delete', { name: 'writer' }),
    DENIED,
  ],
  ['succeeds if nothing has changed', 0, async () => {}, 'ok'],
  ['succeeds with the last use of its token', 1, async () => {}, 'ok'],
])('a write that has paused %s', async (_, numUses, change, code) => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'writer', policy: 'path "sys/*" { policy = "sudo" }' });
  const { token } = await v.call('token.create', { policies: ['writer'], numUses });
  const recordCount = v.audit.length;
  const writing = v.codeOf('policy.put', { name: 'large', policy }, { token });
  // The request is recorded after it was authorised.
  while (v.audit.length === recordCount) await nextTurn();
  await change(v, token);
  expect(await writing).toBe(code);
  expect((await v.codeOf('policy.get', { name: 'large' })) === 'ok').toBe(code === 'ok');
});
