import { afterAll, beforeAll, expect, it } from 'vitest';
import { approle } from '../../../src/plugins/auth/index.ts';
import { transitEngine } from '../../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

/** Details of answers that clients of Vault, and their tests, check. */
let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([approle(), transitEngine(managedKeys(noHsms))]);
  await http.ask('POST /v1/sys/auth/approle', { type: 'approle' });
  await http.ask('POST /v1/sys/mounts/transit', { type: 'transit' });
});
afterAll(() => http[Symbol.asyncDispose]());

it('the policies of a role are sorted, and each is there once', async () => {
  await http.ask('POST /v1/auth/approle/role/a', { token_policies: 'x,b,a,B' });
  const { data } = (await http.ask('GET /v1/auth/approle/role/a')).json;
  expect(data.token_policies).toEqual(['a', 'b', 'x']);
});

it('an item of a batch that cannot be verified is not valid', async () => {
  await http.ask('POST /v1/transit/keys/k', { type: 'ed25519' });
  const batch_input = [{ input: 'YQ==', signature: 'no signature' }];
  const { json } = await http.ask('POST /v1/transit/verify/k', { batch_input });
  expect(json.data.batch_results).toEqual([
    { valid: false, reference: '', error: expect.any(String) },
  ]);
});

it('a secret without its own check-and-set setting gets a warning that its mount requires it', async () => {
  const path = 'POST /v1/secret/metadata/a';
  expect((await http.ask(path, { cas_required: false })).status).toBe(204);
  await http.ask('POST /v1/secret/config', { cas_required: true });
  expect((await http.ask(path, { cas_required: false })).json.warnings).toEqual([
    expect.stringContaining('mandated by backend config'),
  ]);
  expect((await http.ask(path, { cas_required: true })).status).toBe(204);
});

it('plug-ins can be reloaded, which changes nothing', async () => {
  const reload = async (body: object) =>
    (await http.ask('PUT /v1/sys/plugins/reload/backend', body)).status;
  expect(await reload({ plugin: 'kv' })).toBe(204);
  expect(await reload({ mounts: ['secret/'], scope: 'global' })).toBe(200);
  expect(await reload({})).toBe(400);
});
