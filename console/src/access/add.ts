import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { roleOf, unlessChanged } from './holders.ts';
import { type Invited, invite, randomPassword } from './invitation.ts';
import { exists, type LoginMethod, methodOfType, taken } from './logins.ts';
import { letNewApprovers } from './own-policy.ts';
import { createPolicy } from './policies.ts';

export type Group = ResponseFields<'identity.getGroup'>;

/** Limit for the members that the vault returns. A longer list is incomplete, so it can't be written back. */
const MEMBERS_SHOWN = 10_000;

/** Creates a person with their login, and returns the link with which they choose a password, if they need one. */
export async function addPerson(input: {
  readonly name: string;
  /** The person's auth method. If undefined, a userpass method is set up first. */
  readonly method: LoginMethod | undefined;
  readonly known: readonly LoginMethod[];
  readonly policy: { readonly name: string; readonly text: string };
  readonly teams: readonly string[];
}): Promise<{ readonly id: string; readonly link: Invited | undefined }> {
  const { name, known, policy, teams } = input;
  if (await exists('identity.getEntity', { name }))
    throw taken(`A person called "${name}" already exists`);
  const method = input.method ?? (await methodOfType('userpass', known));
  const hasPassword = method.type === 'userpass';
  const login = { mount: method.path, user: name };
  if (hasPassword && (await exists('userpass.getUser', login)))
    throw taken(`The user "${name}" already exists`);
  const hasPolicy = policy.text.trim() !== '';
  if (hasPolicy) await createOwnPolicy(policy);
  const { id } = await call('identity.putEntityByName', {
    name,
    cas: 0,
    policies: { items: hasPolicy ? [policy.name] : [] },
  });
  const alias = { name, canonicalId: id, mountAccessor: method.accessor };
  const password = randomPassword();
  if (hasPassword) await call('userpass.putUser', { ...login, password, cas: 0 });
  await call('identity.putEntityAlias', alias);
  for (const team of teams) await changeMembers(team, (ids) => [...ids, id]);
  // The link comes last, because the login and the teams decide which second factors are needed.
  return { id, link: hasPassword ? await invite(login, id, password) : undefined };
}

/** A group of an auth method, whose members are in the team whenever they log in. */
export interface OutsideGroup {
  readonly method: LoginMethod;
  readonly name: string;
}

/** Creates a team with its members. */
export async function addTeam(input: {
  readonly name: string;
  readonly policy: { readonly name: string; readonly text: string };
  readonly members: readonly string[] | OutsideGroup;
}): Promise<void> {
  const { name, policy, members } = input;
  if (await exists('identity.getGroup', { name }))
    throw taken(`A team called "${name}" already exists`);
  const isOutside = 'method' in members;
  const people = await Promise.all(
    (isOutside ? [] : members).map((one) => call('identity.getEntity', { name: one })),
  );
  const hasPolicy = policy.text.trim() !== '';
  if (hasPolicy) await createOwnPolicy(policy);
  const { id } = await call('identity.putGroupByName', {
    name,
    cas: 0,
    type: isOutside ? 'external' : 'internal',
    policies: { items: hasPolicy ? [policy.name] : [] },
    ...(isOutside ? {} : { memberEntityIds: { items: people.map((person) => person.id) } }),
  });
  if (isOutside) {
    const { accessor } = members.method;
    const alias = { name: members.name, canonicalId: id, mountAccessor: accessor };
    await call('identity.putGroupAlias', alias);
  }
}

/** @param by the path at which the user may update the team. @throws CallError */
export async function changeMembers(
  team: string,
  change: (ids: readonly string[]) => readonly string[],
  by: 'id' | 'name' = 'name',
): Promise<void> {
  const guard = await unlessChanged(`identity/group/name/${team}`);
  const { id, name, memberEntityIds } = await call('identity.getGroup', { name: team });
  if (memberEntityIds.length >= MEMBERS_SHOWN)
    throw taken(`"${name}" has too many members to edit in the console`);
  const members = { memberEntityIds: { items: [...new Set(change(memberEntityIds))] }, ...guard };
  if (by === 'id') await call('identity.putGroupById', { id, ...members });
  else await call('identity.putGroupByName', { name, ...members });
}

/** Where a program runs, and so how it logs in. */
export type ProgramPlatform =
  | { readonly kind: 'anywhere' }
  | {
      readonly kind: 'kubernetes';
      readonly method: LoginMethod;
      readonly account: string;
      readonly namespace: string;
    }
  | { readonly kind: 'github'; readonly method: LoginMethod; readonly repository: string };

/** Creates a role for a program. @returns its auth method */
export async function addProgram(input: {
  readonly name: string;
  readonly platform: ProgramPlatform;
  readonly known: readonly LoginMethod[];
  readonly policy: { readonly name: string; readonly text: string };
}): Promise<LoginMethod> {
  const { name, platform, known, policy } = input;
  const method =
    platform.kind === 'anywhere' ? await methodOfType('approle', known) : platform.method;
  const { type } = method;
  const key = roleOf(method, name);
  if (await exists(`${type}.getRole`, key))
    throw taken(`A program called "${name}" already exists`);
  const hasPolicy = policy.text.trim() !== '';
  if (hasPolicy) await createOwnPolicy(policy);
  await call(`${type}.putRole`, {
    ...key,
    cas: 0,
    tokenPolicies: { items: hasPolicy ? [policy.name] : [] },
    ...boundTo(platform),
  });
  return method;
}

function boundTo(platform: ProgramPlatform): object {
  switch (platform.kind) {
    case 'anywhere':
      return {};
    case 'kubernetes':
      return {
        boundServiceAccountNames: { items: [platform.account] },
        boundServiceAccountNamespaces: { items: [platform.namespace] },
      };
    case 'github':
      return {
        roleType: 'jwt',
        userClaim: 'sub',
        // The audience that `strongroom run` requests in a job.
        boundAudiences: { items: ['strongroom'] },
        boundClaims: JSON.stringify({ repository: platform.repository }),
      };
  }
}

/** The approvers come before the holder, so that the form can be sent again if that step fails. */
async function createOwnPolicy(policy: { readonly name: string; readonly text: string }) {
  await createPolicy(policy.name, policy.text);
  await letNewApprovers('', policy.text);
}
