import { releases } from './releases.ts';

interface Difference {
  readonly releases: readonly string[];
  /** Matches the lines with which tests report it. */
  readonly what: RegExp;
}

interface Break {
  /** The commit of the last release that behaved the old way. */
  readonly after: string;
  /** The bold words with which its upgrade step begins in the changelog, without the full stop. */
  readonly step: string;
  /** Matches the lines with which tests report it. */
  readonly what: RegExp;
}

const CLIENT_INTERNALS = [
  'KeptLogin',
  'KeptLoginParts',
  'RenewedLoginParts',
  'likelyLogin',
  'switchRegion',
  'failureOfCall',
  'PipelinedCall',
  'PipelineProtocol',
  'PipelineSessionOptions',
  'protocolOfClients',
  'Lookup',
  'shareHostNames',
  'sharedLookup',
  'systemLookup',
];

/** The breaks by which users gain. Each has an upgrade step, which says why. */
export const BREAKS: readonly Break[] = [
  {
    after: '3dad9d2c0',
    step: 'A `deny` with `+` also refuses the listing of that name',
    what: /^upgraded .*\/\+" \{ capabilities = \["deny"\].* \| LIST \S+ \| status was \d+, is 403$/,
  },
  {
    after: '3dad9d2c0',
    step: 'Restores carry forward',
    what: /^line \d+: strongroom operator snapshot restore \S+ --dry-run\n.*\nKeys that are carried forward:/s,
  },
  {
    after: '3dad9d2c0',
    step: 'A node needs our LevelDB, and plug-ins need their sandbox',
    what: /^configuration \.plugins\.sandbox: lost default:"auto"$/,
  },
  {
    after: '3dad9d2c0',
    step: 'Moving a connection takes its password or `sudo`',
    what: /^(?:config\.getProtection|GET sys\/config\/protection) \S*\.enabled: was false, is true$/,
  },
  {
    // The list of that release's recording has lost the token of its deleted user.
    after: '3dad9d2c0',
    step: 'Deleted users and unregistered AI agents are refused',
    what: /^(?:token\.listAccessors|GET auth\/token\/accessors\S+) \S+: was \["FMsl[^,]+(?:,[^,]+){10}, is [^,]+(?:,[^,]+){9}$/,
  },
  {
    after: '3dad9d2c0',
    step: 'The results of 0.2.0 are gone',
    what: /^variable STRONGROOM_COMPAT: is gone$|marked_?[oO]ptional/,
  },
  {
    after: '3dad9d2c0',
    step: '`strongroom vault` prints only the JSON that Vault prints',
    what: /\| vault list .* -detailed identity\/\w+\/id \| output/,
  },
  {
    after: '3dad9d2c0',
    step: "Names that the manual didn't show are gone",
    what: new RegExp(
      [
        `^(?:client exports: lost|(?:type|value) client) (?:${CLIENT_INTERNALS.join('|')})\\b`,
        '^client exports: lost SecretCopies$',
        '^command strongroom lease: lost alias:leases$',
        '^(?:served )?metric strongroom_(?:api_call_seconds|api_calls_total|vault_requests_in_flight_count): is gone$',
      ].join('|'),
    ),
  },
  {
    after: '3dad9d2c0',
    step: 'The meaning of 0.2.0 is written into its policies and roles',
    what: /[eE]arlier-?[mM]eaning/,
  },
  {
    after: '3dad9d2c0',
    step: "`kv restore` uploads the backup, and needs the command of the leader's release",
    what: /[rR]estoreSecrets|\bCluster(?:RestoredSecret|KeyRange|SealRecord|StoredRecord)\b/,
  },
  {
    after: '3dad9d2c0',
    step: '`root/replace` without `default` switches to the issuer `next`',
    what: /^POST authority\/root\/replace \{\} as root: status was 200, is 400$/,
  },
  {
    after: '3dad9d2c0',
    step: "An issuer without a key has no CRL, and doesn't become the default",
    what: /[cC]rl.*\blacks_?[kK]ey\b|\blacks_?[kK]ey\b.*Crl/,
  },
];

/** Settings that 0.2.0 and 0.2.1 read differently, so that no later release can agree with both. */
const CONTRADICTIONS: readonly Difference[] = [
  {
    // New rules and roles mean what they did in 322c15bc7. `# parameters: 0.2.0` and `bind_login_to_token_cidrs` undo that.
    releases: ['0b370333e'],
    what: /^upgraded, new (?:sys\/mounts\S+ with [^|]*"kv"|sys\/wrapping\/wrap with allowed[^|]*"body"|AppRole .*token_bound_cidrs.*\/login .* was 400, is 200$)/,
  },
  {
    // 322c15bc7 calls a malformed TOTP code invalid, as Vault does.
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
  { releases: ['0b370333e'], what: /\bDELETE plain\/\S+ \| status was 200, is 204$/ },
  // Such a role was stored, and then refused every login.
  {
    releases: ['0b370333e', '3dad9d2c0'],
    what: /AppRole (?=[^|]*token_explicit_max_ttl)[^|]*"token_type":"batch"/,
  },
  // Only nodes of 0.1.0 spoke this protocol, and only among themselves.
  {
    releases: ['3dad9d2c0'],
    what: /"strongroom\/internal\/v1\/forward(?:_request|ing)\.proto" was deleted/,
  },
  // No variable had this name. It was the end of STRONGROOM_DEV_VAULT_COMPAT, which stays.
  { releases: ['3dad9d2c0'], what: /^variable VAULT_COMPAT: is gone$/ },
  // These names and values of rules were accepted, but matched nothing.
  ...[
    /^upgraded, \w+ (?:plain|cubbyhole)\S+ with [^|]*(?:"(?:user|admin|path|mount|body)"|"data" = \["a"\])/,
    /^upgraded, \w+ sys\/wrapping\/wrap with [^|]*"(?:user|admin|path|data)"/,
    /^upgraded, \w+ secret\/data\S+ with [^|]*"options"/,
    /^upgraded, \w+ sys\/mounts\S+ with [^|]*"(?:config|kv-v2)"/,
    /^upgraded, \w+ sys\/capabilities-self with [^|]*"path"/,
  ].map((what) => ({ releases: ['0b370333e'], what })),
];

export function withoutExceptions(release: string, breaks: readonly string[]): readonly string[] {
  const known = [
    ...BREAKS.filter(({ after }) => releases.indexOf(release) <= releases.indexOf(after)),
    ...[...CONTRADICTIONS, ...CORRECTIONS].filter((one) => one.releases.includes(release)),
  ];
  return breaks.filter((line) => !known.some(({ what }) => what.test(line)));
}
