import { asBuffer } from '../../lib/index.ts';

/** The parts of a name (X.520, RFC 4519), in the order in which Vault writes them. */
export const nameParts = {
  country: '2.5.4.6',
  province: '2.5.4.8',
  locality: '2.5.4.7',
  streetAddress: '2.5.4.9',
  postalCode: '2.5.4.17',
  organization: '2.5.4.10',
  ou: '2.5.4.11',
  commonName: '2.5.4.3',
  serialNumber: '2.5.4.5',
  userId: '0.9.2342.19200300.100.1.1',
} as const;

/** The attribute in which a signing request lists its extensions (RFC 2985 5.4.2). */
export const EXTENSION_REQUEST = '1.2.840.113549.1.9.14';

export const extensionIds = {
  subjectKeyId: '2.5.29.14',
  keyUsage: '2.5.29.15',
  altNames: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  crlNumber: '2.5.29.20',
  crlReason: '2.5.29.21',
  deltaCrl: '2.5.29.27',
  nameConstraints: '2.5.29.30',
  crlPoints: '2.5.29.31',
  policies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyId: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  freshestCrl: '2.5.29.46',
  inhibitAnyPolicy: '2.5.29.54',
  authorityInfo: '1.3.6.1.5.5.7.1.1',
} as const;

/**
 * Key usages with their names in Vault's API, which are those of Go; the index is the number of the bit (RFC 5280
 * 4.2.1.3).
 */
export const keyUsages = [
  'DigitalSignature',
  'ContentCommitment',
  'KeyEncipherment',
  'DataEncipherment',
  'KeyAgreement',
  'CertSign',
  'CRLSign',
  'EncipherOnly',
  'DecipherOnly',
] as const;
export type KeyUsage = (typeof keyUsages)[number];

const purpose = '1.3.6.1.5.5.7.3';
export const extendedKeyUsages = {
  Any: '2.5.29.37.0',
  ServerAuth: `${purpose}.1`,
  ClientAuth: `${purpose}.2`,
  CodeSigning: `${purpose}.3`,
  EmailProtection: `${purpose}.4`,
  IPSECEndSystem: `${purpose}.5`,
  IPSECTunnel: `${purpose}.6`,
  IPSECUser: `${purpose}.7`,
  TimeStamping: `${purpose}.8`,
  OCSPSigning: `${purpose}.9`,
  MicrosoftServerGatedCrypto: '1.3.6.1.4.1.311.10.3.3',
  NetscapeServerGatedCrypto: '2.16.840.1.113730.4.1',
  MicrosoftCommercialCodeSigning: '1.3.6.1.4.1.311.2.1.22',
  MicrosoftKernelCodeSigning: '1.3.6.1.4.1.311.61.1.1',
} as const;

/** The dotted form, such as "2.5.4.3", of an object identifier's content. */
export function dottedId(content: Uint8Array): string {
  const numbers: bigint[] = [];
  let value = 0n;
  for (const byte of asBuffer(content)) {
    value = (value << 7n) | BigInt(byte & 0x7f);
    // The time for a number grows with the square of its length. The longest in use are UUIDs, with 128 bits.
    if (value > NUMBER_MAX) throw new RangeError('An object identifier is too long');
    if (byte >= 0x80) continue;
    numbers.push(value);
    value = 0n;
  }
  const [first = 0n, ...rest] = numbers;
  const top = first < 80n ? first / 40n : 2n;
  return [top, first - top * 40n, ...rest].join('.');
}

const NUMBER_MAX = 2n ** 512n;
