import { afterAll, beforeAll, expect, test } from 'vitest';
import { kv1Engine } from '../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { type VaultCommand, vaultCommandFor } from '../vault-command.ts';

let server: HttpVault;
let vault: VaultCommand;

beforeAll(async () => {
  server = await startHttpVault([kv1Engine()]);
  vault = await vaultCommandFor(server);
  await vault.run('secrets enable -path=one -version=1 kv');
});
afterAll(async () => {
  vault[Symbol.dispose]();
  await server[Symbol.asyncDispose]();
});

test.each([
  'destroy -versions=1',
  'undelete -versions=1',
  'delete -versions=1',
  'rollback -version=1',
  'metadata put -max-versions=1',
  'metadata patch -max-versions=1',
  'metadata delete',
])('"vault kv %s" leaves a secret of KV version 1 as it is', async (command) => {
  await vault.run('kv put one/a data=1 pin=7');
  expect((await vault.run(`kv ${command} one/a`)).status).not.toBe(0);
  expect((await vault.run('kv get -field=pin one/a')).out).toBe('7');
});

test('"vault kv patch -method=rw" removes only the named keys, also beside a null', async () => {
  await server.ask('POST /v1/secret/data/a', { data: { empty: null, pin: 1 } });
  await vault.run('kv patch -method=rw -remove-data=pin secret/a');
  expect((await server.ask('GET /v1/secret/data/a')).json.data.data).toEqual({ empty: null });
});
