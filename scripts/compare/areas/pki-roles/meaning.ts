import { X509Certificate } from 'node:crypto';
import {
  extensionIds,
  pemBlocks,
  readCertificate,
  subjectKeyIdIn,
} from '../../../../src/formats/x509/index.ts';
import { derInside, derValues, hex } from '../../../../src/lib/index.ts';
import { seconds } from '../../search/index.ts';

/** The certificates in a field of a response, which is in PEM or base64. */
export function certificatesIn(text: string): readonly X509Certificate[] {
  if (!text.includes('-----')) return [new X509Certificate(Buffer.from(text, 'base64'))];
  return pemBlocks(text)
    .filter(({ label }) => label === 'CERTIFICATE')
    .map(({ der }) => new X509Certificate(der));
}

/** What OpenSSL finds in the first certificate of a text. Node doesn't show all extensions, so the others are in hex. */
export function meaningOf(text: string) {
  const [certificate] = certificatesIn(text);
  if (certificate === undefined) return {};
  const { extensions } = readCertificate(certificate.raw);
  const { subjectKeyId, authorityKeyId, altNames, extendedKeyUsage } = extensionIds;
  const shown: readonly string[] = [subjectKeyId, authorityKeyId, altNames, extendedKeyUsage];
  const others = Object.fromEntries(
    [...extensions]
      .filter(([id]) => !shown.includes(id))
      .map(([id, { value }]) => [
        Object.entries(extensionIds).find(([, known]) => known === id)?.[0] ?? id,
        id === extensionIds.nameConstraints ? subtreesIn(value) : hex(value),
      ]),
  );
  return {
    subject: certificate.subject ?? '',
    issuer: certificate.issuer ?? '',
    names: [...new Set(certificate.subjectAltName?.split(', ').map(comparable))].sort(),
    purposes: [...new Set(certificate.keyUsage)].sort(),
    isAuthority: certificate.ca,
    key:
      certificate.publicKey.asymmetricKeyDetails?.namedCurve ??
      certificate.publicKey.asymmetricKeyType,
    signature: certificate.signatureAlgorithm,
    notBefore: seconds(Date.parse(certificate.validFrom) / 1000),
    notAfter: seconds(Date.parse(certificate.validTo) / 1000),
    ...others,
  };
}

/** The id of the subject's key, unless it is a digest, which differs with the key. */
export function chosenKeyIdIn(text: string): string {
  const ids = certificatesIn(text).map(({ raw }) =>
    subjectKeyIdIn(readCertificate(raw).extensions),
  );
  const [id = new Uint8Array()] = ids;
  return id.length < 20 ? hex(id) : 'a digest';
}

/** Letter case means nothing in a host or a scheme (RFC 5280 7.2, 7.4, 7.5). */
const comparable = (name: string): string =>
  name.replace(/(?<=^DNS:).*|(?<=^email:.*@).*|(?<=^URI:)\w+/, (part) => part.toLowerCase());

/** Neither the order of constraints nor the letter case of their domains means anything. */
function subtreesIn(value: Uint8Array): readonly string[] {
  const all = derInside(value).flatMap(({ tag, content }) =>
    derValues(content).flatMap((subtree) =>
      derValues(subtree.content).map((base) => {
        const text = Buffer.from(base.content).toString(base.tag === 0x87 ? 'hex' : 'latin1');
        const lower = text.replace(/[^@]*$/, (domain) => domain.toLowerCase());
        return `${tag === 0xa0 ? 'permitted' : 'excluded'} ${base.tag & 15} ${lower}`;
      }),
    ),
  );
  return [...new Set(all)].sort();
}
