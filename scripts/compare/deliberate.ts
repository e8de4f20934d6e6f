import { ABSENT, type Difference } from './differences.ts';
import type { Step } from './step.ts';

/** A difference that is correct, with its reason. */
interface Deliberate {
  /** The requests that it applies to; all if absent. */
  readonly line?: RegExp;
  /** The field that differs. */
  readonly at: RegExp;
  readonly ours?: RegExp;
  readonly theirs?: RegExp;
  readonly why: string;
}

const EMPTY = /^(?:\[\]|\{\}|null)$/;
const MISSING = new RegExp(`^${ABSENT}$`);

/** Differences that may occur at any path. */
const everywhere: readonly Deliberate[] = [
  { at: /^status$/, theirs: /^(?:0|5\d\d)$/, why: 'the other server fails at it' },
  { at: /./, theirs: MISSING, why: 'clients pass over what they do not know' },
  { at: /./, ours: EMPTY, theirs: EMPTY, why: 'nothing is nothing, however it is written' },
  { at: /^errors\.length$/, why: 'the second message says what would work' },
  {
    at: /(?:^|\.)(?:version|versions|cluster_name|storage_type|commit_date|hostname|running_plugin_version|password|unlock_key|raft_\w+_index)$/,
    why: 'each server has its own',
  },
  {
    at: /(?:cubbyhole|identity|sys|token)\/\.(?:type|uuid|seal_wrap|config.*)$/,
    why: 'what is in every namespace is the same in all of them',
  },
  {
    at: /(?:metadata_cas_required|current_metadata_version|token_strictly_bind_ip|allow_(?:slashes|wildcards)_in_identity_templates|authorization_code|client_credentials|declarative|oci|allow_credentials|claims_supported)$/,
    why: 'only OpenBao has it; where somebody would rely on it, it is refused',
  },
];

const byRequest: readonly Deliberate[] = [
  {
    line: /transit\//,
    at: /^data\.(?:keys\.\d+(?:\.public_key)?|public_key|random_bytes)$/,
    why: 'each server has its own keys',
  },
  {
    line: /transit\/.*batch_input/,
    at: /batch_results\.\d+\.(?:error|plaintext|key_version)$/,
    why: 'each server words it as it likes, and nothing came of such an item',
  },
  { line: /transit\/keys\/aes256-gcm96 \{\}/, at: /^warnings$/, why: 'it was there already' },
  { line: /transit\//, at: /convergent_encryption_version$/, why: 'there is one alone' },
  { line: /^DELETE transit\/keys/, at: /^status$/, theirs: /^400$/, why: 'it is gone' },
  {
    line: /transit\/verify\/.*:AAAA"/,
    at: /^status$/,
    why: 'what is no signature at all is not a valid one',
  },
  {
    line: /transit\/(?:encrypt|keys)\/fresh/,
    at: /^status$/,
    ours: /^40\d$/,
    theirs: /^200$/,
    why: 'a refused request leaves no key behind',
  },
  {
    line: /^POST transit\/sign\/[\w-]+ \{\}$/,
    at: /^status$/,
    why: 'a message that was forgotten is not signed as an empty one',
  },
  {
    line: /ssh\//,
    at: /^body$|(?:serial_number|public_key|private_key)$/,
    ours: /^"(?:ssh-|[0-9a-f]+"|-----BEGIN)/,
    theirs: /^"(?:ssh-|[0-9a-f]+"|-----BEGIN)/,
    why: 'each server has its own keys, and counts by chance',
  },
  { line: /ssh\/config\/issuers/, at: /^warnings$/, why: 'it is what was asked for' },
  { line: /^DELETE ssh\//, at: /^status$/, why: 'as with Vault, without a body' },
  {
    line: /totp\/keys/,
    at: /^data\.url$/,
    why: 'an address of mail is escaped, as RFC 3986 allows',
  },
  { line: /^GET totp\/code/, at: /^data\.period$/, why: 'a minute is written as 60s' },
  { line: /^(?:PUT|POST) sys\/polic/, at: /^status$/, why: 'as with Vault, without a body' },
  {
    line: /^GET sys\/polic/,
    at: /^data\.(?:cas_required|modified|version)$/,
    why: 'versions count from 1, and writing the same text again adds none',
  },
  { line: /^PATCH v2/, at: /^body$/, why: 'what is not there is told alike for all requests' },
  { line: /^LIST v2\/data$/, at: /^status$/, why: 'there is nothing to list at this path' },
  {
    line: /detailed-metadata/,
    at: /folder\/$|oldest_version$/,
    why: 'folders have no metadata, and the first version is the oldest',
  },
  { line: /"max_versions":-1|"data":null/, at: /^status$/, why: 'it cannot be meant' },
  { line: /v1\/tune/, at: /^status$/, why: 'the engine serves on while it gets versions' },
  { line: /\/tune$/, at: /default_lease_ttl$/, why: 'it is never over the maximum' },
  { line: /cubbyhole\/tune/, at: /^status$/, why: 'it can be set as others can' },
  {
    line: /^GET sys\/(?:mounts|auth)\/(?:cubbyhole|identity|token)/,
    at: /uuid$|passthrough_request_headers$/,
    why: 'what is in every namespace is the same in all of them',
  },
  {
    line: /^GET sys\/internal\/ui\/mounts$/,
    at: /(?:cubbyhole|identity|sys|token)\/$/,
    why: 'it tells of what somebody has mounted',
  },
  { line: /^POST sys\/remount/, at: /^warnings$/, why: 'the engine has moved by then' },
  { line: /remount\/status\/none/, at: /^status$/, why: 'no move has such an id' },
  { line: /resultant-acl/, at: /wrapping/, why: 'nobody needs a rule for these' },
  { line: /^POST sys\/(?:renew|revoke) /, at: /^status$/, why: 'as with Vault' },
  {
    line: /leases\/count|rekey\/init|generate-root\/attempt/,
    at: /^status$/,
    why: 'as with Vault',
  },
  { line: /storage\/raft/, at: /(?:address|index)$/, why: 'each server has its own' },
  {
    line: /storage\/raft|sys\/leader/,
    at: /^status$|ha_enabled|is_self|active_time|leader_\w+$/,
    why: 'the other has no Raft',
  },
  { line: /generate-root-token/, at: /^status$/, theirs: /^404$/, why: 'newer OpenBaos have it' },
  { line: /token\/roles\/r$/, at: /period$/, why: 'it is told by its older name, too' },
  {
    line: /of%20nobody$/,
    at: /^status$/,
    why: 'nothing can have this name, and the answer says so',
  },
  {
    line: /lookup|unwrap/,
    at: /^data\.(?:path|display_name)$/,
    why: 'how the first token was made',
  },
  {
    line: /renew-self/,
    at: /lease_duration$/,
    why: 'without an increment a token gets what it was made for',
  },
  { line: /renew-self/, at: /num_uses$/, why: 'it tells how many are left' },
  { line: /rewrap/, at: /^request_id$/, why: 'every answer has one' },
  { line: /accessor\/lookup|introspect/, at: /error$/, why: 'each server words it as it likes' },
  { line: /^LIST identity\/.*\/id$/, at: /<an id>/, why: 'of several, either comes first' },
  { line: /-alias\/id/, at: /custom_metadata|local|metadata|namespace_id/, why: 'there is none' },
  {
    line: /entity\/(?:merge|id\/\{ann\})/,
    at: /^status$|merged_entity_ids$/,
    why: 'one of them is disabled, and merging would let him in or shut the other out',
  },
  { line: /login-enforcement/, at: /(?:^data|\.e)\.id$/, why: 'it is known by its name alone' },
  {
    line: /identity\/mfa\//,
    at: /namespace_(?:id|path)$|qr_size$/,
    why: 'a key is shown as an address, which any program makes a picture of',
  },
  {
    line: /mfa\/login\//,
    at: /^warnings$|token_type$/,
    why: 'programs that know no second factor are told that there is no token yet',
  },
  {
    line: /"(?:\w*_)?policies":/,
    at: /^status$/,
    ours: /^200$/,
    theirs: /^204$/,
    why: 'it warns of policies that are not there',
  },
  {
    line: /"policies":/,
    at: /^warnings$/,
    theirs: /^null$/,
    why: 'it warns of policies that are not there',
  },
  { line: /^GET v2\/data\/$/, at: /^errors$/, why: 'it says which paths there are' },
  { line: /people\/login\/a$/, at: /^status$/, why: 'strangers do not learn what is mounted' },
  {
    at: /^header x-vault-namespace$/,
    ours: MISSING,
    why: 'a refusal does not repeat where it was asked',
  },
  { line: /machines\/config/, at: /ocsp_cache_size$/, why: 'what is kept in memory is not set' },
  { line: /ci\/config/, at: /^data\.status$/, why: 'what does not work is refused at once' },
  {
    line: /pods\/config|kubernetes\/config.*"kubernetes_ca_cert":"x"/,
    at: /^status$/,
    why: 'what is no certificate is refused at once',
  },
  { line: /pods\/login/, at: /^status$/, why: 'strangers do not learn which roles there are' },
  {
    line: /staff\/config/,
    at: /(?:connection|request)_timeout$/,
    why: 'no login waits longer for a directory',
  },
  { line: /staff\/config/, at: /tls_max_version$/, why: 'the newest that both speak is taken' },
  {
    line: /staff\/config/,
    at: /max_page_size$/,
    why: 'no pages are asked for, and Terraform writes that so',
  },
  { line: /mfa\/validate/, at: /^status$/, why: 'a login that is refused is told alike' },
  { line: /leases\/revoke-/, at: /^status$/, why: 'it says that nothing was given below the path' },
  { line: /%zz$/, at: /./, why: 'every refusal has the form of this API' },
  { line: /^OPTIONS/, at: /^status$/, why: 'it tells the methods' },
  { line: /^HEAD secret/, at: /^status$/, why: 'it is a GET without the body (RFC 9110 9.3.2)' },
  { line: /auth\/none\/login/, at: /^status$/, why: 'strangers do not learn what is mounted' },
  { line: /well-known/, at: /cache-control$/, why: 'no answer is kept, whatever it says' },
  { line: /sys\/namespaces/, at: /\.id$/, why: 'each server has its own' },
  { line: /^PATCH sys\/namespaces\/none/, at: /^status$/, why: 'it is not there' },
  { line: /^SCAN sys\/namespaces/, at: /^status$/, why: 'each namespace lists those inside it' },
  { line: /key-status/, at: /encryptions$/, why: 'they are counted from time to time' },
  {
    line: /rotate\/config/,
    at: /enabled$|max_operations$/,
    why: 'keys do not wear out here by being used',
  },
  { line: /version-history/, at: /^data/, why: 'each server has its own' },
  { line: /sys\/seal$/, at: /^errors/, why: 'it says what is wrong' },
  { line: /quotas\/rate-limit\/q$/, at: /inheritable$/, why: 'as with Vault' },
  {
    line: /quotas\/config/,
    at: /exempt_paths$/,
    why: 'each server has its own, and what is not named stays',
  },
  {
    line: /tidy/,
    at: /acme|_counts?$|_count_metrics$|page_size$|uuid$|tidy_(?:invalid|move|revoked_cert_issuer)|error$|message$|last_auto/,
    why: 'what there is to tidy is told, and nothing else has to be',
  },
  { line: /pki\/tidy/, at: /^request_id$/, why: 'every answer has one' },
  {
    line: /^GET pki\/tidy-status/,
    at: /^data/,
    ours: MISSING,
    why: 'without a run there is nothing to tell of',
  },
  { line: /^LIST pki\/(?:issuers|keys)/, at: /<an id>/, why: 'of several, either comes first' },
  { line: /crl\/rotate-delta/, at: /^warnings$/, why: 'the complete list has it by then' },
  { line: /"generate_lease":true/, at: /^warnings$/, why: 'many leases are no burden here' },
  { line: /^GET pki\/crl\/delta/, at: /^status$/, why: 'there is none unless it is wanted' },
  { line: /^GET pki\/cert/, at: /issuer_id$/, why: 'the certificate says who issued it' },
  {
    line: /^DELETE pki\/(?:issuer|root)/,
    at: /^status$/,
    why: 'without a warning, without a body',
  },
  { line: /acme\/directory/, at: /^detail$/, why: 'said in other words' },
  {
    line: /acme\/new-(?:account|order)/,
    at: /^status$/,
    ours: /^415$/,
    why: 'RFC 8555 6.2 wants this for a body of another type',
  },
  { line: /^DELETE acme-ca\/eab/, at: /^status$/, why: 'without a warning, without a body' },
  { line: /A\.Example\.com/, at: /^status$/, why: 'letters of either case name the same host' },
  {
    line: /ldap\/config.*password_policy/,
    at: /^status$/,
    why: 'without the policy no password could be made',
  },
  {
    line: /^GET ldap\/config/,
    at: /group|filter$|case_sensitive|null_bind|dereference|discoverdn|max_page|_as_alias/,
    ours: MISSING,
    why: 'these are about logins to the vault',
  },
  {
    line: /^GET ldap\/config/,
    at: /tls_max_version$/,
    why: 'the newest that both speak is taken',
  },
  {
    line: /database\//,
    at: /username$/,
    ours: /^"\w+_ours"$/,
    theirs: /^"\w+_theirs"$/,
    why: 'each server has its own accounts there',
  },
  {
    line: /^POST database\/config/,
    at: /^status$/,
    ours: /^200$/,
    theirs: /^204$/,
    why: 'it warns of a password policy that is not there',
  },
  { line: /database\/config/, at: /_lifetime$/, why: 'it is the same time, in seconds' },
  {
    line: /leases\/lookup\/database/,
    at: /^status$/,
    why: 'what the failed request may have made is being removed',
  },
  {
    line: /database\/roles.*"default_ttl":"2h"/,
    at: /^status$/,
    why: 'no login could last so long',
  },
  { line: /^GET rabbitmq\/config/, at: /^status$/, theirs: /^405$/, why: 'it can be read' },
  { line: /config\/cors/, at: /allowed_headers$/, why: 'those of this API' },
  { line: /ui\/headers/, at: /^status$/, why: 'as with Vault, without a body' },
];

/** The reason for a difference; undefined if nobody has decided it. */
export function reasonFor(step: Step, found: Difference): string | undefined {
  const asked = `${step.line}${step.body === undefined ? '' : ` ${JSON.stringify(step.body)}`}`;
  return [...byRequest, ...everywhere].find(
    ({ line, at, ours, theirs }) =>
      // Matches the request alone, or with its body, as it is written above.
      (line === undefined || line.test(step.line) || line.test(asked)) &&
      at.test(found.at) &&
      ours?.test(found.ours) !== false &&
      theirs?.test(found.theirs) !== false,
  )?.why;
}
