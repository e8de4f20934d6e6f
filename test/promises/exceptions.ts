interface Difference {
  readonly releases: readonly string[];
  /** Matches the lines with which tests report it. */
  readonly what: RegExp;
}

/**
 * The breaks that were released, and stay because undoing them would break the programs of later releases. Don't add one
 * to make a test pass: keep the old name beside the new one instead.
 */
const EXCEPTIONS: readonly Difference[] = [
  {
    // The bytes on the wire are compatible, but code that generates its stubs again has to use the new name.
    releases: ['5e6bb191', 'ad2dd2a2'],
    what: /^RPC "PutEntityAlias(?:ById)?" on service "IdentityService" changed request type from "strongroom.v1.AliasPutRequest" to "strongroom.v1.EntityAliasPutRequest"\.$/,
  },
  {
    // The warning that nothing was revoked or deleted is in the body, where clients look for it.
    releases: ['7405ab97'],
    what: /^(?:POST sys\/leases\/revoke-(?:prefix|force)|DELETE authority\/eab)\/.+: status was 204, is 200$/,
  },
  {
    // A join token admits a node to the cluster, so it expires after ten minutes instead of an hour.
    releases: ['e124c21'],
    what: /^command strongroom operator members join-token --ttl: lost default:3600000$/,
  },
  {
    // New rules and roles mean what they did in 322c15bc7. `# parameters: 0.2.0` and `bind_login_to_token_cidrs` undo that.
    releases: ['0b370333e'],
    what: /^upgraded, new (?:sys\/mounts\S+ with [^|]*"kv"|sys\/wrapping\/wrap with allowed[^|]*"body"|AppRole .*token_bound_cidrs.*\/login .* was 400, is 200$)/,
  },
  {
    // In a new rule that names no other field, `data` is the whole secret, as in all other releases.
    releases: ['322c15bc7'],
    what: /^upgraded, new (?:plain|cubbyhole)\S+ with (?:allowed_parameters = \{ "data" = \[\] \}|required_parameters = \["data"\]) .* was 403, is 204$/,
  },
  {
    // 322c15bc7 calls a malformed TOTP code invalid, as Vault does. The mount option `compat=0.2.0` refuses it.
    releases: ['0b370333e'],
    what: /\| POST codes\/code\S+ .* status was 400, is 200$/,
  },
];

/** Differences that are no breaks, mostly wrong results that later releases have corrected. */
const CORRECTIONS: readonly Difference[] = [
  // Vault returns one text, and its Go clients failed on a list.
  { releases: ['5e6bb191'], what: /^GET auth\/ldap\/users\/mine \.data\.groups: was \[\], is ""$/ },
  // Clients of Vault took two headers that are always allowed for ones that somebody had configured.
  {
    releases: ['5e6bb191'],
    what: /^(?:cors\.get|GET sys\/config\/cors) \S*\.allowed_?[hH]eaders: was/,
  },
  // Vault shows the default template that is in force, and Terraform expects it.
  {
    releases: ['7405ab97'],
    what: /^(?:awscredentials\.getRoot|GET awscredentials\/config\/root) \S*\.username_?[tT]emplate: was "", is/,
  },
  // Vault and all other releases answer 204, which some clients require.
  { releases: ['0b370333e'], what: /\bDELETE plain\/\S+ (?:as root:|\|) status was 200, is 204$/ },
  // An empty text is no CRL, and made Vault's health check fail. Only Vault's Go library gets the error, and only for an
  // issuer without a key.
  {
    releases: ['7405ab97', '0b370333e', '322c15bc7'],
    what: /^GET \S+\/issuer\/[\da-f-]{36}\/crl(?:\/delta)? .*Go-http-client.*status was 200, is 400$/,
  },
  // With `cas_required`, only this release refused a rollback without `--cas`, before it looked for the version.
  {
    releases: ['322c15bc7'],
    what: /"cas_required":true.* \| kv rollback .* \| (?:status was 2, is 0|output\.error\.code: was "kv\.check-and-set-required", is "kv\.version-.*)$/,
  },
  // A list of maps was refused where a map is meant, although Vault accepts it.
  {
    releases: ['7405ab97', '0b370333e', '322c15bc7'],
    what: /^POST \S+ .*"(?:data|options|custom_metadata)":\[\{\}\].* as root: status was 400, is 20[04]$/,
  },
  // These names and values of rules were accepted, but matched nothing.
  ...[
    /^upgraded, \w+ (?:plain|cubbyhole)\S+ with [^|]*(?:"(?:user|admin|path|mount|body)"|"data" = \["a"\])/,
    /^upgraded, \w+ sys\/wrapping\/wrap with [^|]*"(?:user|admin|path|data)"/,
    /^upgraded, \w+ secret\/data\S+ with [^|]*"options"/,
    /^upgraded, \w+ sys\/mounts\S+ with [^|]*"(?:config|kv-v2)"/,
    /^upgraded, \w+ sys\/capabilities-self with [^|]*"path"/,
  ].map((what) => ({ releases: ['0b370333e'], what })),
  // The facts of a union are merged. Only the login by AppRole needs this field, and these releases don't have it.
  {
    releases: ['7405ab97', '0b370333e'],
    what: /^value (?:client connect|functions openSecrets)\(0\)\.login: now has needs:roleId$/,
  },
  // The route still accepts it, which a test of its own checks. The OpenAPI document has one name for each field.
  { releases: ['5e6bb191'], what: /^route POST \/sys\/audit-hash: lost value$/ },
  // The schema named a default that was never enforced. A slot without the field still takes the best mechanism.
  {
    releases: ['e124c21', '5e6bb191', 'ad2dd2a2', '7405ab97'],
    what: /^configuration \.seal\.slots\[\]\(pkcs11\)\.mechanism: lost default:"aes-gcm"$/,
  },
  // The OpenAPI document named parameters that these routes ignored, refused, or take from another place.
  ...[
    /^route .+_mount_path\}.+: lost mount$/,
    /^route POST \/sys\/(?:auth|mounts)\/\{\}: lost allowed_managed_keys$/,
    /^route POST \/sys\/(?:auth|mounts)\/\{\}\/tune: lost (?:default_ttl|max_ttl|lockout\w*)$/,
    /^route POST \/sys\/storage\/raft\/autopilot\/configuration: lost disable_upgrade_migration$/,
    /^route POST \/sys\/storage\/raft\/snapshot: lost (?:foreign|revive_tokens|shares)$/,
  ].map((what) => ({ releases: ['5e6bb191'], what })),
];

export type UpgradeStep = {
  /** The number of the release, such as `0.3.0`. */
  readonly version: string;
  /** The bold words with which the step begins in the changelog, without the full stop. */
  readonly title: string;
} & ({ readonly wrongResult: string } | { readonly hole: string });

/**
 * The reason for each upgrade step from 0.3.0 on: the wrong result that earlier releases gave, or the security hole that
 * they had. Any other change must work without a step.
 */
export const UPGRADE_STEPS: readonly UpgradeStep[] = [
  {
    version: '0.4.0',
    title: 'Give engines in namespaces their own credentials',
    hole: "Tenants could issue credentials with the node's Kubernetes account or cloud identity, and send the pod's token to another port",
  },
];

export function withoutExceptions(release: string, breaks: readonly string[]): readonly string[] {
  const known = [...EXCEPTIONS, ...CORRECTIONS].filter(({ releases }) =>
    releases.includes(release),
  );
  return breaks.filter((line) => !known.some(({ what }) => what.test(line)));
}
