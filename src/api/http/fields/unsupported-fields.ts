/** Fields of Vault's API that would change what a request does, and that we don't obey. */
export interface UnsupportedFields {
  /** Matches the routes by their template, in which the type of the engine or auth method stands for `{mount}`. */
  readonly at: RegExp;
  /** Separated by spaces. Each "=" is followed by a value that is accepted, such as Vault's default. */
  readonly names: string;
  /** The reason, for the error message. */
  readonly why: string;
}

const SCHEDULE = 'rotation_period rotation_schedule rotation_window';

/**
 * A request that gives one of these fields a value is refused. The list only counts for fields that a route doesn't
 * read, so a field stops being refused as soon as its operation declares it.
 */
export const UNSUPPORTED_FIELDS: readonly UnsupportedFields[] = [
  { at: /^/, names: 'rotation_policy', why: 'there are no named rotation policies' },
  {
    at: /^/,
    names: 'read_snapshot_id recover_snapshot_id',
    why: 'snapshots cannot be loaded beside the current state',
  },
  { at: /^(?:pki|transit)\//, names: 'external_key_ref', why: 'use a managed key' },

  { at: /^auth\//, names: 'alias_metadata', why: 'set custom_metadata of the alias instead' },
  {
    at: /^auth\/(?:aws|azure|ldap)\/config/,
    names: `${SCHEDULE} rotation_url`,
    why: 'the credential of this auth method is not rotated on a schedule',
  },
  {
    at: /^auth\/aws\/login/,
    names: 'identity nonce pkcs7 signature',
    why: 'log in with the IAM role of the instance',
  },
  {
    at: /^auth\/cert\/config/,
    names: 'enable_metadata_on_failures',
    why: 'a refused login returns nothing about the certificate',
  },
  {
    at: /^auth\/gcp\/role/,
    names: 'project_id bound_zone bound_region bound_instance_group service_accounts',
    why: 'use its newer name, which begins with bound_ and is a list',
  },
  {
    at: /^auth\/(?:jwt|oidc)\/config/,
    names: 'jwks_pairs',
    why: 'enable an auth method for each jwks_url',
  },
  {
    at: /^auth\/(?:jwt|oidc)\/config/,
    names: 'unsupported_critical_cert_extensions skip_jwks_validation',
    why: 'certificates and keys of an issuer are always checked',
  },
  {
    at: /^auth\/(?:jwt|oidc)\/login/,
    names: 'distributed_claim_access_token',
    why: 'groups are only read from the token',
  },
  {
    at: /^auth\/ldap\/config/,
    names: 'enable_samaccountname_login',
    why: 'set userattr or userfilter instead',
  },
  {
    at: /^auth\/scep\/login/,
    names: 'challenge_type=static challenge_value',
    why: 'devices send their challenge to the SCEP path of the PKI engine',
  },
  {
    at: /^auth\/token\/create(?:-orphan)?$/,
    names: 'role_name',
    why: 'name the role in the path, as in auth/token/create/ROLE',
  },

  {
    at: /^awscredentials\/roles/,
    names: 'arn policy',
    why: 'use role_arns, policy_arns or policy_document',
  },
  {
    at: /^awscredentials\/static-roles/,
    names: 'assume_role_arn assume_role_session_name external_id',
    why: "static roles use the engine's own account; enable an engine for each account",
  },
  {
    at: /^database\/config/,
    names: 'skip_static_role_import_rotation',
    why: 'set skip_import_rotation of each static role',
  },
  {
    at: /^database\/config/,
    names: 'auth_type service_account_json use_private_ip use_psc',
    why: 'the vault logs in to databases with a password or a certificate',
  },
  {
    at: /^database\/config/,
    names: 'pem_bundle pem_json',
    why: 'use tls_ca and tls_certificate_key',
  },
  {
    at: /^database\/config/,
    names: 'hosts local_datacenter consistency protocol_version',
    why: 'Cassandra needs an external plug-in, named in plugin_name',
  },
  {
    at: /^(?:database|directory)\//,
    names: 'self_managed self_managed_password',
    why: "passwords are changed by the engine's own account",
  },
  {
    at: /^directory\/(?:config|static-role)/,
    names: 'rotate_on_read',
    why: 'reading a password never changes it',
  },
  { at: /^directory\/config/, names: 'ttl max_ttl', why: 'set it in each role, or tune the mount' },
  {
    at: /^directory\/(?:static-)?role/,
    names: 'password_policy',
    why: "set it in the engine's config",
  },
  {
    at: /^directory\/static-role/,
    names: 'disable_automated_rotation',
    why: 'a static role is always rotated',
  },
  { at: /^directory\/rotate-role/, names: 'dn username', why: 'the role names the account' },

  {
    at: /^pki\/config\/acme/,
    names: 'challenge_permitted_ip_ranges challenge_excluded_ip_ranges',
    why: "the node's configuration decides which addresses a challenge may reach",
  },
  {
    at: /^pki\/config\/crl/,
    names: 'max_crl_entries=100000=-1',
    why: 'a CRL always lists every revoked certificate',
  },
  {
    at: /^pki\/config\/crl/,
    names: 'cross_cluster_revocation unified_crl unified_crl_on_existing_paths',
    why: 'all nodes share one CRL, and other clusters have their own',
  },
  {
    at: /^pki\//,
    names:
      'permitted_email_addresses permitted_ip_ranges permitted_uri_domains excluded_dns_domains excluded_email_addresses excluded_ip_ranges excluded_uri_domains',
    why: 'only the certificate of a CA has name constraints',
  },
  {
    at: /^pki\/.*(?:sign-intermediate|generate|rotate)/,
    names: 'ext_key_usage ext_key_usage_oids',
    why: 'the certificate of a CA has no extended key usage',
  },
  { at: /^pki\/.*sign-intermediate/, names: 'skid', why: 'the key id is derived from the key' },
  {
    at: /^pki\/.*sign-intermediate/,
    names: 'enforce_leaf_not_after_behavior',
    why: 'it only applies to leaf certificates',
  },
  {
    at: /^pki\/.*sign-verbatim/,
    names: 'basic_constraints_valid_for_non_ca',
    why: 'set it in a role, and sign with that',
  },
  { at: /^pki\//, names: 'cert_metadata', why: 'certificates are stored without metadata' },
  {
    at: /^pki\//,
    names:
      'jks_password=changeit jks_private_key_alias=1 pkcs12_password=changeit pkcs12_encoder=modern2026',
    why: 'keys are returned in PEM or DER, without a password',
  },
  {
    at: /^pki\/issuer/,
    names:
      'disable_critical_extension_checks disable_name_checks disable_name_constraint_checks disable_path_length_checks enable_time_checks',
    why: 'the checks of an issuer cannot be changed',
  },
  {
    at: /^pki\/roles/,
    names: 'serial_number_source=json-csr',
    why: 'limit the serial number with allowed_serial_numbers',
  },

  { at: /^transit\//, names: 'nonce iv', why: 'the vault chooses every nonce' },
  { at: /^transit\/datakey/, names: 'count=1', why: 'a request returns one key' },
  {
    at: /^transit\/keys/,
    names: 'hybrid_key_type_ec hybrid_key_type_pqc parameter_set',
    why: 'there are no hybrid keys, and the type names the parameter set, such as mldsa-65',
  },
  {
    at: /^transit\/keys\/.*\/(?:import|config)/,
    names: 'convergent_encryption',
    why: 'a key is convergent only if it is created so, or restored from the backup of such a key',
  },
  { at: /^transit\/keys/, names: 'key_usages', why: 'limit the uses of a key with policies' },
  {
    at: /^transit\/(?:sign|verify)/,
    names: 'signature_context cmac mac_length',
    why: 'there is no Ed25519ctx and no CMAC',
  },
  {
    at: /^(?:transit|sys\/tools)\/random/,
    names: 'drbg',
    why: 'random bytes come from the operating system',
  },

  {
    at: /^identity\/(?:entity|group)/,
    names: 'external_id scim_client_id',
    why: 'there is no SCIM; use metadata',
  },
  {
    at: /^identity\/mfa\//,
    names: 'enable_self_enrollment',
    why: 'people create their key after a login, or an administrator does',
  },
  {
    at: /^sys\/audit\//,
    names: 'options.filter options.exclude options.fallback',
    why: 'every device gets every record in full',
  },
  {
    at: /^sys\/audit\//,
    names: 'options.format=json options.prefix',
    why: 'each line is a record in JSON',
  },
  {
    at: /^sys\/config\/cors/,
    names: 'allow_credentials',
    why: 'pages on other sites send a token',
  },
  { at: /^sys\/namespaces\//, names: 'seal', why: 'all namespaces share the seal of the cluster' },
  {
    at: /^sys\/polic/,
    names: 'allow_wildcards_in_identity_templates allow_slashes_in_identity_templates',
    why: 'a value in a template never widens a path',
  },
  {
    at: /^sys\/policies\/password/,
    names: 'entropy_source=platform',
    why: 'passwords are generated with entropy from the system and the seal',
  },
  {
    at: /^sys\/quotas\/config/,
    names: 'absolute_rate_limit_exempt_paths',
    why: 'use rate_limit_exempt_paths',
  },
  {
    at: /^sys\/quotas\/rate-limit/,
    names: 'secondary_rate',
    why: 'all callers of a quota get the same rate',
  },
  {
    at: /^sys\/sync\/destinations\//,
    names:
      'allowed_ipv4_addresses allowed_ipv6_addresses allowed_ports role_arn external_id identity_token_audience identity_token_key identity_token_ttl service_account_email kms_key_id global_kms_key locational_kms_keys replica_regions replication_locations app_name installation_id enterprise_url tags_to_remove',
    why: 'this type of destination does not have it',
  },
];
