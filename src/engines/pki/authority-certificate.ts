import type { MessageOf } from '../../vault/index.ts';
import { type AltNames, addressBytes, distinguishedName, extensions } from '../../x509/index.ts';
import { otherNameOf, shown } from './allowed-names.ts';
import { refused } from './errors.ts';
import { type Life, lifeOf, type RequestedLife } from './life.ts';
import type { authorityFields } from './messages.ts';
import { subjectOf } from './plan-certificate.ts';
import { usualRole } from './role-fields.ts';
import { keyUsagesOf } from './usages.ts';

export type RequestedAuthority = MessageOf<typeof authorityFields>;

/**
 * Returns the requested names of a new authority. No role limits them, because the right to create an authority
 * includes the choice of its name.
 */
export function authorityNames(asked: RequestedAuthority): {
  readonly subject: Buffer;
  readonly altNames: AltNames;
} {
  const { commonName, serialNumber, excludeCnFromSans } = asked;
  const names = [...(excludeCnFromSans ? [] : [commonName]), ...asked.altNames];
  const isEmail = (name: string) => name.includes('@');
  // The common name only becomes an alternative name if it looks like a host name, because an authority's is usually a
  // title.
  const isHost = (name: string) => /^[\w*-]+(?:\.[\w-]+)*$/.test(name);
  const wrong = asked.altNames.find((name) => !isEmail(name) && !isHost(name));
  if (wrong !== undefined) throw refused(`${shown(wrong)} in alt_names is no host name`);
  for (const address of asked.ipSans) requireAddress(address);
  return {
    subject: distinguishedName({
      ...subjectOf(asked),
      commonName: commonName === '' ? [] : [commonName],
      serialNumber: serialNumber === '' ? [] : [serialNumber],
    }),
    altNames: {
      dns: [...new Set(names.filter(isHost))],
      emails: [...new Set(names.filter(isEmail))],
      ips: asked.ipSans,
      uris: asked.uriSans,
      others: asked.otherSans.map(otherNameOf),
    },
  };
}

function requireAddress(address: string): void {
  try {
    addressBytes(address);
  } catch {
    throw refused(`${JSON.stringify(address)} is no IP address`);
  }
}

export function authorityLife(asked: RequestedAuthority, at: Parameters<typeof lifeOf>[2]): Life {
  const life: RequestedLife = asked;
  return lifeOf(
    {
      ttlMs: 0,
      maxTtlMs: 0,
      notBefore: '',
      notAfter: '',
      notBeforeDurationMs: asked.notBeforeDurationMs ?? usualRole.notBeforeDurationMs ?? 0,
      notBeforeBound: 'permit',
      notAfterBound: 'permit',
    },
    life,
    at,
  );
}

/** The extensions that make the certificate that of an authority. */
export function ofAuthority(
  asked: Pick<RequestedAuthority, 'keyUsage' | 'permittedDnsDomains'>,
  pathLength: number | undefined,
): readonly Buffer[] {
  return extensions.present([
    extensions.keyUsage([...new Set([...AUTHORITY_USAGES, ...keyUsagesOf(asked.keyUsage)])]),
    extensions.ofAuthority(pathLength),
    extensions.permittedDomains(asked.permittedDnsDomains),
  ]);
}

const AUTHORITY_USAGES = ['CertSign', 'CRLSign'] as const;
