export {
  type AltNames,
  addressBytes,
  dnsName,
  ipName,
  noAltNames,
  type OtherName,
  readAltNames,
  uriName,
} from './alt-names.ts';
export { keyIdOf, signCertificate, signRequest } from './certificate.ts';
export { certificateBag } from './certificate-bag.ts';
export {
  type CertificateName,
  constrainedNames,
  describeName,
  forbiddenName,
  isSameName,
  nameForms,
} from './constrained-names.ts';
export { type CrlContent, crlEntry, signCrl } from './crl.ts';
export {
  bitString,
  der,
  explicit,
  implicit,
  integer,
  isObjectId,
  NULL,
  objectId,
  octetString,
  sequence,
  set,
  TRUE,
  tags,
  time,
} from './der-writer.ts';
export {
  commonNameIn,
  distinguishedName,
  orderedName,
  readAttributes,
  textOf,
} from './distinguished-name.ts';
export type { AuthorityUrls, CertificatePolicy } from './extensions.ts';
export * as extensions from './extensions.ts';
export { listedConstraints } from './listed-constraints.ts';
export {
  commonConstraints,
  nameConstraintsIn,
  subtreesOf,
} from './name-constraints.ts';
export {
  dottedId,
  extendedKeyUsages,
  extensionIds,
  type KeyUsage,
  keyUsages,
  nameParts,
} from './object-ids.ts';
export { certificatePem, type PemBlock, pemBlocks, toPem } from './pem.ts';
export {
  authorityIn,
  type Extensions,
  type ReadCertificate,
  readCertificate,
  readExtensions,
  readPublicKey,
  required,
  subjectKeyIdIn,
} from './read-certificate.ts';
export { readCrl, readCrlDetails } from './read-crl.ts';
export {
  allowsKeyUsage,
  authorityKeyIdIn,
  purposesIn,
  respondersIn,
} from './read-extensions.ts';
export { parseRequest, type ReadRequest, readRequest, readRequestPem } from './read-request.ts';
export { signRootCertificate } from './root-certificate.ts';
export { createServiceCertificate } from './service-certificate.ts';
export {
  algorithmOf,
  isSignedBy,
  isSignedWeakly,
  type SignatureChoice,
  signed,
} from './signature.ts';
