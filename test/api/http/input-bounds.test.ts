import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([userpass()]);
  await http.ask('POST /v1/sys/auth/userpass', { type: 'userpass' });
});
afterAll(() => http[Symbol.asyncDispose]());

const STRANGER = { 'x-vault-token': '' };
const FORM = { ...STRANGER, 'content-type': 'application/x-www-form-urlencoded' };
const names = (count: number) => Array.from({ length: count }, (_, at) => `n${at}`);

describe('a request without a token', () => {
  it('is not read at paths that need a token', async () => {
    for (const token of ['', 'unknown'])
      for (const body of ['{"data":{"a":1}}', '{"data":', '[]', '\\'])
        for (const line of ['POST /v1/secret/data/a', 'PUT /v1/sys/policies/acl/a']) {
          const { status, json } = await http.ask(line, body, { 'x-vault-token': token });
          expect([line, body, status, json]).toEqual([
            line,
            body,
            403,
            { errors: [expect.stringContaining('permission denied')] },
          ]);
        }
  });

  it('is refused if it has too many fields, in any format', async () => {
    const many = names(20_000);
    const login = '/v1/auth/userpass/login/ana';
    const object = Object.fromEntries(many.map((name) => [name, 0]));
    const shown = [
      await http.ask(`POST ${login}`, object, STRANGER),
      await http.ask(`POST ${login}`, { password: [object] }, STRANGER),
      await http.ask(`POST ${login}`, { password: many }, STRANGER),
      await http.ask(`POST ${login}`, many.join('=&'), FORM),
      await http.ask(`GET /v1/sys/health?${many.join('&')}`, undefined, STRANGER),
    ];
    for (const { status, json } of shown)
      expect([status, json]).toEqual([400, { errors: ['the request has more than 16384 fields'] }]);
  });

  it('is refused if it is longer than any login', async () => {
    const long = 'a'.repeat(300_000);
    for (const body of [`{"password":"${long}"}`, long]) {
      const shown = await http.ask('POST /v1/auth/userpass/login/ana', body, FORM);
      const errors = ['without a token a body may have at most 262144 bytes'];
      expect([shown.status, shown.json]).toEqual([413, { errors }]);
    }
    const data = { data: { long } };
    expect((await http.ask('POST /v1/secret/data/long', data)).status).toBe(200);
  });

  it('is refused if its path cannot be valid', async () => {
    const { status, json } = await http.ask(`GET /v1/${'a/'.repeat(5_000)}a`, undefined, STRANGER);
    expect([status, json.errors]).toEqual([414, ['the path has more than 8192 characters']]);
  });
});

it('a secret may have thousands of fields, and a form may repeat a name', async () => {
  const data = Object.fromEntries(names(10_000).map((name) => [name, 'a']));
  expect((await http.ask('POST /v1/secret/data/many', { data })).status).toBe(200);
  expect((await http.ask('GET /v1/secret/data/many')).json.data.data).toEqual(data);
  const form = 'policies=a&policies=b&ttl=1h';
  const { json } = await http.ask('POST /v1/auth/token/create', form, {
    'content-type': 'application/x-www-form-urlencoded',
  });
  expect(json.auth.policies).toEqual(['a', 'b', 'default']);
});

it('a single-use token can write through a node that does not know it yet', async () => {
  const { backend, proposals, set } = http.vault;
  const policy = 'path "secret/*" { capabilities = ["create", "update"] }';
  const token = await http.vault.tokenWith(policy, { numUses: 1 });
  const made = proposals.at(-1)?.writes ?? [];
  const apply = (writes: typeof made) =>
    backend.commit({ reads: [], writes }, new AbortController().signal);
  await apply(
    made.flatMap((one) => (one.kind === 'put' ? [{ kind: 'delete', key: one.key }] : [])),
  );
  set.onFreshen = () => {
    set.onFreshen = undefined;
    void apply(made);
  };
  const write = () =>
    http.ask('POST /v1/secret/data/once', { data: { a: 1 } }, { 'x-vault-token': token });
  expect([(await write()).status, (await write()).status]).toEqual([200, 403]);
});

it('a successful write is reported as successful, whatever name was sent', async () => {
  for (const name of ['\ud800', 'a'.repeat(100_000)]) {
    const answer = await http.ask('POST /v1/sys/auth/userpass/tune', { [name]: 1 });
    expect([answer.status, answer.headers['x-strongroom-warning']]).toEqual([
      204,
      'Endpoint%20ignored%20unrecognized%20parameters',
    ]);
  }
});
