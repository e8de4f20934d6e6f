import { createPublicKey, type JsonWebKey } from 'node:crypto';
import { invalidRequest } from '../../../../lib/index.ts';
import { mpint, SshReader, string } from './wire-format.ts';

export interface SshKeyKind {
  /** The key's type in SSH, such as "ssh-ed25519". */
  readonly type: string;
  readonly algorithm: 'rsa' | 'ecdsa' | 'ed25519';
  /** The key's length; 0 for Ed25519, whose keys all have the same. */
  readonly bits: number;
}

/** A public key as `ssh-keygen` writes it. */
export interface SshPublicKey extends SshKeyKind {
  /** The key itself, which is in base64 in a line of `authorized_keys`. */
  readonly blob: Uint8Array;
}

const curves = [
  { name: 'nistp256', bits: 256, crv: 'P-256' },
  { name: 'nistp384', bits: 384, crv: 'P-384' },
  { name: 'nistp521', bits: 521, crv: 'P-521' },
] as const;
type Curve = (typeof curves)[number];

const BITS_MIN = 1024;
const BITS_MAX = 16_384;

/**
 * Parses an SSH public key.
 * @param line as in `authorized_keys`: type, key, comment; or the key alone.
 * @throws StrongroomError `request.invalid`
 */
export function readPublicKey(line: string): SshPublicKey {
  const words = line.trim().split(/\s+/);
  const blob = Buffer.from(words[1] ?? words[0] ?? '', 'base64');
  try {
    const key = keyIn(blob);
    if (key !== undefined) return { ...key, blob: new Uint8Array(blob) };
  } catch {
    // A key that is truncated, or not a point of its curve, is rejected below.
  }
  throw invalidRequest(
    'public_key is not an SSH key: send the line from a file such as id_ed25519.pub',
  );
}

/** Reads the type and length of an encoded SSH public key; undefined if it is unsupported or malformed. */
function keyIn(blob: Uint8Array): SshKeyKind | undefined {
  const reader = new SshReader(blob);
  const type = reader.text();
  const found = readers.get(type)?.(reader);
  // A key on a security token ends with the application that it is for.
  if (type.startsWith('sk-')) reader.string();
  return found === undefined || !reader.isAtEnd ? undefined : { ...found, type };
}

type Read = Omit<SshKeyKind, 'type'>;

const readers = new Map<string, (reader: SshReader) => Read | undefined>([
  ['ssh-rsa', readRsa],
  ['ssh-ed25519', readEd25519],
  ['sk-ssh-ed25519@openssh.com', readEd25519],
  ['sk-ecdsa-sha2-nistp256@openssh.com', (reader) => readEcdsa(reader, curves[0])],
  ...curves.map(
    (curve) =>
      [`ecdsa-sha2-${curve.name}`, (reader: SshReader) => readEcdsa(reader, curve)] as const,
  ),
]);

function readRsa(reader: SshReader): Read | undefined {
  const e = reader.string();
  const n = reader.string();
  const bits = BigInt(`0x0${Buffer.from(n).toString('hex')}`).toString(2).length;
  const isFit =
    bits >= BITS_MIN &&
    bits <= BITS_MAX &&
    isSound({ kty: 'RSA', e: base64url(e), n: base64url(n) });
  return isFit ? { algorithm: 'rsa', bits } : undefined;
}

function readEcdsa(reader: SshReader, { name, bits, crv }: Curve): Read | undefined {
  if (reader.text() !== name) return undefined;
  const point = reader.string();
  const length = Math.ceil(bits / 8);
  const x = base64url(point.subarray(1, 1 + length));
  const y = base64url(point.subarray(1 + length));
  const isWhole = point[0] === 4 && point.length === 1 + 2 * length;
  return isWhole && isSound({ kty: 'EC', crv, x, y }) ? { algorithm: 'ecdsa', bits } : undefined;
}

function readEd25519(reader: SshReader): Read | undefined {
  return reader.string().length === 32 ? { algorithm: 'ed25519', bits: 0 } : undefined;
}

/** Checks that OpenSSL accepts a public key. @throws its error, for example if a point is not on its curve. */
function isSound(key: JsonWebKey): boolean {
  return createPublicKey({ key, format: 'jwk' }).type === 'public';
}

export function base64url(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64url');
}

/** Converts a public key to the format of SSH. @param spki DER (SubjectPublicKeyInfo) */
export function publicKeyOf(spki: Uint8Array): SshPublicKey {
  const jwk = createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' }).export({
    format: 'jwk',
  });
  const { kty, crv, n, e, x, y } = jwk;
  const bytes = (text = '') => Buffer.from(text, 'base64url');
  const curve = curves.find((candidate) => candidate.crv === crv);
  const parts =
    kty === 'RSA'
      ? [string('ssh-rsa'), mpint(bytes(e)), mpint(bytes(n))]
      : curve === undefined
        ? [string('ssh-ed25519'), string(bytes(x))]
        : [
            string(`ecdsa-sha2-${curve.name}`),
            string(curve.name),
            string(Buffer.concat([Buffer.of(4), bytes(x), bytes(y)])),
          ];
  return readPublicKey(Buffer.concat(parts).toString('base64'));
}

/** The line for `authorized_keys` and `known_hosts`. */
export function lineOf({ type, blob }: Pick<SshPublicKey, 'type' | 'blob'>): string {
  return `${type} ${Buffer.from(blob).toString('base64')}\n`;
}
