import {
  allowsKeyUsage,
  authorityIn,
  commonConstraints,
  extensionIds,
  extensions,
  keyIdOf,
  nameConstraintsIn,
  type ReadCertificate,
  type ReadRequest,
  readAttributes,
  subtreesOf,
} from '../../../formats/x509/index.ts';
import { equalBytes, StrongroomError } from '../../../lib/index.ts';
import { type DraftTerms, extensionName } from '../transcript/index.ts';

const RSA_BITS_MIN = 2048;

/** Extensions that only describe or limit the new CA, and are copied unchanged. */
const copied: readonly string[] = [
  extensionIds.altNames,
  extensionIds.extendedKeyUsage,
  extensionIds.policies,
  extensionIds.policyConstraints,
  extensionIds.inhibitAnyPolicy,
];
/** Extensions that are combined with the script's terms or a default. */
const combined: readonly string[] = [
  extensionIds.basicConstraints,
  extensionIds.nameConstraints,
  extensionIds.keyUsage,
  extensionIds.subjectKeyId,
];

/**
 * Decides the extensions of an intermediate CA. The limits of both the request and the script apply.
 *
 * @returns also a remark for each requested extension that is left out, which people have to accept.
 * @throws StrongroomError `ceremony.stopped`
 */
export function intermediateProfile(
  request: ReadRequest,
  root: ReadCertificate,
  terms: DraftTerms,
): { readonly extensions: readonly Uint8Array[]; readonly remarks: readonly string[] } {
  requireAuthorityRequest(request, root);
  const requested = (id: string): Uint8Array | undefined => request.extensions.get(id)?.whole;
  const omitted = [...request.extensions].filter(([id]) => ![...copied, ...combined].includes(id));
  const critical = omitted.find(([, { isCritical }]) => isCritical);
  if (critical !== undefined)
    throw refused(`its critical extension ${extensionName(critical[0])} is not supported`);
  return {
    extensions: [
      extensions.ofAuthority(pathLengthOf(request, root, terms)),
      // The PKI engine signs OCSP responses with the CA's key, which needs DigitalSignature.
      requested(extensionIds.keyUsage) ??
        extensions.keyUsage(['DigitalSignature', 'CertSign', 'CRLSign']),
      requested(extensionIds.subjectKeyId) ?? extensions.subjectKeyId(keyIdOf(request.publicKey)),
      extensions.authorityKeyId(keyIdOf(root.publicKey)),
      nameConstraintsOf(request, terms.permittedDomains),
      ...copied.map(requested),
      ...extensions.authorityUrls({
        issuingCertificates: terms.issuerUrls,
        crlDistributionPoints: terms.crlUrls,
        deltaCrlDistributionPoints: [],
        ocspServers: [],
      }),
    ].filter((extension) => extension !== undefined),
    remarks: omitted.map(([id]) => `the requested extension ${extensionName(id)} is not copied`),
  };
}

function requireAuthorityRequest(request: ReadRequest, root: ReadCertificate): void {
  const { subject, publicKey, key, extensions: requested } = request;
  if (readAttributes(subject).length === 0) throw refused('it has no subject');
  if (equalBytes(subject, root.subject) || equalBytes(publicKey, root.publicKey)) {
    throw refused('it has the name or the key of the root');
  }
  if ((key.asymmetricKeyDetails?.modulusLength ?? RSA_BITS_MIN) < RSA_BITS_MIN) {
    throw refused(`its key has fewer than ${RSA_BITS_MIN} bits`);
  }
  const isLeaf =
    requested.has(extensionIds.basicConstraints) && authorityIn(requested) === undefined;
  if (isLeaf || !allowsKeyUsage(requested, 'CertSign'))
    throw refused('it is for a key that may not sign certificates');
}

function pathLengthOf(request: ReadRequest, root: ReadCertificate, terms: DraftTerms): number {
  const length = Math.min(
    terms.pathLength ?? 0,
    authorityIn(request.extensions)?.pathLength ?? Infinity,
  );
  const levels = authorityIn(root.extensions)?.pathLength ?? Infinity;
  if (length < levels) return length;
  throw refused(`its pathLength ${length} must be less than the root's, which is ${levels}`);
}

function nameConstraintsOf(
  request: ReadRequest,
  domains: readonly string[],
): Uint8Array | undefined {
  const requested = nameConstraintsIn(request.extensions);
  const own = { permitted: subtreesOf({ dns: domains }), excluded: [] };
  if (requested === undefined) return extensions.nameConstraints(own);
  const value =
    domains.length === 0
      ? request.extensions.get(extensionIds.nameConstraints)?.value
      : commonConstraints(requested, own);
  if (value === undefined) throw refused("it permits none of the script's permittedDomains");
  return extensions.extension(extensionIds.nameConstraints, value, { isCritical: true });
}

const refused = (why: string): StrongroomError =>
  new StrongroomError('ceremony.stopped', `Cannot sign this request: ${why}`);
