/** The limits of a CA in a signing request or an earlier certificate. Each is kept, or named in a warning. */

import {
  allowsKeyUsage,
  authorityIn,
  commonConstraints,
  type Extensions,
  extendedKeyUsages,
  extensionIds,
  extensions,
  keyUsages,
  listedConstraints,
  nameConstraintsIn,
  purposesIn,
  readExtensions,
} from '../../../formats/x509/index.ts';
import { derValues, equalBytes } from '../../../lib/index.ts';
import type { RequestedAuthority } from './authority-certificate.ts';
import { refused } from './errors.ts';
import { type Issuer } from './issuers.ts';
import { keyUsagesOf } from './usages.ts';

const LIMITS = [
  [extensionIds.nameConstraints, 'name constraints'],
  [extensionIds.extendedKeyUsage, 'extended key usage'],
  [extensionIds.policies, 'certificate policies'],
  [extensionIds.policyConstraints, 'policy constraints'],
  [extensionIds.inhibitAnyPolicy, 'inhibit anyPolicy'],
] as const;

/** Extensions that only the issuer sets, because they say where its revocations are published. */
export const ISSUER_URLS: readonly string[] = [
  extensionIds.authorityInfo,
  extensionIds.crlPoints,
  extensionIds.freshestCrl,
];

/** The extensions of a signing request that can only narrow what a CA may do. Certificate policies would grant something. */
export function limitsIn(csr: Extensions): Extensions {
  const ids: readonly string[] = [extensionIds.basicConstraints, ...LIMITS.map(([id]) => id)];
  return new Map([...csr].filter(([id]) => ids.includes(id) && id !== extensionIds.policies));
}

/**
 * Adds the extensions of a signing request to those that the signer has chosen. If both set a limit, both apply, so the
 * request can't widen what the signer allows.
 * @throws StrongroomError `request.invalid`
 */
export function withCsrExtensions(
  chosen: readonly Uint8Array[],
  csr: Extensions,
  request: RequestedAuthority,
): readonly Uint8Array[] {
  const own = parsed(chosen);
  try {
    const combined = extensions.present([
      shorterPath(csr, own),
      withoutOcspSigning(csr),
      combinedUsages(csr, request.keyUsage),
      combinedNames(csr, request),
    ]);
    const copied = [...csr].filter(
      ([id]) => !ISSUER_URLS.includes(id) && id !== extensionIds.policyMappings,
    );
    const all = new Map([...copied, ...own, ...parsed(combined)]);
    return [...all.values()].map(({ whole }) => whole);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw refused(`Cannot read the extensions of the signing request: ${error.message}`);
  }
}

/** Names the limits of `source` that the extensions `target`, each in DER, lack or replace. */
function droppedLimits(source: Extensions, target: readonly Uint8Array[]): readonly string[] {
  const kept = parsed(target);
  const dropped = LIMITS.filter(([id]) => {
    const limit = source.get(id);
    return limit !== undefined && !equalBytes(limit.value, kept.get(id)?.value ?? new Uint8Array());
  }).map(([, name]) => name);
  try {
    return shorterPath(source, kept) === undefined ? dropped : [...dropped, 'path length'];
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return [...dropped, 'basic constraints'];
  }
}

/** Warns if a new root or a request for cross-signing lacks limits of the issuer that it succeeds. */
export function uninheritedLimits(
  previous: Issuer | undefined,
  target: readonly Uint8Array[],
): readonly string[] {
  const dropped = previous ? droppedLimits(previous.certificate.extensions, target) : [];
  if (dropped.length === 0) return [];
  return [`These limits of the existing issuer are not inherited: ${dropped.join(', ')}`];
}

/** Warns about the rights in a signing request that `withCsrExtensions` leaves out. */
export function withheldRights(csr: Extensions): readonly string[] {
  return [
    ...(withoutOcspSigning(csr) === undefined ? [] : ['OCSPSigning']),
    ...(csr.has(extensionIds.policyMappings) ? ['policy mappings'] : []),
  ].map((right) => `The certificate lacks ${right}, which a signing request cannot grant to a CA`);
}

/** With OCSPSigning, a CA could declare any certificate of its issuer valid, including its own after a revocation. */
function withoutOcspSigning(csr: Extensions): Buffer | undefined {
  const purposes = purposesIn(csr) ?? [];
  const others = purposes.filter((id) => id !== extendedKeyUsages.OCSPSigning);
  if (others.length === purposes.length) return undefined;
  if (others.length === 0)
    throw refused('The signing request is for an OCSP responder, not a CA: use sign-verbatim');
  return extensions.extendedKeyUsage(others);
}

function parsed(encoded: readonly Uint8Array[]): Extensions {
  return readExtensions(encoded.flatMap((extension) => derValues(extension)));
}

/** The basic constraints of `source`, if its path length is below that of `target`. */
function shorterPath(source: Extensions, target: Extensions): Buffer | undefined {
  const lengthIn = (all: Extensions) => authorityIn(all)?.pathLength ?? Number.POSITIVE_INFINITY;
  return lengthIn(source) < lengthIn(target) ? extensions.ofAuthority(lengthIn(source)) : undefined;
}

function combinedUsages(csr: Extensions, added: readonly string[]): Buffer | undefined {
  if (!csr.has(extensionIds.keyUsage)) return undefined;
  const usages = keyUsages.filter((usage) => allowsKeyUsage(csr, usage));
  // Key usages without CertSign were not written for a CA, which could sign nothing with them.
  if (!usages.includes('CertSign')) usages.push('CertSign', 'CRLSign');
  return extensions.keyUsage([...usages, ...keyUsagesOf(added)]);
}

function combinedNames(csr: Extensions, request: RequestedAuthority): Buffer | undefined {
  const constraints = nameConstraintsIn(csr);
  const own = listedConstraints(request);
  if (constraints === undefined || !extensions.nameConstraints(own)) return undefined;
  const value = commonConstraints(constraints, own);
  if (value === undefined)
    throw refused(
      `${request.permittedDnsDomains.length > 0 ? 'permitted_dns_domains' : 'The permitted names'} and the name constraints of the signing request have no domain in common`,
    );
  return extensions.extension(extensionIds.nameConstraints, value, { isCritical: true });
}
