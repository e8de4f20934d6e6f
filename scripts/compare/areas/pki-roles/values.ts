/** Names and settings as people and their programs write them. */
import fc from 'fast-check';

export const oneOf = fc.constantFrom;

/** A list of a few values, or one text with commas, as the command line sends it. */
export function some(values: fc.Arbitrary<string>): fc.Arbitrary<string | string[]> {
  const list = fc.uniqueArray(values, { minLength: 1, maxLength: 2 });
  return fc.oneof(
    list,
    list.map((items) => items.join()),
  );
}

/** Mostly the usual value, so that requests get past their first check. */
export const mostly = <T>(usual: fc.Arbitrary<T>, rare: fc.Arbitrary<T>): fc.Arbitrary<T> =>
  fc.oneof({ weight: 3, arbitrary: usual }, { weight: 1, arbitrary: rare });

// biome-ignore format: rows of values
export const domain = mostly(
  oneOf('example.com'),
  oneOf('a.example.com', 'Example.COM', 'example.org', 'пример.example', 'xn--e1afmkfd.example', 'example.com.', 'localhost'),
);
// biome-ignore format: rows of values
const label = mostly(
  oneOf('a.', 'www.', 'b.a.', ''),
  oneOf('*.', 'w*.', '*.*.', 'a.*.', 'WWW.', 'bücher.', 'straße.', '*.bücher.', 'my_host.', '_sip._tcp.', '-a.', '1.', 'x', `${'a'.repeat(64)}.`),
);
export const host = fc.tuple(label, domain).map((parts) => parts.join(''));
export const email = fc
  .tuple(oneOf('ana', 'ana', 'Ana.B+c', "o'neil", 'jürgen', '*'), oneOf('@', '@', '@a.'), domain)
  .map((parts) => parts.join(''));
export const ip = oneOf('10.1.2.3', '192.0.2.7', '2001:DB8:0::1', '::ffff:10.1.2.3', '010.1.2.3');
// biome-ignore format: rows of values
export const uri = oneOf(
  'spiffe://example.com/ns/a', 'spiffe://a.example.com/x', 'SPIFFE://example.com/ns/a', 'https://a.example.com:8443/b?c#d',
  'https://ana@a.example.com/', 'urn:uuid:f81d4fae-7dec-11d0-a765-00a0c91e6bf6', 'https://a.example.com/bücher', 'spiffe://example.com/ns/../b',
  'a.example.com', 'https://пример.example/',
);
export const UPN = '1.3.6.1.4.1.311.20.2.3';
export const otherName = oneOf(`${UPN};UTF8:ana@example.com`, '1.2.3;utf-8:Jürgen:1', '1.2.3;x');
// biome-ignore format: rows of values
export const title = oneOf('Ana Lopez', 'Lopez, Ana', 'Müller & Söhne', 'Ops @ Bank', 'system:node:a', 'DB01$', 'web', '4711', '#1 "CA"');
export const commonName = mostly(host, fc.oneof(email, title, ip));

const altNames = some(mostly(host, fc.oneof(email, ip)));
const usage = oneOf('DigitalSignature', 'keyencipherment', 'ContentCommitment', 'CertSign', 'x');
const part = some(oneOf('Bank', 'Zürich', 'R&D', 'a_b', 'DE'));
/** Far enough apart that no time passes between them. The issuers expire in 2040. */
export const ttl = oneOf('1h', '90m', '30d', '2000h', 7200, '200000h');
const date = oneOf('2035-01-31T12:00:00Z', '2035-01-31T12:00:00+02:00', '9999-12-31T23:59:59Z');

/** The values of the fields that several requests share. */
export const values = {
  names: {
    common_name: commonName,
    alt_names: mostly<unknown>(
      altNames.map(String),
      mostly<unknown>(altNames.map(String), altNames),
    ),
    ip_sans: some(ip),
    uri_sans: some(uri),
    other_sans: some(otherName),
    serial_number: oneOf('SN-1', '4711'),
  },
  life: { ttl, not_after: date },
  format: { format: oneOf('pem', 'der', 'pem_bundle') },
  keyFormat: { private_key_format: oneOf('', 'der', 'pem', 'pkcs8') },
  signature: { signature_bits: oneOf(0, 256, 384, 512) },
  keyUsage: { key_usage: fc.oneof(some(usage), fc.constant([])) },
  purposes: {
    ext_key_usage: some(oneOf('ServerAuth', 'clientauth', 'Any', 'OCSPSigning', 'TimeStamping')),
    ext_key_usage_oids: some(oneOf('1.3.6.1.4.1.311.20.2.2', '1.3.6.1.5.5.7.3.2')),
  },
  subject: {
    ou: part,
    organization: part,
    country: some(oneOf('DE', 'CH')),
    locality: part,
    province: part,
    street_address: part,
    postal_code: some(oneOf('8001', 'EC1 2')),
    not_before_duration: oneOf('0s', '10m', '48h'),
  },
} as const;
