import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { allOperations } from '../../../src/server/plugins.ts';
import { httpNames } from '../../../src/vault/index.ts';
import { checkMessage } from '../../../src/vault/plugin/messages/message.ts';
import type { Operation } from '../../../src/vault/plugin/operations/define-operation.ts';
import { Acl } from '../../../src/vault/policy/acl.ts';
import { parsePolicy } from '../../../src/vault/policy/index.ts';

const operations = allOperations();
const users = operation('userpass.putUser');
const policies = (...items: string[]) => ({ tokenPolicies: { items } });

function operation(name: string): Operation {
  const found = operations.get(name);
  if (found === undefined) throw new Error(`There is no ${name}`);
  return found;
}

/** Whether a request complies with these limits, which are written as in a policy. */
function keepsTo(limits: string, payload: object, { request, ...of }: Operation = users): boolean {
  const acl = Acl.of([parsePolicy(`path "a" { capabilities = ["update"]\n${limits} }`)]);
  const checked = checkMessage(request, payload as Readonly<Record<string, unknown>>);
  return acl.allows({
    path: 'a',
    capability: 'update',
    sudo: false,
    parameters: () => of.parameters(checked),
    fields: of.parameterFields,
  });
}

/** A possible value for a field. */
function valueOf(type: Operation['request'][string]['type']): unknown {
  if (type === 'bool') return true;
  if (type === 'uint32' || type === 'uint64') return 60_000;
  if (type === 'string') return 'some';
  return typeof type === 'object' && 'message' in type ? { items: ['some'] } : undefined;
}

describe('a field with an older name', () => {
  const aliases = [...operations.values()].flatMap((one) =>
    Object.entries(one.request).flatMap(([older, { olderNameFor: name, type }]) =>
      name === undefined ? [] : [{ one, older, name, value: valueOf(type) }],
    ),
  );

  it('exists for all auth methods', () => {
    const methods = new Set(aliases.map(({ one }) => one.name.split('.')[0]));
    expect([...methods]).toEqual(
      expect.arrayContaining(['userpass', 'approle', 'jwt', 'kubernetes', 'cert', 'ldap', 'token']),
    );
  });

  it.each(aliases)('$one.name: a limit by $name or $older holds for both', (alias) => {
    const { one, older, name, value } = alias;
    const said = [older, name].flatMap((field) =>
      httpNames(field, one.request[field] ?? { type: 'string', about: '' }),
    );
    for (const rule of said)
      for (const field of [older, name]) {
        const request = { [field]: value };
        expect(keepsTo(`denied_parameters = { ${rule} = [] }`, request, one)).toBe(false);
        expect(keepsTo(`allowed_parameters = { ${rule} = [] }`, request, one)).toBe(true);
        expect(keepsTo(`required_parameters = ["${rule}"]`, request, one)).toBe(true);
      }
  });

  it('counts only if the present name is not given', () => {
    const checked = checkMessage(users.request, { ttlMs: 1_000, tokenTtlMs: 2_000 });
    expect(users.parameters(checked)).toEqual({ token_ttl_ms: 2_000 });
  });
});

// Vault 1.21, vault/acl.go: valueInAllowedParameterList and valueInDeniedParameterList.
describe('the values of a limit', () => {
  it.each([
    ['denied_parameters = { token_policies = ["dba"] }', policies('dev', 'dba'), false],
    ['denied_parameters = { token_policies = ["dba"] }', policies('dev'), true],
    ['denied_parameters = { token_policies = ["db*"] }', policies('dev', 'dba'), false],
    ['denied_parameters = { token_policies = ["dba"] }', policies(' DBA '), false],
    ['allowed_parameters = { token_policies = ["dev", "ops-*"] }', policies('dev', 'ops-1'), true],
    ['allowed_parameters = { token_policies = ["dev"] }', policies('dev', 'dba'), false],
    ['allowed_parameters = { token_policies = ["dev"] }', policies(), true],
    ['allowed_parameters = { token_policies = [["a", "b"]] }', policies('a', 'b'), true],
    ['allowed_parameters = { token_policies = [["a", "b"]] }', policies('a'), false],
    ['allowed_parameters = { token_policies = ["a,b"] }', policies('a', 'b'), true],
    ['allowed_parameters = { token_policies = ["a,b"] }', policies('a', 'b', 'root'), false],
    ['denied_parameters = { token_no_default_policy = ["true"] }', { tokenNoDefaultPolicy: true }],
    ['denied_parameters = { token_no_default_policy = [true] }', { tokenNoDefaultPolicy: true }],
    ['denied_parameters = { token_no_default_policy = ["1"] }', { tokenNoDefaultPolicy: true }],
    ['denied_parameters = { token_num_uses = ["5"] }', { tokenNumUses: 5 }],
    ['denied_parameters = { token_num_uses = [5] }', { tokenNumUses: 5 }],
    ['denied_parameters = { ttl = ["1h"] }', { tokenTtlMs: 3_600_000 }],
    ['allowed_parameters = { ttl = ["1h"] }', { tokenTtlMs: 3_600_000 }, true],
    ['allowed_parameters = { ttl = ["1h"] }', { tokenTtlMs: 3_600_001 }],
    ['denied_parameters = { token_type = ["batch"] }', { tokenType: 'service,batch' }],
  ] as const)('%s with %j', (limits, request, isAllowed: boolean = false) => {
    expect(keepsTo(limits, request)).toBe(isAllowed);
  });

  it('decide about a list as about each of its items', () => {
    const item = fc.constantFrom('a', 'b', 'ab', 'c');
    const patterns = fc.uniqueArray(fc.constantFrom('a', 'b', 'a*', '*b'), { minLength: 1 });
    fc.assert(
      fc.property(fc.array(item, { minLength: 1 }), patterns, (items, listed) => {
        const rule = `{ token_policies = ${JSON.stringify(listed)} }`;
        const [allowed, denied] = [`allowed_parameters = ${rule}`, `denied_parameters = ${rule}`];
        const each = (limits: string) => items.map((one) => keepsTo(limits, policies(one)));
        expect(keepsTo(allowed, policies(...items))).toBe(each(allowed).every(Boolean));
        expect(keepsTo(denied, policies(...items))).toBe(each(denied).every(Boolean));
      }),
    );
  });
});
