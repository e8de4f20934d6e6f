import { afterAll, beforeAll, expect, it } from 'vitest';
import { ANYTHING, details, SignedAgents } from '../../harness/signed-agents.ts';

const DENIED = 'auth.permission-denied';
let agents: SignedAgents;
beforeAll(async () => {
  agents = await SignedAgents.start();
});
afterAll(() => agents[Symbol.asyncDispose]());

const [everything] = ANYTHING.authorization_details;
const readWith = async (claims: object) =>
  agents.read('reports/may', await agents.sign('robot', { ...ANYTHING, ...claims }));
const readWithDetails = (...more: readonly object[]) =>
  readWith({ authorization_details: [everything, ...more] });

it('a token has at most 64 details', async () => {
  const more = (length: number) => Array.from({ length }, () => ({ ...everything }));
  expect(await readWithDetails(...more(63))).toBe('ok');
  expect(await readWithDetails(...more(64))).toBe(DENIED);
});

it('one detail without a path or capabilities makes the whole token invalid', async () => {
  for (const change of [{ path: '' }, { path: 7 }, { capabilities: 'read' }])
    expect(await readWithDetails({ ...everything, ...change })).toBe(DENIED);
});

it('a detail with only unknown capabilities has no effect', async () => {
  expect(await readWithDetails(...details('*', 'fly').authorization_details)).toBe('ok');
});

it('a subject and an actor are texts that an entity has as its alias', async () => {
  for (const sub of [undefined, '', ['robot@idp']]) expect(await readWith({ sub })).toBe(DENIED);
  for (const act of [null, { sub: '' }, { sub: ['helper@idp'] }, { sub: 'unknown@idp' }])
    expect(await readWith({ act })).toBe(DENIED);
});

it('a token that was accepted is refused after its actor has lost its alias', async () => {
  const id = await agents.know('leaving');
  await agents.register('leaving', { ceilingPolicies: { items: ['reports'] } });
  const token = await agents.signFor('ann', 'leaving');
  expect(await agents.read('reports/may', token)).toBe('ok');
  const { aliases } = await agents.vault.call('identity.getEntity', { id });
  const [alias] = aliases as readonly { readonly id: string }[];
  await agents.vault.call('identity.deleteEntityAlias', { id: alias?.id });
  expect(await agents.read('reports/may', token)).toBe(DENIED);
});

it('an agent with a ceiling cannot create a token for another person', async () => {
  const { vault } = agents;
  await vault.call('token.putRole', { role: 'any', allowedEntityAliases: { items: ['*'] } });
  const made = await vault.call('token.create', {
    role: 'any',
    entityAlias: 'maker',
    policies: ['may-make-tokens'],
  });
  const create = () =>
    vault.call('token.create', { role: 'any', entityAlias: 'b' }, { token: String(made['token']) });
  await create();
  await vault.call('registry.register', {
    displayName: 'maker',
    entityId: made['entityId'],
    ceilingPolicies: { items: ['may-make-tokens'] },
  });
  await expect(create()).rejects.toThrow("cannot use 'entity_alias'");
});
