import { asciiHost, canonicalAddress, readEmail } from '../../../lib/index.ts';
import { leaseResponse, type MessageSpec, revision } from '../../../vault/index.ts';
import { mountField, texts, warningsField } from '../common-fields.ts';
import { otherNamesOf } from './references.ts';
import { keyFields, signatureFields, subjectFields, usages } from './role-fields.ts';

export const mount = mountField;
export const warnings = warningsField;

const text = (about: string, max = 512) => ({ type: 'string', max, about }) as const;

export const issuerRef = {
  ...text('The issuer: its id or name, or "default"', 128),
  otherNames: otherNamesOf('issuer'),
} as const;

/** Converts a time to seconds since 1970, which Vault's API has in these fields instead of a date. */
export const unixSeconds = (_date: unknown, _answer: unknown, ms?: number) =>
  ms === undefined ? undefined : Math.floor(ms / 1000);

/** The format of certificates and keys in a response. */
export const formFields = {
  format: text('"pem", "der", or "pem_bundle" with the key and chain in one text'),
  privateKeyFormat: text('"pkcs8" for PKCS#8; otherwise the traditional format of each type'),
} as const satisfies MessageSpec;

const certified = { inRules: { isCertifiedName: true } } as const;

/** The names and validity that a request can set. */
export const wantedFields = {
  commonName: { ...text('Common name: a host name or e-mail address'), ...certified },
  altNames: { ...texts('Additional host names and e-mail addresses'), ...certified },
  ipSans: { ...texts('IP addresses'), ...certified, canonical: canonicalAddress },
  uriSans: texts('URIs'),
  otherSans: {
    ...texts('Other names, as "OID;UTF8:TEXT"'),
    canonical: (name: string) => name.replace(/^([^;]*);utf-?8:/i, '$1;UTF8:'),
  },
  excludeCnFromSans: { type: 'bool', about: "Don't add the common name to the alternative names" },
  serialNumber: text('Serial number in the subject, not of the certificate'),
  ttlMs: { type: 'uint64', about: 'TTL; 0: as set for the role' },
  notBefore: text('Start of its validity, in RFC 3339 format'),
  notAfter: text('Its expiry in RFC 3339 format, instead of ttlMs'),
} as const satisfies MessageSpec;

/** A host name, address or e-mail address as the certificates of a role have it. Only a user's case matters. */
function certifiedName(name: string): string {
  const email = readEmail(name);
  if (email === undefined) return canonicalAddress(asciiHost(name) || name);
  return `${email.user}@${asciiHost(email.host) || email.host}`;
}

export const leafFields = {
  ...wantedFields,
  altNames: { ...wantedFields.altNames, canonical: certifiedName },
  userIds: texts('User ids in the subject'),
  removeRootsFromChain: { type: 'bool', about: 'Leave root certificates out of the chain' },
  ...formFields,
} as const satisfies MessageSpec;

/**
 * Declares a request field with PEM. It is sensitive, because OpenSSL writes a new private key into the same file, and
 * a key that is sent by mistake must not appear in the audit log.
 */
export const sentPem = (about: string, max = 64 * 1024) =>
  ({ ...text(about, max), sensitive: true }) as const;
export const csr = sentPem('The signing request, in PEM');

const endsAtMs = {
  type: 'uint64',
  httpName: 'expiration',
  toHttp: unixSeconds,
  about: 'When it expires',
} as const;

const certificate = text('The certificate, or the bundle');
/** The response field for a certificate. It is sensitive, because a bundle also contains the private key. */
export const certificateWithKey = { ...certificate, sensitive: true } as const;
const issuingCa = text('The certificate of its issuer');
const caChain = texts('The certificate with its chain');
const serial = {
  type: 'string',
  httpName: 'serial_number',
  about: 'Its serial number, such as "4f:01:…"',
} as const;
export const privateKeyFields = {
  privateKey: {
    type: 'string',
    sensitive: true,
    httpUnset: 'left-out',
    about: 'The private key; shown only once',
  },
  privateKeyType: {
    type: 'string',
    httpUnset: 'left-out',
    about: '"rsa", "ec", "ed25519" or "mldsa"',
  },
} as const satisfies MessageSpec;

export const certificateFields = {
  certificate,
  issuingCa,
  caChain,
  serial,
  beginsAtMs: {
    type: 'uint64',
    httpName: 'not_before',
    toHttp: unixSeconds,
    about: 'When it becomes valid',
  },
  endsAtMs,
} as const satisfies MessageSpec;

/** The response with a certificate of a role. The audit log shows its names. */
export const leafResponse = {
  revision,
  ...leaseResponse,
  ...certificateFields,
  ...privateKeyFields,
  warnings,
} as const satisfies MessageSpec;

/** Converts `max_path_length` from an HTTP request, where null, "" and negative numbers mean no limit. */
function pathLengthSent(sent: unknown): unknown {
  const isNone = sent === null || sent === '' || Number(sent) < 0;
  return isNone ? undefined : Number(sent);
}

/** Fields for the certificate of an authority. */
export const authorityFields = {
  ...wantedFields,
  ...subjectFields,
  notBeforeDurationMs: {
    type: 'uint64',
    optional: true,
    about: 'How far its validity is backdated',
  },
  maxPathLength: {
    type: 'uint32',
    optional: true,
    fromHttp: pathLengthSent,
    about: 'Maximum number of intermediate CAs below it; default unlimited',
  },
  permittedDnsDomains: texts('The only domains for which it may issue certificates; none: any'),
  permittedIpRanges: texts('The only networks; none: any'),
  permittedEmailAddresses: texts('The only mailboxes, or their domains; none: any'),
  permittedUriDomains: texts('The only domains of URIs; none: any'),
  excludedDnsDomains: texts('Domains for which it may not issue certificates'),
  excludedIpRanges: texts('Excluded networks'),
  excludedEmailAddresses: texts('Excluded mailboxes, or their domains'),
  excludedUriDomains: texts('Excluded domains of URIs'),
  keyUsage: usages('Additional key usages besides signing certificates and CRLs'),
  ...signatureFields,
  ...formFields,
} as const satisfies MessageSpec;

/** Fields to create a key for an authority, or to choose an existing one. */
export const newKeyFields = {
  ...keyFields,
  keyName: text('Name of the new key', 128),
  keyRef: text('The key, if it is "existing": its id or name', 128),
  managedKeyName: text('The key in an HSM, if it is "kms"', 128),
  managedKeyId: text('Id of the managed key', 64),
} as const satisfies MessageSpec;

export const issuerFields = {
  issuerId: text('Id of the new issuer'),
  issuerName: text('Name of the issuer, if any'),
  keyId: text('The id of its key'),
  keyName: text('Name of its key, if any'),
} as const satisfies MessageSpec;
