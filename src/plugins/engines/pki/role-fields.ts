import type { FieldSpec, MessageOf, MessageSpec } from '../../../vault/index.ts';
import { allowed, allows, flag, jsonOrText, lifetimeFields, texts } from '../common-fields.ts';

const text = (about: string) => ({ type: 'string', max: 512, about }) as const;

/** Converts certificate policies from an HTTP request. Each is an object id, or JSON with an id and texts. */
function policiesSent(sent: unknown): { readonly items: readonly unknown[] } {
  const list = typeof sent === 'string' && sent.trim().startsWith('[') ? jsonOrText(sent) : sent;
  if (typeof list === 'string') return { items: list.split(',').map((item) => item.trim()) };
  if (!Array.isArray(list)) return { items: [] };
  return { items: list.map((item) => (typeof item === 'string' ? item : JSON.stringify(item))) };
}

/** Reduces a usage such as "ExtKeyUsageServerAuth" to "serverauth". */
export const foldedUsage = (name: string): string =>
  name
    .trim()
    .toLowerCase()
    .replace(/^(?:ext)?keyusage/, '');
export const usages = (about: string) => ({ ...texts(about), folded: foldedUsage }) as const;

/** Fields of the subject that all certificates of a role share. */
export const subjectFields = {
  ou: texts('Organizational units in the subject'),
  organization: texts('Organizations in the subject'),
  country: texts('Countries in the subject'),
  locality: texts('Localities in the subject'),
  province: texts('Provinces in the subject'),
  streetAddress: texts('Street addresses in the subject'),
  postalCode: texts('Postal codes in the subject'),
} as const satisfies MessageSpec;

/** Type and length of a key. */
export const keyFields = {
  keyType: text('"rsa", "ec", "ed25519" or "mldsa"'),
  keyBits: {
    type: 'uint32',
    about: 'Length of the key; 0: 2048 for RSA, 256 for EC, 65 for ML-DSA',
  },
} as const satisfies MessageSpec;

export const signatureFields = {
  signatureBits: { type: 'uint32', about: 'Bits of the SHA-2 digest; 0: suitable for the key' },
  usePss: flag('Use PSS for signatures with RSA keys'),
} as const satisfies MessageSpec;

export const roleFields = {
  issuerRef: text('The issuer: its id or name, or "default"'),
  ttlMs: { type: 'uint64', about: 'TTL of certificates; 0: as set for the mount' },
  maxTtlMs: lifetimeFields.maxTtlMs,
  allowLocalhost: allows('Allows "localhost" and "localdomain"'),
  allowedDomains: allowed('Allowed domains'),
  allowedDomainsTemplate: flag('Allow templates in them, as in policies'),
  allowGlobsInIdentityTemplates: flag(
    'No effect: a "*" in the value of a template is always refused',
  ),
  allowBareDomains: allows('Allows the domains themselves'),
  allowSubdomains: allows('Allows names below these domains'),
  allowGlobDomains: allows('Each "*" in a domain matches any text'),
  allowWildcardCertificates: allows('Allows names such as "*.example.com"'),
  allowAnyName: allows('Allows every name'),
  allowTokenDisplayname: allows('Allows the display name of the token'),
  enforceHostnames: flag("Refuses names that aren't valid host names"),
  allowIpSans: allows('Allows IP addresses'),
  allowedIpSansCidr: allowed('Networks of the allowed addresses; none: any'),
  allowedUriSans: allowed('Allowed URIs; "*" matches any text'),
  allowedUriSansTemplate: flag('Allow templates in them, as in policies'),
  allowedOtherSans: allowed('Allowed other names: "OID;UTF8:TEXT", or "*"'),
  allowedSerialNumbers: allowed('Serial numbers that are allowed in the subject'),
  allowedUserIds: allowed('User ids that are allowed in the subject'),
  serverFlag: flag('Certificates are for servers'),
  clientFlag: flag('Certificates are for clients'),
  codeSigningFlag: flag('Certificates are for signing code'),
  emailProtectionFlag: flag('Certificates are for e-mail'),
  keyType: text('"rsa", "ec", "ed25519", "mldsa", or "any" for signing requests'),
  keyBits: {
    type: 'uint32',
    about: 'Length of the key; 0: 2048 for RSA, 256 for EC, 65 for ML-DSA',
  },
  ...signatureFields,
  keyUsage: usages('Key usages, such as "DigitalSignature"'),
  extKeyUsage: usages('Extended key usages, such as "ServerAuth"'),
  extKeyUsageOids: texts('Extended key usages, as object identifiers'),
  useCsrCommonName: flag('Use the common name of a signing request'),
  useCsrSans: flag('Use the alternative names of a signing request'),
  ...subjectFields,
  generateLease: flag(
    'Issue certificates with a lease; they are revoked when the lease expires or is revoked',
  ),
  noStore: flag(
    "Don't store certificates, which can then be neither listed nor revoked by serial number",
  ),
  requireCn: flag('Refuses a certificate without a common name'),
  cnValidations: {
    ...texts('Accepted forms of the common name: "email", "hostname", or "disabled" for any text'),
    canonical: (kind: string) => kind.trim().toLowerCase(),
  },
  policyIdentifiers: {
    type: { list: 'string' },
    fromHttp: policiesSent,
    about: 'Certificate policies: an OID, or JSON with oid, notice and cps',
  },
  basicConstraintsValidForNonCa: flag("State in certificates that they don't belong to a CA"),
  notBeforeDurationMs: { type: 'uint64', about: 'How far their validity is backdated' },
  notBefore: text(
    'Fixed start of their validity, in RFC 3339 format; empty: see notBeforeDurationMs',
  ),
  notBeforeBound: text('Whether a request may choose the start: "permit", "duration" or "forbid"'),
  notAfter: text('Fixed expiry, in RFC 3339 format; empty: see ttlMs'),
  notAfterBound: text(
    'Whether a request may choose the expiry: "permit", "forbid", "ttl-limited" or the latest time',
  ),
} as const satisfies Readonly<Record<string, FieldSpec>>;

export type Role = MessageOf<typeof roleFields>;

/** Defaults of a new role, where they are not "", 0, false or an empty list. */
export const roleDefaults: Partial<Role> = {
  issuerRef: 'default',
  allowLocalhost: true,
  allowWildcardCertificates: true,
  enforceHostnames: true,
  allowIpSans: true,
  serverFlag: true,
  clientFlag: true,
  keyType: 'rsa',
  keyUsage: ['DigitalSignature', 'KeyAgreement', 'KeyEncipherment'],
  useCsrCommonName: true,
  useCsrSans: true,
  requireCn: true,
  cnValidations: ['email', 'hostname'],
  notBeforeDurationMs: 30_000,
  notBeforeBound: 'permit',
  notAfterBound: 'permit',
};
