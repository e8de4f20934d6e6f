export { isAddressProofAt, openAddressProof } from './address-proof.ts';
export { type ClusterCa, createClusterCa, issueNodeCertificate } from './authority.ts';
export {
  checkCertificate,
  describeCertificate,
  hasExpired,
  isValidAt,
  keyFingerprintOf,
  RENEWAL_MS_MAX,
  shouldRenew,
} from './certificate.ts';
export { certificateReader } from './certificate-reader.ts';
export { clusterAt } from './cluster-at.ts';
export { isKeyed, JoinKey, type KeyedRequest, readKeyedToken } from './join-key.ts';
export {
  checkJoinToken,
  createJoinToken,
  type JoinTokenRecord,
  parseJoinToken,
} from './join-token.ts';
export {
  checkHostNames,
  hostNamesOf,
  hostOf,
  hostsInAltNames,
  identityInAltNames,
  NODE_SERVER_NAME,
  type NodeIdentity,
  namesForHosts,
  nodeUri,
  parseNodeUri,
} from './names.ts';
export { caAt, chainOf, checkPinnedCa, fetchPinnedCa } from './pinned-ca.ts';
export { type CertificateRequest, checkRequest, createCertificateRequest } from './request.ts';
export { selfSigned } from './self-signed.ts';
export { loadNodeTls, type NodeTls, tlsPaths } from './tls-store.ts';
export { certificatesIn, issuerAmong, issuerFirst } from './trusted.ts';
