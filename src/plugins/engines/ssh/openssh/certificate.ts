import type { HashName, PrivateKey } from '../../../../formats/key-pairs/index.ts';
import { concatBytes, derInside } from '../../../../lib/index.ts';
import { lineOf, publicKeyOf, type SshPublicKey } from './public-key.ts';
import { mpint, string, uint32, uint64 } from './wire-format.ts';

/** Content of a certificate (PROTOCOL.certkeys of OpenSSH). */
export interface CertificateContent {
  readonly key: SshPublicKey;
  readonly kind: 'user' | 'host';
  /** 32 random bytes, so that nobody can choose what is signed. */
  readonly nonce: Uint8Array;
  /** The certificate's serial number, as 8 bytes. */
  readonly serial: Uint8Array;
  readonly keyId: string;
  /** The users or hosts that the certificate is valid for; may be empty. */
  readonly principals: readonly string[];
  readonly validAfterMs: number;
  readonly validBeforeMs: number;
  readonly criticalOptions: Readonly<Record<string, string>>;
  readonly extensions: Readonly<Record<string, string>>;
}

/** Signature algorithms for RSA keys. */
export type RsaAlgorithm = 'ssh-rsa' | 'rsa-sha2-256' | 'rsa-sha2-512';

const rsaHashes: Readonly<Record<RsaAlgorithm, HashName>> = {
  'ssh-rsa': 'sha1',
  'rsa-sha2-256': 'sha256',
  'rsa-sha2-512': 'sha512',
};
const ecdsaHashes: Readonly<Record<number, HashName>> = {
  256: 'sha256',
  384: 'sha384',
  521: 'sha512',
};

/** Signs an SSH certificate, and returns it as the line of a file such as `id_ed25519-cert.pub`. */
export async function signedCertificate(
  content: CertificateContent,
  authority: PrivateKey,
  algorithm: RsaAlgorithm,
): Promise<string> {
  const { key, kind, nonce, serial, keyId, principals } = content;
  const signer = publicKeyOf(authority.publicKey);
  const type = `${key.type.replace(/@openssh\.com$/, '')}-cert-v01@openssh.com`;
  const body = concatBytes(
    string(type),
    string(nonce),
    key.blob.subarray(string(key.type).length),
    serial,
    uint32(kind === 'user' ? 1 : 2),
    string(keyId),
    string(concatBytes(...principals.map(string))),
    uint64(Math.floor(content.validAfterMs / 1000)),
    uint64(Math.floor(content.validBeforeMs / 1000)),
    string(options(content.criticalOptions)),
    string(options(content.extensions)),
    string(''),
    string(signer.blob),
  );
  const signature = await signed(body, authority, signer, algorithm);
  return lineOf({ type, blob: concatBytes(body, string(signature)) });
}

/** Encodes the options of a certificate, sorted by name as `sshd` demands. */
function options(values: Readonly<Record<string, string>>): Uint8Array {
  const names = Object.keys(values).sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  return concatBytes(
    ...names.flatMap((name) => {
      const value = values[name] ?? '';
      // OpenSSH cannot parse a certificate in which one of these two has no value.
      const isFlag = value === '' && !['force-command', 'source-address'].includes(name);
      return [string(name), string(isFlag ? '' : string(value))];
    }),
  );
}

async function signed(
  body: Uint8Array,
  authority: PrivateKey,
  { type, algorithm: kind, bits }: SshPublicKey,
  algorithm: RsaAlgorithm,
): Promise<Uint8Array> {
  if (kind === 'ed25519') return concatBytes(string(type), string(await authority.sign(body, {})));
  if (kind === 'rsa') {
    const signature = await authority.sign(body, { hash: rsaHashes[algorithm] });
    return concatBytes(string(algorithm), string(signature));
  }
  const signature = await authority.sign(body, { hash: ecdsaHashes[bits] ?? 'sha256' });
  const numbers = derInside(signature).map(({ content }) => mpint(content));
  return concatBytes(string(type), string(concatBytes(...numbers)));
}
