import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { startVault, type VaultFixture } from '../harness/vault.ts';
import { run } from './fake-io.ts';

const OPERATIONS = ['config.history', 'config.listChanges', 'config.planRollback', 'token.putRole'];

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault();
});
afterAll(() => v[Symbol.asyncDispose]());

/** @param answers replace those of the vault. */
function config(line: string, answers = {}) {
  const real = OPERATIONS.map((name) => [
    name,
    (payload: Payload) => v.call<string>(name, payload),
  ]);
  return run(['config', ...line.split(' ')], { ...Object.fromEntries(real), ...answers });
}

async function changedRole(role: string): Promise<string> {
  for (const orphan of [false, true]) await v.call('token.putRole', { role, orphan });
  return `auth/token/roles/${role}`;
}

it('the history of a setting, of its folder and of the namespace begins with the latest change', async () => {
  const path = await changedRole('shown');
  for (const line of [`history ${path}`, 'history auth/token', 'history'])
    expect((await config(line)).out).toMatch(
      /^auth\/token\/roles\/shown, version 2: changed .+ by root\n {2}orphan: false -> true\n/,
    );
});

it('a rollback changes a setting only when it is confirmed', async () => {
  const path = await changedRole('ci');
  expect((await config(`rollback ${path}`)).err).toContain('add --yes');
  expect((await config(`rollback ${path} --dry-run --yes`)).out).toContain('orphan: true -> false');
  expect((await v.call('token.getRole', { role: 'ci' })).orphan).toBe(true);
  expect((await config(`rollback ${path} --yes`)).status).toBe(0);
  expect((await v.call('token.getRole', { role: 'ci' })).orphan).toBe(false);
});

it('a rollback fails if the write has ignored a field', async () => {
  const { status, err } = await config(`rollback ${await changedRole('fixed')} --yes`, {
    'token.putRole': () => ({}),
  });
  expect([status, err]).toEqual([1, expect.stringContaining('not rolled back:\n  orphan')]);
});
