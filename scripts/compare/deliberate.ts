import { readFileSync } from 'node:fs';
import { ABSENT, type Difference } from './differences.ts';
import { requestText, type Step } from './step.ts';

/** Matches differences in fields, headers and error texts. No pattern applies to a status. */
interface Pattern {
  /** The requests that it applies to; all if absent. */
  readonly line?: RegExp;
  readonly at: RegExp;
  readonly ours?: RegExp;
  readonly theirs?: RegExp;
}

const EMPTY = /^(?:\[\]|\{\}|null)$/;
const ZERO = /^(?:\[\]|\{\}|null|""|0|false)$/;
const MISSING = new RegExp(`^${ABSENT}$`);
const PRESENT = new RegExp(`^(?!${ABSENT}$)`);
/** Matches the fields with these names, at any depth. */
const named = (names: string) => new RegExp(`(?:^|\\.)(?:${names.trim().split(/\s+/).join('|')})$`);
const own = (line: RegExp, at: RegExp): Pattern => ({ line, at, ours: PRESENT });
const lacking = (line: RegExp, names: string, why: string) => ({
  line,
  at: named(names),
  ours: MISSING,
  why,
});

/** Additional fields, which clients ignore, and values that each server generates or words itself. */
const incidental: readonly Pattern[] = [
  { at: /^(?!error text$|body$)/, theirs: MISSING },
  { at: /./, ours: EMPTY, theirs: EMPTY },
  own(/sys\/(?:seal-status|health|ha-status|plugins)/, named('version cluster_name hostname')),
  own(/sys\/(?:seal-status|leader)/, named('storage_type is_self active_time leader_\\w+')),
  own(/\/generate$|creds\//, named('password')),
  own(/transit\//, named('keys\\.\\d+ public_key random_bytes error')),
  own(/ssh\//, named('body serial_number public_key signed_key')),
  own(/totp\//, named('code url')),
  own(/database\//, named('username')),
  own(/identity\/entity(?:$|\/(?:id|name)$)/, named('name keys')),
  own(/accessor\/lookup|introspect|acme\/directory/, named('error detail')),
  own(/seal-backend/, named('name')),
  own(/storage\/raft/, named('address index')),
  own(/sys\/namespaces/, named('id unlock_key')),
  { line: /version-history/, at: /^data/ },
  // Vault warns of this only if a new second has begun between the creation of a token and its renewal.
  {
    line: /renew/,
    at: /^warnings$/,
    ours: EMPTY,
    theirs: /^\["TTL of \\"768h\\" exceeded [^,]*767h/,
  },
];

const deliberate: readonly (Pattern & { readonly why: string })[] = [
  {
    at: named(`
      alias_metadata enable_metadata_on_failures \\w+_cache_size jwks_pairs unsupported_critical_cert_extensions
      disable_automated_rotation rotation_(?:period|policy|schedule|url|window) enable_samaccountname_login
      password_policy external_id issuer cross_cluster_revocation unified_crl\\w* challenge_\\w+_ip_ranges subproblems
      skip_\\w*import_rotation enterprise echo_duration_ms clock_skew_ms replication_primary_canary_age_ms
      absolute_rate_limit_exempt_paths secondary_rate hybrid_public_key chroot_namespace namespace_path
      claims_supported batch_results\\.\\d+\\.\\w+`),
    ours: MISSING,
    theirs: ZERO,
    why: 'it is unset in Vault, and Go clients read a missing field as unset',
  },
  lacking(/metadata\//, 'created_by deleted_by last_updated_by', 'the audit log names the writer'),
  lacking(/pki\//, 'authority_key_id', 'the certificate contains it'),
  lacking(/pki\/cert\//, 'issuer_id', 'the certificate names its issuer'),
  lacking(
    /\/roles?\/|config|rate-limit/,
    'serial_number_source max_crl_entries schema group_by inheritable',
    "Vault's default is not repeated",
  ),
  lacking(/config\/acme/, 'max_ttl', 'the role limits the lifetime'),
  lacking(/auth\/azure\/config/, 'root_password_ttl', 'the auth method does not rotate its secret'),
  lacking(/pki\/.*tidy/, '\\w+', 'only the steps that exist and have run are reported'),
  lacking(
    / ldap\/config/,
    '\\w*group\\w* userfilter case_sensitive_names deny_null_bind dereference_aliases discoverdn max_page_size username_as_alias',
    'they only matter to logins',
  ),
  lacking(/identity\//, 'namespace_id', 'it is the namespace of the request'),
  lacking(
    /^LIST .*-alias\/id|group-alias/,
    'custom_metadata local metadata',
    "only the read of an entity's alias has them",
  ),
  lacking(/login-enforcement/, 'id', 'it is identified by its name'),
  lacking(/transit\/keys/, 'convergent_encryption_version', 'there is only one'),
  lacking(
    /request-headers$/,
    '(?:x-)?correlation-id user-agent',
    'a header is only audited on request, because callers choose its text',
  ),
  lacking(/ui\/mounts$/, '(?:cubbyhole|identity|sys|token)/', 'it lists what people have mounted'),
  lacking(/mounts$/, 'agent-registry/', 'its paths exist without a mount'),
  lacking(
    /resultant-acl/,
    'sys/(?:renew|wrapping/\\w+|control-group/request) identity/.*/authorize',
    'the policy default has other rules, and only a final * counts as a glob',
  ),
  lacking(/seal-backend/, 'configured disabled fully_wrapped', 'slots have only a health'),
  {
    at: named('running_plugin_version build_date'),
    ours: /^""$/,
    why: 'only the server has a version',
  },
  {
    at: /(?:cubbyhole|identity|sys|token)\/\.(?:uuid|seal_wrap|config\.\w+_headers)$/,
    why: 'built-in mounts are the same in all namespaces',
  },
  {
    line: /^GET sys\/(?:mounts|auth)\/(?:cubbyhole|identity|token)/,
    at: named('uuid \\w+_headers'),
    why: 'built-in mounts are the same in all namespaces',
  },
  { line: /\/generic/, at: named('type'), ours: /^"kv"$/, why: 'it is the older name of kv' },
  {
    line: /ui\/mounts/,
    at: /_lease_ttl$/,
    ours: /^0$/,
    why: 'an unset value is 0, as in sys/mounts',
  },
  {
    line: /\/m\/tune$/,
    at: /default_lease_ttl$/,
    ours: /^7200$/,
    why: 'it is never over the maximum',
  },
  { line: /[?&]limit=/, at: named('keys warnings'), why: 'lists have pages, as in OpenBao' },
  {
    line: /sys\/polic/,
    at: named('keys policies'),
    theirs: /default-ceiling/,
    why: 'an unchanged default-ceiling is not listed',
  },
  {
    line: /catalog\/database$/,
    at: named('keys'),
    why: 'other databases need an external plug-in',
  },
  { line: /resultant-acl/, at: /^mount_type$/, why: 'no mount serves it' },
  { line: /pki\/tidy/, at: /^request_id$/, theirs: /^""$/, why: 'every response has one' },
  {
    at: /^warnings$/,
    ours: /does not exist|already existed|without effect/,
    why: 'it warns of a likely mistake',
  },
  {
    line: /sys\/remount|rotate-delta|roles\/leased/,
    at: /^warnings$/,
    ours: /^null$/,
    why: "Vault's warning does not apply",
  },
  { line: /token\/roles\/r$/, at: named('period'), why: 'it is also shown by its older name' },
  {
    at: named('path display_name'),
    ours: /root"$/,
    why: 'the first token of a development server is the root token itself',
  },
  {
    line: /renew-self/,
    at: named('lease_duration'),
    ours: /^3600$/,
    why: 'without an increment, a token gets its first TTL again',
  },
  { line: /renew-self/, at: named('num_uses'), why: 'it is the number of uses that are left' },
  { line: /entity\/id\/\{ann\}/, at: named('merged_entity_ids'), why: 'the merge was refused' },
  {
    line: /^LIST transit\/keys/,
    at: named('keys'),
    theirs: /"fresh"/,
    why: 'a refused request leaves no key behind',
  },
  { line: /mfa\/login\//, at: named('token_type'), why: 'there is no token yet' },
  { line: /well-known/, at: /cache-control$/, why: 'no response may be cached' },
  {
    at: /^code_challenge_methods_supported$/,
    why: 'a plain challenge protects nothing if the request is seen',
  },
  {
    line: /(?:staff|ldap)\/config/,
    at: named('tls_max_version \\w+_timeout max_page_size'),
    why: 'the defaults are TLS 1.3, shorter waits and no pages',
  },
  {
    line: /\/roles\//,
    at: named('signature_bits'),
    theirs: /^0$/,
    why: 'it shows the default that is in force',
  },
  {
    line: /(?:aws|azure)\/config/,
    at: named('username_template ec2_metadata root_password_ttl max_retries'),
    why: 'the default differs',
  },
  { at: named('allowed_sts_header_values'), why: 'settings read back as they were written' },
  { line: /database\/config/, at: /_lifetime$/, why: 'it is the same time, in seconds' },
  {
    line: /key-status|rotate\/config/,
    at: named('encryptions enabled max_operations'),
    why: 'keys do not wear out by use',
  },
  {
    line: /quotas\/config/,
    at: named('rate_limit_exempt_paths'),
    why: 'each server exempts its own paths for recovery',
  },
  { line: /config\/cors/, at: named('allowed_headers'), why: 'each server allows its own headers' },
  {
    line: /^LIST transit\/keys/,
    at: named('keys'),
    ours: /xchacha/,
    why: 'Vault lacks this type of key',
  },
  {
    line: /auth\/(?:people\/login\/a|pods\/login|none\/login)$/,
    at: /^error text$/,
    why: 'a refused login does not reveal which mounts and roles exist',
  },
  {
    line: /rabbitmq\/config\/connection|mfa\/method\/totp\/none|generate-root-token|rotate\/root/,
    at: /^(?:error text|has errors)$/,
    theirs: /^(?:unsupported|true)/,
    why: 'this request has a route here',
  },
  {
    line: /ssh\/issue\/none/,
    at: /^error text$/,
    why: 'it begins with a capital, as for ssh/sign',
  },
  { line: /^GET sys\/seal$/, at: /^has errors$/, why: 'it says what is wrong' },
  {
    at: /^body$/,
    ours: /^\{"errors":/,
    theirs: MISSING,
    why: 'every refusal has the form of this API',
  },
  { line: /%zz$/, at: /./, why: 'every refusal has the form of this API' },
];

/** The reason for each line of `statuses.txt`, whose paragraphs each begin with one. */
export const knownStatuses: ReadonlyMap<string, string> = new Map(
  readFileSync(new URL('statuses.txt', import.meta.url), 'utf8')
    .trim()
    .split('\n\n')
    .flatMap((paragraph) => {
      const [why = '', ...lines] = paragraph.split('\n');
      return lines.map((line) => [line, why.replace(/^# /, '')] as const);
    }),
);

export function statusLine(step: Step, { ours, theirs }: Difference): string {
  return `${ours} ${theirs} ${requestText(step)}`;
}

export function isIncidental(step: Step, found: Difference): boolean {
  return found.at !== 'status' && incidental.some((pattern) => matches(pattern, step, found));
}

/** The reason for a difference; undefined if nobody has decided it. */
export function reasonFor(step: Step, found: Difference): string | undefined {
  if (found.at === 'status') return knownStatuses.get(statusLine(step, found));
  return deliberate.find((pattern) => matches(pattern, step, found))?.why;
}

function matches({ line, at, ours, theirs }: Pattern, step: Step, found: Difference): boolean {
  return (
    line?.test(step.line) !== false &&
    at.test(found.at) &&
    ours?.test(found.ours) !== false &&
    theirs?.test(found.theirs) !== false
  );
}
