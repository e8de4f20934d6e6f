import { expect, test } from 'vitest';
import { json, startVault } from '../../harness/vault.ts';

const line = (at: number) =>
  `path "secret/data/a-team/${at}" { capabilities = ["create"] }\n`.padStart(64);

test('a policy applies and is counted even if its rules or history do not fit beside its text', async () => {
  await using v = await startVault();
  for (const [at, length] of [7_000, 8_500, 16_384].entries()) {
    const policy = Array.from({ length }, (_, path) => line(path)).join('');
    await v.call('policy.put', { name: 'large', policy });
    const stored = await v.call('policy.get', { name: 'large' });
    expect([stored.version, stored.policy === policy]).toEqual([at + 1, true]);
  }
  const { token } = await v.call('token.create', { policies: ['large'] });
  const write = (at: number) =>
    v.codeOf('kv.put', { mount: 'secret', path: `a-team/${at}`, data: json({}) }, { token });
  expect([await write(16_383), await write(16_384)]).toEqual(['ok', 'auth.permission-denied']);
});
