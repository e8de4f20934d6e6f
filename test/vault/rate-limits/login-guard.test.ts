import { expect, it } from 'vitest';
import { LoginGuard } from '../../../src/vault/rate-limits/login-guard.ts';
import { ManualClock } from '../../harness/manual-clock.ts';

it('failed logins from ever more addresses use bounded memory, and the oldest are forgotten', async () => {
  const guard = new LoginGuard(new ManualClock());
  const fails = async (address: string) => (await guard.enter(address))(false);
  const first = '198.51.100.1:1';
  for (let at = 0; at < 100; at++) await fails(first);
  await expect(fails(first)).rejects.toMatchObject({ code: 'request.rate-limited' });
  for (let at = 0; at < 10_000; at++) await fails(`10.0.${at >> 8}.${at & 255}:1`);
  await fails(first);
});
