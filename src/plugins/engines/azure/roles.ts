import { invalidRequest } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  lifeTimeWarnings,
  type MessageOf,
  type MessageSpec,
  type Operation,
} from '../../../vault/index.ts';
import { lifetimeFields } from '../common-fields.ts';
import { engineRoles, remainingLeases } from '../engine-roles.ts';
import { type AzureDeps, AzureDirectory } from './azure-account.ts';
import { isId, kinds, knownAzure } from './config.ts';
import { groupsIn, rolesIn, withGroupIds, withRoleIds } from './rights.ts';

/** The sign-in audiences of Microsoft Graph, which say who can log in with an application. */
const AUDIENCES = [
  'AzureADMyOrg',
  'AzureADMultipleOrgs',
  'AzureADandPersonalMicrosoftAccount',
  'PersonalMicrosoftAccount',
];
const TIMEOUT_MS = 20_000;

const json = (about: string) =>
  ({ type: 'string', isJson: true, isJsonList: true, max: 65_536, about }) as const;
const fields = {
  applicationObjectId: {
    type: 'string',
    max: 64,
    about: 'The object id of an existing application, which gets a secret for each lease',
  },
  azureRoles: json(
    'Instead: roles of an application that is created for each lease. A list with role_name or role_id, and scope',
  ),
  azureGroups: json('Groups that this application is in: a list with group_name or object_id'),
  signInAudience: {
    type: 'string',
    max: 64,
    choices: ['', ...AUDIENCES],
    about: `Who can log in with such an application: ${AUDIENCES.join(', ')}; "": the first`,
  },
  tags: { type: { list: 'string' }, about: 'Tags of such an application' },
  permanentlyDelete: {
    type: 'bool',
    about:
      'Delete such an application at once, instead of after 30 days in which it can be restored',
  },
  ...lifetimeFields,
  explicitMaxTtlMs: {
    type: 'uint64',
    about: 'Another name for the maximum TTL; the shorter of the two applies',
  },
} as const satisfies MessageSpec;

export type AzureRole = MessageOf<typeof fields>;

/** Vault's settings that have only one possible value here. Tools write them, read them back and compare. */
const fixed = {
  persist_app: {
    is: false,
    why: 'each lease gets its own application; to use a permanent one, set application_object_id',
  },
};

export const roles = engineRoles<AzureRole>('azurecredentials', kinds.role, {
  isCreatedByEither: true,
  readableFields: fields,
  http: { fixed },
});

export function roleOperations(deps: AzureDeps): readonly Operation[] {
  return [
    roles.putOutside({
      summary: 'Creates a role for secrets of an application, or changes the given settings',
      requestFields: changeOf(fields),
      defaults: { azureRoles: '[]', azureGroups: '[]' },
      async put(c, request, name) {
        const { mount } = c;
        const { result: before } = await c.transact((storage) =>
          roles.read({ storage, mount }, name),
        );
        const role = changedFields(fields, request, before);
        check(role);
        const [azureRoles, azureGroups] = [rolesIn(role.azureRoles), groupsIn(role.azureGroups)];
        const stored = { ...role, azureRoles: '[]', azureGroups: '[]' };
        if (azureRoles.length + azureGroups.length > 0) {
          // Azure is only called to look up roles and groups. A role for an existing application has none.
          const { result: known } = await c.transact((storage) => knownAzure({ storage, mount }));
          const directory = new AzureDirectory(deps, known);
          const signal = AbortSignal.timeout(TIMEOUT_MS);
          stored.azureRoles = JSON.stringify(await withRoleIds(directory, azureRoles, signal));
          stored.azureGroups = JSON.stringify(await withGroupIds(directory, azureGroups, signal));
        }
        await c.transact((storage) => roles.write({ storage, mount }, name, stored));
        return lifeTimeWarnings(mount, { defaultTtlMs: role.ttlMs, maxTtlMs: longestOf(role) });
      },
    }),
    ...roles.others({
      // Roles that older releases stored have neither `azureRoles` nor `azureGroups`.
      describe: ({ azureRoles = '[]', azureGroups = '[]', ...role }: Partial<AzureRole>) => ({
        ...role,
        azureRoles,
        azureGroups,
      }),
      deleteWarnings: remainingLeases,
    }),
  ];
}

/** Returns a role's maximum lifetime, the shorter of its two settings; 0: that of the mount. */
export function longestOf({
  maxTtlMs,
  explicitMaxTtlMs = 0,
}: Pick<AzureRole, 'maxTtlMs'> & Partial<AzureRole>): number {
  return Math.min(maxTtlMs || explicitMaxTtlMs, explicitMaxTtlMs || maxTtlMs);
}

/** @throws StrongroomError `request.invalid` */
function check(role: AzureRole): void {
  const { applicationObjectId, permanentlyDelete } = role;
  const isNew = rolesIn(role.azureRoles).length + groupsIn(role.azureGroups).length > 0;
  if (isNew === (applicationObjectId !== ''))
    throw invalidRequest(
      isNew
        ? 'Set either application_object_id, or azure_roles and azure_groups, not both'
        : 'Set application_object_id, or azure_roles or azure_groups',
    );
  if (!isNew && !isId(applicationObjectId))
    throw invalidRequest('application_object_id must be the object id of an existing application');
  if (!isNew && permanentlyDelete)
    throw invalidRequest('permanently_delete is only for applications that the vault creates');
  const longestMs = longestOf(role);
  if (longestMs > 0 && role.ttlMs > longestMs)
    throw invalidRequest('ttl must not be longer than max_ttl');
}
