import { afterAll, beforeAll, expect, it } from 'vitest';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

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
  expect([again.status, again.json]).toEqual([
    403,
    { errors: [expect.stringMatching(/permission denied.*invalid token/s)] },
  ]);
  const id = again.headers['x-strongroom-refusal'];
  expect((await http.ask(`GET /v1/sys/why/${id}`)).status).toBe(200);
});

it('the engine of a new vault is described as programs expect', async () => {
  const { json } = await http.ask('GET /v1/sys/mounts');
  expect(json['secret/'].description).toBe('key/value secret storage');
});

it('accessors have only letters and digits, so that no command line takes one for a flag', async () => {
  for (let count = 0; count < 30; count++) {
    const { json } = await http.ask('POST /v1/auth/token/create', {});
    expect(json.auth.accessor).toMatch(/^[A-Za-z0-9]{24}$/);
  }
});

it('the tuning of every versioned mount has its version, which the key plug-in of MariaDB requires', async () => {
  await http.ask('POST /v1/sys/mounts/keys', { type: 'kv-v2' });
  for (const mount of ['secret', 'keys']) {
    const { json } = await http.ask(`GET /v1/sys/mounts/${mount}/tune`);
    expect(json.data.options).toEqual({ version: '2' });
  }
});

it("a mount's lifetime of over 100 years is shortened with a warning", async () => {
  const config = { max_lease_ttl: '900000h' };
  for (const [path, body] of [
    ['secret/tune', config],
    ['long', { type: 'kv-v2', config }],
  ] as const) {
    const response = await http.ask(`POST /v1/sys/mounts/${path}`, body);
    expect(response.status).toBe(204);
    expect(warningOf(response)).toBe('max_lease_ttl was shortened to the maximum of 100 years');
  }
  const { json } = await http.ask('GET /v1/sys/mounts/long/tune');
  expect(json.data.max_lease_ttl).toBe(876_000 * 3600);
});
