import {
  type AltNames,
  distinguishedName,
  extensions,
  listedConstraints,
  readAttributes,
} from '../../../formats/x509/index.ts';
import { readAddress } from '../../../lib/index.ts';
import type { MessageOf } from '../../../vault/index.ts';
import { emailOf, otherNameOf, quotedName, readDnsName, requirePlainUri } from './allowed-names.ts';
import { refused } from './errors.ts';
import { type Life, lifeOf, type RequestedLife } from './life.ts';
import type { authorityFields } from './messages.ts';
import { subjectOf } from './plan-certificate.ts';
import { roleDefaults } from './role-fields.ts';
import { keyUsagesOf } from './usages.ts';

export type RequestedAuthority = MessageOf<typeof authorityFields>;

/** The requested names of a new authority. No role limits them, because its creator may choose any name. */
export function authorityNames(request: RequestedAuthority): {
  readonly subject: Buffer;
  readonly altNames: AltNames;
} {
  const { commonName, serialNumber, excludeCnFromSans } = request;
  const names = [...(excludeCnFromSans ? [] : [commonName]), ...request.altNames];
  // The common name only becomes an alternative name if it is valid as one, because an authority's is usually a title.
  const wrong = request.altNames.find(
    (name) => !(readDnsName(name) ?? emailOf(name) ?? readAddress(name)),
  );
  if (wrong !== undefined)
    throw refused(
      `${quotedName(wrong)} in alt_names is not a host name, so programs would read it differently`,
    );
  const notAddress = request.ipSans.find((address) => readAddress(address) === undefined);
  if (notAddress !== undefined) throw refused(`${JSON.stringify(notAddress)} is not an IP address`);
  for (const uri of request.uriSans) requirePlainUri(uri);
  return {
    subject: distinguishedName({
      ...subjectOf(request),
      commonName: commonName === '' ? [] : [commonName],
      serialNumber: serialNumber === '' ? [] : [serialNumber],
    }),
    altNames: {
      dns: [...new Set(names.flatMap((name) => readDnsName(name) ?? []))],
      emails: [...new Set(names.flatMap((name) => emailOf(name) ?? []))],
      ips: [...new Set([...request.altNames.filter(readAddress), ...request.ipSans])],
      uris: request.uriSans,
      others: request.otherSans.map(otherNameOf),
    },
  };
}

/**
 * Returns the known name that has the same attributes as a new subject; otherwise the subject. A CA's next certificate
 * needs their order and encoding, or clients find no chain from what it has issued.
 */
export function keptName(subject: Uint8Array, known: readonly Uint8Array[]): Uint8Array {
  const contentOf = (name: Uint8Array) =>
    JSON.stringify(
      readAttributes(name)
        .flat()
        .map(({ id, text }) => `${id}=${text}`)
        .sort(),
    );
  return known.find((name) => contentOf(name) === contentOf(subject)) ?? subject;
}

/** The last year that a certificate can name (RFC 5280 4.1.2.5). */
const LAST_MS = Date.UTC(9999, 11, 31);

/**
 * A CA's TTL is never shortened to the mount's, because all its certificates would fail together when nobody expects it.
 * @throws StrongroomError `request.invalid` if it exceeds a limit that somebody has set.
 */
export function authorityLife(request: RequestedAuthority, at: Parameters<typeof lifeOf>[2]): Life {
  const life: RequestedLife = request;
  // A tenant's profile limits the certificates that a CA issues, and not the CA, which has to outlive them.
  const { ceilingMs: _, ...tuning } = at.mount.tuning ?? {};
  if (request.ttlMs > LAST_MS - at.nowMs) throw refused('The CA would expire after the year 9999');
  if (tuning.maxTtlMs && request.ttlMs > tuning.maxTtlMs)
    throw refused(
      `The CA's ttl exceeds the max_lease_ttl of ${tuning.maxTtlMs / 1000} seconds: raise that for this mount, or request a shorter ttl`,
    );
  return lifeOf(
    {
      ttlMs: 0,
      maxTtlMs: request.ttlMs,
      notBefore: '',
      notAfter: '',
      notBeforeDurationMs: request.notBeforeDurationMs ?? roleDefaults.notBeforeDurationMs ?? 0,
      notBeforeBound: 'permit',
      notAfterBound: 'permit',
    },
    life,
    { ...at, mount: { tuning } },
  );
}

/** The extensions that make the certificate that of an authority. */
export function ofAuthority(
  request: RequestedAuthority,
  pathLength: number | undefined,
): readonly Buffer[] {
  return extensions.present([
    authorityUsages(request.keyUsage),
    extensions.ofAuthority(pathLength),
    extensions.nameConstraints(listedConstraints(request)),
  ]);
}

export function authorityUsages(added: readonly string[]): Buffer | undefined {
  return extensions.keyUsage(['CertSign', 'CRLSign', ...keyUsagesOf(added)]);
}
