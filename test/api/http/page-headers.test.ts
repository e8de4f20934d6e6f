import { afterAll, beforeAll, expect, it } from 'vitest';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const PATH = '/v1/sys/config/ui/headers';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

it('page headers are sent with web pages, and not with answers of the API', async () => {
  expect((await http.ask(`LIST ${PATH}`)).status).toBe(404);
  const values = ["default-src 'none'", 'sandbox'];
  expect((await http.ask(`POST ${PATH}/Content-Security-Policy`, { values })).status).toBe(204);
  const name = 'content-security-policy';
  expect((await http.ask('GET /')).headers[name]).toBe("default-src 'none', sandbox");
  expect((await http.ask('GET /v1/sys/health')).headers).not.toHaveProperty(name);

  expect((await http.ask(`LIST ${PATH}`)).json.data.keys).toEqual(['Content-Security-Policy']);
  expect((await http.ask(`GET ${PATH}/${name}`)).json.data).toEqual({ value: values[0] });
  expect((await http.ask(`GET ${PATH}/${name}?multivalue=true`)).json.data).toEqual({ values });
  expect((await http.ask(`DELETE ${PATH}/${name}`)).status).toBe(204);
  expect((await http.ask(`GET ${PATH}/${name}`)).status).toBe(404);
  expect((await http.ask('GET /')).headers).not.toHaveProperty(name);
});

it.each([
  ['X-Vault-Token', ['a']],
  ['Content-Length', ['1']],
  ['a%20b', ['a']],
  ['X-Team', []],
  ['X-Team', ['a\r\nSet-Cookie: b']],
  ['X-Team', ['\u00e9']],
])('a page header is refused with %s: %j', async (name, values) => {
  expect((await http.ask(`POST ${PATH}/${name}`, { values })).status).toBe(400);
  expect((await http.ask(`LIST ${PATH}`)).status).toBe(404);
});
