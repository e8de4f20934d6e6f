import { pathless, principalOf } from '../../../formats/principals/index.ts';
import { invalidRequest, newUuid } from '../../../lib/index.ts';
import {
  absentPolicies,
  changedFields,
  changeOf,
  type Importer,
  type MessageOf,
  type MessageSpec,
  type Operation,
  type ProcedureContext,
  withSpellings,
} from '../../../vault/index.ts';
import { loginRoles } from '../login-records.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { accountRoles } from './account-roles.ts';
import { type ClientConfig, clientConfig, kinds, reachOf } from './client-config.ts';
import { lookUp } from './iam.ts';
import { type Bound, isPattern } from './principal.ts';

const PRINCIPALS_MAX = 100;
const LOOK_UPS_MS_MAX = 20_000;

const fields = {
  boundIamPrincipalArn: {
    type: { list: 'string' },
    about: 'ARNs of accepted IAM roles and users; "*" at the end matches any text',
  },
  resolveAwsUniqueIds: {
    type: 'bool',
    default: true,
    about:
      'Bind the role to their unique ids, so that a later role or user with the same name is refused',
  },
} as const satisfies MessageSpec;

const responseFields = {
  ...fields,
  boundIamPrincipalId: { type: { list: 'string' }, about: 'The unique ids that it is bound to' },
  roleId: {
    type: 'string',
    about: 'The id of this role, which can be the alias of all its callers',
  },
  ...readableTokenSettings,
} as const satisfies MessageSpec;

export interface AwsRole extends TokenSettings, MessageOf<typeof fields> {
  readonly roleId: string;
  /** The unique IAM ids of the bound principals, by ARN. */
  readonly uniqueIds: Readonly<Record<string, string>>;
}

const none = { is: [], or: [null] } as const;
const why = 'EC2 logins with instance identity documents are not supported';
/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  auth_type: { is: 'iam', why },
  inferred_entity_type: { is: '', why },
  inferred_aws_region: { is: '', why },
  role_tag: { is: '', why },
  allow_instance_migration: { is: false, why },
  disallow_reauthentication: { is: false, why },
  bound_account_id: { ...none, why: 'name the account in bound_iam_principal_arn' },
  ...Object.fromEntries(
    [
      'bound_ami_id',
      'bound_ec2_instance_id',
      'bound_iam_instance_profile_arn',
      'bound_iam_role_arn',
      'bound_region',
      'bound_subnet_id',
      'bound_vpc_id',
    ].map((name) => [name, { ...none, why }]),
  ),
};

export const roles = loginRoles<AwsRole>('aws', kinds.role, {
  readableFields: responseFields,
  listAlsoAt: 'auth/{mount}/roles',
  http: { fixed },
});

export function roleOperations(): readonly Operation[] {
  const describe = ({ uniqueIds, ...role }: AwsRole) => ({
    ...role,
    boundIamPrincipalId: Object.values(uniqueIds),
  });
  return [putRole(), ...roles.others({ describe })];
}

/** Gives an imported role the ids that it had in another vault, because its callers' aliases may be the role's id. */
export const roleIdsImporter: Importer<
  Partial<Pick<AwsRole, 'roleId' | 'uniqueIds' | 'resolveAwsUniqueIds'>>
> = {
  // The role may have been written again.
  isAlwaysStored: true,
  put: (c, name, ids) => roles.write(c, name, { ...roles.require(c, name), ...ids }),
  remove() {},
};

export function boundOf({ boundIamPrincipalArn: patterns, uniqueIds: ids }: AwsRole): Bound {
  return { patterns, ids };
}

const changeFields = { ...changeOf(fields), ...tokenSettings };
type RoleInput = MessageOf<typeof changeFields>;

/** Writes a role. Its principals are looked up in IAM between two transactions. */
function putRole(): Operation {
  return roles.putOutside({
    summary: 'Creates a role for callers from AWS, or changes the given settings',
    requestFields: changeFields,
    async put(c, request, name) {
      const { mount } = c;
      const { result: known } = await c.transact((storage) => ({
        before: roles.read({ storage, mount }, name),
        config: clientConfig.current({ storage, mount }),
      }));
      const wanted = changedRole(request, known.before);
      // Writing the principals again looks up their ids again, as in Vault.
      const isSame =
        request.boundIamPrincipalArn === undefined && request.resolveAwsUniqueIds === undefined;
      const uniqueIds =
        isSame && known.before !== undefined
          ? known.before.uniqueIds
          : await uniqueIdsOf(c, wanted, known.config);
      const { result: notes } = await c.transact((storage) => {
        const to = { storage, mount };
        const before = roles.read(to, name);
        const role = changedRole(request, before);
        const isLookedUp = role.boundIamPrincipalArn.join() === wanted.boundIamPrincipalArn.join();
        if (!isLookedUp || role.resolveAwsUniqueIds !== wanted.resolveAwsUniqueIds)
          throw invalidRequest('Cannot write the role: it was changed concurrently, retry');
        roles.write(to, name, {
          ...withSpellings(c, request, before, role),
          uniqueIds,
          roleId: before?.roleId ?? newUuid(c.random),
        });
        return request.tokenPolicies === undefined
          ? []
          : absentPolicies(storage, c.namespace, role.tokenPolicies);
      });
      return notes;
    },
  });
}

/** @throws StrongroomError `request.invalid` for a role that would let the wrong callers in. */
function changedRole(
  request: RoleInput,
  before: AwsRole | undefined,
): Omit<AwsRole, 'uniqueIds' | 'roleId'> {
  const own = changedFields(fields, request, before);
  const { boundIamPrincipalArn: patterns } = own;
  if (patterns.length === 0) throw invalidRequest('"bound_iam_principal_arn" can not be empty');
  if (patterns.length > PRINCIPALS_MAX)
    throw invalidRequest(`"bound_iam_principal_arn" can have ${PRINCIPALS_MAX} ARNs at most`);
  if (!patterns.every(isPattern))
    throw invalidRequest(
      '"bound_iam_principal_arn" must contain ARNs such as "arn:aws:iam::123456789012:role/web", or "arn:aws:iam::123456789012:*" for a whole account',
    );
  return { ...settingsFrom(request, before), ...own };
}

/** @throws StrongroomError `request.invalid`, `aws.unavailable` */
async function uniqueIdsOf(
  c: ProcedureContext,
  role: Pick<AwsRole, 'boundIamPrincipalArn' | 'resolveAwsUniqueIds'>,
  config: ClientConfig,
): Promise<AwsRole['uniqueIds']> {
  const ids: Record<string, string> = {};
  if (!role.resolveAwsUniqueIds) return ids;
  const callOptions = {
    signal: AbortSignal.timeout(LOOK_UPS_MS_MAX),
    log: c.log,
    nowMs: c.nowMs,
    reach: reachOf(c.mount.egress, config),
  };
  for (const arn of role.boundIamPrincipalArn) {
    const principal = principalOf(arn);
    // A pattern with "*" names no single principal, so it has no id.
    if (principal === undefined) continue;
    const { result: role } = await c.transact((storage) =>
      accountRoles.read({ storage, mount: c.mount }, principal.account),
    );
    const found = await lookUp(config, principal, role, callOptions);
    const failure =
      found.kind === 'failed'
        ? found.why
        : found.arn !== arn && pathless(principal) !== arn
          ? `its ARN is ${found.arn}`
          : undefined;
    if (failure !== undefined)
      throw invalidRequest(
        `Cannot look up the unique id of ${arn}: ${failure}. Without the id, set resolve_aws_unique_ids=false`,
      );
    if (found.kind === 'found') ids[arn] = found.uniqueId;
  }
  return ids;
}
