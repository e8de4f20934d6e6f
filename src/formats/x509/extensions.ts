import type { AltNames } from './alt-names.ts';
import { generalNames, uriName } from './alt-names.ts';
import type { NameConstraints } from './constrained-names.ts';
import {
  bitString,
  der,
  explicit,
  implicit,
  integer,
  objectId,
  octetString,
  sequence,
  TRUE,
  tags,
} from './der-writer.ts';
import { encodeConstraints } from './name-constraints.ts';
import { extensionIds, type KeyUsage, keyUsages } from './object-ids.ts';

type Extension = keyof typeof extensionIds;

/** Creates an extension. A program that does not understand a critical one must reject the certificate. */
export function extension(
  id: string,
  value: Uint8Array,
  { isCritical }: { readonly isCritical: boolean } = { isCritical: false },
): Buffer {
  return isCritical
    ? sequence(objectId(id), TRUE, octetString(value))
    : sequence(objectId(id), octetString(value));
}

/** Removes undefined extensions, which have no content. */
export function present(all: readonly (Buffer | undefined)[]): readonly Buffer[] {
  return all.filter((item) => item !== undefined);
}

const CRITICAL = { isCritical: true };
const named = (name: Extension, value: Uint8Array, options = { isCritical: false }) =>
  extension(extensionIds[name], value, options);

export const subjectKeyId = (id: Uint8Array): Buffer => named('subjectKeyId', octetString(id));

export const authorityKeyId = (id: Uint8Array): Buffer =>
  named('authorityKeyId', sequence(implicit(0, id)));

/**
 * Creates the basic constraints extension of an authority.
 * @param pathLength the most authorities between this one and an end-entity certificate; undefined for any number.
 */
export const ofAuthority = (pathLength: number | undefined): Buffer =>
  named(
    'basicConstraints',
    pathLength === undefined ? sequence(TRUE) : sequence(TRUE, integer(pathLength)),
    CRITICAL,
  );

export const ofNoAuthority = (): Buffer => named('basicConstraints', sequence(), CRITICAL);

export function keyUsage(usages: readonly KeyUsage[]): Buffer | undefined {
  const bits = usages.map((usage) => keyUsages.indexOf(usage));
  const last = Math.max(-1, ...bits);
  if (last < 0) return undefined;
  const bytes = Buffer.alloc(last < 8 ? 1 : 2);
  for (const bit of bits) bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) | (0x80 >> (bit & 7));
  return named('keyUsage', bitString(bytes, 7 - (last & 7)), CRITICAL);
}

export function extendedKeyUsage(ids: readonly string[]): Buffer | undefined {
  if (ids.length === 0) return undefined;
  return named('extendedKeyUsage', sequence(...[...new Set(ids)].map(objectId)));
}

/**
 * Creates the extension with alternative names. It is critical if there is no subject, because then only these names
 * identify the holder (RFC 5280 4.2.1.6).
 */
export function altNames(names: AltNames, hasSubject: boolean): Buffer | undefined {
  const written = generalNames(names);
  return written && named('altNames', written, { isCritical: !hasSubject });
}

/** Creates the extension with the names that an authority may issue for (RFC 5280 4.2.1.10). */
export function nameConstraints(constraints: NameConstraints): Buffer | undefined {
  if (constraints.permitted.length + constraints.excluded.length === 0) return undefined;
  return named('nameConstraints', encodeConstraints(constraints), CRITICAL);
}

/** The URLs of the authority's certificate, its revocation lists and its OCSP responder. */
export interface AuthorityUrls {
  readonly issuingCertificates: readonly string[];
  readonly crlDistributionPoints: readonly string[];
  readonly deltaCrlDistributionPoints: readonly string[];
  readonly ocspServers: readonly string[];
}

const ACCESS = { ocsp: '1.3.6.1.5.5.7.48.1', issuers: '1.3.6.1.5.5.7.48.2' } as const;

export function authorityUrls(urls: AuthorityUrls): readonly Buffer[] {
  const locations = [
    ...urls.ocspServers.map((uri) => sequence(objectId(ACCESS.ocsp), uriName(uri))),
    ...urls.issuingCertificates.map((uri) => sequence(objectId(ACCESS.issuers), uriName(uri))),
  ];
  const points = (name: 'crlPoints' | 'freshestCrl', uris: readonly string[]) =>
    uris.length === 0 ? [] : [named(name, sequence(...uris.map(crlPoint)))];
  return [
    ...(locations.length === 0 ? [] : [named('authorityInfo', sequence(...locations))]),
    ...points('crlPoints', urls.crlDistributionPoints),
    ...points('freshestCrl', urls.deltaCrlDistributionPoints),
  ];
}

const crlPoint = (uri: string) => sequence(explicit(0, explicit(0, uriName(uri))));

/** A policy that the certificate was issued under, with its texts for readers. */
export interface CertificatePolicy {
  readonly oid: string;
  readonly notice?: string;
  readonly cps?: string;
}

const QUALIFIERS = { cps: '1.3.6.1.5.5.7.2.1', notice: '1.3.6.1.5.5.7.2.2' } as const;

export function certificatePolicies(policies: readonly CertificatePolicy[]): Buffer | undefined {
  if (policies.length === 0) return undefined;
  const written = policies.map(({ oid, notice = '', cps = '' }) => {
    const qualifiers = [
      ...(cps === ''
        ? []
        : [sequence(objectId(QUALIFIERS.cps), der(tags.ia5String, Buffer.from(cps, 'latin1')))]),
      ...(notice === ''
        ? []
        : [
            sequence(
              objectId(QUALIFIERS.notice),
              sequence(der(tags.utf8String, Buffer.from(notice))),
            ),
          ]),
    ];
    return qualifiers.length === 0
      ? sequence(objectId(oid))
      : sequence(objectId(oid), sequence(...qualifiers));
  });
  return named('policies', sequence(...written));
}
