import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import { importedSshRole } from '../../imported-ssh-role.ts';
import { msOfTime } from '../converter.ts';
import {
  AZURE_SECRET_STATE,
  type Fields,
  isEmpty,
  ROTATION_STATE,
  type StoredSetting,
  unsupported,
} from './stored-setting.ts';

const AGAIN = 'create it again after the cut-over';
const LATER = 'two vaults must not rotate one credential; set it again after the cut-over';
const ROTATION = { rotation_period: LATER, rotation_schedule: LATER };

const pki: readonly StoredSetting[] = [
  { stored: 'config/cluster' },
  { stored: 'urls', path: 'config/urls' },
  { stored: 'config/crl', dropped: 'version use_global_queue max_crl_entries' },
  {
    stored: 'role/',
    path: 'roles/',
    absent: { allow_wildcard_certificates: true, generate_lease: true, allowed_ip_sans_cidr: null },
    renamed: [
      'ttl_duration:ttl_ns max_ttl_duration:max_ttl_ns lease:ttl lease_max:max_ttl issuer:issuer_ref',
      'allow_base_domain:allow_bare_domains allowed_domains_list:allowed_domains key_usage_list:key_usage',
      'extended_key_usage_list:ext_key_usage ou_list:ou organization_list:organization',
    ].join(' '),
    durations: 'ttl_ns max_ttl_ns not_before_duration',
    adjust: pkiRole,
  },
  {
    stored: 'config/auto-tidy',
    durations:
      'interval_duration safety_buffer revoked_safety_buffer issuer_safety_buffer acme_account_safety_buffer pause_duration',
  },
  {
    stored: 'config/acme',
    what: 'ACME settings',
    renamed: 'allowed_issuers=:allowed_issuers eab_policy_name:eab_policy',
    durations: 'max_ttl',
  },
  unsupported('cel/role/', 'roles in CEL are not supported'),
];

const directory: readonly StoredSetting[] = [
  {
    stored: 'config',
    absent: { password_policy: '' },
    inner: 'LDAP',
    dropped: `last_bind_password last_bind_password_rotation ${ROTATION_STATE}`,
    left: ROTATION,
    adjust: ({ credential_type: type, ...config }) => ({
      ...config,
      credential_type:
        typeof type === 'number' ? (['password', 'password', 'phrase'][type] ?? type) : type,
      verify_connection: false,
    }),
  },
  {
    stored: 'role/',
    absent: { username_template: '', default_ttl: 0, max_ttl: 0 },
    durations: 'default_ttl max_ttl',
    dropped: 'name',
  },
  {
    stored: 'static-role/',
    inner: 'static_account',
    durations: 'rotation_period',
    dropped: 'last_password next_vault_rotation',
    adjust: (role) => ({
      ...role,
      password: undefined,
      last_vault_rotation: undefined,
      skip_import_rotation: true,
    }),
    completed(name, { password, last_vault_rotation: rotatedAt }) {
      const value = { password, rotatedAtMs: msOfTime(String(rotatedAt)) };
      const importer = 'directory.password';
      return password ? { kind: 'record', what: 'passwords', importer, name, value } : undefined;
    },
  },
];

/** The roles and configurations of secrets engines, by their type, in the order in which they are written. */
export const engineSettings = {
  pki,
  transit: [{ stored: 'config/keys' }],
  ssh: [
    {
      stored: 'roles/',
      absent: { not_before_duration: 30e9 },
      renamed: 'allowed_user_key_types_lengths:allowed_user_key_lengths',
      durations: 'not_before_duration',
      dropped: 'role_version',
      adjust: importedSshRole,
    },
    { stored: 'config/zeroaddress' },
  ],
  totp: [
    {
      stored: 'key/',
      path: 'keys/',
      adjust: (key) => ({ ...key, algorithm: codeAlgorithm(key['algorithm']) }),
    },
  ],
  rabbitmq: [
    {
      stored: 'config/connection',
      adjust: (config) => ({ ...config, verify_connection: false }),
    },
    { stored: 'config/lease', durations: 'ttl max_ttl' },
    {
      stored: 'role/',
      path: 'roles/',
      adjust: (role) => asJson(role, 'vhosts', 'vhost_topics'),
    },
  ],
  ldap: directory,
  kubernetes: [
    { stored: 'config' },
    { stored: 'roles/', durations: 'token_default_ttl token_max_ttl', dropped: 'name' },
  ],
  aws: [
    {
      stored: 'config/root',
      durations: 'identity_token_ttl',
      dropped: ROTATION_STATE,
      left: ROTATION,
    },
    { stored: 'config/lease', durations: 'lease lease_max' },
    {
      stored: 'role/',
      path: 'roles/',
      durations: 'default_sts_ttl max_sts_ttl',
      dropped: 'version',
      refused: 'prohibit_flexible_cred_path',
      renamed: 'serial_number:mfa_serial_number',
      adjust({ credential_types: types, invalid_data: invalid, ...role }) {
        if (invalid || !Array.isArray(types) || types.length !== 1)
          throw invalidRequest('it is of an early release and has no single credential_type');
        return { ...role, credential_type: types[0] };
      },
    },
  ],
  azure: [
    {
      stored: 'config',
      durations: 'root_password_ttl identity_token_ttl',
      dropped: `${AZURE_SECRET_STATE} ${ROTATION_STATE}`,
      left: ROTATION,
    },
    {
      stored: 'roles/',
      refused: 'persist_app',
      durations: 'ttl max_ttl explicit_max_ttl',
      dropped:
        'credential_type application_id role_assignment_ids group_membership_ids sp_object_id managed_application_object_id',
      adjust: (role) => asJson(role, 'azure_roles', 'azure_groups'),
    },
  ],
  gcp: [
    {
      stored: 'config',
      renamed: 'credentials_raw:credentials',
      durations: 'ttl max_ttl identity_token_ttl',
      dropped: ROTATION_STATE,
      left: ROTATION,
    },
    {
      stored: 'impersonated-account/',
      renamed: 'email_or_id:service_account_email',
      dropped: 'name project',
    },
    {
      stored: 'static-account/',
      renamed: 'email_or_id:service_account_email raw_bindings:bindings',
      refused: 'bindings',
      dropped: 'name project',
      adjust: ({ token_gen: tokens, ...account }) => ({
        ...account,
        token_scopes: (tokens as Payload | null)?.['Scopes'] ?? null,
      }),
    },
    unsupported('roleset/', `creating a roleset changes the project's policies: ${AGAIN}`),
  ],
} satisfies Record<string, readonly StoredSetting[]>;

/** The name of the hash function of one-time codes, by its stored number. */
export function codeAlgorithm(number: unknown): string {
  const name = ['SHA1', 'SHA256', 'SHA512'][Number(number ?? 0)];
  if (name === undefined) throw invalidRequest('its hash function is not supported');
  return name;
}

function pkiRole({ ttl_ns, max_ttl_ns, allowed_base_domain: base, ...role }: Fields): Fields {
  const networks = role['allowed_ip_sans_cidr'] as readonly Payload[] | null;
  const { allowed_domains: domains } = role;
  return {
    ...role,
    // It doesn't matter where a serial number comes from if none is allowed.
    ...(isEmpty(role['allowed_serial_numbers']) && { serial_number_source: undefined }),
    ttl: ttl_ns || role['ttl'] || 0,
    max_ttl: max_ttl_ns || role['max_ttl'] || 0,
    allowed_domains: base ? [domains || [], base].flat() : domains,
    allowed_ip_sans_cidr: networks?.map(blockOf) ?? [],
    cn_validations: isEmpty(role['cn_validations']) ? undefined : role['cn_validations'],
  };
}

/** Go stores a network as its address and the bytes of its mask. */
function blockOf({ IP, Mask }: Payload): string {
  const bits = [...Buffer.from(String(Mask), 'base64')].map((byte) => byte.toString(2)).join('');
  return `${String(IP)}/${bits.replaceAll('0', '').length}`;
}

/** The API takes these objects as JSON text. */
function asJson(fields: Fields, ...names: readonly string[]): Fields {
  const texts = names.map((name) => [
    name,
    isEmpty(fields[name]) ? '' : JSON.stringify(fields[name]),
  ]);
  return { ...fields, ...Object.fromEntries(texts) };
}
