import { expect, it } from 'vitest';
import { startVault } from '../../harness/vault.ts';

const HOUR = 3_600_000;

it('a token that is renewed in its last second lives on for that second, and no longer', async () => {
  await using v = await startVault();
  const given = await v.call('token.create', { policies: ['default'], ttlMs: 700 * HOUR });
  const token = given.token;
  const renew = (incrementMs: number) => v.call('token.renewSelf', { incrementMs }, { token });
  v.clock.advance(699 * HOUR);
  expect(await renew(700 * HOUR)).toMatchObject({ ttlMs: 69 * HOUR });
  v.clock.advance(69 * HOUR - 1000);
  expect(await renew(700 * HOUR)).toMatchObject({ ttlMs: 1000 });
  v.clock.advance(1000);
  expect(await v.codeOf('token.renewSelf', {}, { token })).toBe('auth.permission-denied');
});
