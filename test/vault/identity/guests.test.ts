import { randomUUID } from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { pkiEngine, sshEngine } from '../../../src/plugins/engines/index.ts';
import { IdentitySource } from '../../../src/vault/identity/index.ts';
import { OUTER_MEMBERSHIPS_MAX } from '../../../src/vault/identity/outer-members.ts';
import { defineOperation, isOperator, type Plugin } from '../../../src/vault/index.ts';
import { json, parsed } from '../../harness/vault.ts';
import { rule, tenantsVault } from './guests.ts';

const DENIED = 'auth.permission-denied';
const READER = rule('kv/data/*', 'read');
const DB = { mount: 'kv', path: 'db' };

const operatorProbe: Plugin = {
  kind: 'system',
  type: 'probe',
  about: 'Shows who counts as an operator.',
  operations: [
    defineOperation({
      name: 'probe.get',
      summary: 'Shows whether the caller is an operator',
      pathTemplate: 'sys/probe',
      capability: 'read',
      request: {},
      response: { isOperator: { type: 'bool', about: 'Whether they are' } },
      run: { kind: 'read', handle: ({ caller }) => ({ isOperator: isOperator(caller) }) },
    }),
    defineOperation({
      name: 'probe.use',
      summary: 'Needs the approval of the group "staff"',
      pathTemplate: 'sys/probe',
      capability: 'update',
      request: {},
      response: {},
      alsoNeeds: () => ({
        access: [],
        approval: {
          capabilities: ['use'],
          ttlMs: 0,
          factors: [{ name: 'staff', groupNames: ['staff'], groupIds: [], approvals: 1 }],
        },
      }),
      run: { kind: 'read', handle: () => ({}) },
    }),
  ],
};

/** Ana is in the root's group "staff", and that is in the group "team" of the shop, which has the policy "team". */
async function shop(policy = READER, own = '') {
  const v = await tenantsVault(['shop', 'shop/eu', 'bank'], {
    plugins: [operatorProbe, sshEngine({} as never), pkiEngine()],
  });
  await v.policy('shop', 'team', policy);
  if (own !== '') await v.policy('', 'own', own);
  const ana = await v.login('', 'ana', ['own']);
  const staff = await v.group('', 'staff', { entities: [ana.id] });
  const team = await v.group('shop', 'team', { groups: [staff], policies: ['team', 'default'] });
  return { ...v, ana, staff, team, asAna: { namespace: 'shop', token: ana.token } };
}

async function failureOf(call: Promise<unknown>): Promise<StrongroomError> {
  const error = await call.then(undefined, (thrown: unknown) => thrown);
  if (error instanceof StrongroomError) return error;
  throw new Error('The request was not refused');
}

describe("a tenant's group with a member from above", () => {
  it('gives its policies in the tenant and below, and nowhere else', async () => {
    await using v = await shop(rule('*', 'read'));
    await v.policy('bank', 'team', READER);
    await v.policy('', 'team', READER);
    const reads = ['shop', 'shop/eu', 'bank', ''].map((at) => v.mayRead(v.ana, at));
    expect(await Promise.all(reads)).toEqual([true, true, false, false]);
    expect(await v.mayRead(await v.login('', 'ben'), 'shop')).toBe(false);
    const { memberGroupIds } = await v.call(
      'identity.getGroup',
      { id: v.team },
      { namespace: 'shop' },
    );
    expect(memberGroupIds).toEqual([v.staff]);
  });

  it('refuses the ids of siblings and children like unknown ones', async () => {
    await using v = await shop();
    for (const list of ['entities', 'groups']) {
      const idIn = async (namespace: string) =>
        list === 'groups' ? await v.group(namespace, 'other') : (await v.login(namespace, 'x')).id;
      const messages = new Set<string>();
      for (const id of [await idIn('bank'), await idIn('shop/eu'), randomUUID()]) {
        const { message } = await failureOf(v.group('shop', 'team', { [list]: [id] }));
        messages.add(message.replace(id, 'ID'));
      }
      expect([...messages]).toEqual([expect.stringMatching(/invalid (entity|group) ID "ID"/)]);
    }
  });

  it('stores nothing above, and shows nothing of what happens to the member there', async () => {
    await using v = await shop();
    const above = async () => [
      { ...(await v.call('identity.getGroup', { id: v.staff })), revision: 0 },
      { ...(await v.call('identity.getEntity', { id: v.ana.id })), revision: 0 },
    ];
    const before = await above();
    const members = { entities: [v.ana.id], groups: [v.staff] };
    const id = await v.group('shop', 'more', members);
    expect(await above()).toEqual(before);
    const here = { namespace: 'shop' };
    expect(await v.codeOf('identity.getEntity', { id: v.ana.id }, here)).toBe('identity.not-found');
    expect(await v.codeOf('leaver.end', { name: v.ana.id }, here)).toBe('leaver.not-found');
    await v.call('identity.deleteEntity', { id: v.ana.id });
    await v.call('identity.deleteGroup', { id: v.staff });
    await v.group('shop', 'more', members);
    expect(await v.call('identity.getGroup', { id }, here)).toMatchObject({
      memberEntityIds: [v.ana.id],
      memberGroupIds: [v.staff],
    });
  });

  it('counts towards a limit of the namespace', async () => {
    await using v = await shop();
    const groups: string[] = [];
    for (let at = 0; at < 64; at++) groups.push(await v.group('', `g${at}`));
    for (let at = 0; at < OUTER_MEMBERSHIPS_MAX / 64; at++)
      await v.group('bank', `g${at}`, { groups });
    const oneMore = () => v.group('bank', 'more', { groups: [v.staff] });
    expect((await failureOf(oneMore())).message).toContain(`${OUTER_MEMBERSHIPS_MAX} members`);
    await v.call('identity.deleteGroup', { name: 'g0' }, { namespace: 'bank' });
    await oneMore();
  });

  it('returns with its members after an undelete, as does its namespace, but not a new one of that name', async () => {
    await using v = await shop();
    await v.call('identity.deleteGroup', { name: 'team' }, { namespace: 'shop' });
    expect(await v.mayRead(v.ana, 'shop')).toBe(false);
    const undelete = async (namespace: string) => {
      const { items } = await v.call('deleted.list', { settings: true }, { namespace });
      await v.call('deleted.undelete', { item: items[0]?.id ?? '' }, { namespace });
    };
    await undelete('shop');
    expect(await v.mayRead(v.ana, 'shop')).toBe(true);
    await v.policy('bank', 'team', READER);
    await v.group('bank', 'team', { entities: [v.ana.id], policies: ['team'] });
    expect(await v.mayRead(v.ana, 'bank')).toBe(true);
    await v.call('namespace.delete', { path: 'bank' });
    expect(await v.mayRead(v.ana, 'bank')).toBe(false);
    await undelete('');
    expect(await v.mayRead(v.ana, 'bank')).toBe(true);
    await v.call('namespace.delete', { path: 'bank' });
    await v.call('namespace.create', { path: 'bank' });
    await v.policy('bank', 'team', READER);
    expect(await v.mayRead(v.ana, 'bank')).toBe(false);
  });
});

describe("a tenant's policy", () => {
  const approval =
    'control_group { factor "leads" { identity { group_names = ["staff"] \n approvals = 1 } } }';

  it.each([
    ['a denial', rule('kv/data/db', 'deny')],
    ['a denial without a value', rule('kv/data/{{identity.entity.metadata.none}}', 'deny')],
    ['a control group', rule('kv/data/db', 'read', approval)],
    ['required wrapping', rule('kv/data/db', 'read', 'min_wrapping_ttl = "1m"')],
    ['a limit on fields', rule('kv/data/db', 'read', 'readable_fields = ["user"]')],
  ])('takes no right away with %s, and lifts none of the parent', async (_, restriction) => {
    await using v = await shop(restriction, rule('shop/*', 'read'));
    const outcome = () =>
      v.call('kv.get', DB, v.asAna).then(
        ({ data }) => Object.keys(parsed(data) as object).join(),
        (error: StrongroomError) => error.code,
      );
    expect(await outcome()).toBe('user,password');
    await v.policy('', 'own', restriction.replace('"kv/', '"shop/kv/'));
    await v.policy('shop', 'team', rule('other', 'read'));
    const restricted = await outcome();
    expect(restricted).not.toBe('user,password');
    await v.policy('shop', 'team', rule('kv/data/db', 'read'));
    expect(await outcome()).toBe(restricted);
  });

  it('limits the rights that it gives', async () => {
    const filter = 'list_scan_response_keys_filter_path = "kv/data/{{ .key }}"';
    await using v = await shop(
      rule('kv/data/db', 'read', 'readable_fields = ["user"]') +
        rule('kv/data/guarded', 'read', approval) +
        rule('kv/metadata/*', 'list', filter),
      READER,
    );
    await v.call('kv.put', { ...DB, path: 'hidden', data: json({}) }, { namespace: 'shop' });
    expect(parsed((await v.call('kv.get', DB, v.asAna)).data)).toEqual({ user: 'u' });
    expect((await v.call('kv.list', { mount: 'kv' }, v.asAna)).names).toEqual(['db']);
    // The parent has a group "staff", too, whose approval must not count.
    expect(await v.codeOf('kv.get', { ...DB, path: 'guarded' }, v.asAna)).toBe(DENIED);
  });

  it('keeps a demand for approval, which neither a namespace below nor another capability replaces', async () => {
    const creation = `control_group { factor "leads" { controlled_capabilities = ["create"]
      identity { group_names = ["staff"] \n approvals = 1 } } }`;
    await using v = await shop(
      rule('eu/kv/data/*', 'read', approval) +
        rule('auth/token/roles/*', 'create update', creation),
    );
    await v.policy('shop/eu', 'team', READER);
    await v.group('shop/eu', 'team', { entities: [v.ana.id], policies: ['team'] });
    expect(await v.mayRead(v.ana, 'shop/eu')).toBe(false);
    expect(await v.codeOf('token.putRole', { role: 'new' }, v.asAna)).toBe(DENIED);
    await v.call('token.putRole', { role: 'new' }, { namespace: 'shop' });
    expect(await v.codeOf('token.putRole', { role: 'new' }, v.asAna)).toBe('ok');
  });

  it("allows nothing that a plug-in wants approved, because the parent's groups would approve", async () => {
    await using v = await shop(rule('sys/probe', 'update'));
    expect(await v.codeOf('probe.use', {}, v.asAna)).toBe(DENIED);
    await v.policy('', 'own', rule('shop/sys/probe', 'update'));
    expect(await v.codeOf('probe.use', {}, v.asAna)).toBe('auth.approval-needed');
  });

  it("lets no template of a role take a guest for one of the tenant's people", async () => {
    await using v = await shop(rule('ssh/*', 'update') + rule('pki/*', 'update'));
    await v.call('identity.putEntityById', { id: v.ana.id, name: 'deploy' });
    const here = { namespace: 'shop' };
    const templates = ['{{identity.entity.name}}', '{{identity.groups.names.team.name}}'];
    for (const type of ['ssh', 'pki']) await v.call('namespace.mount', { path: type, type }, here);
    await v.call('ssh.putAuthority', { mount: 'ssh', keyType: 'ed25519' }, here);
    const users = { allowUserCertificates: true, allowedUsersTemplate: true };
    const ssh = { mount: 'ssh', role: 'r', keyType: 'ca' };
    await v.call('ssh.putRole', { ...ssh, ...users, allowedUsers: templates.join() }, here);
    await v.call(
      'pki.generateRoot',
      { mount: 'pki', exported: 'internal', commonName: 'CA', keyType: 'ec' },
      here,
    );
    const domains = {
      allowBareDomains: true,
      allowedDomainsTemplate: true,
      allowTokenDisplayname: true,
    };
    const pki = { mount: 'pki', name: 'r', keyType: 'ec', ttlMs: 60_000 };
    await v.call('pki.putRole', { ...pki, ...domains, allowedDomains: { items: templates } }, here);
    for (const name of ['team', 'deploy', 'riddle-ana']) {
      const codes = [
        await v.codeOf('ssh.issue', { ...ssh, keyType: 'ed25519', validPrincipals: name }, v.asAna),
        await v.codeOf('pki.issue', { mount: 'pki', role: 'r', commonName: name }, v.asAna),
      ];
      expect([name, codes.map((code) => code === 'ok')]).toEqual([
        name,
        Array(2).fill(name === 'team'),
      ]);
    }
  });

  it("puts only a guest's id into the history of a setting", async () => {
    await using v = await shop(rule('auth/token/roles/*', 'create update'));
    await v.call('token.putRole', { role: 'new' }, v.asAna);
    const history = await v.call(
      'config.history',
      { path: 'auth/token/roles/new' },
      { namespace: 'shop' },
    );
    expect(JSON.stringify(history)).toContain(v.ana.id);
    expect(JSON.stringify(history)).not.toMatch(/\bana\b/);
  });

  it('brings no operator under the limits of the tenant', async () => {
    await using v = await shop(READER, rule('shop/*', 'read'));
    await v.call('tenant.putProfile', { name: 'slow', maxRequestsPerSecond: 1 });
    await v.call('tenant.putAssignment', { name: 'shop', profile: 'slow' });
    const find = () => v.codeOf('namespace.findMount', { path: 'kv/db' }, v.asAna);
    expect([await find(), await find(), await find()]).toEqual(['ok', 'ok', 'ok']);
    await v.policy('', 'own', rule('bank/*', 'read'));
    expect([await find(), await find()]).toEqual(['ok', 'request.rate-limited']);
  });

  it("has only the person's id and the tenant's groups in its templates", async () => {
    const templates = [
      'entity.id',
      'entity.name',
      'groups.names.team.name',
      'groups.names.staff.name',
    ];
    await using v = await shop(
      templates.map((one) => rule(`kv/data/{{identity.${one}}}`, 'read')).join(''),
    );
    await v.call('identity.putEntityById', { id: v.ana.id, name: 'ana' });
    const reads = [v.ana.id, 'ana', 'team', 'staff'].map((path) => v.mayRead(v.ana, 'shop', path));
    expect(await Promise.all(reads)).toEqual([true, false, true, false]);
  });

  it("stays below an agent's ceiling", async () => {
    await using v = await shop();
    await v.policy('', 'ceiling', rule('shop/kv/data/db', 'read') + rule('bank/*', 'read'));
    const ceilingPolicies = { items: ['ceiling'] };
    await v.call('registry.register', { displayName: 'bot', entityId: v.ana.id, ceilingPolicies });
    expect(await v.mayRead(v.ana, 'shop')).toBe(true);
    expect(await v.mayRead(v.ana, 'shop', 'other')).toBe(false);
    expect(await v.mayRead(v.ana, 'bank')).toBe(false);
  });

  it('lets a token act on itself only as far as its own policies do', async () => {
    await using v = await shop(READER, rule('auth/token/create', 'update'));
    const child = { policies: ['own'], noDefaultPolicy: true };
    const { token } = await v.call('token.create', child, { token: v.ana.token });
    const requests = {
      'token.renewSelf': {},
      'cubbyhole.put': { path: 'a', data: json({ a: 1 }) },
    };
    for (const [operation, request] of Object.entries(requests)) {
      expect(await v.codeOf(operation, request, v.asAna)).toBe('ok');
      expect(await v.codeOf(operation, request, { namespace: 'shop', token })).toBe(DENIED);
    }
  });

  it('makes nobody an operator', async () => {
    await using v = await shop(rule('*', 'read update sudo'));
    expect(await v.call('probe.get', {}, v.asAna)).toMatchObject({ isOperator: false });
    await v.policy('', 'own', rule('shop/sys/probe', 'read'));
    expect(await v.call('probe.get', {}, v.asAna)).toMatchObject({ isOperator: true });
  });

  it('costs nothing in other namespaces, or if the own policies allow a request', async () => {
    await using v = await shop(READER, READER + rule('shop/eu/*', 'read'));
    await v.group('bank', 'team', { groups: [v.staff] });
    using findGuest = vi.spyOn(IdentitySource.prototype, 'findGuest');
    for (const namespace of ['', 'shop/eu', 'shop'])
      expect(await v.mayRead(v.ana, namespace)).toBe(true);
    expect(new Set(findGuest.mock.calls.map(([{ path }]) => path))).toEqual(new Set(['shop']));
  });
});

describe('the rights of a member from above', () => {
  it('appear in capabilities, and in the lists of namespaces, mounts and secrets', async () => {
    await using v = await shop(
      READER + rule('kv/metadata/*', 'list'),
      rule('shop/kv/data/db', 'update'),
    );
    const atHome = { token: v.ana.token };
    const capabilities = async (path: string, as: object) =>
      (await v.call('token.capabilities', { paths: [path] }, as)).paths[0]?.capabilities;
    expect(await capabilities('kv/data/db', v.asAna)).toEqual(['read', 'update']);
    expect(await capabilities('shop/kv/data/db', atHome)).toEqual(['read', 'update']);
    expect(await capabilities('kv/data/db', atHome)).toEqual(['deny']);
    const ben = await v.login('', 'ben');
    await v.policy('shop/eu', 'team', READER);
    await v.group('shop/eu', 'team', { entities: [ben.id], policies: ['team'] });
    await v.group('bank', 'without-policies', { entities: [ben.id] });
    const names = async (namespace: string) =>
      (await v.call('namespace.listReachable', {}, { namespace, token: ben.token })).names;
    expect([await names(''), await names('shop')]).toEqual([['shop'], ['eu']]);
    const found = await v.call(
      'namespace.findMount',
      { path: 'shop/eu/kv/db' },
      { token: ben.token },
    );
    expect(found.path).toBe('shop/eu/kv');
    const { secrets } = await v.call('namespace.reachableMounts', {}, v.asAna);
    expect(secrets.map(({ path }) => path)).toContain('kv');
    expect((await v.call('search.find', { text: 'db' }, v.asAna)).found).toMatchObject([
      { path: 'kv/db' },
    ]);
  });

  it('let a watch report changes', async () => {
    await using v = await shop(rule('kv/metadata/*', 'read'));
    const call = {
      consistency: undefined,
      correlationId: '',
      remoteAddress: '::1',
      signal: new AbortController().signal,
    };
    const afterRevision = v.store.revision;
    await v.call('kv.put', { ...DB, data: json({}) }, { namespace: 'shop' });
    const paths: string[] = [];
    for await (const { events } of v.vault.watch({ ...call, ...DB, ...v.asAna, afterRevision }))
      if (paths.push(...events.map(({ path }) => path)) > 0) break;
    expect(paths).toEqual(['db']);
  });

  it('are explained by why, to the tenant without the token', async () => {
    await using v = await shop(rule('kv/data/*', 'update'));
    const id = String((await failureOf(v.call('kv.get', DB, v.asAna))).details['refusal']);
    const explained = {
      path: 'kv/data/db',
      rule: 'kv/data/*',
      rulePolicies: ['team'],
      policies: ['default', 'team'],
      policyNamespace: 'shop',
      change: expect.stringContaining('"kv/data/db"'),
      allowedByNow: false,
    };
    expect(await v.call('why.get', { id })).toMatchObject({
      ...explained,
      displayName: 'riddle-ana',
    });
    const forTenant = await v.call('why.get', { id }, { namespace: 'shop' });
    expect(forTenant).toMatchObject({ ...explained, accessor: '', remoteAddress: '' });
    expect(JSON.stringify(forTenant)).not.toMatch(/riddle|"own"/);
    expect(await v.codeOf('why.get', { id }, { namespace: 'bank' })).toBe('why.not-found');
    await v.policy('shop', 'team', READER);
    expect((await v.call('why.get', { id })).allowedByNow).toBe(true);

    await v.policy('', 'own', rule('shop/*', 'deny'));
    const ofParent = {
      id: String((await failureOf(v.call('kv.get', DB, v.asAna))).details['refusal']),
    };
    expect(await v.call('why.get', ofParent)).toMatchObject({
      rule: 'shop/*',
      policyNamespace: '',
    });
    expect(await v.codeOf('why.get', ofParent, { namespace: 'shop' })).toBe('why.not-found');
  });

  it('are found by who-can, which shows the tenant only ids', async () => {
    await using v = await shop();
    const holders = async (path: string, namespace: string) =>
      (await v.call('why.whoCan', { path }, { namespace })).holders.map(
        ({ kind, name }) => `${kind} ${name}`,
      );
    expect(await holders('shop/kv/data/db', '')).toEqual(
      expect.arrayContaining(['entity ana', 'group staff', 'token riddle-ana']),
    );
    expect(await holders('bank/kv/data/db', '')).toEqual(['token root']);
    expect(await holders('kv/data/db', 'shop')).toEqual([
      'policy team',
      'group team',
      'group of a namespace above',
    ]);
  });

  it('end with offboarding, like the tokens that they have created in the tenant', async () => {
    await using v = await shop(READER + rule('auth/token/create', 'update sudo'));
    const child = await v.call('token.create', { policies: ['team'] }, v.asAna);
    expect(await v.mayRead(child, 'shop')).toBe(true);
    const ended = await v.call('leaver.end', { name: 'ana' });
    expect(ended).toMatchObject({ groupsBelow: ['shop/team'], tokens: 2 });
    expect([await v.mayRead(v.ana, 'shop'), await v.mayRead(child, 'shop')]).toEqual([
      false,
      false,
    ]);
  });
});
