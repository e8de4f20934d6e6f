import { readArn } from '../../../formats/principals/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import { type MessageOf, type MessageSpec, type Operation } from '../../../vault/index.ts';
import { engineRoles, remainingLeases } from '../engine-roles.ts';
import { roleNames } from './names.ts';
import { kinds } from './records.ts';

export const TYPES = ['assumed_role', 'iam_user', 'federation_token', 'session_token'] as const;
export type CredentialType = (typeof TYPES)[number];

/** The shortest lifetime that AWS allows for a session. */
export const SESSION_MS_MIN = 900_000;
const ARNS_MAX = 100;

const text = (about: string) => ({ type: 'string', max: 2048, about }) as const;
const fields = {
  credentialType: { ...text(`What it issues: ${TYPES.join(', ')}`), choices: TYPES },
  roleArns: { type: { list: 'string' }, about: 'ARNs of the AWS roles that may be assumed' },
  policyArns: { type: { list: 'string' }, about: 'Managed policies for the credentials' },
  policyDocument: {
    type: 'string',
    max: 131_072,
    about: 'An IAM policy as JSON, which grants permissions to users and restricts sessions',
  },
  iamGroups: { type: { list: 'string' }, about: 'IAM groups of users' },
  iamTags: { type: 'map', about: 'Tags of users' },
  sessionTags: { type: 'map', about: 'Session tags for assumed roles' },
  externalId: text('External id that the assumed role requires'),
  defaultStsTtlMs: { type: 'uint64', about: 'TTL of sessions; 0: an hour' },
  maxStsTtlMs: { type: 'uint64', about: 'Their maximum TTL; 0: as set for the mount' },
  userPath: text('Path of users in IAM; "": "/"'),
  permissionsBoundaryArn: text('A managed policy that limits the permissions of users'),
  mfaSerialNumber: text("The MFA device of the vault's user, which session tokens require"),
} as const satisfies MessageSpec;

export type AwsRole = MessageOf<typeof fields>;

export const roles = engineRoles<AwsRole>('awscredentials', kinds.role, {
  isCreatedByEither: true,
  names: roleNames,
  readableFields: fields,
});

export function roleOperations(): readonly Operation[] {
  return [
    roles.merge({
      summary: 'Creates a role for credentials, or changes the given settings',
      fields,
      checked(role) {
        const policy = compact(role.policyDocument);
        const all = { ...role, policyDocument: policy };
        check(all);
        return all;
      },
    }),
    ...roles.others({ deleteWarnings: remainingLeases }),
  ];
}

/** @throws StrongroomError `request.invalid` */
export function requireRole(...[c, name]: Parameters<typeof roles.read>): AwsRole {
  const role = roles.read(c, name);
  if (role === undefined) throw invalidRequest(`Role '${name}' not found`);
  return role;
}

/** The role settings that only some credential types allow, with those types. */
const ONLY_FOR: Readonly<Partial<Record<keyof AwsRole, readonly CredentialType[]>>> = {
  roleArns: ['assumed_role'],
  externalId: ['assumed_role'],
  sessionTags: ['assumed_role'],
  policyArns: ['assumed_role', 'iam_user', 'federation_token'],
  policyDocument: ['assumed_role', 'iam_user', 'federation_token'],
  iamGroups: ['iam_user'],
  iamTags: ['iam_user'],
  userPath: ['iam_user'],
  permissionsBoundaryArn: ['iam_user'],
  defaultStsTtlMs: ['assumed_role', 'federation_token', 'session_token'],
  maxStsTtlMs: ['assumed_role', 'federation_token', 'session_token'],
  mfaSerialNumber: ['session_token'],
};

/** @throws StrongroomError `request.invalid` */
function check(role: AwsRole): void {
  const type = role.credentialType;
  for (const [name, types] of Object.entries(ONLY_FOR)) {
    const value = role[name as keyof AwsRole];
    const isSet = typeof value === 'object' ? Object.keys(value).length > 0 : Boolean(value);
    if (isSet && !types.some((one) => one === type))
      throw invalidRequest(
        `${name.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)} is not valid for credential_type ${type}, only for ${types.join(' and ')}`,
      );
  }
  if (type === 'assumed_role' && role.roleArns.length === 0)
    throw invalidRequest('role_arns is required for credential_type assumed_role');
  const isLimited = role.policyArns.length > 0 || role.policyDocument !== '';
  if (type === 'federation_token' && !isLimited)
    throw invalidRequest(
      'policy_document or policy_arns is required for credential_type federation_token: without one, AWS allows nothing',
    );
  for (const list of [role.roleArns, role.policyArns])
    if (list.length > ARNS_MAX || !list.every((arn) => readArn(arn)?.service === 'iam'))
      throw invalidRequest(
        `role_arns and policy_arns must each contain at most ${ARNS_MAX} ARNs, such as "arn:aws:iam::123456789012:role/web"`,
      );
  if (role.userPath !== '' && !/^\/(?:[\x21-\x7e]+\/)?$/.test(role.userPath))
    throw invalidRequest('user_path must start and end with "/"');
  const { defaultStsTtlMs, maxStsTtlMs } = role;
  if (maxStsTtlMs > 0 && defaultStsTtlMs > maxStsTtlMs)
    throw invalidRequest('default_sts_ttl must not be longer than max_sts_ttl');
  for (const ms of [defaultStsTtlMs, maxStsTtlMs])
    if (ms > 0 && ms < SESSION_MS_MIN)
      throw invalidRequest(
        'default_sts_ttl and max_sts_ttl must be at least 15 minutes, the minimum in AWS',
      );
}

/** Removes white space from a policy's JSON, because it counts towards AWS's length limit. */
function compact(policy: string): string {
  if (policy.trim() === '') return '';
  try {
    const found: unknown = JSON.parse(policy);
    if (typeof found === 'object' && found !== null) return JSON.stringify(found);
  } catch {
    // Invalid JSON is rejected below.
  }
  throw invalidRequest('policy_document is not a JSON object');
}
