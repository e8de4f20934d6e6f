import { type Clock, newUuid, type Random } from '../../../lib/index.ts';
import {
  type Accepted,
  errorIn,
  requireGone,
  retryUntilKnown,
  serverRefused,
} from '../../account-rotation/index.ts';
import { type AzureDirectory, isAbsent } from './azure-account.ts';
import { type AssignedGroup, groupsIn, rolesIn } from './rights.ts';
import type { AzureRole } from './roles.ts';

const ASSIGNMENTS = '/providers/Microsoft.Authorization/roleAssignments';

/** The prefix of the names of all applications that the vault creates. */
export const PREFIX = 'strongroom-app-';

/** An application that the vault creates for one lease. All its names and ids are chosen before Azure is called. */
export interface NewPrincipal {
  readonly name: string;
  /** The roles with their scopes, and the paths of their assignments. */
  readonly assignments: readonly { readonly path: string; readonly role: string }[];
  readonly groups: readonly string[];
  readonly isPermanent: boolean;
}

export interface CreatedPrincipal {
  /** The object id of the application. */
  readonly application: string;
  readonly clientId: string;
}

export function newPrincipal(role: AzureRole, name: string, random: Random): NewPrincipal {
  return {
    name,
    assignments: rolesIn(role.azureRoles).map(({ role_id, scope }) => ({
      path: `${scope.replace(/\/$/, '')}${ASSIGNMENTS}/${newUuid(random)}`,
      role: role_id,
    })),
    groups: groupsIn(role.azureGroups).map(({ object_id }: AssignedGroup) => object_id),
    isPermanent: role.permanentlyDelete,
  };
}

/**
 * Creates an application with its service principal, and gives it its rights. Each step can be repeated, so a lost answer
 * does no harm.
 * @param storeId stores the application's id as soon as it is known.
 */
export async function makePrincipal(
  directory: AzureDirectory,
  { name, assignments, groups }: NewPrincipal,
  { signInAudience, tags }: Pick<AzureRole, 'signInAudience' | 'tags'>,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  storeId: (application: string) => Promise<unknown>,
): Promise<CreatedPrincipal> {
  const about = { displayName: name, signInAudience: signInAudience || 'AzureADMyOrg', tags };
  await directory.graph('PATCH', at(name), signal, {
    json: about,
    headers: { prefer: 'create-if-missing' },
  });
  const withRetries = <T>(send: () => Promise<T>, codes: readonly string[]) =>
    retryUntilKnown(send, codes, { clock, signal });
  const { id, appId } = await withRetries(
    () => directory.graph('GET', `${at(name)}?$select=id,appId`, signal),
    ['404'],
  );
  const created = { application: String(id), clientId: String(appId) };
  await storeId(created.application);
  // The request is retried, because Azure calls a new application invalid, or somebody else's, until all its servers
  // know it.
  const principal = await withRetries(
    () => principalOf(directory, created.clientId, signal),
    ['400', '403', '404'],
  );
  for (const { path, role } of assignments)
    await directory.manage('PUT', path, signal, {
      // If the request names the principal's type, Azure accepts a principal that not all its servers know yet.
      json: {
        properties: {
          roleDefinitionId: role,
          principalId: principal,
          principalType: 'ServicePrincipal',
        },
      },
      // An earlier attempt assigned the role, and its response was lost.
      accepts: (_, answer) => errorIn(answer).code === 'RoleAssignmentExists',
    });
  for (const group of groups)
    await withRetries(() => join(directory, group, principal, signal), ['404']);
  return created;
}

/**
 * Deletes the application, with which its service principal and memberships end, and then the assignments of its roles.
 * Succeeds if some of it is gone.
 * @param application its object id; "": unknown.
 * @returns whether there was an application.
 */
export async function removePrincipal(
  directory: AzureDirectory,
  { name, assignments, isPermanent }: Pick<NewPrincipal, 'name' | 'assignments' | 'isPermanent'>,
  application: string,
  signal: AbortSignal,
): Promise<boolean> {
  // An imported application has no unique name.
  const own = name === application ? `/applications/${application}` : at(name);
  const found = await directory.graph('GET', `${own}?$select=id,appId`, signal, {
    accepts: isAbsent,
  });
  const id = typeof found['id'] === 'string' ? found['id'] : application;
  let wasThere = false;
  if (id !== '') {
    const principal =
      isPermanent && typeof found['appId'] === 'string'
        ? await directory.graph('GET', ofClient(found['appId']), signal, { accepts: isAbsent })
        : {};
    wasThere = await directory.remove(`/applications/${id}`, signal);
    const deleted = isPermanent ? [id, principal['id']] : [];
    for (const item of deleted)
      if (typeof item === 'string')
        await directory.remove(`/directory/deletedItems/${item}`, signal);
  }
  for (const { path } of assignments) {
    // Azure returns the assignment only if it has deleted one. So a second request is the check, and needs no right to read.
    const isThere = async () =>
      'id' in (await directory.manage('DELETE', path, signal, { accepts: hasNoScope }));
    if (await isThere()) await requireGone('Cannot delete the role assignment', isThere);
  }
  return wasThere;
}

/** The scope of an assignment, such as its resource group, was deleted with it. */
const hasNoScope: Accepted = (status, answer) =>
  status === 404 && String(errorIn(answer).code).endsWith('NotFound');
const at = (name: string) => `/applications(uniqueName='${name}')`;
const ofClient = (clientId: string) => `/servicePrincipals(appId='${clientId}')?$select=id`;

/** Returns the object id of an application's service principal, and creates the principal if there is none. */
async function principalOf(
  directory: AzureDirectory,
  clientId: string,
  signal: AbortSignal,
): Promise<string> {
  const known = await directory.graph('GET', ofClient(clientId), signal, { accepts: [404] });
  const created =
    typeof known['id'] === 'string'
      ? known
      : await directory.graph('POST', '/servicePrincipals', signal, { json: { appId: clientId } });
  return String(created['id']);
}

async function join(
  directory: AzureDirectory,
  group: string,
  principal: string,
  signal: AbortSignal,
): Promise<void> {
  const { error } = await directory.graph('POST', `/groups/${group}/members/$ref`, signal, {
    json: { '@odata.id': `${directory.graphAddress}/v1.0/directoryObjects/${principal}` },
    accepts: [400],
  });
  const { message: errorText = '' } = (error ?? {}) as { readonly message?: string };
  // "Already exists" means that an earlier attempt added the member, and its response was lost.
  if (error !== undefined && !/already exist/i.test(errorText))
    throw serverRefused(
      'Cannot add the application to a group',
      '400',
      'only security groups with assigned members can contain an application',
    );
}
