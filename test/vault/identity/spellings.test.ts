import { afterAll, beforeAll, expect, it } from 'vitest';
import { jwt } from '../../../src/plugins/auth/index.ts';
import { identityArea, identityKind } from '../../../src/vault/identity/identity-records.ts';
import { anyCaseKey, foldedKey } from '../../../src/vault/identity/names.ts';
import { encodeRecord, ROOT_NAMESPACE } from '../../../src/vault/records/record-areas.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { changeStored, forgetExactAliases } from '../../harness/change-stored.ts';
import { type IdentityProvider, startIdentityProvider } from '../../harness/identity-provider.ts';

let http: HttpVault;
let provider: IdentityProvider;
let mount: { readonly accessor: string; readonly uuid: string };
beforeAll(async () => {
  http = await startHttpVault([jwt('jwt')]);
  const nowMs = () => http.vault.clock.nowMs;
  provider = await startIdentityProvider({ clientId: 'vault', clientSecret: 'canary', nowMs });
  await http.ask('POST /v1/sys/auth/jwt', { type: 'jwt' });
  mount = (await http.ask('GET /v1/sys/auth/jwt')).json.data;
  await http.ask('POST /v1/auth/jwt/config', {
    oidc_discovery_url: provider.issuer,
    oidc_discovery_ca_pem: provider.ca,
  });
  for (const user_claim of ['email', 'sub']) {
    const role = { role_type: 'jwt', user_claim, bound_audiences: 'vault' };
    await http.ask(`POST /v1/auth/jwt/role/${user_claim}`, role);
  }
});
afterAll(async () => {
  await provider[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});

async function entityOf(name: string, claim = 'email'): Promise<string> {
  const token = await provider.sign({ sub: 'somebody', aud: 'vault', [claim]: name });
  const { json } = await http.ask('POST /v1/auth/jwt/login', { role: claim, jwt: token });
  return json.auth?.entity_id;
}

it('an e-mail address identifies a person in any letter case, and other names only exactly', async () => {
  const ana = await entityOf('Ana@Shop.example');
  expect(await entityOf('ana@shop.example')).toBe(ana);
  expect(await entityOf('ANA@shop.EXAMPLE')).toBe(ana);
  expect(await entityOf('Xy1', 'sub')).not.toBe(await entityOf('xY1', 'sub'));
});

it('a person whom an administrator has entered in another letter case is found, and not entered twice', async () => {
  const alias = { name: 'BEN@shop.example', mount_accessor: mount.accessor };
  const { json } = await http.ask('POST /v1/identity/entity-alias', alias);
  expect(await entityOf('ben@shop.example')).toBe(json.data.canonical_id);
  const again = await http.ask('POST /v1/identity/entity-alias', {
    ...alias,
    name: 'Ben@Shop.example',
  });
  expect([again.status, again.json.errors[0]]).toEqual([
    400,
    expect.stringContaining(json.data.id),
  ]);
  expect((await http.ask('POST /v1/identity/entity-alias', alias)).json.data).toEqual(json.data);
  expect(await entityOf('BEN@shop.example')).toBe(json.data.canonical_id);
  await http.ask(`DELETE /v1/identity/entity-alias/id/${json.data.id}`);
  expect(await entityOf('ben@shop.example')).not.toBe(json.data.canonical_id);
});

it('writing an alias does not take that of a subject in another letter case', async () => {
  const own = await entityOf('fay@shop.example', 'sub');
  const other = (await http.ask('POST /v1/identity/entity', {})).json.data.id;
  const alias = { name: 'Fay@shop.example', mount_accessor: mount.accessor, canonical_id: other };
  expect((await http.ask('POST /v1/identity/entity-alias', alias)).status).toBe(400);
  expect(await entityOf('fay@shop.example', 'sub')).toBe(own);
});

it.each([
  ['deleted', 'no entity'],
  ['renamed', undefined],
])('a key of an alias that the previous release has %s is replaced', async (change, id) => {
  const stale = { id: id ?? (await entityOf('gil@shop.example')), alias: 'previous' };
  const path = [mount.uuid.replaceAll('-', ''), foldedKey(`${change}@shop.example`)];
  const names = identityArea(ROOT_NAMESPACE, identityKind.aliasName);
  await changeStored(http.vault, (storage) => storage.put(names, path, encodeRecord(stale)));
  const own = await entityOf(`${change}@Shop.example`);
  expect(own).not.toBeOneOf([stale.id, undefined]);
  expect(await entityOf(`${change}@SHOP.example`)).toBe(own);
});

/** Stores an alias like earlier releases, in which its case mattered. */
async function asFormerly(name: string): Promise<void> {
  const names = identityArea(ROOT_NAMESPACE, identityKind.aliasName);
  const path = [mount.uuid.replaceAll('-', ''), anyCaseKey('jwt', name) ?? ''];
  await changeStored(http.vault, (storage) => {
    expect(storage.has(names, path)).toBe(true);
    storage.delete(names, path);
  });
}

it('people who were stored when letter case mattered are still found', async () => {
  const cleo = await entityOf('Cleo@shop.example');
  await asFormerly('Cleo@shop.example');
  expect(await entityOf('Cleo@shop.example')).toBe(cleo);
  expect(await entityOf('cleo@shop.example')).toBe(cleo);
});

it('a disabled person who was stored when letter case mattered is refused in every spelling', async () => {
  const disable = async (id: string) =>
    expect((await http.ask(`POST /v1/identity/entity/id/${id}`, { disabled: true })).status).toBe(
      204,
    );
  const dora = await entityOf('dora@shop.example');
  await disable(dora);
  await asFormerly('dora@shop.example');
  const emil = await entityOf('Emil@shop.example');
  await asFormerly('Emil@shop.example');
  await disable(emil);
  for (const name of ['Dora@shop.example', 'emil@shop.example']) {
    const token = await provider.sign({ sub: 'somebody', aud: 'vault', email: name });
    const { status } = await http.ask('POST /v1/auth/jwt/login', { role: 'email', jwt: token });
    expect([name, status]).toEqual([name, 400]);
  }
});

async function sharedNames(): Promise<readonly string[]> {
  const { items } = await http.vault.call('identity.listEntityAliases', {});
  return items.flatMap(({ name, mayBeShared }) => (mayBeShared ? [name] : []));
}

it.each([
  ['sub', 'kai@one.example', 'Kai@one.example'],
  ['email', 'kai@two.example', '\u212aai@two.example'],
])(
  'an address in %s that was shared with a similar one stays with its owner, and is reported',
  async (claim, own, other) => {
    const shared = await entityOf(own, claim);
    await forgetExactAliases(http.vault, shared);
    expect(await sharedNames()).not.toContain(own);
    expect(await entityOf(other, claim)).not.toBeOneOf([shared, undefined]);
    expect(await sharedNames()).toContain(own);
    await http.ask(`POST /v1/identity/entity/id/${shared}`, { policies: 'no-payroll' });
    expect(await entityOf(`${other} `, claim)).toBeUndefined();
    expect(await entityOf(own, claim)).toBe(shared);
  },
);

it('nobody gets an entity under a lookalike address until its alias is written', async () => {
  const shared = await entityOf('\u212aim@shop.example');
  await forgetExactAliases(http.vault, shared);
  const [{ id, name }] = (await http.ask(`GET /v1/identity/entity/id/${shared}`)).json.data.aliases;
  await changeStored(http.vault, (storage) => {
    const path = [mount.uuid.replaceAll('-', ''), foldedKey(name)];
    storage.put(
      identityArea(ROOT_NAMESPACE, identityKind.aliasName),
      path,
      encodeRecord({ id: shared, alias: id }),
    );
  });
  expect([await entityOf(name), await entityOf('kim@shop.example')]).toEqual([
    undefined,
    undefined,
  ]);
  expect(await sharedNames()).toContain(name);
  await http.ask(`POST /v1/identity/entity-alias/id/${id}`, { name: 'kim@shop.example' });
  expect(await entityOf('Kim@shop.example')).toBe(shared);
  expect(await entityOf(name)).not.toBeOneOf([shared, undefined]);
  expect(await sharedNames()).not.toContain('kim@shop.example');
});
