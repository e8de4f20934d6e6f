import {
  authorityIn,
  type CertificateName,
  constrainedNames,
  describeName,
  extensionIds,
  forbiddenName,
  isSameName,
  nameConstraintsIn,
  objectId,
  type ReadCertificate,
  readCertificate,
  readExtensions,
} from '../../../formats/x509/index.ts';
import { asBuffer, derValues } from '../../../lib/index.ts';
import { quotedName } from './allowed-names.ts';
import { refused } from './errors.ts';
import type { PlannedCertificate } from './plan-certificate.ts';

const CONSTRAINTS = objectId(extensionIds.nameConstraints);

/**
 * Rejects names that the issuer's certificate or one above it forbids, because clients would reject the certificate.
 * @throws StrongroomError `request.invalid`
 */
export function requireWithinConstraints({
  chain,
  subject,
  extensions: encoded,
}: Pick<PlannedCertificate, 'chain' | 'subject' | 'extensions'>): void {
  // The chain is first searched for the extension's bytes, because few authorities have name constraints, and parsing
  // the chain each time would take longer than signing.
  if (!chain.some((der) => asBuffer(der).includes(CONSTRAINTS))) return;
  const [issuer, ...above] = chain.map(readCertificate);
  if (issuer === undefined) return;
  try {
    const extensions = readExtensions(encoded.flatMap((extension) => derValues(extension)));
    const isAuthority = authorityIn(extensions) !== undefined;
    // The constraints don't apply to an authority's own next key (RFC 5280 6.1.3).
    if (isAuthority && isSameName(subject, issuer.subject)) return;
    const { names, impliedNames } = constrainedNames({ subject, extensions });
    const forbidden = forbiddenBy(issuer, above, isAuthority ? names : [...names, ...impliedNames]);
    if (forbidden !== undefined)
      throw refused(
        `The name constraints of the issuer do not permit ${quotedName(describeName(forbidden))}, so clients would reject the certificate`,
      );
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw refused(`Cannot compare the names with the constraints of the issuer: ${error.message}`);
  }
}

/** Returns a name that is forbidden on every path to a root, because clients accept any path that permits it. */
function forbiddenBy(
  issuer: ReadCertificate,
  others: readonly ReadCertificate[],
  names: readonly CertificateName[],
): CertificateName | undefined {
  const reached = new Set([issuer]);
  let forbidden: CertificateName | undefined;
  for (const certificate of reached) {
    const constraints = nameConstraintsIn(certificate.extensions);
    const found = constraints && forbiddenName(constraints, names);
    forbidden ??= found;
    if (found !== undefined) continue;
    const above = others.filter(({ subject }) => isSameName(subject, certificate.issuer));
    if (above.length === 0 || isSameName(certificate.subject, certificate.issuer)) return undefined;
    for (const next of above) reached.add(next);
  }
  return forbidden;
}
