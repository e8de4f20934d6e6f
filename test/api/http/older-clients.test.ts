import { afterAll, beforeAll, expect, it } from 'vitest';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

it('a client with an expired token gets only that error, and the refusal can be looked up', async () => {
  const { client_token: token } = (await http.ask('POST /v1/auth/token/create', {})).json.auth;
  const end = () =>
    http.ask('POST /v1/auth/token/revoke-self', undefined, { 'x-vault-token': token });
  expect((await end()).status).toBe(204);
  const again = await end();
  expect([again.status, again.text.trim()]).toEqual([403, '{"errors":["permission denied"]}']);
  const id = again.headers['x-strongroom-refusal'];
  expect((await http.ask(`GET /v1/sys/why/${id}`)).status).toBe(200);
});

it('the engine of a new vault is described as programs expect', async () => {
  const { json } = await http.ask('GET /v1/sys/mounts');
  expect(json['secret/'].description).toBe('key/value secret storage');
});
