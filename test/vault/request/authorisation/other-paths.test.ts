import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { userpass } from '../../../../src/plugins/auth/index.ts';
import { plugins } from '../../../../src/server/plugins.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

let vault: VaultFixture;
beforeAll(async () => {
  const pki = plugins().filter(({ type }) => type === 'pki');
  vault = await startVault({ plugins: [...pki, userpass()] });
  await vault.call('namespace.mount', { path: 'pki', type: 'pki' });
  await vault.call('namespace.enableAuth', { path: 'users', type: 'userpass' });
  for (const name of ['prod', 'test'])
    await vault.call('pki.generateRoot', {
      mount: 'pki',
      exported: 'internal',
      commonName: name,
      issuerName: name,
      keyType: 'ec',
    });
  const any = { allowAnyName: true, keyType: 'ec' };
  await vault.call('pki.putRole', { mount: 'pki', name: 'web', ...any });
  await vault.call('pki.putRole', { mount: 'pki', name: 'lab', ...any, issuerRef: 'test' });
  await vault.call('identity.putGroupByName', { name: 'Ops' });
});
afterAll(() => vault[Symbol.asyncDispose]());

const may = 'capabilities = ["create", "read", "update", "list"]';
const deny = 'capabilities = ["deny"]';

/** The result of a request with these rules. */
async function outcome(rules: Record<string, string>, operation: string, payload: object) {
  const policy = Object.entries(rules).map(([path, rule]) => `path "${path}" { ${rule} }`);
  const token = await vault.tokenWith(policy.join('\n'));
  return vault.codeOf(operation, payload as Record<string, unknown>, { token });
}

const issue = (role: string, issuerRef = '') => ({
  mount: 'pki',
  role,
  issuerRef,
  commonName: 'a.b',
});
const refused = 'auth.permission-denied';

describe('a rule that allows one path', () => {
  it.each([
    ['opens no other issuer', { 'pki/issue/web': may }, issue('web', 'test'), refused],
    ['is enough for that path', { 'pki/issue/web': may }, issue('web'), 'ok'],
    ['is enough for one issuer', { 'pki/issuer/test/issue/web': may }, issue('web', 'test'), 'ok'],
    ['says nothing of the default', { 'pki/issuer/test/issue/web': may }, issue('web'), refused],
  ])('%s', async (_, rules, payload, expected) => {
    expect(await outcome(rules, 'pki.issue', payload)).toBe(expected);
  });

  it('is not restricted by rules that only lack a capability elsewhere', async () => {
    const rules = { 'pki/issue/web': may, 'pki/issuer/*': 'capabilities = ["read"]' };
    expect(await outcome(rules, 'pki.issue', issue('web'))).toBe('ok');
  });
});

describe('a deny', () => {
  it.each([
    ['of the issuer that a role uses', 'pki/issuer/test/issue/lab', issue('lab'), refused],
    ['of another issuer than the role uses', 'pki/issuer/prod/issue/lab', issue('lab'), 'ok'],
    ['of an issuer below a wildcard', 'pki/issuer/+/issue/web', issue('web'), refused],
    ['of another role', 'pki/issuer/test/issue/lab', issue('web', 'test'), 'ok'],
  ])('%s decides', async (_, path, payload, expected) => {
    expect(await outcome({ 'pki/*': may, [path]: deny }, 'pki.issue', payload)).toBe(expected);
  });

  it('of a group by its name holds for its id, and for no other group', async () => {
    const rules = { 'identity/*': may, 'identity/group/name/ops': deny };
    const { id } = await vault.call('identity.getGroup', { name: 'ops' });
    expect(await outcome(rules, 'identity.putGroupById', { id })).toBe(refused);
    expect(await outcome(rules, 'identity.putGroupById', { id, name: 'others' })).toBe(refused);
    expect(await outcome(rules, 'identity.putGroup', { name: 'new' })).toBe('ok');
  });

  it('of an auth method’s settings holds at both of its paths', async () => {
    const all = 'capabilities = ["read", "update", "sudo"]';
    const asEngine = { path: 'auth/users' };
    const denied = { 'sys/*': all, 'sys/auth/users/tune': deny };
    expect(await outcome(denied, 'namespace.tuneMount', asEngine)).toBe(refused);
    const other = { 'sys/*': all, 'sys/auth/others/tune': deny };
    expect(await outcome(other, 'namespace.tuneMount', asEngine)).toBe('ok');
  });
});

it('the explanation of a refusal names the rule that decided, and a change that helps', async () => {
  const policy = `path "pki/*" { ${may} }\npath "pki/issue/web" { ${deny} }`;
  const token = await vault.tokenWith(policy);
  const error: unknown = await vault
    .call('pki.issue', issue('web', 'test'), { token })
    .catch((one: unknown) => one);
  const { refusal } = (error as { readonly details: { readonly refusal: string } }).details;
  const why = await vault.call('why.get', { id: refusal });
  expect(why).toMatchObject({ because: 'deny', rule: 'pki/issue/web', allowedByNow: false });
  const [name = ''] = why.changePolicies;
  await vault.call('policy.put', {
    name,
    policy: `path "pki/*" { ${may} }\n${String(why.change)}`,
  });
  expect(await vault.call('why.get', { id: refusal })).toMatchObject({ allowedByNow: true });
  expect(await vault.codeOf('pki.issue', issue('web', 'test'), { token })).toBe('ok');
});

it('the callers who can do something are found under all of its paths', async () => {
  const path = 'pki/issuer/test/issue/web';
  const holders = async () => {
    const answer = await vault.call('why.whoCan', { path, capability: 'update' });
    return answer.holders.map(({ name }) => name);
  };
  await vault.call('policy.put', { name: 'open', policy: `path "pki/*" { ${may} }` });
  const closed = `path "pki/*" { ${may} }\npath "pki/issue/web" { ${deny} }`;
  await vault.call('policy.put', { name: 'closed', policy: closed });
  expect(await holders()).toContain('open');
  expect(await holders()).not.toContain('closed');
});
