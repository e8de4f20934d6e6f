import { expect, it } from 'vitest';
import { processorMs } from '../../../../harness/processor-ms.ts';
import { startVault } from '../../../../harness/vault.ts';
import { rule, secretsOf } from './shop.ts';

it('1,000 secrets in three environments are compared within a second', async () => {
  await using v = await startVault();
  const { put, diff } = secretsOf(() => v);
  const same = Array.from({ length: 9 }, (_, n) => [`SETTING_${n}`, 'x'.repeat(40)] as const);
  for (const name of ['dev', 'staging', 'prod'])
    for (let n = 0; n < 1000; n++)
      await put(`shop/${name}/app-${n}`, { ...Object.fromEntries(same), LOG: name });
  const token = await v.tokenWith(rule('*', 'read list'));
  const times: number[] = [];
  for (let run = 0; run < 3; run++)
    times.push(
      await processorMs(async () => {
        const { secrets, complete } = await diff('shop/', token);
        expect([secrets.length, complete]).toEqual([1000, true]);
      }),
    );
  // Processor time and the best of three, because other tests use the machine, too.
  expect(Math.min(...times)).toBeLessThan(1000);
}, 180_000);
