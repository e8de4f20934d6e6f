import type { X509Certificate } from 'node:crypto';
import {
  authorityIn,
  commonNameIn,
  type Extensions,
  nameConstraintsIn,
  nameParts,
  purposesIn,
  readAttributes,
  readCertificate,
} from '../../formats/x509/index.ts';
import { latin1Text } from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';
import type { JsonObject } from '../input/key-values.ts';

const DNS_NAME = 0x82;

/** Returns the request for a CA with the subject, key type, lifetime and limits of an older one. */
export function successorOf({ raw, publicKey }: X509Certificate): JsonObject {
  const { subject, notBeforeMs, notAfterMs, extensions } = readCertificate(raw);
  const attributes = readAttributes(subject).flat();
  const all = (part: keyof typeof nameParts) =>
    attributes.flatMap(({ id, text }) => (id === nameParts[part] ? [text] : []));
  const { modulusLength, namedCurve = '' } = publicKey.asymmetricKeyDetails ?? {};
  return {
    common_name: commonNameIn(subject),
    organization: all('organization'),
    ou: all('ou'),
    country: all('country'),
    locality: all('locality'),
    province: all('province'),
    street_address: all('streetAddress'),
    postal_code: all('postalCode'),
    key_type: publicKey.asymmetricKeyType ?? '',
    key_bits: modulusLength ?? Number(/\d{3}/.exec(namedCurve)?.[0] ?? 0),
    ttl: `${Math.round((notAfterMs - notBeforeMs) / 1000)}s`,
    ...limitsOf(extensions),
  };
}

/** @throws StrongroomError `cli.usage` if the successor could issue more than the older CA. */
function limitsOf(extensions: Extensions): JsonObject {
  const { permitted = [], excluded = [] } = nameConstraintsIn(extensions) ?? {};
  const hasOtherNames = excluded.length > 0 || permitted.some(({ tag }) => tag !== DNS_NAME);
  if (hasOtherNames || purposesIn(extensions)?.length)
    throw usageError(
      'Cannot copy the limits of this CA, only permitted DNS domains and the path length. Sign a CSR that has them, with use_csr_values=true',
    );
  const pathLength = authorityIn(extensions)?.pathLength;
  return {
    permitted_dns_domains: permitted.map(({ base }) => latin1Text(base)),
    ...(pathLength === undefined ? {} : { max_path_length: pathLength }),
  };
}
