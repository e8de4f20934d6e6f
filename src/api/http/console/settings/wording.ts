/** People's words for what declarations name in the API's words. */
import type { CommonField } from '../../../../vault/index.ts';

const ACRONYMS =
  /\b(acme|aia|arn|aws|ca|cn|crl|csr|dns|dn|eab|ec2|gce|hmac|hsm|iam|id|ip|json|jwks|jwt|kms|ldap|ldif|mac|mfa|ocsp|oidc?|pem|pss|qr|rng|san|sha256|sts|tls|tsig|uri|url)(s?)\b/g;

// biome-ignore format: a table
const WORDS = new Map(Object.entries({
  addrs: 'addresses', algs: 'algorithms', alt: 'alternative', args: 'arguments', cert: 'certificate', certs: 'certificates',
  cidr: 'network', cidrs: 'networks', config: 'configuration', env: 'environment', ext: 'extended', kubernetes: 'Kubernetes',
  max: 'maximum', min: 'minimum', num: 'number of', pubkeys: 'public keys', ttl: 'lifetime', displayname: 'display name',
  exp: 'lifetime', ipv4: 'IPv4', ipv6: 'IPv6', iss: 'issuer', operation: 'allow',
}));

/** Fields whose names mean the same in every operation, but don't say so. */
// biome-ignore format: a table
const LABELS = new Map(Object.entries({
  beginsAtMs: 'Valid from', binddn: 'Bind DN', bindpass: 'Bind password', blockMs: 'Block for',
  casRequired: 'Require check-and-set', clientFlag: 'For clients', codeSigningFlag: 'For code signing', dbName: 'Connection',
  discoverdn: 'Discover the DN', emailProtectionFlag: 'For email protection', endsAtMs: 'Valid until', entityId: 'Entity',
  entityIds: 'Entities', groupattr: 'Group attribute', groupdn: 'Group base DN', groupfilter: 'Group filter', groupIds: 'Groups',
  isOn: 'Enabled', issuerRef: 'Issuer', memberEntityIds: 'Members', memberGroupIds: 'Subgroups', mountAccessor: 'Auth method',
  noStore: 'Don’t store certificates', ou: 'Organizational units', serverFlag: 'For servers', starttls: 'Use StartTLS',
  tokenNoDefaultPolicy: 'Leave out the default policy', tokenPolicies: 'Policies', upndomain: 'UPN domain',
  userattr: 'Username attribute', userdn: 'User base DN', userfilter: 'User filter',
  after: 'Rotate after', canaryBound: 'Canary condition', eabKid: 'EAB key ID', leaseMaxMs: 'Maximum lease', ocspDisable: 'Disable OCSP',
  lockoutForgottenMs: 'Forget failed logins after', lockoutOff: 'Disable lockouts', lockoutMs: 'Lock out for', triesMax: 'Maximum attempts',
  ocspThisUpdateMaxAgeMs: 'Maximum age of OCSP responses', operationAll: 'Allow all operations', operationNone: 'Allow no operation',
  secretIdNumUses: 'Uses of a secret ID', tokenNumUses: 'Uses of a token', tokenMaxTtlMs: 'Maximum token lifetime',
}));

const TLS_VERSIONS = { options: { tls12: 'TLS 1.2', tls13: 'TLS 1.3' } };

export const SHARED_FIELDS: readonly CommonField[] = [
  { name: 'tlsMinVersion', ...TLS_VERSIONS },
  { name: 'tlsMaxVersion', ...TLS_VERSIONS },
  { name: 'tokenType', options: { service: 'Service', batch: 'Batch' } },
  {
    name: 'listingVisibility',
    label: 'Before a login',
    options: { unauth: 'Listed', hidden: 'Hidden' },
  },
];

/** The names of engines and auth methods, by their types in a file. */
// biome-ignore format: a table
const TYPES = new Map(Object.entries({
  acme: 'Public certificates (ACME)', approle: 'AppRole', cert: 'Client certificates', database: 'Databases',
  emergency: 'Emergency access', gcp: 'Google Cloud', github: 'GitHub', kmip: 'KMIP', 'kv-v1': 'Plain secrets',
  'kv-v2': 'Secrets', oidc: 'Single sign-on (OIDC)', pki: 'Certificates (PKI)', rabbitmq: 'RabbitMQ', scep: 'SCEP',
  ssh: 'SSH', totp: 'One-time passwords (TOTP)', transit: 'Encryption keys (transit)', userpass: 'Name and password',
}));

export function typeTitle(type: string): string {
  return TYPES.get(type) ?? labelOf(type);
}

/** "Maximum lifetime" for `maxTtlMs`. */
export function labelOf(name: string): string {
  const words = name
    .replace(/^is(?=[A-Z])|(?:At)?Ms$/g, '')
    .split(/(?=[A-Z])|[_ -]/)
    .map((word) => WORDS.get(word.toLowerCase()) ?? word.toLowerCase())
    .join(' ')
    .replace(ACRONYMS, (_, word: string, plural: string) => word.toUpperCase() + plural);
  return LABELS.get(name) ?? words.charAt(0).toUpperCase() + words.slice(1);
}

/** A field's description for a form, which shows 0 as an empty field. A sentence that repeats the label is left out. */
export function hintOf(about: string, label = '', hasZero = false): string {
  const text = about
    .replace(hasZero ? /; absent: / : /(?:; absent: \w+)?; (?:0|""|none|empty): /, '. If empty: ')
    .replace(/`(\w+)`/g, (_, name: string) => `“${labelOf(name)}”`)
    .replace(/^TTL\b/, 'Lifetime')
    .replace(/\bTTL\b/g, 'lifetime');
  const isNew = (sentence: string) =>
    sentence !== '' && sentence.replace(/^(?:The|Its) /, '').toLowerCase() !== label.toLowerCase();
  return text
    .split('. ')
    .filter(isNew)
    .map((sentence) => `${sentence}.`)
    .join(' ');
}

/** A title inside a sentence. Names such as "OAuth" and "OpenID" keep their capitals. */
export function nounOf(title: string): string {
  return title.replace(/^[A-Z][a-z]+\b/, (word) => word.toLowerCase());
}

export function pluralOf(title: string): string {
  return title
    .replace(/(?<=[^aeo])y$/, 'ie')
    .replace(/s$/, 'se')
    .concat('s');
}
