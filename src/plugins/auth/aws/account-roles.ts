import { principalOf } from '../../../formats/principals/index.ts';
import { invalidRequest, systemClock } from '../../../lib/index.ts';
import { type AwsCredentials, AwsError, assumeRole } from '../../../outbound/aws/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  NamedRecords,
  type Operation,
  storeOf,
} from '../../../vault/index.ts';
import { mountField, namesLike } from '../names.ts';
import { type AwsCallOptions, unavailable } from './call-aws.ts';
import { type ClientConfig, configuredSts, kinds, retriesOf } from './client-config.ts';

const SESSION = 'strongroom';
const SESSION_SECONDS = '900';

const fields = {
  stsRole: {
    type: 'string',
    max: 1024,
    about: 'ARN of the role that the vault assumes there to look up roles and users',
  },
  externalId: {
    type: 'string',
    max: 1224,
    sensitive: true,
    about: 'The external id that the trust policy of this role requires; "": none',
  },
} as const satisfies MessageSpec;

export type AccountRole = MessageOf<typeof fields>;

/** IAM roles that the vault assumes in other AWS accounts, by account number. */
export const accountRoles = new NamedRecords<AccountRole>({
  type: 'aws',
  what: 'Account',
  path: 'auth/{mount}/config/sts/{accountId}',
  request: {
    mount: mountField,
    accountId: { type: 'string', max: 64, about: 'The number of the AWS account' },
  },
  names: namesLike(/^\d{12}$/, 'the 12 digits of an AWS account'),
  store: storeOf(kinds.account),
  readableFields: fields,
});

export function accountRoleOperations(): readonly Operation[] {
  const put = accountRoles.merge({
    summary: 'Sets the role with which the vault looks up callers of another AWS account',
    fields,
    checked(role, { name: account }) {
      const principal = principalOf(role.stsRole);
      if (principal?.kind !== 'role' || principal.account !== account)
        throw invalidRequest('sts_role must be the ARN of a role in this account');
      return role;
    },
  });
  return [put, ...accountRoles.others({ delete: 'Removes the role for another AWS account' })];
}

/**
 * The credentials of a role in another account. Undefined if AWS doesn't let the vault assume it.
 * @throws StrongroomError `aws.unavailable`
 */
export async function assumed(
  config: ClientConfig,
  credentials: AwsCredentials,
  { stsRole, externalId }: AccountRole,
  { signal, log, reach, nowMs }: Omit<AwsCallOptions, 'retries'> & { readonly nowMs: number },
): Promise<AwsCredentials | undefined> {
  const request = { role: stsRole, session: SESSION, seconds: SESSION_SECONDS, externalId };
  try {
    return await assumeRole(request, {
      credentials,
      endpoint: configuredSts(config),
      signal,
      reach,
      retries: retriesOf(config),
      clock: { ...systemClock, wallMs: () => nowMs },
    });
  } catch (error) {
    if (!(error instanceof AwsError)) throw error;
    log.warn({ error: error.message }, 'Cannot assume a role in another AWS account');
    if (error.isRefusal) return undefined;
    throw unavailable();
  }
}
