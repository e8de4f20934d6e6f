import { webcrypto } from 'node:crypto';
import { generateKeys, privateKeyToPem, signing, toPem, x509 } from './x509.ts';

const HOUR_MS = 3_600_000;

export interface Issued {
  /** PEM. */
  readonly certificate: string;
  readonly privateKey: string;
  readonly keys: webcrypto.CryptoKeyPair;
  readonly x509: x509.X509Certificate;
}

export interface CertificateOptions {
  /** Such as "CN=web". */
  readonly name: string | x509.Name;
  /** The signer; by default, it is self-signed. */
  readonly by?: Issued;
  readonly isCa?: boolean;
  readonly pathLength?: number;
  readonly serial?: string;
  readonly dns?: readonly string[];
  readonly emails?: readonly string[];
  readonly uris?: readonly string[];
  readonly ips?: readonly string[];
  /** Object identifiers; by default, that for clients. */
  readonly usages?: readonly string[];
  readonly fromMs?: number;
  readonly untilMs?: number;
  readonly extensions?: readonly x509.Extension[];
  /** Hash of the signature; by default SHA-256. */
  readonly hash?: string;
  /** Signs a certificate for another key, like a forger who copies one. */
  readonly keys?: webcrypto.CryptoKeyPair;
}

const CLIENTS = '1.3.6.1.5.5.7.3.2';
let serials = 0;

/**
 * A certificate like those of a company's authority.
 * @param nowMs the time of the vault that checks it.
 */
export async function issue(options: CertificateOptions, nowMs: number): Promise<Issued> {
  const keys = options.keys ?? (await generateKeys());
  const {
    dns = [],
    emails = [],
    uris = [],
    ips = [],
    usages = [CLIENTS],
    by,
    isCa = false,
  } = options;
  const names = [
    ...dns.map((value) => ({ type: 'dns', value }) as const),
    ...emails.map((value) => ({ type: 'email', value }) as const),
    ...uris.map((value) => ({ type: 'url', value }) as const),
    ...ips.map((value) => ({ type: 'ip', value }) as const),
  ];
  const extensions: x509.Extension[] = [
    new x509.BasicConstraintsExtension(isCa, options.pathLength, true),
    await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
    ...(isCa || usages.length === 0 ? [] : [new x509.ExtendedKeyUsageExtension([...usages])]),
    ...(options.extensions ?? []),
  ];
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: options.serial ?? (++serials).toString(16).padStart(8, '0'),
    subject: options.name,
    issuer: by?.x509.subject ?? options.name,
    notBefore: new Date(options.fromMs ?? nowMs - HOUR_MS),
    notAfter: new Date(options.untilMs ?? nowMs + 24 * HOUR_MS),
    signingAlgorithm: { ...signing, hash: options.hash ?? signing.hash },
    publicKey: keys.publicKey,
    signingKey: (by?.keys ?? keys).privateKey,
    extensions,
  });
  return {
    certificate: toPem(certificate),
    privateKey: await privateKeyToPem(keys.privateKey),
    keys,
    x509: certificate,
  };
}

/** An authority's revocation list, as PEM. */
export async function revoke(
  by: Issued,
  revoked: readonly Issued[],
  nowMs: number,
  nextUpdateMs = nowMs + HOUR_MS,
): Promise<string> {
  const list = await x509.X509CrlGenerator.create({
    issuer: by.x509.subject,
    thisUpdate: new Date(nowMs - HOUR_MS),
    nextUpdate: new Date(nextUpdateMs),
    entries: revoked.map((one) => ({
      serialNumber: one.x509.serialNumber,
      revocationDate: new Date(nowMs - HOUR_MS),
    })),
    signingAlgorithm: signing,
    signingKey: by.keys.privateKey,
  });
  return list.toString('pem');
}
