import {
  type KeyPairType,
  keyPairTypes,
  newKeyPair,
  softwareKey,
} from '../../../formats/key-pairs/index.ts';
import {
  type AltNames,
  certificatePem,
  extendedKeyUsages,
  extensions,
  keyIdOf,
  orderedName,
  pemBlocks,
  type ReadCertificate,
  readCertificate,
  signCertificate,
  signRootCertificate,
} from '../../../formats/x509/index.ts';
import { DAY_MS, hex, invalidRequest, type Random } from '../../../lib/index.ts';
import { type ReadsMount, type RequesterContext, requesterOf } from '../../../vault/index.ts';
import { cas, find, type GeneratedCa, requireConfig } from './records.ts';

export const TTL_MS_MAX = 100 * 365 * DAY_MS;
/** The clocks of appliances may be slow. */
const BACKDATED_MS = 3_600_000;
const SIGNATURE = { bits: 0, isPss: false } as const;

interface Signing {
  readonly nowMs: number;
  readonly random: Random;
}

export function defaultBits(type: string): number {
  return type === 'rsa' ? 2048 : 521;
}

/** @param bits 0: the type's default. @throws StrongroomError `request.invalid` */
export function keyTypeOf(type: string, bits: number): KeyPairType {
  const name = (type === 'ec' ? 'ecdsa-p' : `${type}-`) + String(bits || defaultBits(type));
  const found = keyPairTypes.find((known) => known === name);
  if (found !== undefined) return found;
  throw invalidRequest(
    'Invalid key type: use "ec" with 256, 384 or 521 bits, or "rsa" with 2048, 3072 or 4096',
  );
}

export async function generateCa(
  c: Signing & RequesterContext,
  type: KeyPairType,
  ttlMs: number,
): Promise<GeneratedCa> {
  const pkcs8 = await newKeyPair(type, requesterOf(c));
  // Each CA has its own name, because TLS libraries look issuers up by name.
  const name = orderedName(['commonName', `strongroom-kmip-${hex(c.random.bytes(6))}`]);
  const signer = { name, key: softwareKey(pkcs8), signature: SIGNATURE };
  const der = await signRootCertificate(validity(c, c.nowMs + ttlMs), signer);
  return { certificate: certificatePem(der), privateKey: Buffer.from(pkcs8).toString('base64') };
}

/** The CA that signs for a role or listener. @param name empty for the default CA. */
export function signingCa(c: ReadsMount, name: string): GeneratedCa {
  const ca = name === '' ? requireConfig(c).ca : find(cas, c, name);
  if (ca !== undefined && 'privateKey' in ca) return ca;
  throw invalidRequest('Invalid request: "ca" must name a CA that this mount has generated');
}

export function keyOfCa({ privateKey }: GeneratedCa) {
  return softwareKey(Buffer.from(privateKey, 'base64'));
}

/** Issues a certificate that expires with its CA at the latest. It is a server's if it has `serverNames`. */
export async function issueCertificate(
  c: Signing,
  ca: GeneratedCa,
  request: {
    readonly subject: Uint8Array;
    readonly publicKey: Uint8Array;
    readonly ttlMs: number;
    readonly serverNames?: AltNames;
  },
): Promise<ReadCertificate> {
  const { subject, publicKey, ttlMs, serverNames } = request;
  const [issuer] = certificatesIn(ca.certificate);
  if (issuer.notAfterMs <= c.nowMs)
    throw invalidRequest('Cannot issue a certificate: the CA has expired. Generate another one');
  const content = {
    ...validity(c, Math.min(c.nowMs + ttlMs, issuer.notAfterMs)),
    subject,
    publicKey,
    extensions: extensions.present([
      extensions.ofNoAuthority(),
      extensions.keyUsage(['DigitalSignature']),
      extensions.extendedKeyUsage([extendedKeyUsages[serverNames ? 'ServerAuth' : 'ClientAuth']]),
      extensions.subjectKeyId(keyIdOf(publicKey)),
      extensions.authorityKeyId(keyIdOf(issuer.publicKey)),
      serverNames && extensions.altNames(serverNames, true),
    ]),
  };
  const signer = { name: issuer.subject, key: keyOfCa(ca), signature: SIGNATURE };
  return readCertificate(await signCertificate(content, signer));
}

/** @throws StrongroomError `request.invalid` unless the text has at least one certificate in PEM. */
export function certificatesIn(pem: string): readonly [ReadCertificate, ...ReadCertificate[]] {
  try {
    const blocks = pemBlocks(pem).filter(({ label }) => label === 'CERTIFICATE');
    const [first, ...others] = blocks.map(({ der }) => readCertificate(der));
    if (first !== undefined) return [first, ...others];
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  throw invalidRequest('Cannot read the certificate: it is not X.509 in PEM');
}

/** A serial number in decimal, as Vault's KMIP API has it. */
export function serialOf({ serial }: ReadCertificate): string {
  return BigInt(`0x0${serial}`).toString();
}

function validity({ nowMs, random }: Signing, notAfterMs: number) {
  return { serial: `01${hex(random.bytes(18))}`, notBeforeMs: nowMs - BACKDATED_MS, notAfterMs };
}
