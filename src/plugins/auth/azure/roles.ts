import { invalidRequest } from '../../../lib/index.ts';
import { type MessageOf, type MessageSpec, type Operation } from '../../../vault/index.ts';
import { loginRoles } from '../login-records.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { kinds } from './config.ts';

/** Maximum length of each list of bounds in a role. */
const BOUNDS_MAX = 100;

const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
const fields = {
  boundServicePrincipalIds: texts('Accepted service principals, by object id; "*": all'),
  boundGroupIds: texts('The caller must be in one of these groups, by object id; "*": all'),
  boundSubscriptionIds: texts("Accepted subscriptions of the caller's resource"),
  boundResourceGroups: texts('Accepted resource groups'),
  boundLocations: texts('Accepted locations of virtual machines and scale sets'),
  boundScaleSets: texts('Accepted scale sets, by name'),
} as const satisfies MessageSpec;

export type AzureRole = TokenSettings & MessageOf<typeof fields>;

export const roles = loginRoles<AzureRole>('azure', kinds.role, {
  readableFields: { ...fields, ...readableTokenSettings },
});

export function roleOperations(): readonly Operation[] {
  const put = roles.merge({
    summary: 'Creates a role for callers from Azure, or changes the given settings',
    fields,
    moreFields: tokenSettings,
    checked(own, { request, before }) {
      const bounds = Object.values(own);
      if (bounds.some((bound) => bound.length > BOUNDS_MAX))
        throw invalidRequest(`A role can have at most ${BOUNDS_MAX} values for each bound`);
      if (bounds.every((bound) => bound.length === 0))
        throw invalidRequest(
          'must have at least one bound constraint when creating/updating a role',
        );
      // A role needs at least one bound, or every identity of the tenant could log in.
      if (bounds.every(isForAll))
        throw invalidRequest(
          '"*" alone would allow every caller: set another bound, or list the service principals',
        );
      if (!hasUniqueBound(own))
        throw invalidRequest(
          'Any subscription of the tenant can have a resource group, scale set or location of these names: also set bound_subscription_ids, bound_service_principal_ids or bound_group_ids',
        );
      return { ...settingsFrom(request, before), ...own };
    },
  });
  return [put, ...roles.others()];
}

/** Whether a role is bound to ids. Names are not enough, because the owner of any subscription can choose them. */
export function hasUniqueBound(role: MessageOf<typeof fields>): boolean {
  return ![role.boundSubscriptionIds, role.boundServicePrincipalIds, role.boundGroupIds].every(
    isForAll,
  );
}

/** Whether a list of bounds limits nothing. */
export function isForAll(bound: readonly string[]): boolean {
  return bound.length === 0 || bound.includes('*');
}
