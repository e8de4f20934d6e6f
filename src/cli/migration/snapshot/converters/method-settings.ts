import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import type { Item } from '../converter.ts';
import {
  AZURE_SECRET_STATE,
  type Fields,
  isEmpty,
  issuingTokens,
  ROTATION_STATE,
  type StoredSetting,
  unsupported,
} from './stored-setting.ts';

const NO_SCHEDULE = 'the credential of an auth method is not rotated on a schedule';
const ROTATION = { rotation_period: NO_SCHEDULE, rotation_schedule: NO_SCHEDULE };
const OWN_KEY = 'the vault has a key of its own for the cloud, or the identity of its node';
/** These don't make the whole configuration fail, because its other settings restrict logins. */
const FEDERATION = {
  identity_token_audience: OWN_KEY,
  role_arn: OWN_KEY,
  service_account_email: OWN_KEY,
};

const AWS_BOUNDS =
  'ami_id account_id ec2_instance_id region subnet_id vpc_id iam_principal_arn iam_principal_id iam_role_arn iam_instance_profile_arn';

const jwt: readonly StoredSetting[] = [
  {
    stored: 'config',
    dropped: 'namespace_in_state',
    refused: 'provider_config override_allowed_server_names jwks_pairs',
  },
  issuingTokens({
    stored: 'role/',
    durations: 'expiration_leeway not_before_leeway clock_skew_leeway max_age',
    dropped: 'poll_interval verbose_oidc_logging',
    refused:
      'callback_mode=client oidc_disable_confirmation oauth2_metadata token_policies_template_claims',
    adjust: (role) => ({ ...role, role_type: role['role_type'] || 'jwt' }),
  }),
  unsupported('cel/role/', 'roles in CEL are not supported'),
];

/** The roles and configurations of auth methods, by their type, in the order in which they are written. */
export const methodSettings = {
  userpass: [
    issuingTokens({
      stored: 'user/',
      path: 'users/',
      // Users of the first releases have their password in plain text until it is changed.
      adjust: ({ password_hash: hash, password, ...user }) =>
        typeof hash === 'string' && hash !== ''
          ? { ...user, password_hash: Buffer.from(hash, 'base64').toString() }
          : { ...user, password },
    }),
  ],
  approle: [
    issuingTokens({
      stored: 'role/',
      renamed: 'bound_cidr_list_list:secret_id_bound_cidrs bound_cidr_list:secret_id_bound_cidrs',
      durations: 'secret_id_ttl',
      dropped: 'hmac_key lower_case_role_name',
      adjust: ({ secret_id_prefix: folder, ...role }) => ({
        ...role,
        local_secret_ids: folder === 'secret_id_local/',
      }),
    }),
  ],
  jwt,
  cert: [
    {
      stored: 'config',
      left: { enable_metadata_on_failures: 'a refused login returns no details' },
    },
    issuingTokens({
      stored: 'cert/',
      path: 'certs/',
      what: 'roles',
      durations: 'ocsp_this_update_max_age',
      dropped: 'name',
    }),
  ],
  kubernetes: [
    {
      stored: 'config',
      absent: { token_reviewer_jwt: '' },
      renamed: 'host:kubernetes_host ca_cert:kubernetes_ca_cert',
      left: { use_annotations_as_alias_metadata: 'annotations are not read' },
    },
    issuingTokens({ stored: 'role/' }),
  ],
  ldap: [
    issuingTokens({
      stored: 'config',
      refused: 'use_pre111_group_cn_behavior dereference_aliases=never enable_samaccountname_login',
      dropped: `max_page_size password_policy schema ${ROTATION_STATE}`,
      left: ROTATION,
      // A configuration that is older than this setting distinguishes case.
      adjust: (config) => ({
        ...config,
        case_sensitive_names: config['case_sensitive_names'] ?? true,
      }),
    }),
    { stored: 'group/', path: 'groups/' },
    { stored: 'user/', path: 'users/' },
  ],
  github: [
    issuingTokens({ stored: 'config' }),
    { stored: 'struct/map/teams/', path: 'map/teams/', dropped: 'key' },
    { stored: 'struct/map/users/', path: 'map/users/', dropped: 'key' },
  ],
  aws: [
    {
      stored: 'config/client',
      dropped: `identity_token_ttl ${ROTATION_STATE}`,
      left: { ...ROTATION, ...FEDERATION, endpoint: 'EC2 is never called' },
    },
    {
      stored: 'config/identity',
      dropped: 'ec2_alias ec2_auth_metadata_handler',
      adjust: (config) => withMetadata(config, 'iam'),
    },
    { stored: 'config/sts/', what: 'accounts' },
    issuingTokens({
      stored: 'role/',
      renamed: AWS_BOUNDS.split(' ')
        .map((name) => `bound_${name}_list:bound_${name}`)
        .join(' '),
      dropped: 'hmac_key version',
      refused: 'auth_type=iam inferred_entity_type',
      // IAM is not asked for the unique ids, because a principal of the same name may be another one by now.
      adjust(fields) {
        uniqueIdsOf(fields);
        const { role_id: _, bound_iam_principal_id: __, ...role } = fields;
        return { ...role, resolve_aws_unique_ids: false };
      },
      completed: (name, role) =>
        roleIds('aws', name, role, {
          uniqueIds: uniqueIdsOf(role),
          resolveAwsUniqueIds: role['resolve_aws_unique_ids'] === true,
        }),
    }),
  ],
  gcp: [
    {
      stored: 'config',
      dropped: `identity_token_ttl ${ROTATION_STATE}`,
      left: { ...ROTATION, ...FEDERATION },
      adjust: (config) => googleConfig(withMetadata(withMetadata(config, 'iam'), 'gce')),
    },
    issuingTokens({
      stored: 'role/',
      // All of these are left out while they are empty.
      absent: {
        add_group_aliases: false,
        allow_gce_inference: false,
        bound_projects: null,
        bound_service_accounts: null,
        bound_regions: null,
        bound_zones: null,
        bound_instance_groups: null,
        bound_labels: null,
      },
      renamed: `role_type:type project_id:bound_projects bound_region:bound_regions bound_zone:bound_zones bound_instance_group:bound_instance_groups`,
      durations: 'max_jwt_exp',
      // The two settings of "iam" roles are also stored in "gce" roles, where they have no effect.
      adjust: ({ max_jwt_exp, allow_gce_inference, ...role }) => ({
        ...role,
        ...(role['type'] === 'gce' ? {} : { max_jwt_exp, allow_gce_inference }),
        role_id: undefined,
      }),
      completed: (name, role) => roleIds('gcp', name, role),
    }),
  ],
  azure: [
    {
      stored: 'config',
      durations: 'retry_delay max_retry_delay',
      dropped: `identity_token_ttl root_password_ttl ${AZURE_SECRET_STATE} ${ROTATION_STATE}`,
      left: { ...ROTATION, ...FEDERATION },
    },
    issuingTokens({ stored: 'role/' }),
  ],
} satisfies Record<string, readonly StoredSetting[]>;

function roleIds(type: string, name: string, role: Fields, more: object = {}): Item {
  // Roles of early releases have no id, so the one that they got here stays.
  const value = { roleId: role['role_id'] || undefined, ...more };
  return { kind: 'record', what: 'ids of roles', importer: `${type}.roleIds`, name, value };
}

/** The stored ids belong to the ARNs without a wildcard, in their order. */
function uniqueIdsOf(role: Fields): Readonly<Record<string, string>> {
  const list = (name: string) => [role[name] || []].flat().map(String);
  const ids = list('bound_iam_principal_id');
  const arns = list('bound_iam_principal_arn').filter((arn) => !arn.endsWith('*'));
  if (role['resolve_aws_unique_ids'] !== true) return {};
  if (ids.length !== arns.length) throw invalidRequest('its unique ids do not match its ARNs');
  return Object.fromEntries(ids.map((id, at) => [arns[at], id]));
}

/** Unpacks the list of facts that a login at a cloud adds to its alias. */
function withMetadata(config: Fields, login: string): Fields {
  const { [`${login}_auth_metadata_handler`]: handler, ...others } = config;
  const names = (handler as Payload | null | undefined)?.['auth_metadata'];
  return { ...others, [`${login}_metadata`]: names ?? 'default' };
}

function googleConfig({ credentials, ...config }: Fields): Fields {
  const endpoints: Fields = {};
  for (const server of ['api', 'iam', 'crm', 'compute']) {
    const name = `${server}_custom_endpoint`;
    if (config[name]) endpoints[server] = config[name];
    delete config[name];
  }
  const file = isEmpty(credentials)
    ? undefined
    : { type: 'service_account', ...(credentials as Payload) };
  return { ...config, credentials: file ? JSON.stringify(file) : '', custom_endpoint: endpoints };
}
