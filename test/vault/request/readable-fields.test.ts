import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import { kv1Engine } from '../../../src/plugins/engines/kv1/kv1-engine.ts';
import { Acl } from '../../../src/vault/policy/acl.ts';
import { BoundedAcl } from '../../../src/vault/policy/bounded-acl.ts';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import { readableFields } from '../../../src/vault/policy/response-part.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { json, parsed, type VaultFixture } from '../../harness/vault.ts';

const FIELDS = ['cert', 'chain', 'key'];
const whole = { cert: 'value-cert', chain: 'value-chain', key: 'value-key' };
const shop = { mount: 'secret', path: 'tls/shop' };
const DENIED = 'auth.permission-denied';

const rule = (path: string, capabilities: readonly string[], fields?: readonly string[]) =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities)}\n ${fields ? `readable_fields = ${JSON.stringify(fields)}` : ''}\n}\n`;

let http: HttpVault;
let vault: VaultFixture;
beforeAll(async () => {
  http = await startHttpVault([kv1Engine()]);
  ({ vault } = http);
  await http.ask('POST /v1/sys/mounts/plain', { type: 'kv' });
  await http.ask('POST /v1/plain/tls', whole);
  await vault.call('kv.put', { ...shop, data: json(whole) });
  await http.ask('POST /v1/secret/metadata/tls/shop', { custom_metadata: { note: 'value-note' } });
});
afterAll(() => http[Symbol.asyncDispose]());

describe('a token that may read one field', () => {
  let token: string;
  beforeAll(async () => {
    const capabilities = ['create', 'read', 'update', 'patch'];
    token = await vault.tokenWith(
      rule('secret/*', capabilities, ['cert']) + rule('plain/*', ['read'], ['cert']),
    );
  });

  it('gets that field, and is told that there may be more', async () => {
    const { json: body, text } = await http.ask('GET /v1/secret/data/tls/shop', undefined, {
      'x-vault-token': token,
    });
    expect(body.data.data).toEqual({ cert: 'value-cert' });
    expect(body.data.metadata.partial).toBe(true);
    expect(body.warnings).toEqual([expect.stringContaining('only some fields')]);
    expect(text).not.toContain('value-note');
    expect((await http.ask('GET /v1/secret/data/tls/shop')).text).not.toContain('partial');
  });

  it('gets the same if the read runs on the leader, as it does during a rotation', async () => {
    const { data, partial } = await vault.call('kv.get', shop, { token, needsWrite: true });
    expect([parsed(data), partial]).toEqual([{ cert: 'value-cert' }, true]);
  });

  it('gets numbers unchanged, and no field of the same name inside another', async () => {
    const at = { mount: 'secret', path: 'exact' };
    const data = utf8Bytes('{"key":{"cert":"inner"},"\\u0063ert":12345678901234567890}');
    await vault.call('kv.put', { ...at, data });
    const read = await vault.call('kv.get', at, { token });
    expect(utf8Text(read.data ?? data)).toBe('{"cert":12345678901234567890}');
  });

  it('has no right to read for any other request', async () => {
    const codes = [
      await vault.codeOf('kv.getSubkeys', shop, { token }),
      await vault.codeOf('kv.getMetadata', shop, { token }),
      await vault.codeOf('kv.get', { ...shop, allFields: true }, { token }),
      await vault.codeOf('kv.get', shop, { token, wrapMs: 60_000 }),
      await vault.codeOf('kv1.get', { mount: 'plain', path: 'tls' }, { token }),
    ];
    expect(codes).toEqual(codes.map(() => DENIED));
    const headers = { 'x-vault-token': token, 'x-vault-wrap-ttl': '60' };
    expect((await http.ask('GET /v1/secret/data/tls/shop', undefined, headers)).status).toBe(403);
    const { paths } = await vault.call(
      'token.capabilities',
      { paths: ['secret/data/a'] },
      { token },
    );
    expect(paths[0]?.capabilities).toEqual(['create', 'patch', 'read-fields', 'update']);
  });

  it('can create and patch a secret, but not erase fields by writing back what it read', async () => {
    const at = { mount: 'secret', path: 'tls/new' };
    await vault.call('kv.put', { ...at, data: json(whole) }, { token });
    const renewed = { ...at, data: json({ cert: 'renewed' }) };
    expect(await vault.codeOf('kv.put', renewed, { token })).toBe('kv.hidden-fields');
    await vault.call('kv.patch', renewed, { token });
    expect(parsed((await vault.call('kv.get', at)).data)).toEqual({ ...whole, cert: 'renewed' });
  });

  it('is explained by why, and shown by who-can with its fields', async () => {
    const refused = await http.ask('GET /v1/secret/subkeys/tls/shop', undefined, {
      'x-vault-token': token,
    });
    const why = await vault.call('why.get', { id: refused.headers['x-strongroom-refusal'] ?? '' });
    expect(why.explanation).toContain('only the fields cert');
    const { holders } = await vault.call('why.whoCan', { path: 'secret/tls/shop' });
    expect(holders).toContainEqual(
      expect.objectContaining({ kind: 'token', readableFields: ['cert'] }),
    );
  });
});

it('a secret cannot be copied unseen to where the token may read one of its fields', async () => {
  const from =
    rule('secret/copy/tls/*', ['update', 'sudo']) + rule('secret/metadata/to/*', ['create']);
  const copy = (token: string) =>
    http.ask('POST /v1/secret/copy/tls/shop', { to: 'secret/to/shop' }, { 'x-vault-token': token });
  const peeking = await vault.tokenWith(
    from + rule('secret/data/to/*', ['create', 'read'], ['key']),
  );
  expect((await copy(peeking)).status).toBe(403);
  const blind = await vault.tokenWith(from + rule('secret/data/to/*', ['create']));
  expect((await copy(blind)).status).toBe(200);
});

const APPROVAL = `control_group = { factor "a" { identity { group_names = ["g"] \n approvals = 1 } } }`;

it('an approval is required for single fields, too', async () => {
  const token = await vault.tokenWith(
    `${rule('secret/data/*', ['read'], ['cert'])}path "secret/data/*" { capabilities = ["update"] \n ${APPROVAL} }`,
  );
  expect(await vault.codeOf('kv.get', shop, { token })).toBe('auth.approval-needed');
});

it('a node that does not know readable_fields finds no read in the stored rule', () => {
  for (const more of ['', APPROVAL]) {
    const text = `path "a" { capabilities = ["read", "update"] \n readable_fields = ["cert"] \n ${more} }`;
    const older = Acl.of([
      parsePolicy(text).map(({ path, capabilities, controlled }) => ({
        path,
        capabilities,
        ...(controlled && { controlled }),
      })),
    ]);
    expect(older.capabilities('a')).toEqual(['update']);
  }
});

it('an agent reads only the fields that its ceiling allows, too', () => {
  const aclOf = (fields?: readonly string[]) => Acl.of([parsePolicy(rule('a', ['read'], fields))]);
  const agent = (own: Acl, ceiling: Acl) =>
    new BoundedAcl(own, [{ acl: ceiling, bound: { kind: 'ceiling', policies: [] } }]);
  const both = agent(aclOf(['cert', 'key']), aclOf(['cert', 'chain']));
  expect(readableFields(both, { path: 'a' })).toEqual(['cert']);
  expect(readableFields(agent(aclOf(), aclOf(['key'])), { path: 'a' })).toEqual(['key']);
  expect(agent(aclOf(), aclOf(['key'])).capabilities('a')).toEqual(['read-fields']);
});

it.each([
  [rule('a', ['update'], ['cert']), 'needs the capability "read"'],
  [rule('a', ['read'], []), 'is empty'],
  [rule('a', ['read'], ['cert*']), 'exact names'],
])('a rule that would not do what it says is refused: %s', (text, message) => {
  expect(() => parsePolicy(text)).toThrow(message);
});

it('whatever policies are made, nobody reads a field that no rule allows', async () => {
  // From the most specific path to the widest.
  const paths = ['secret/data/tls/shop', 'secret/data/tls/*', 'secret/data/+/shop', 'secret/*'];
  const anyRule = fc.record({
    path: fc.constantFrom(...paths),
    capabilities: fc.constantFrom<readonly string[]>(
      ['read'],
      ['read'],
      ['read', 'list'],
      ['update'],
      ['deny'],
    ),
    fields: fc.option(fc.subarray(FIELDS, { minLength: 1 }), { nil: undefined, freq: 4 }),
  });
  const anyPolicies = fc.array(fc.array(anyRule, { minLength: 1, maxLength: 3 }), {
    minLength: 1,
    maxLength: 3,
  });
  const policies = ['one', 'two', 'three'];
  const { token } = await vault.call('token.create', { policies });
  const property = fc.asyncProperty(anyPolicies, async (made) => {
    for (const [at, name] of policies.entries()) {
      const texts = made[at]?.map(({ path, capabilities, fields }) =>
        rule(path, capabilities, capabilities.includes('read') ? fields : undefined),
      );
      await vault.call('policy.put', { name, policy: texts?.join('') ?? '# none' });
    }
    const all = made.flat();
    const winner = paths.find((path) => all.some((one) => one.path === path));
    const deciding = all.filter(({ path }) => path === winner);
    const isDenied = deciding.some(({ capabilities }) => capabilities.includes('deny'));
    const reading = deciding.filter((one) => !isDenied && one.capabilities.includes('read'));
    const allowed = FIELDS.filter((field) =>
      reading.some(({ fields }) => fields?.includes(field) ?? true),
    );
    const ask = async (line: string) =>
      (await http.ask(line, undefined, { 'x-vault-token': token })).text;
    for (const query of ['', '?version=1']) {
      const text = await ask(`GET /v1/secret/data/tls/shop${query}`);
      expect(FIELDS.filter((field) => text.includes(`value-${field}`))).toEqual(allowed);
    }
    const isWhole = reading.some(({ fields }) => fields === undefined);
    const code = await vault.codeOf('kv.get', { ...shop, allFields: true }, { token });
    expect(code).toBe(isWhole ? 'ok' : DENIED);
  });
  await fc.assert(property, { seed: 1, numRuns: 60 });
});
