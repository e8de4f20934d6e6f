// Vault 2.0.1 gives these results, too. `npm run compare -- --only loose` sends similar requests to both servers.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { requestReader } from '../../../src/api/http/fields/declared-request.ts';
import { Fields } from '../../../src/api/http/fields/fields.ts';
import { plugins } from '../../../src/server/plugins.ts';
import { httpNames } from '../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(plugins().filter(({ type }) => type === 'ssh'));
  await http.ask('POST /v1/sys/mounts/ssh', { type: 'ssh', config: [{ max_lease_ttl: '1h' }] });
});
afterAll(() => http[Symbol.asyncDispose]());

it.each([
  ['map', [{ a: 1 }, { b: '2', a: '3' }], { a: '3', b: '2' }],
  ['map', { a: null }, { a: '' }],
  ['list', {}, []],
  ['list', [null, 'a'], ['', 'a']],
  ['count', '+1_000', 1000],
  ['count', '0x10', 16],
  ['duration', '.5h', 1_800_000],
  ['duration', '+1.h', 3_600_000],
] as const)('a %s may be written as %j', (kind, value, expected) => {
  expect(Fields.ofObject({ value })[kind]('value')).toEqual(expected);
});

it.each([
  ['map', [{ a: '1' }, 'b=2']],
  ['map', [{ a: ['x'] }]],
  ['list', { a: 'b' }],
  ['count', '0b12'],
  ['duration', '.h'],
] as const)('a %s written as %j is refused', (kind, value) => {
  expect(() => Fields.ofObject({ value })[kind]('value')).toThrow('field "value" is not');
});

it('a long number in a text, list or map keeps all its digits', () => {
  const id = '7310000000000000101';
  const sent = { text: id, list: `[${id}]`, map: `{"a":${id}}` };
  const fields = new Fields(new Map(Object.entries(sent)));
  expect([fields.text('text'), fields.list('list'), fields.map('map')]).toEqual([
    id,
    [id],
    { a: id },
  ]);
});

it('every declared map gets the same value from a list of maps as from one map', () => {
  const differing = new Set<string>();
  for (const { request } of plugins().flatMap(({ operations }) => operations))
    for (const [field, spec] of Object.entries(request)) {
      const [name] = httpNames(field, spec);
      const isMap =
        spec.isJson || /^"map"|^\{"message":\{"entries"/.test(JSON.stringify(spec.type));
      if (name === undefined || !isMap || name === 'bound_labels') continue;
      const read = requestReader({ [field]: spec }, new Set());
      const textOf = (value: object) => JSON.stringify(read(Fields.ofObject({ [name]: value })));
      if (textOf([{ a: '1' }, { b: '2' }]) !== textOf({ a: '1', b: '2' })) differing.add(name);
    }
  // These are lists in Vault, as is `bound_labels`.
  expect([...differing]).toEqual(['azure_roles', 'azure_groups']);
});

it("a mount's config, and a secret's data, options and metadata may be lists of maps", async () => {
  expect((await http.ask('GET /v1/sys/mounts/ssh/tune')).json.data.max_lease_ttl).toBe(3600);
  const body = '{"data":[{"a":12345678901234567890},{"b":[{"c":1.10}]}],"options":[{"cas":0}]}';
  expect((await http.ask('POST /v1/secret/data/a', body)).status).toBe(200);
  expect((await http.ask('POST /v1/secret/data/a', body)).text).toContain('check-and-set');
  await http.ask('POST /v1/secret/metadata/a', { custom_metadata: [{ a: '1' }, { b: '2' }] });
  await http.ask('PATCH /v1/secret/metadata/a', { custom_metadata: [{ a: null }] });
  const { text, json } = await http.ask('GET /v1/secret/data/a');
  expect(text).toContain('{"a":12345678901234567890,"b":[{"c":1.10}]}');
  expect(json.data.metadata.custom_metadata).toEqual({ b: '2' });
});

it('null in a map of a merge patch never becomes an empty text', async () => {
  const { json } = await http.ask('PATCH /v1/secret/data/a', { links: { a: null } });
  expect(json.errors).toEqual(['field "links" is not an object of strings']);
});

const rule = (limits: string) =>
  `path "ssh/roles/*" {\ncapabilities = ["create", "update"]\n${limits}\n}`;
const writeRole = (token: string, default_extensions: object) =>
  http.ask(
    'POST /v1/ssh/roles/a',
    { key_type: 'ca', allow_user_certificates: true, default_extensions },
    { 'x-vault-token': token },
  );

it('rules about parameters see the merged map', async () => {
  const denying = await http.vault.tokenWith(
    rule('denied_parameters = { default_extensions = [{ a = "" }] }'),
  );
  expect((await writeRole(denying, [{ a: 'x' }, { a: null }])).status).toBe(403);
  expect((await writeRole(denying, [{ a: '' }, { a: 'x' }])).status).toBe(204);
  const allowing = await http.vault.tokenWith(
    rule('allowed_parameters = { "*" = [], default_extensions = [{ a = "" }, { b = "" }] }'),
  );
  expect((await writeRole(allowing, [{ a: '' }])).status).toBe(204);
  expect((await writeRole(allowing, [{ a: '' }, { b: '' }])).status).toBe(403);
});

it('the audit log has the merged map', async () => {
  await writeRole(http.vault.rootToken, [{ a: 'first' }, { a: 'last', b: '' }]);
  expect(JSON.stringify(http.vault.audit.slice(-2))).toContain('{"a":"last","b":""}');
});
