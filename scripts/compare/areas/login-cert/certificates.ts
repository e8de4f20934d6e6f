// Certificates and revocation lists, written byte by byte, so that they can be as odd as real ones.
import { createHash, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import {
  bitString,
  der,
  explicit,
  implicit,
  integer,
  objectId,
  octetString,
  sequence,
  set,
  TRUE,
  time,
} from '../../../../src/formats/x509/der-writer.ts';
import { compareBytes, readAddress } from '../../../../src/lib/index.ts';

export type TextType = keyof typeof textTags;
export type Attribute = readonly [type: keyof typeof attributeIds, value: string];

export interface Content {
  /** The parts of the subject, from the root down. */
  subject: readonly (readonly Attribute[])[];
  textType?: TextType;
  /** Such as "dns:a.example". */
  names?: readonly string[];
  extensions?: readonly { id: string; type: TextType; text: string; isCritical: boolean }[];
  purposes?: readonly (keyof typeof purposeIds)[];
  usage?: keyof typeof usageBits;
  authority?: { pathLength?: number; permits?: string; excludes?: string };
  validity?: 'expired' | 'early';
  hasKeyIds?: boolean;
}

export interface Holder {
  readonly name: Buffer;
  readonly publicKey: Buffer;
  readonly privateKey: KeyObject;
}

const attributeIds = {
  CN: '2.5.4.3',
  serialNumber: '2.5.4.5',
  C: '2.5.4.6',
  O: '2.5.4.10',
  OU: '2.5.4.11',
  DC: '0.9.2342.19200300.100.1.25',
  UID: '0.9.2342.19200300.100.1.1',
  email: '1.2.840.113549.1.9.1',
};
const textTags = { utf8: 0x0c, printable: 0x13, teletex: 0x14, ia5: 0x16, bmp: 0x1e, bytes: 0x04 };
const purposeIds = {
  client: '1.3.6.1.5.5.7.3.2',
  server: '1.3.6.1.5.5.7.3.1',
  smartCard: '1.3.6.1.4.1.311.20.2.2',
  any: '2.5.29.37.0',
};
/** The first byte of the key usage, and its unused bits. */
const usageBits = { sign: [0x80, 7], encrypt: [0x20, 5], certify: [0x06, 1] } as const;
const PRINCIPAL_NAME = '1.3.6.1.4.1.311.20.2.3';
const ECDSA_SHA256 = sequence(objectId('1.2.840.10045.4.3.2'));
const DAY_MS = 86_400_000;

export function newKey(): Omit<Holder, 'name'> {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return { publicKey: publicKey.export({ type: 'spki', format: 'der' }), privateKey };
}

export function nameOf({ subject, textType = 'utf8' }: Content): Buffer {
  const attribute = ([type, value]: Attribute) =>
    sequence(
      objectId(attributeIds[type]),
      text(type === 'DC' || type === 'email' ? 'ia5' : textType, value),
    );
  return sequence(...subject.map((part) => set(...part.map(attribute).sort(compareBytes))));
}

/** Like a CA, this falls back to UTF-8 for a text that the type cannot hold. */
function text(type: TextType, value: string): Buffer {
  if (type === 'bmp') return der(textTags.bmp, Buffer.from(value, 'utf16le').swap16());
  const alphabet = type === 'printable' ? /^[a-z\d '()+,./:=?-]*$/i : /^[ -~]*$/;
  return der(textTags[alphabet.test(value) ? type : 'utf8'], Buffer.from(value));
}

/** @returns the certificate in PEM. */
export function certificateOf(
  content: Content,
  { serial, holder, issuer }: { serial: number; holder: Holder; issuer: Holder },
): string {
  const shiftMs = { expired: -3 * DAY_MS, early: 3 * DAY_MS, now: 0 }[content.validity ?? 'now'];
  const middleMs = Date.now() + shiftMs;
  const keyIds = [
    extension('2.5.29.14', octetString(keyIdOf(holder))),
    extension('2.5.29.35', sequence(implicit(0, keyIdOf(issuer)))),
  ];
  const all = [...(content.hasKeyIds === false ? [] : keyIds), ...extensionsOf(content)];
  return signedPem('CERTIFICATE', issuer, [
    explicit(0, integer(2)),
    serialOf(serial),
    ECDSA_SHA256,
    issuer.name,
    sequence(time(middleMs - DAY_MS), time(middleMs + DAY_MS)),
    holder.name,
    holder.publicKey,
    ...(all.length === 0 ? [] : [explicit(3, sequence(...all))]),
  ]);
}

/** @returns a revocation list in PEM. */
export function revocationOf(serial: number, issuer: Holder): string {
  const yesterday = time(Date.now() - DAY_MS);
  return signedPem('X509 CRL', issuer, [
    integer(1),
    ECDSA_SHA256,
    issuer.name,
    yesterday,
    time(Date.now() + DAY_MS),
    sequence(sequence(serialOf(serial), yesterday)),
  ]);
}

function extensionsOf(content: Content): readonly Buffer[] {
  const { subject, names = [], purposes = [], extensions = [], usage, authority } = content;
  const all = extensions.map((one) => extension(one.id, text(one.type, one.text), one.isCritical));
  if (names.length > 0)
    all.push(extension('2.5.29.17', sequence(...names.map(generalName)), subject.length === 0));
  if (purposes.length > 0)
    all.push(extension('2.5.29.37', sequence(...purposes.map((one) => objectId(purposeIds[one])))));
  if (usage !== undefined) {
    const [bits, unused] = usageBits[usage];
    all.push(extension('2.5.29.15', bitString(Buffer.of(bits), unused), true));
  }
  if (authority === undefined) return all;
  const { pathLength, permits, excludes } = authority;
  const limit = pathLength === undefined ? [] : [integer(pathLength)];
  all.push(extension('2.5.29.19', sequence(TRUE, ...limit), true));
  const subtrees = [permits, excludes].flatMap((name, tag) =>
    name === undefined ? [] : [explicit(tag, sequence(generalName(name)))],
  );
  if (subtrees.length > 0) all.push(extension('2.5.29.30', sequence(...subtrees), true));
  return all;
}

function generalName(name: string): Buffer {
  const [, form = '', value = ''] = /^(\w+):(.*)$/.exec(name) ?? [];
  if (form === 'upn')
    return explicit(0, objectId(PRINCIPAL_NAME), explicit(0, text('utf8', value)));
  if (form === 'ip') return implicit(7, readAddress(value) ?? Buffer.of());
  return implicit({ email: 1, dns: 2 }[form] ?? 6, Buffer.from(value));
}

function extension(id: string, value: Uint8Array, isCritical = false): Buffer {
  return sequence(objectId(id), ...(isCritical ? [TRUE] : []), octetString(value));
}

/** Real serial numbers have up to 20 bytes, and neighbours differ in the last. */
function serialOf(serial: number): Buffer {
  return integer(Buffer.concat([Buffer.alloc(18, 0x9c), Buffer.of(serial)]));
}

function keyIdOf({ publicKey }: Holder): Buffer {
  return createHash('sha1').update(publicKey).digest();
}

function signedPem(label: string, issuer: Holder, parts: readonly Uint8Array[]): string {
  const content = sequence(...parts);
  const signature = bitString(sign('sha256', content, issuer.privateKey));
  const lines = sequence(content, ECDSA_SHA256, signature)
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}
