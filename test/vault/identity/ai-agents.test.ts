import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { hasCode } from '../../../src/lib/index.ts';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

let v: VaultFixture;
let count = 0;
/** Each test has an agent of its own. */
let name = '';
let entityId = '';
let token = '';

const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

beforeAll(async () => {
  v = await startVault({ plugins: [userpass()] });
  const policies = {
    worker: [
      rule('secret/*', 'create', 'read', 'update', 'delete', 'list'),
      rule('auth/token/*', 'create', 'update', 'sudo'),
      rule('sys/*', 'read', 'update', 'list'),
    ].join(''),
    reports: rule('secret/data/reports/*', 'read') + rule('secret/metadata/reports/', 'list'),
    'may-make-tokens': rule('auth/token/*', 'create', 'update', 'sudo'),
    'may-look': rule('sys/*', 'read', 'update', 'list'),
  };
  for (const [policy, text] of Object.entries(policies))
    await v.call('policy.put', { name: policy, policy: text });
  for (const path of ['reports/may', 'payroll/may'])
    await v.call('kv.put', { mount: 'secret', path, data: json({ a: 1 }) });
  await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
});
afterAll(() => v[Symbol.asyncDispose]());

beforeEach(async () => {
  name = `agent-${++count}`;
  ({ token, entityId } = await login(name));
});

async function login(user: string) {
  const password = 'a good one';
  const asked = { mount: 'people', user, password };
  await v.call('userpass.putUser', { ...asked, tokenPolicies: { items: ['worker'] } });
  const answer = await v.call('userpass.login', asked, { token: undefined });
  return { token: answer.token, entityId: String(answer.entityId) };
}
const register = (more: object = {}) =>
  v.call('registry.register', { displayName: name, entityId, ...more });
const within = (...items: string[]) => register({ ceilingPolicies: { items } });
const read = (path: string, by = token) =>
  v.codeOf('kv.get', { mount: 'secret', path }, { token: by });
const DENIED = 'auth.permission-denied';

describe('a ceiling', () => {
  it('limits a token that was issued before the registration', async () => {
    expect(await read('payroll/may')).toBe('ok');
    await within('reports');
    expect([await read('reports/may'), await read('payroll/may')]).toEqual(['ok', DENIED]);
  });

  it("grants nothing, because the agent's own policies must allow the request too", async () => {
    await within('reports', 'may-make-tokens');
    const { token: weak } = await v.call('token.create', { policies: ['default'] }, { token });
    expect(await read('reports/may', weak)).toBe(DENIED);
  });

  it('limits child tokens and orphans, and the agent gets no token of somebody else', async () => {
    await within('reports', 'may-make-tokens');
    for (const more of [{}, { noParent: true }, { type: 'batch' }]) {
      const asked = { policies: ['worker'], ...more };
      const child = (await v.call('token.create', asked, { token })).token;
      expect([await read('reports/may', child), await read('payroll/may', child)]).toEqual([
        'ok',
        DENIED,
      ]);
    }
    await v.call('namespace.create', { path: name });
    const abroad = { token, namespace: name };
    await v.call('policy.put', {
      name: 'may-make-tokens',
      policy:
        rule('auth/token/*', 'create', 'update', 'sudo') + rule(`${name}/*`, 'update', 'sudo'),
    });
    await v.call('policy.put', {
      name: 'worker-abroad',
      policy: rule(`${name}/*`, 'update', 'sudo'),
    });
    await v.call('identity.putEntity', { id: entityId, policies: { items: ['worker-abroad'] } });
    await expect(v.call('token.create', { policies: ['default'] }, abroad)).rejects.toThrow(
      'cannot create tokens in other namespaces',
    );
  });

  it('takes the tokens of the agent with it when its registration is deleted', async () => {
    await within('reports', 'may-make-tokens');
    const { token: own } = await login(name);
    const { token: batch } = await v.call('token.create', { type: 'batch' }, { token: own });
    const all = [token, own, batch];
    for (const one of all) expect(await read('reports/may', one)).toBe('ok');
    await v.call('registry.deleteAgent', { displayName: name });
    await register();
    for (const one of all) expect(await read('reports/may', one)).toBe(DENIED);
    v.clock.advance(1);
    expect(await read('payroll/may', (await login(name)).token)).toBe('ok');
  });

  it('is not lifted by deleting the registration, which stops the agent until it is released', async () => {
    const release = () => v.codeOf('registry.release', { entityId });
    const other = await login(`${name}-other`);
    for (let round = 0; round < 2; round++) {
      await within('reports');
      expect(await release()).toBe('request.invalid');
      await v.call('registry.deleteAgent', { displayName: name });
      v.clock.advance(1);
      await v.call('identity.putEntity', { id: entityId, disabled: false });
      await expect(login(name)).rejects.toMatchObject({ code: 'auth.wrong-credentials' });
      await expect(
        v.call('identity.mergeEntities', { fromIds: [entityId], toId: other.entityId }),
      ).rejects.toThrow('stopped AI agent');
      expect(await release()).toBe('ok');
      expect(await read('payroll/may', (await login(name)).token)).toBe('ok');
      expect(await read('reports/may')).toBe(DENIED);
    }
  });

  it('without policies of its own does not limit what the agent does for itself', async () => {
    await register();
    expect(await read('payroll/may')).toBe('ok');
  });

  it('shows in capabilities, in listings, in searches and in the rules of the token', async () => {
    await within('reports', 'may-look');
    const at = { token };
    const { paths } = await v.call(
      'token.capabilities',
      { paths: ['secret/data/reports/may', 'secret/data/payroll/may'] },
      at,
    );
    expect(JSON.stringify(paths)).toMatch(/reports\/may.*read.*payroll\/may.*deny/);
    expect((await v.call('search.browse', { path: 'secret/' }, at)).names).toEqual(['reports/']);
    const found = await v.call('search.find', { text: 'may' }, at);
    expect(JSON.stringify(found)).toContain('reports/may');
    expect(JSON.stringify(found)).not.toContain('payroll');
    const { rules } = await v.call('namespace.ownRules', {}, at);
    expect(rules.find(({ path }) => path === 'secret/data/reports/*')?.capabilities).toEqual([
      'read',
    ]);
    expect(rules.find(({ path }) => path === 'secret/*')?.capabilities ?? []).toEqual([]);
  });

  it('is respected by who-can', async () => {
    await v.call('identity.putEntity', { id: entityId, policies: { items: ['worker'] } });
    const holders = async (path: string) =>
      JSON.stringify((await v.call('why.whoCan', { path, capability: 'read' })).holders);
    expect(await holders('secret/data/payroll/may')).toContain(entityId);
    await within('reports');
    expect(await holders('secret/data/payroll/may')).not.toContain(entityId);
    expect(await holders('secret/data/reports/may')).toContain(entityId);
  });

  it('is named by the explanation of a refusal, which suggests a change to the ceiling', async () => {
    await within('reports');
    const error = await v
      .call('kv.get', { mount: 'secret', path: 'payroll/may' }, { token })
      .catch((thrown: unknown) => thrown);
    if (!hasCode(error, DENIED)) throw new Error('Not refused');
    const why = await v.call('why.get', { id: String(error.details['refusal']) });
    expect(why.explanation).toContain('The ceiling of the AI agent');
    expect(why.changePolicies).toEqual(['reports']);
  });

  it('refuses to watch what the agent may not read', async () => {
    await within('reports');
    const stop = new AbortController();
    const watch = (path: string) =>
      v.vault.watch({
        mount: 'secret',
        path,
        namespace: '',
        token,
        afterRevision: 0,
        consistency: undefined,
        correlationId: 'test',
        remoteAddress: '192.0.2.1',
        signal: stop.signal,
      } as Parameters<typeof v.vault.watch>[0]);
    await expect(watch('payroll')[Symbol.asyncIterator]().next()).rejects.toMatchObject({
      code: DENIED,
    });
    stop.abort();
  });
});

describe('a registration', () => {
  it('is read by id, name and entity, and lists the default policies after its own', async () => {
    const { id } = await within('reports');
    const shown = {
      id,
      displayName: name,
      entityId,
      ceilingPolicies: ['reports', 'default', 'default-ceiling'],
    };
    for (const by of [{ id }, { displayName: name.toUpperCase() }, { entityId }])
      expect(await v.call('registry.getAgent', by)).toMatchObject(shown);
    expect(await v.codeOf('registry.getAgent', { id, entityId })).toBe('request.invalid');
    expect(await v.codeOf('registry.getAgent', { id: 'unknown' })).toBe('registry.not-found');
  });

  it('keeps what a change leaves out, and can be renamed by its id', async () => {
    const { id } = await register({ ceilingPolicies: { items: ['reports'] }, owner: 'ops' });
    await v.call('registry.putAgentById', { id, displayName: `${name}/new`, description: 'x' });
    expect(await v.call('registry.getAgent', { id })).toMatchObject({
      displayName: `${name}/new`,
      owner: 'ops',
      description: 'x',
      ceilingPolicies: ['reports', 'default', 'default-ceiling'],
    });
    expect(await v.codeOf('registry.getAgent', { displayName: name })).toBe('registry.not-found');
    const { items } = await v.call('registry.listAgentNames');
    expect(items.map(({ displayName }) => displayName)).toContain(`${name}/new`);
  });

  it('is refused for a second name, a taken name, root, or an unknown entity', async () => {
    const { id } = await register();
    const other = await login(`${name}-other`);
    const refused = [
      { displayName: 'second', entityId },
      { displayName: name.toUpperCase(), entityId: other.entityId },
      { displayName: 'x', entityId: other.entityId, ceilingPolicies: { items: [' Root'] } },
      { displayName: 'x', entityId: 'nobody' },
      { displayName: 'x' },
      { entityId: other.entityId },
      { id, entityId: other.entityId },
    ];
    for (const asked of refused)
      expect([asked, await v.codeOf('registry.register', asked)]).toEqual([
        asked,
        'request.invalid',
      ]);
  });

  it('ends with its entity, and no merge takes the ceiling away', async () => {
    const { id } = await within('reports');
    const other = await login(`${name}-other`);
    const merge = { fromIds: [entityId], toId: other.entityId };
    expect(await v.codeOf('identity.mergeEntities', merge)).toBe('request.invalid');
    await v.call('identity.deleteEntity', { id: entityId });
    expect(await v.codeOf('registry.getAgent', { id })).toBe('registry.not-found');
    await v.call('registry.register', { displayName: name, entityId: other.entityId });
  });

  it('can be denied by any of its names', async () => {
    const { id } = await register();
    const denied =
      rule('agent-registry/*', 'read') +
      rule(`agent-registry/registration/display-name/${name}`, 'deny');
    const reader = await v.tokenWith(denied);
    for (const by of [{ id }, { displayName: name }, { entityId }])
      expect(await v.codeOf('registry.getAgent', by, { token: reader })).toBe(DENIED);
  });
});

it('the policy default-ceiling exists without being written, and can be replaced', async () => {
  const { policy } = await v.call('policy.get', { name: 'default-ceiling' });
  expect(policy).toContain('agent-registry/registration/entity-id/{{identity.entity.id}}');
  await v.call('policy.put', { name: 'default-ceiling', policy: rule('a', 'read') });
  expect((await v.call('policy.get', { name: 'default-ceiling' })).policy).toBe(rule('a', 'read'));
  await v.call('policy.delete', { name: 'default-ceiling' });
  expect((await v.call('policy.get', { name: 'default-ceiling' })).policy).toBe(policy);
});
