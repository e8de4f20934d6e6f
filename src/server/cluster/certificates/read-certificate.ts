import { X509Certificate } from 'node:crypto';
import {
  allowsKeyUsage,
  authorityIn,
  authorityKeyIdIn,
  type CertificateName,
  commonNameIn,
  constrainedNames,
  type Extensions,
  extendedKeyUsages,
  extensionIds,
  forbiddenName,
  isSameName,
  isSignedWeakly,
  nameConstraintsIn,
  nameForms,
  nameParts,
  purposesIn,
  readAttributes,
  readCertificate as readX509,
  respondersIn,
  subjectKeyIdIn,
  tags,
  textOf,
} from '../../../formats/x509/index.ts';
import { derInside, derValues, hex, latin1Text } from '../../../lib/index.ts';

/** Extensions that are evaluated. Any other critical extension makes a certificate unusable (RFC 5280 4.2). */
const UNDERSTOOD: ReadonlySet<string> = new Set([
  extensionIds.subjectKeyId,
  extensionIds.keyUsage,
  extensionIds.altNames,
  extensionIds.basicConstraints,
  extensionIds.nameConstraints,
  // No policy is required, so each one is accepted.
  extensionIds.policies,
  extensionIds.policyMappings,
  extensionIds.inhibitAnyPolicy,
  extensionIds.authorityKeyId,
  extensionIds.extendedKeyUsage,
]);
const RSA_BITS_MIN = 2048;

/** Parses a certificate, for decisions about the client that presents it. @throws Error if it is malformed. */
export function readCertificate(bytes: Uint8Array) {
  const node = new X509Certificate(bytes);
  const { der, issuer, subject, extensions } = readX509(bytes);
  const attributes = readAttributes(subject).flat();
  const texts = (wanted: string) =>
    attributes.flatMap(({ id, text }) => (id === wanted ? [text] : []));
  const others = extensions.get(extensionIds.altNames);
  const altNames = others === undefined ? [] : derInside(others.value);
  const named = (wanted: number) =>
    altNames.flatMap(({ tag, content }) => (tag === wanted ? [latin1Text(content)] : []));
  const authority = authorityIn(extensions);
  const constraints = nameConstraintsIn(extensions);
  return {
    node,
    der,
    commonName: commonNameIn(subject),
    commonNames: texts(nameParts.commonName),
    organizations: texts(nameParts.organization),
    units: texts(nameParts.ou),
    dnsNames: named(nameForms.dns).map((name) => name.toLowerCase()),
    emails: named(nameForms.email),
    uris: named(nameForms.uri),
    extensions: new Map([...extensions].map(([id, { value }]) => [id, valueOf(value)])),
    // A time that OpenSSL finds invalid becomes NaN, so the certificate is never valid.
    notBeforeMs: Date.parse(node.validFrom),
    notAfterMs: Date.parse(node.validTo),
    authoritiesBelowMax:
      authority !== undefined && allowsKeyUsage(extensions, 'CertSign')
        ? (authority.pathLength ?? Number.POSITIVE_INFINITY)
        : undefined,
    ...constrainedNames({ subject, extensions }),
    isSelfIssued: isSameName(subject, issuer),
    mayVouchFor: (names: readonly CertificateName[]) =>
      constraints === undefined || forbiddenName(constraints, names) === undefined,
    isSignedWeakly: isSignedWeakly(der),
    keyId: hex(subjectKeyIdIn(extensions) ?? new Uint8Array()),
    authorityKeyId: authorityKeyIdIn(extensions) ?? '',
    responders: respondersIn(extensions),
    fault: faultOf(
      extensions,
      node,
      authority !== undefined || allowsKeyUsage(extensions, 'DigitalSignature'),
    ),
  };
}

function faultOf(
  extensions: Extensions,
  node: X509Certificate,
  maySign: boolean,
): string | undefined {
  const unknown = [...extensions].find(([id, { isCritical }]) => isCritical && !UNDERSTOOD.has(id));
  if (unknown !== undefined) return `its critical extension ${unknown[0]} is not understood`;
  const purposes = purposesIn(extensions);
  const isForClients = [extendedKeyUsages.ClientAuth, extendedKeyUsages.Any].some(
    (usage) => purposes?.includes(usage) ?? true,
  );
  if (!isForClients) return 'it is not valid for client authentication (extended key usage)';
  if (!maySign) return 'its key may not sign (key usage)';
  const { modulusLength = RSA_BITS_MIN } = node.publicKey.asymmetricKeyDetails ?? {};
  return modulusLength < RSA_BITS_MIN ? 'its key is too short' : undefined;
}

/** Returns an extension's value. A text is also returned without its DER tag and length. */
function valueOf(value: Uint8Array): { readonly text: string; readonly hex: string } {
  const other = { text: '', hex: hex(value) };
  // Most extensions are no text, and an exception for each would slow down logins.
  if ((value[0] ?? 0) < tags.utf8String || (value[0] ?? 0) >= tags.sequence) return other;
  try {
    const [only, more] = derValues(value);
    return only === undefined || more !== undefined ? other : { ...other, text: textOf(only) };
  } catch {
    return other;
  }
}
