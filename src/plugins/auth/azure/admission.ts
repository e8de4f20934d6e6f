import { wrongCredentials } from '../../../vault/index.ts';
import type { AzureClient } from './azure-client.ts';
import type { Caller, Resource } from './caller.ts';
import { type AzureRole, hasUniqueBound, isForAll } from './roles.ts';

const MACHINE = 'microsoft.compute/virtualmachines';
const SCALE_SET = 'microsoft.compute/virtualmachinescalesets';
const API_VERSION = '2022-03-01';

/**
 * Checks a caller against a role. A bound that can't be checked refuses the caller.
 *
 * @param azure undefined if the vault has no identity of its own. Then only the facts in the token are known.
 * @returns the name of the caller's scale set, if it is in one.
 * @throws StrongroomError `auth.wrong-credentials`, `azure.unavailable`
 */
export async function admit(
  role: AzureRole,
  { objectId, groups, resource }: Caller,
  azure: AzureClient | undefined,
): Promise<{ readonly scaleSet: string | undefined }> {
  if (!hasUniqueBound(role))
    throw wrongCredentials(
      'The role is bound only to names, which any subscription can have: set bound_subscription_ids',
    );
  if (!isIn(role.boundServicePrincipalIds, objectId))
    throw wrongCredentials('The caller is not in bound_service_principal_ids');
  if (!isForAll(role.boundGroupIds) && !groups?.some((group) => isIn(role.boundGroupIds, group)))
    throw wrongCredentials(
      groups === undefined
        ? 'The token lists no groups: configure the groups claim of the application for the vault'
        : 'The caller is in none of bound_group_ids',
    );
  const { boundSubscriptionIds, boundResourceGroups, boundLocations, boundScaleSets } = role;
  const bounds = [boundSubscriptionIds, boundResourceGroups, boundLocations, boundScaleSets];
  if (bounds.every(isForAll)) return { scaleSet: setIn(resource) };
  if (resource === undefined)
    throw wrongCredentials(
      'The token names no resource, only an identity: name it in bound_service_principal_ids, without bounds for resources',
    );
  if (!isIn(boundSubscriptionIds, resource.subscription))
    throw wrongCredentials('The resource is in none of bound_subscription_ids');
  if (!isIn(boundResourceGroups, resource.group))
    throw wrongCredentials('The resource is in none of bound_resource_groups');
  const isCompute = [MACHINE, SCALE_SET].includes(resource.type);
  const known =
    azure !== undefined && isCompute ? await readMachine(azure, resource, objectId) : undefined;
  const scaleSet = known?.scaleSet ?? setIn(resource);
  if (!isForAll(boundLocations) && !isIn(boundLocations, known?.location))
    throw wrongCredentials(
      known === undefined ? unknown('bound_locations') : 'The resource is in another location',
    );
  if (!isForAll(boundScaleSets) && !isIn(boundScaleSets, scaleSet))
    throw wrongCredentials(
      known === undefined && scaleSet === undefined
        ? unknown('bound_scale_sets')
        : 'The machine is in none of bound_scale_sets',
    );
  return { scaleSet };
}

function unknown(bound: string): string {
  return `Cannot check ${bound}: it is for virtual machines and scale sets, and the method's configuration needs client_secret or use_managed_identity`;
}

/** Whether a list contains a name or id, ignoring case as Azure does. */
function isIn(bound: readonly string[], value: string | undefined): boolean {
  if (isForAll(bound)) return true;
  return value !== undefined && bound.some((one) => one.toLowerCase() === value.toLowerCase());
}

/** The name of a scale set whose machines all share its identity. */
function setIn(resource: Resource | undefined): string | undefined {
  return resource?.type === SCALE_SET ? resource.name : undefined;
}

/** Reads the machine or scale set from Azure. It may be gone, or have lost the identity, since it got its token. */
async function readMachine(azure: AzureClient, { id, type, name }: Resource, objectId: string) {
  const found = await azure(
    `${encodeURI(id)}?api-version=${API_VERSION}`,
    type === MACHINE
      ? 'Microsoft.Compute/virtualMachines/read'
      : 'Microsoft.Compute/virtualMachineScaleSets/read',
  );
  if (found === undefined) throw wrongCredentials('The resource no longer exists');
  const { location, identity, properties } = found as {
    readonly location?: string;
    readonly identity?: {
      readonly principalId?: string;
      readonly userAssignedIdentities?: Readonly<Record<string, { readonly principalId?: string }>>;
    };
    readonly properties?: { readonly virtualMachineScaleSet?: { readonly id?: string } };
  };
  const assigned = Object.values(identity?.userAssignedIdentities ?? {});
  const ids = [identity, ...assigned].map((identityRecord) => identityRecord?.principalId);
  // Azure doesn't return the ids of identities that are assigned to flexible scale sets.
  if (!ids.includes(objectId) && !assigned.some(({ principalId }) => principalId === undefined))
    throw wrongCredentials('The resource no longer has this identity');
  const set = properties?.virtualMachineScaleSet?.id?.split('/').at(-1);
  return { location: location ?? '', scaleSet: type === SCALE_SET ? name : set };
}
