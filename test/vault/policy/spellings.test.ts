import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../../src/lib/index.ts';
import { allOperations, plugins } from '../../../src/server/plugins.ts';
import { checkMessage } from '../../../src/vault/plugin/messages/message.ts';
import { policyName } from '../../../src/vault/plugin/operations/request-parameters.ts';
import { ParameterValues } from '../../../src/vault/policy/parameter-values.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import {
  isForbidden,
  SPELLED_FIELDS,
  SPELLED_SET_UP,
  spelledCases,
  spelledPolicy,
  spelledRequest,
} from '../../harness/spelled-values.ts';

const DENIED = 'auth.permission-denied';
const TYPES = ['pki', 'ssh', 'transit', 'approle'];

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(plugins().filter(({ type }) => TYPES.includes(type)));
  for (const [path, body] of SPELLED_SET_UP) {
    const { status, text } = await http.ask(`POST /v1/${path}`, body);
    if (status >= 300) throw new Error(`${path}: ${text}`);
  }
});
afterAll(() => http[Symbol.asyncDispose]());

const post = (path: string, body: Payload, token: string) =>
  http.ask(`POST /v1/${path}`, body, { 'x-vault-token': token });
const tokenFor = (limits: string) =>
  http.vault.tokenWith(`path "*" { capabilities = ["create", "update"], ${limits} }`);

const effects = new Map<string, string | undefined>();

/** The effect of a request that no rule limits; undefined if the engine refuses it. */
async function effectOf(field: string, way: string, text: string): Promise<string | undefined> {
  const key = JSON.stringify([field, way, text]);
  if (effects.has(key)) return effects.get(key);
  const [path, body] = await spelledRequest(field, way, text);
  const { status, json } = await post(path, body, http.vault.rootToken);
  const response = json?.data || json?.auth ? json : (await http.ask(`GET /v1/${path}`)).json;
  effects.set(
    key,
    status < 300 ? JSON.stringify(SPELLED_FIELDS[field]?.effect(response)) : undefined,
  );
  return effects.get(key);
}

it('spellings with the same effect get the same decision, and no forbidden value takes effect', async () => {
  let [allowed, compared] = [0, 0];
  await fc.assert(
    fc.asyncProperty(spelledCases, async (input) => {
      const token = await http.vault.tokenWith(spelledPolicy(input));
      const decisions = new Map<string, { isAllowed: boolean; text: string }>();
      for (const sent of input.requests) {
        const { way, text } = sent;
        const effect = await effectOf(input.field, way, text);
        if (effect === undefined) continue;
        const { status } = await post(...(await spelledRequest(input.field, way, text)), token);
        const isAllowed = status < 300;
        const other = decisions.get(way + effect) ?? { isAllowed, text };
        const isFree = input.kind === 'denied' && !sent.isListed;
        const expected = !isForbidden(input, sent) && (isFree || other.isAllowed);
        expect({ way, text, isAllowed }).toEqual({ way, text, isAllowed: expected });
        decisions.set(way + effect, other);
        allowed += Number(isAllowed);
        compared += Number(other.text !== text);
      }
    }),
    { seed: 1, numRuns: 100 },
  );
  expect(Math.min(allowed, compared)).toBeGreaterThan(25);
});

it('every declared text is denied in any case, and is canonical after one conversion', () => {
  const texts = [' Ab.Example. ', 'ПРИМЕР.example', '::FFFF:a00:1', 'a, b,,a', '007', 'Ana@B', ''];
  const faults = [...allOperations().values()].flatMap((operation) =>
    Object.entries(operation.request).flatMap(([name, { type, isJson, fromHttp, canonical }]) => {
      const [field] = operation.parameterFields.find(policyName(name));
      const isPlain = field !== undefined && type === 'string' && !isJson && !fromHttp;
      const isMissed = isPlain && !new ParameterValues(['ab'], field).deny(' AB');
      const changes = canonical && texts.map(canonical).some((text) => canonical(text) !== text);
      return isMissed || changes ? [`${operation.name} ${name}`] : [];
    }),
  );
  expect(faults).toEqual([]);
});

it('gRPC, the audit log and the handler get the canonical value', async () => {
  const request = { mount: 'pki', role: 'r', altNames: ['ПРИМЕР.example'], ipSans: ['FD00:0::1'] };
  const declared = allOperations().get('pki.issue')?.request ?? {};
  const canonical = { altNames: ['xn--e1afmkfd.example'], ipSans: ['fd00::1'] };
  expect(checkMessage(declared, request)).toMatchObject(canonical);
  for (const [limits, code] of [
    ['denied_parameters = { ip_sans = ["fd00:0:0:*"] }', DENIED],
    ['denied_parameters = { common_name = ["прим*"] }', DENIED],
    ['allowed_parameters = { alt_names = ["пример.example"], ip_sans = ["fd00::1"] }', 'ok'],
  ] as const)
    expect(await http.vault.codeOf('pki.issue', request, { token: await tokenFor(limits) })).toBe(
      code,
    );
  expect(JSON.stringify(http.vault.audit.slice(-2))).toContain('xn--e1afmkfd.example');
});

it.each([
  ['denied_parameters = { common_name = ["bank.example.com"] }', 'alt_names', '*.example.com', 403],
  [
    'denied_parameters = { common_name = ["bank.example.com"] }',
    'alt_names',
    '*.a.example.com',
    200,
  ],
  ['denied_parameters = { alt_names = [] }', 'common_name', 'a.example', 200],
  ['denied_parameters = { alt_names = [] }', 'names of a CSR', 'a.example', 403],
  ['denied_parameters = { ip_sans = [] }', 'alt_names', '10.0.0.1', 403],
  ['denied_parameters = { alt_names = ["*bank.example.com"] }', 'alt_names', 'b*.example.com', 403],
  ['denied_parameters = { alt_names = ["*bank.example.com"] }', 'alt_names', 'b*.example.org', 200],
  ['denied_parameters = { alt_names = ["bank*"] }', 'alt_names', '*k.example.com', 403],
  ['allowed_parameters = { alt_names = ["Ana*"] }', 'alt_names', 'Ana@example.com', 200],
  ['allowed_parameters = { alt_names = ["Ana*"] }', 'alt_names', 'ana@example.com', 403],
  ['allowed_parameters = { alt_names = ["Ana*"] }', 'alt_names', 'Ana.example.com', 200],
  ['allowed_parameters = { alt_names = ["*Ana*"] }', 'alt_names', 'ana@example.com', 403],
  ['allowed_parameters = { alt_names = ["*.Example"] }', 'alt_names', 'ana@a.Example', 200],
  // A certificate login could tell the two subjects apart.
  ['allowed_parameters = { common_name = ["ana"] }', 'common_name', 'ANA', 403],
  ['allowed_parameters = { csr = [], ttl = [] }', 'names of a CSR', 'a.example', 200],
  [
    'allowed_parameters = { csr = [], ttl = [], common_name = ["Other"] }',
    'names of a CSR',
    'a.example',
    403,
  ],
  [
    'allowed_parameters = { csr = [], ttl = [], common_name = ["Other"] }',
    'names of a CSR',
    'other',
    200,
  ],
])('%s decides about %s with %s', async (limits, way, name, status) => {
  const request = await spelledRequest('common_name', way, name);
  expect((await post(...request, await tokenFor(limits))).status).toBe(status);
});

it('the names of a signing request do not count if the role ignores them', async () => {
  const role = {
    allow_any_name: true,
    key_type: 'ec',
    use_csr_common_name: false,
    use_csr_sans: false,
  };
  await http.ask('POST /v1/pki/roles/own', role);
  const [, body] = await spelledRequest('common_name', 'names of a CSR', 'bank.example');
  const token = await tokenFor('allowed_parameters = { csr = [], ttl = [], common_name = ["a"] }');
  expect((await post('pki/sign/own', { ...body, common_name: 'a' }, token)).status).toBe(200);
});

it('a denied serial number is not revoked in another spelling, or by its certificate', async () => {
  const { data } = (await http.ask('POST /v1/pki/issue/r', { common_name: 'a' })).json;
  const token = await tokenFor(`denied_parameters = { serial_number = ["${data.serial_number}"] }`);
  const serial_number = `00-${data.serial_number.toUpperCase().replaceAll(':', '-')}`;
  for (const body of [{ serial_number }, { certificate: data.certificate }])
    expect((await post('pki/revoke', body, token)).status).toBe(403);
});

it('a text with too many items to compare counts as denied, except in a secret', () => {
  const denies = (count: number, isText: boolean) =>
    new ParameterValues(['root'], { name: 'names', isText }).deny(
      Array.from({ length: count }, (_, at) => `::${at}`).join(),
    );
  expect([denies(256, true), denies(257, true), denies(257, false)]).toEqual([false, true, false]);
});

it('a required field must be in each item of a batch that can have it', async () => {
  const token = await tokenFor(
    'required_parameters = ["associated_data", "type"], allowed_parameters = { associated_data = [], type = [], batch_input = [] }',
  );
  const without = { context: 'YQ==', plaintext: 'YQ==' };
  const complete = { ...without, associated_data: 'YQ==' };
  const encrypt = async (...batch_input: Payload[]) => {
    const body = { associated_data: 'YQ==', type: 'aes256-gcm96', batch_input };
    return (await post('transit/encrypt/k', body, token)).status;
  };
  expect([await encrypt(complete, complete), await encrypt(complete, without)]).toEqual([200, 403]);
});

it('a denied list is denied in any order', async () => {
  const token = await tokenFor('denied_parameters = { token_policies = [["a", "b"]] }');
  const write = (list: string) => post('auth/approle/role/r', { token_policies: list }, token);
  expect([(await write('B,a,b')).status, (await write('a')).status < 300]).toEqual([403, true]);
});
