import type { UnsupportedFields } from './unsupported-fields.ts';

/**
 * Fields of Vault's API that we accept although they have no effect. None of them restricts access, decides where a
 * secret goes or changes a result. Every other field of Vault is obeyed, or is in `UNSUPPORTED_FIELDS`.
 */
export const HARMLESS_FIELDS: readonly UnsupportedFields[] = [
  {
    at: /^auth\/(?:aws|azure|ldap)\/config/,
    names: 'disable_automated_rotation password_policy schema',
    why: 'nothing is rotated on a schedule',
  },
  {
    at: /^auth\/aws\/role/,
    names: 'bound_iam_principal_id',
    why: 'Vault returns it, and tools write it back',
  },
  {
    at: /^auth\/azure\/config/,
    names: 'max_retries retry_delay max_retry_delay root_password_ttl',
    why: 'it tunes retries, or a rotation that is not offered',
  },
  {
    at: /^auth\/cert\//,
    names: 'ocsp_max_retries ocsp_cache_size role_cache_size',
    why: 'it tunes retries or a cache',
  },
  {
    at: /^auth\/gcp\/config/,
    names: 'google_certs_endpoint',
    why: 'it has no effect in Vault either',
  },
  {
    at: /^auth\/(?:jwt|oidc)\/role/,
    names: 'poll_interval',
    why: 'it belongs to a callback_mode that is refused',
  },
  {
    at: /^auth\/(?:jwt|oidc)\/oidc\/callback/,
    names: 'id_token error error_description error_uri',
    why: 'the login fails without a code',
  },
  { at: /^auth\/scep\/login/, names: 'csr name', why: 'the challenge decides' },
  {
    at: /^auth\/token\/(?:lookup|renew)-self/,
    names: 'token',
    why: 'it has no effect in Vault either',
  },

  { at: /^azurecredentials\/roles/, names: 'metadata', why: 'it is a note' },
  {
    at: /^database\/config/,
    names: 'connect_timeout socket_keep_alive skip_verification',
    why: 'it tunes a connection to Cassandra',
  },
  {
    at: /^(?:database\/config|sys\/(?:auth|mounts)\/)/,
    names: 'override_pinned_version config.override_pinned_version plugin_name config.plugin_name',
    why: 'no version is pinned, and the type names the plug-in',
  },
  {
    at: /^directory\/config/,
    names:
      'anonymous_group_search case_sensitive_names deny_null_bind dereference_aliases discoverdn enable_samaccountname_login groupattr groupdn groupfilter max_page_size use_pre111_group_cn_behavior use_token_groups userfilter username_as_alias',
    why: 'it is about logins, which this engine does not handle',
  },
  {
    at: /^directory\//,
    names: 'rotate_on_read_cooldown',
    why: 'it belongs to rotate_on_read, which is refused',
  },
  {
    at: /^kv\/(?:data|metadata)\//,
    names: 'version exclude_deleted',
    why: 'it only applies to reading',
  },
  {
    at: /^pki\/(?:config\/auto-)?tidy/,
    names:
      'acme_account_safety_buffer maintain_stored_certificate_counts max_startup_backoff_duration min_startup_backoff_duration page_size publish_stored_certificate_count_metrics revocation_queue_safety_buffer tidy_acme tidy_cert_metadata tidy_cmpv2_nonce_store tidy_cross_cluster_revoked_certs tidy_invalid_certs tidy_move_legacy_ca_bundle tidy_revocation_list tidy_revocation_queue tidy_revoked_cert_issuer_associations',
    why: 'it tunes the removal of records that have expired, or that do not exist here',
  },
  {
    at: /^pki\/.*(?:intermediate\/generate|generate\/intermediate|cross-sign)/,
    names: 'ttl not_after',
    why: 'the CA that signs the request decides',
  },
  { at: /^pki\/intermediate\/cross-sign/, names: 'exported type', why: 'the key exists already' },
  { at: /^pki\/.*sign-intermediate/, names: 'issuer_name', why: 'no issuer is created' },
  {
    at: /^pki\/.*sign-verbatim/,
    names:
      'common_name alt_names ip_sans uri_sans other_sans serial_number user_ids exclude_cn_from_sans private_key_format',
    why: 'the names come from the CSR',
  },
  { at: /^pki\/roles/, names: 'backend no_store_metadata', why: 'metadata is never stored' },
  { at: /^pki\/cert\//, names: 'issuer_ref', why: 'this path is for the default issuer' },
  { at: /^transit\/keys/, names: 'context', why: 'it only applies to reading' },
  {
    at: /^transit\/keys/,
    names: 'min_encryption_versoin',
    why: "Terraform's provider misspells it for a new key, which has only one version",
  },
  { at: /^transit\//, names: 'reference', why: 'it only applies to the items of a batch' },

  {
    at: /^identity\/entity\/merge/,
    names: 'force',
    why: 'the remaining entity keeps its second factors',
  },
  {
    at: /^(?:identity\/(?:entity|group)\/name|agent-registry)\//,
    names: 'id',
    why: 'the path names the same thing',
  },
  {
    at: /^identity\/oidc\/provider\/.*\/token/,
    names: 'scope',
    why: 'the scopes were chosen at the login',
  },
  {
    at: /^sys\/(?:auth|mounts)\//,
    names: 'trim_request_trailing_slashes config.trim_request_trailing_slashes',
    why: 'the protocols that need it have routes of their own',
  },
  { at: /^sys\/capabilities-self/, names: 'namespace', why: 'the header names the namespace' },
  {
    at: /^sys\/config\/cors/,
    names: 'enable',
    why: 'writing the configuration enables it, as in Vault',
  },
  {
    at: /^sys\/(?:init|rekey)/,
    names: 'stored_shares nonce',
    why: 'it has no effect in Vault either',
  },
  { at: /^sys\/unseal/, names: 'migrate', why: 'the share unseals the node as usual' },
  { at: /^sys\/quotas\//, names: 'type', why: 'the path names it' },
  {
    at: /^sys\/sync\/destinations\//,
    names: 'disable_strict_networking force_delete purge',
    why: 'the stricter rule applies, or it only applies to deleting',
  },
  {
    at: /^sys\//,
    names:
      'current_billing_period default_report_months include_child_namespaces limit_namespaces mount_accessor multivalue',
    why: 'it selects what a report shows',
  },
];
