/** Signing requests and CAs as OpenSSL, Windows and devices write them. */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import fc from 'fast-check';
import { type PrivateKey, softwareKey } from '../../../../src/formats/key-pairs/index.ts';
import * as x509 from '../../../../src/formats/x509/index.ts';
import { asciiHost, compareBytes, readAddress } from '../../../../src/lib/index.ts';
import { commonName, email, host, ip, mostly, oneOf, UPN, uri } from './values.ts';

const { der, explicit, extensions, implicit, objectId, octetString, sequence, set, tags } = x509;

export interface Key {
  readonly pem: string;
  readonly key: PrivateKey;
}

export function keyOf({ privateKey }: { readonly privateKey: KeyObject }): Key {
  return {
    pem: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
    key: softwareKey(privateKey.export({ type: 'pkcs8', format: 'der' })),
  };
}

export const newKey = (namedCurve = 'P-256'): Key =>
  keyOf(generateKeyPairSync('ec', { namedCurve }));

export function keyPool() {
  return {
    p256: newKey(),
    p384: newKey('P-384'),
    rsa: keyOf(generateKeyPairSync('rsa', { modulusLength: 2048 })),
    ed25519: keyOf(generateKeyPairSync('ed25519')),
  };
}

const attributeIds: Readonly<Record<string, string>> = {
  C: '2.5.4.6',
  ST: '2.5.4.8',
  L: '2.5.4.7',
  O: '2.5.4.10',
  OU: '2.5.4.11',
  CN: '2.5.4.3',
  SN: '2.5.4.5',
  UID: '0.9.2342.19200300.100.1.1',
  DC: '0.9.2342.19200300.100.1.25',
  E: '1.2.840.113549.1.9.1',
};

/** Encodes a name such as "/O=Bank/OU=a|OU=b", where "|" joins the attributes of one part. */
export function nameOf(text: string, isBmp = false): Buffer {
  const attribute = (pair: string) => {
    const [, type = '', value = ''] = /^(\w+)=(.*)$/.exec(pair) ?? [];
    const id = objectId(attributeIds[type] ?? '');
    if (['DC', 'E'].includes(type)) return sequence(id, der(tags.ia5String, Buffer.from(value)));
    if (type === 'C') return sequence(id, der(tags.printableString, Buffer.from(value)));
    if (isBmp) return sequence(id, der(0x1e, Buffer.from(value, 'utf16le').swap16()));
    return sequence(id, der(tags.utf8String, Buffer.from(value)));
  };
  const parts = text.split('/').slice(1);
  return sequence(...parts.map((one) => set(...one.split('|').map(attribute).sort(compareBytes))));
}

const otherName = (id: string, value: Buffer) => explicit(0, objectId(id), explicit(0, value));

/** Encodes an alternative name as OpenSSL's configuration has it. */
function altName(name: string): Buffer {
  const [, form, text = ''] = /^(\w+):(.*)$/.exec(name) ?? [];
  if (form === 'IP') return implicit(7, readAddress(text) ?? Buffer.of(10, 0, 0, 1));
  if (form === 'UPN') return otherName(UPN, der(tags.utf8String, Buffer.from(text)));
  // A domain controller has its GUID, and a service its SRVName (RFC 4985).
  if (form === 'GUID') return otherName('1.3.6.1.4.1.311.25.1', octetString(Buffer.alloc(16, 7)));
  if (form === 'SRV') return otherName('1.3.6.1.5.5.7.8.7', der(tags.ia5String, Buffer.from(text)));
  if (form === 'dirName') return explicit(4, nameOf(text));
  if (form === 'RID') return implicit(8, objectId(text).subarray(2));
  const ascii = text.replace(/[^.@/]*[^ -~][^.@/]*/g, asciiHost);
  return implicit(form === 'email' ? 1 : form === 'URI' ? 6 : 2, Buffer.from(ascii));
}

const requestable = {
  'not a CA': extensions.ofNoAuthority(),
  CA: extensions.ofAuthority(undefined),
  'CA without CAs below': extensions.ofAuthority(0),
  signs: extensions.keyUsage(['DigitalSignature']),
  'signs certificates': extensions.keyUsage(['DigitalSignature', 'CertSign', 'CRLSign']),
  'for clients': extensions.extendedKeyUsage([x509.extendedKeyUsages.ClientAuth]),
  'key id': extensions.subjectKeyId(Buffer.of(1, 2, 3)),
  policy: extensions.certificatePolicies([{ oid: '1.2.3.4' }]),
  template: extensions.extension('1.3.6.1.4.1.311.20.2', der(0x1e, Buffer.of(0, 0x55))),
  'must staple': extensions.extension('1.3.6.1.5.5.7.1.24', sequence(x509.integer(5))),
  constraints: extensions.nameConstraints({
    permitted: x509.subtreesOf({ dns: ['a.example.com'] }),
    excluded: [],
  }),
};

export interface SigningRequest {
  readonly key: keyof ReturnType<typeof keyPool>;
  readonly subject: string;
  /** Whether the subject is in UTF-16, as older versions of Windows write it. */
  readonly isBmp: boolean;
  readonly names: readonly string[];
  readonly extensions: readonly string[];
}

// biome-ignore format: rows of values
const layout = mostly(oneOf('/CN=%'), oneOf(
  '/C=CH/ST=ZH/L=Zürich/O=Bank, Inc./OU=IT/CN=%', '/DC=com/DC=example/CN=Users/CN=%', '/CN=%/CN=Users/DC=example/DC=com',
  '/O=Bank/OU=a/OU=b/CN=%', '/OU=a|OU=b/CN=%', '/CN=%|UID=ana', '/CN=%/E=ana@example.com', '/CN=%/SN=SN-1', '/SN=1/SN=SN-1/CN=%',
  '/UID=ana/UID=bob/CN=%', '/O=Bank', '',
));
const prefixed = (form: string, texts: fc.Arbitrary<string>) => texts.map((x) => `${form}:${x}`);
const rareName = fc.oneof(
  prefixed('email', email),
  prefixed('IP', ip),
  prefixed('URI', uri),
  prefixed('DNS', ip),
  oneOf('UPN:ana@example.com', 'GUID:', 'SRV:_ldap.example.com', 'dirName:/O=Bank', 'RID:1.2.3'),
);

export const signingRequest: fc.Arbitrary<SigningRequest> = fc.record({
  key: mostly(oneOf('p256'), oneOf('p384', 'rsa', 'ed25519')),
  subject: fc.tuple(layout, commonName).map(([text, name]) => text.replace('%', () => name)),
  isBmp: mostly(oneOf(false), fc.boolean()),
  names: fc.array(fc.oneof(prefixed('DNS', host), rareName), { maxLength: 2 }),
  extensions: fc.subarray(Object.keys(requestable), { maxLength: 2 }),
});

export async function requestPem(
  request: SigningRequest,
  keys: ReturnType<typeof keyPool>,
): Promise<string> {
  const { names } = request;
  const wanted = extensions.present([
    ...Object.entries(requestable).map(([name, one]) =>
      request.extensions.includes(name) ? one : undefined,
    ),
    names.length === 0
      ? undefined
      : extensions.extension(x509.extensionIds.altNames, sequence(...names.map(altName))),
  ]);
  const content = { subject: nameOf(request.subject, request.isBmp), extensions: wanted };
  const signed = await x509.signRequest(content, keys[request.key].key, { bits: 0, isPss: false });
  return x509.toPem(signed, 'CERTIFICATE REQUEST');
}

/** A CA outside the servers. */
export interface Authority extends Key {
  readonly name: Buffer;
}

/** The certificate of a CA, in PEM. It is valid from 2020 to 2040. */
export async function authorityPem(
  { name, key }: Authority,
  issuer: Authority,
  serial: string,
): Promise<string> {
  const content = {
    serial,
    subject: name,
    publicKey: key.publicKey,
    notBeforeMs: Date.UTC(2020, 0),
    notAfterMs: Date.UTC(2040, 0),
    extensions: extensions.present([
      extensions.ofAuthority(undefined),
      extensions.keyUsage(['CertSign', 'CRLSign']),
      extensions.subjectKeyId(x509.keyIdOf(key.publicKey)),
      extensions.authorityKeyId(x509.keyIdOf(issuer.key.publicKey)),
    ]),
  };
  const signer = { ...issuer, signature: { bits: 0, isPss: false } };
  return x509.certificatePem(await x509.signCertificate(content, signer));
}
