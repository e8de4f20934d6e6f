// Both sides get random contents from a few names, so that they collide. Only requests of clients judge the result.
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Json, VaultApi } from '../../harness/everything/vault-api.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../../harness/servers/hashicorp-vault.ts';
import { rule } from './export-node.ts';
import {
  addAlias,
  type ExportPair,
  mountVersioned,
  namesIn,
  startExportPair,
} from './export-pair.ts';

const RUNS = 12;
const SECRETS = ['a', 'b', 'c'];
const POLICIES = ['p', 'q', 'r'];
const USERS = ['ana', 'bo'];
const ENTITIES = ['e1', 'e2'];
const PATHS = SECRETS.flatMap((name) => [`plain/${name}`, `kv/data/${name}`]);
const VERSIONS = SECRETS.flatMap((name) => [1, 2, 3].map((n) => `kv/data/${name}?version=${n}`));

/** @param percent the chance that a name exists. */
function contents(percent: number) {
  const some = <Value>(names: readonly string[], value: fc.Arbitrary<Value>) =>
    fc
      .tuple(...names.map((name) => fc.tuple(fc.constant(name), value, fc.nat(99))))
      .map((all) =>
        all.filter((one) => one[2] >= 100 - percent).map(([name, one]) => [name, one] as const),
      );
  const rarely = fc.constantFrom(false, false, false, false, true);
  const policies = fc.subarray(POLICIES, { maxLength: 2 });
  const path = fc.constantFrom('plain/*', 'kv/*', '+/data/a', 'plain/a', 'plain/b', 'kv/data/b');
  const rules = fc.array(fc.tuple(path, fc.constantFrom('read', 'read', 'deny')), {
    minLength: 1,
    maxLength: 3,
  });
  const version = fc.record({
    isCommon: fc.boolean(),
    end: fc.constantFrom('', '', '', 'delete', 'destroy'),
  });
  return fc.record({
    plain: some(SECRETS, fc.boolean()),
    versioned: some(SECRETS, fc.array(version, { minLength: 1, maxLength: 3 })),
    policies: some(POLICIES, fc.record({ rules, isRejected: rarely })),
    users: some(USERS, policies),
    roles: some(['web', 'job'], policies),
    entities: some(
      ENTITIES,
      fc.record({ policies, disabled: rarely, user: fc.constantFrom(...USERS) }),
    ),
    groups: some(
      ['g1', 'g2'],
      fc.record({ policies, members: fc.subarray(ENTITIES), isParent: fc.boolean() }),
    ),
    tokens: some(['token'], policies),
    hasFactor: rarely,
  });
}
type Contents = ReturnType<typeof contents> extends fc.Arbitrary<infer Value> ? Value : never;
type Side = 'source' | 'target';
/** A token, or the path and body of a login. */
type Credential = string | readonly [string, object];

describe.runIf(hasHashicorpVault).each(VAULT_VERSIONS)('an export into Vault %s', (version) => {
  it('changes nothing without --overwrite, and lets nobody do more', {
    timeout: 1_800_000,
  }, async () => {
    await using pair = await startExportPair({ version });
    const seen = { arrived: 0, heldBack: 0 };
    const targets = version === VAULT_VERSIONS[0] ? [15, 50] : [25, 70];
    await fc.assert(
      fc.asyncProperty(contents(75), fc.oneof(...targets.map(contents)), (inSource, inTarget) =>
        check(pair, inSource, inTarget, seen),
      ),
      { numRuns: RUNS, unbiased: true, endOnFailure: true },
    );
    // An export that writes nothing would pass, too.
    expect(seen.arrived).toBeGreaterThan(0);
    expect(seen.heldBack).toBeGreaterThan(0);
  });
});

async function check(
  pair: ExportPair,
  inSource: Contents,
  inTarget: Contents,
  seen: { arrived: number; heldBack: number },
) {
  const { source, target, run } = await pair.fresh();
  const sourceRights = await rightsOf(source, await fill(source, 'source', inSource));
  const residents = await fill(target, 'target', inTarget);
  const targetRights = await rightsOf(target, residents);
  const before = await stateOf(target);
  /** The clients of the source, with the passwords and secret ids that an operator has handed out again. */
  const arrivals = new Map<string, Credential>();
  const requireNoGain = async ({ status, faults }: Awaited<ReturnType<typeof run>>) => {
    expect(status).toBe(faults === '' ? 0 : 2);
    for (const [name, rights] of await rightsOf(target, residents)) {
      // Arriving values may appear at the paths that a client could already read.
      const capabilities = rights.filter((one) => !one.includes(' is '));
      expect(targetRights.get(name), `${name} of the target\n${faults}`).toEqual(
        expect.arrayContaining(capabilities),
      );
    }
    for (const [name] of inSource.users)
      if (!residents.has(name) && (await namesIn(target, 'auth/people/users')).includes(name)) {
        await target.write(`auth/people/users/${name}/password`, { password: 'new' });
        arrivals.set(name, [`people/login/${name}`, { password: 'new' }]);
      }
    for (const name of await namesIn(target, 'auth/apps/role'))
      if ((await target.read(`auth/apps/role/${name}/role-id`)).role_id === `source-${name}`)
        arrivals.set(name, await secretId(target, 'source', name));
    for (const [name, rights] of await rightsOf(target, arrivals)) {
      expect(sourceRights.get(name), `${name} of the source\n${faults}`).toEqual(
        expect.arrayContaining(rights),
      );
      if (rights.length > 1) seen.arrived++;
    }
    if (faults.includes('held back')) seen.heldBack++;
  };
  const first = await run();
  expect(await stateOf(target)).toMatchObject(before);
  await requireNoGain(first);
  await requireNoGain(await run('--overwrite'));
}

async function fill(vault: VaultApi, side: Side, wanted: Contents) {
  const credentials = new Map<string, Credential>();
  const valueOf = (isCommon: boolean) => ({ value: isCommon ? 'common' : side });
  if (wanted.plain.length > 0) await vault.write('sys/mounts/plain', { type: 'kv' });
  for (const [name, isCommon] of wanted.plain)
    await vault.write(`plain/${name}`, valueOf(isCommon));
  if (wanted.versioned.length > 0) await mountVersioned(vault, 'kv');
  for (const [name, versions] of wanted.versioned)
    for (const { isCommon, end } of versions) {
      const { version } = await vault.write(`kv/data/${name}`, { data: valueOf(isCommon) });
      if (end !== '') await vault.write(`kv/${end}/${name}`, { versions: [version] });
    }
  for (const [name, { rules, isRejected }] of wanted.policies) {
    const unknown = isRejected && side === 'source' ? rule('other/*', 'scan') : '';
    await vault.write(`sys/policies/acl/${name}`, {
      policy: rules.map((one) => rule(...one)).join('') + unknown,
    });
  }
  if (wanted.users.length + wanted.entities.length > 0)
    await vault.write('sys/auth/people', { type: 'userpass' });
  for (const [name, token_policies] of wanted.users) {
    await vault.write(`auth/people/users/${name}`, { password: side, token_policies });
    credentials.set(name, [`people/login/${name}`, { password: side }]);
  }
  if (wanted.roles.length > 0) await vault.write('sys/auth/apps', { type: 'approle' });
  for (const [name, token_policies] of wanted.roles) {
    await vault.write(`auth/apps/role/${name}`, { token_policies, role_id: `${side}-${name}` });
    credentials.set(name, await secretId(vault, side, name));
  }
  for (const [name, policies] of wanted.tokens) {
    const { auth } = await vault.ask('POST auth/token/create', {
      policies: [...policies, 'default'],
    });
    credentials.set(name, auth.client_token);
  }
  await fillIdentities(vault, wanted);
  return credentials;
}

async function fillIdentities(vault: VaultApi, { entities, groups, hasFactor }: Contents) {
  const ids = new Map<string, string>();
  const users = new Set<string>();
  for (const [name, { user, ...fields }] of entities) {
    ids.set(name, (await vault.write('identity/entity', { name, ...fields })).id);
    if (!users.has(user)) await addAlias(vault, name, 'people', user);
    users.add(user);
  }
  const earlier: string[] = [];
  for (const [name, { policies, members, isParent }] of groups) {
    const member_entity_ids = members.flatMap((one) => ids.get(one) ?? []);
    const group = { name, policies, member_entity_ids, member_group_ids: isParent ? earlier : [] };
    earlier.push((await vault.write('identity/group', group)).id);
  }
  if (!hasFactor) return;
  const { method_id } = await vault.write('identity/mfa/method/totp', { issuer: 'Example' });
  await vault.write('identity/mfa/login-enforcement/rule', {
    mfa_method_ids: [method_id],
    ...(earlier.length > 0 ? { identity_group_ids: earlier } : { auth_method_types: ['userpass'] }),
  });
}

async function secretId(vault: VaultApi, side: Side, name: string): Promise<Credential> {
  const { secret_id } = await vault.write(`auth/apps/role/${name}/secret-id`);
  return ['apps/login', { role_id: `${side}-${name}`, secret_id }];
}

/** What each client can do and see. It leaves no token or entity behind, because those would hold more back. */
async function rightsOf(vault: VaultApi, credentials: ReadonlyMap<string, Credential>) {
  const all = new Map<string, string[]>();
  for (const [name, credential] of credentials) {
    const isToken = typeof credential === 'string';
    const login = isToken
      ? undefined
      : await vault.as('').send(`POST auth/${credential[0]}`, credential[1]);
    const token = isToken ? credential : (login?.body as Json)?.auth?.client_token;
    const rights: string[] = token ? ['log in'] : [];
    all.set(name, rights);
    if (!token) continue;
    const capabilities = await vault.as(token).write('sys/capabilities-self', { paths: PATHS });
    for (const path of PATHS.filter((one) => capabilities[one].includes('read'))) {
      rights.push(`read ${path}`);
      for (const one of path.startsWith('kv/')
        ? VERSIONS.filter((other) => other.startsWith(path))
        : [path]) {
        const { status, body } = await vault.as(token).send(`GET ${one}`);
        const { data } = body as Json;
        if (status === 200) rights.push(`${one} is ${data.value ?? data.data.value}`);
      }
    }
    if (!isToken) await vault.as(token).write('auth/token/revoke-self');
  }
  for (const name of await namesIn(vault, 'identity/entity/name'))
    if (!ENTITIES.includes(name)) await vault.ask(`DELETE identity/entity/name/${name}`);
  return all;
}

/** Every readable item as text, by its path. */
async function stateOf(vault: VaultApi): Promise<Record<string, string>> {
  const paths = [
    ...VERSIONS,
    'kv/config',
    'sys/mounts/kv',
    'sys/mounts/plain',
    'sys/auth/people',
    'sys/auth/apps',
  ];
  for (const list of 'plain sys/policies/acl auth/people/users auth/apps/role identity/entity/name identity/group/name'.split(
    ' ',
  ))
    for (const name of await namesIn(vault, list)) paths.push(`${list}/${name}`);
  for (const name of await namesIn(vault, 'auth/apps/role'))
    paths.push(`auth/apps/role/${name}/role-id`);
  // A new group may contain an entity or a group that is the same on both sides.
  const ofMembership =
    /^(?:(?:direct_|inherited_|parent_)?group_ids|modify_index|last_update_time)$/;
  const state: Record<string, string> = {};
  for (const path of paths) {
    const { status, body } = await vault.send(`GET ${path}`);
    if (status === 200)
      state[path] = JSON.stringify((body as Json).data, (key, value) =>
        ofMembership.test(key) ? undefined : value,
      );
  }
  return state;
}
