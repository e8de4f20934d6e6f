import {
  distinguishedName,
  extensions,
  keyIdOf,
  type SignatureChoice,
  subjectKeyIdIn,
} from '../../../formats/x509/index.ts';
import type { MountRef } from '../../../vault/index.ts';
import {
  allowNames,
  isListed,
  quotedName,
  type Requester,
  type WantedNames,
} from './allowed-names.ts';
import { refused } from './errors.ts';
import { type Issuer, readIssuer, requireSigning, type SigningIssuer } from './issuers.ts';
import { anyLife, type Life, lifeOf, type RequestedLife } from './life.ts';
import type { ReadIn } from './mount-records.ts';
import type { Role } from './role-fields.ts';
import { policyIn } from './roles.ts';
import { urlsOf } from './urls.ts';
import { keyUsagesFor, purposesOf } from './usages.ts';

/** A certificate request. The requester has already proven that they have the private key. */
export interface RequestedCertificate {
  /** The subject's public key (SubjectPublicKeyInfo), in DER. */
  readonly publicKey: Uint8Array;
  readonly names: WantedNames;
  /** Id or name of the issuer; by default that of the role. */
  readonly issuerRef?: string;
  readonly life?: RequestedLife;
  /** The serial number in the subject's name, which is not that of the certificate. */
  readonly serialNumber?: string;
  readonly userIds?: readonly string[];
}

/** The content of a certificate that is not signed yet. */
export interface PlannedCertificate {
  readonly issuer: SigningIssuer;
  /** Certificates of the issuer and those above it, in DER, nearest first. */
  readonly chain: readonly Uint8Array[];
  readonly signature: SignatureChoice;
  readonly isStored: boolean;
  readonly role: string;
  readonly life: Life;
  /** The subject's public key (SubjectPublicKeyInfo), in DER. */
  readonly publicKey: Uint8Array;
  /** The subject's name, in DER. */
  readonly subject: Uint8Array;
  /** The certificate's extensions, each in DER. */
  readonly extensions: readonly Uint8Array[];
}

export type PlanningContext = Omit<ReadIn, 'mount'> & {
  readonly mount: MountRef;
  readonly nowMs: number;
};

/**
 * Determines the content of a certificate with the rules of a role.
 * @throws StrongroomError `request.invalid` for what the role does not allow, `pki.issuer-not-found`
 */
export function planCertificate(
  c: PlanningContext & { readonly requester: Requester },
  role: Role & { readonly name: string },
  request: RequestedCertificate,
): PlannedCertificate {
  const issuer = requireSigning(c, request.issuerRef ?? role.issuerRef, 'issuing-certificates');
  const { commonName, altNames } = allowNames(role, request.names, c.requester);
  const { serialNumber = '', userIds = [] } = request;
  if (serialNumber !== '' && !isListed(role.allowedSerialNumbers, serialNumber))
    throw refused(
      `The role does not allow the serial number ${quotedName(serialNumber)} in the subject`,
    );
  for (const userId of userIds)
    if (!isListed(role.allowedUserIds, userId))
      throw refused(`The role does not allow the user id ${quotedName(userId)}`);
  const texts = (text: string) => (text === '' ? [] : [text]);
  const subject = distinguishedName({
    ...subjectOf(role),
    commonName: texts(commonName),
    serialNumber: texts(serialNumber),
    userId: userIds,
  });
  return {
    issuer,
    chain: chainOf(c, issuer),
    signature: { bits: role.signatureBits, isPss: role.usePss },
    isStored: !role.noStore,
    role: role.name,
    life: lifeOf(role, request.life ?? anyLife, { ...c, issuer }),
    publicKey: request.publicKey,
    subject,
    extensions: extensions.present([
      extensions.keyUsage(keyUsagesFor(request.publicKey, role.keyUsage)),
      extensions.extendedKeyUsage(purposesOf(role)),
      role.basicConstraintsValidForNonCa ? extensions.ofNoAuthority() : undefined,
      ...ofIssuer(c, issuer, request.publicKey),
      extensions.altNames(altNames, subject.length > EMPTY_NAME_BYTES),
      extensions.certificatePolicies(role.policyIdentifiers.map(policyIn)),
    ]),
  };
}

/** Length of an empty subject in DER. */
export const EMPTY_NAME_BYTES = 2;

export const subjectOf = (
  deps: Pick<
    Role,
    'ou' | 'organization' | 'country' | 'locality' | 'province' | 'streetAddress' | 'postalCode'
  >,
) => ({
  ou: deps.ou,
  organization: deps.organization,
  country: deps.country,
  locality: deps.locality,
  province: deps.province,
  streetAddress: deps.streetAddress,
  postalCode: deps.postalCode,
});

/** Extensions with the ids of the certificate's key and its issuer's, and the issuer's addresses. */
export function ofIssuer(
  at: ReadIn,
  issuer: Issuer,
  publicKey: Uint8Array,
  keyId: Uint8Array = keyIdOf(publicKey),
): readonly Buffer[] {
  return [
    extensions.subjectKeyId(keyId),
    extensions.authorityKeyId(issuerKeyId(issuer)),
    ...extensions.authorityUrls(urlsOf(at, issuer)),
  ];
}

/** Reads the issuer's key id from its certificate, because other programs may compute key ids differently. */
export const issuerKeyId = ({ certificate }: Pick<Issuer, 'certificate'>): Uint8Array =>
  subjectKeyIdIn(certificate.extensions) ?? keyIdOf(certificate.publicKey);

export function chainOf(at: ReadIn, issuer: Issuer): readonly Uint8Array[] {
  return issuer.record.chain.flatMap((id) => {
    const link = id === issuer.id ? issuer : readIssuer(at, id);
    return link === undefined ? [] : [link.certificate.der];
  });
}
