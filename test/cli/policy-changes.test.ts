import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { startVault, type VaultFixture } from '../harness/vault.ts';
import { run, type World } from './fake-io.ts';

const rule = (capability: string) => `path "secret/*" { capabilities = ["${capability}"] }\n`;
const OPERATIONS = [
  'policy.put',
  'policy.get',
  'policy.delete',
  'policy.history',
  'why.previewPolicy',
];

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault();
});
afterAll(() => v[Symbol.asyncDispose]());

/** Runs a command against the vault. @param after runs when an operation has been answered. */
function policy(line: string, world: World = {}, after?: (operation: string) => Promise<unknown>) {
  const answers = OPERATIONS.map((operation) => [
    operation,
    async (payload: Payload) => {
      const response = await v.call<string>(operation, payload);
      await after?.(operation);
      return response;
    },
  ]);
  return run(['policy', ...line.split(' ')], Object.fromEntries(answers), world);
}

it('a script that writes a policy makes one request, and is never asked', async () => {
  const { status, calls } = await policy('write script -', { stdin: rule('read') });
  expect([status, calls]).toEqual([0, [['policy.put', { name: 'script', policy: rule('read') }]]]);
});

it('a rollback undoes a change and a deletion, but only when it is confirmed', async () => {
  await v.call('identity.putEntity', { name: 'ana', policies: { items: ['team'] } });
  for (const capability of ['read', 'update'])
    await policy('write team -', { stdin: rule(capability) });
  expect((await policy('diff team')).out).toContain(`-${rule('read')}+${rule('update')}`);
  const unconfirmed = await policy('rollback team');
  expect(unconfirmed.status).toBe(1);
  expect(unconfirmed.err).toMatch(/entity ana:\n.*\n.*\nsecret\/\* +read +update\n/);
  expect((await policy('read team')).out).toBe(rule('update'));
  await policy('rollback team', { isTerminal: true, typed: 'yes' });
  expect((await policy('read team')).out).toBe(rule('read'));
  await policy('delete team');
  expect((await policy('rollback team --version 4 --yes')).err).toContain('it is a deletion');
  expect((await policy('rollback team --yes')).out).toContain('to version 3, as version 5');
  expect((await policy('history team')).out).toMatch(/\n4 .* deleted\n5 .* current\n/);
  expect((await policy('read team --version 2')).out).toBe(rule('update'));
});

it('a confirmed write is refused if the policy has changed since the preview', async () => {
  const world = { stdin: rule('read'), isTerminal: true, typed: 'yes' };
  const { err } = await policy('write raced - --confirm', world, () =>
    v.call('policy.put', { name: 'raced', policy: rule('list') }),
  );
  expect(err).toContain('policy.check-and-set-mismatch');
  expect((await policy('read raced')).out).toBe(rule('list'));
});
