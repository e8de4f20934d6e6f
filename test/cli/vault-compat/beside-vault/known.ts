/** Why a difference stays, the commands that have it, and the lines of `differences` that it explains. */
type Known = readonly [why: string, command: RegExp, difference: RegExp];

const STATUS = /^(?:status|operator unseal)/;
const MOUNTS = /^(?:secrets|auth) list/;
const ANY_OUTPUT = /^. (?!exit |Code: )/;

/** Vault's command line against Vault ("-") and against Strongroom ("+"). */
// biome-ignore format: one difference in each row
export const OF_SERVERS: readonly Known[] = [
  ['More members break no script', /-format=/, /^\+ >/],
  ['Each server has its own version', /status|unseal|members|autopilot state/, /version|build.date|cluster.name/i],
  ['Each server has its own version', /^version-history/, /\d\.\d+\.\d/],
  ['A sealed node takes part in consensus', STATUS, /^\+ Raft|removed.from.cluster/i],
  ['Vault elects its leader after the last share', /unseal \$KEY2/, /HA (?:Cluster|Mode)|Active/],
  ['Vault moves mounts in the background', / move /, /^- Waiting/],
  ['Built-in mounts have fixed ids', MOUNTS, /^. >?(?:cubbyhole|identity|sys|token|agent-registry)\//],
  ['Built-in plug-ins have no version', MOUNTS, /running_plugin_version|\| supported$|options: null/],
  ['An accessor begins with the name of our engine', MOUNTS, /kv1?_RANDOM/],
  ['A node always has an audit log', /^audit list/, /^\+ own\//],
  ['A node always has an audit log', /^audit list$/, /^- (?:exit 2|No audit)|^\+ (?:exit 0|Path)/],
  ['The help is our own', /^path-help/, ANY_OUTPUT],
  ['Authors are in the audit log, and the oldest version is never 0', /^kv metadata get/, /_by\b|oldest_version/],
  ["It is for Vault's registry of agents", /^policy list/, /default-ceiling/],
  ['More fields', /^(?:token|lease) lookup/, /^\+ (?:issue_time|renewable|path) /],
  ['More fields', /^list -detailed pki/, /is_default|true \| root/],
  ["Roles have OpenBao's fields", /^patch/, /serial_number_source|^\+ (?:allow|not_)/],
  ['A missing CRL is no error of the server', /root\/crl$/, /^- Code: 500|^\+ Code: 400/],
  ['Each server has its own plug-ins', /^plugin list/, /\+builtin|RANDOM|>(?:database|details)\[\]/],
  ['Nodes have names and regions', /^operator members/, /hostname|ADDRESS \| true/],
  ['The current month is counted', /^operator usage/, /\| \d+$|^- >(?:data>(?:total|months|by_namespace)|warnings)/],
  ['Autopilot only reports', /autopilot/, /Last ?Contact:|Node ?Type|StableSince|min.quorum/i],
  ['A mistyped node must not seem removed', /remove-peer/, /^- (?:exit 0|Peer removed)|^\+ (?:exit 2|Code: 400)/],
  ['Only our command line reads our snapshots', /snapshot inspect/, /^- |^\+ exit 1/],
  ['The length is in every response', /generate-root.*KEY/, /otp.length/i],
];

/** Vault's command line ("-") and ours ("+"), both against Strongroom. */
// biome-ignore format: one difference in each row
export const OF_COMMAND_LINES: readonly Known[] = [
  ['More members break no script', /-format=/, /^\+ >/],
  ['Each program has its own version', /^version$/, /Vault v/],
  ['Advice and progress are in our words', /^(?:operator init -key|operator rekey.*KEY2|transit import)/, /^. (?!exit |Code: |Success|.*RANDOM)[^|]*$/],
  ['The reason is on standard error', /^token renew -increment=20h/, /^- Token renewal/],
  ['The token is not stored, so we do not say so', /^login -no-store/, /^- (?!exit )[^|]*$/],
  ['"-verify -status" shows the progress', /^operator rekey -nonce/, /^- (?:Started|New |Verification Progress)/],
  ['Both exit with 2, with other words', /^(?:read nowhere|kv patch two\/missing)/, /Code: 404/],
  ['-remove-data removes the key, and does not store null', /^kv get -field=data/, /^- >pin: null/],
  ['Only our command line reads our snapshots', /snapshot inspect/, /^- exit 1|^\+ (?:exit 0| \w+ \|)/],
  ['A warning without data is on standard error', /^operator raft autopilot set-config/, /^- >/],
  ['A sentence is not JSON', /^kv enable-versioning -format/, /^- Success/],
  ['Released output', /^path-help -format/, /^- >openapi: /],
  ['An empty list stays a list', /^plugin list/, /^- >details: null/],
  ['Released output', /^ssh -format/, /port: "22"/],
  ['Released output', /^(?:plugin deregister|namespace delete)/, ANY_OUTPUT],
  ['Empty members that the server did not send', /^(?:operator members|operator raft autopilot state)/, /^- >.*: (?:0|""|null)$/],
  ['We have five of the checks', /^pki health-check (?:-list )?pki/, /^. (?!exit [01]|Code: )/],
  ['We have five of the checks', /^pki health-check -format=json (?:pki|below)/, /exit [234]|^- >(?!ca_|crl_|role_allows|enable_auto)/],
  ['The messages are our own', /^pki health-check/, />message:/],
];

export function unexplained(known: readonly Known[], line: string, found: readonly string[]) {
  const fitting = known.filter(([, command]) => command.test(line.replace(/^! /, '')));
  return found.filter((one) => !fitting.some(([, , difference]) => difference.test(one)));
}
