import type { PrivateKey } from '../../../formats/key-pairs/index.ts';
import {
  allowsKeyUsage,
  authorityIn,
  isSignedBy,
  type KeyUsage,
  type ReadCertificate,
  readCertificate,
  readPublicKey,
  type SignatureChoice,
} from '../../../formats/x509/index.ts';
import { compareBytes, equalBytes, hex, RecentCache, sha256 } from '../../../lib/index.ts';
import { scheduleCrl } from './crl/schedule-crl.ts';
import { failure, type PkiError, refused } from './errors.ts';
import { keyFor, readKey } from './keys.ts';
import {
  type ListIn,
  namesIn,
  type ReadIn,
  readRecord,
  type WriteIn,
  writeRecord,
} from './mount-records.ts';
import { issuersConfig } from './pki-setting.ts';
import { type IssuerRecord, type IssuerUsage, issuerUsages } from './records.ts';
import { refIn, requireFreeName } from './references.ts';
import { revoke } from './revocations.ts';

/** A certificate authority of the mount. */
export interface Issuer {
  readonly id: string;
  readonly record: IssuerRecord;
  readonly certificate: ReadCertificate;
}

/** An issuer whose private key is in this mount. */
export interface SigningIssuer extends Issuer {
  readonly key: PrivateKey;
}

export function readIssuer(at: ReadIn, id: string): Issuer | undefined {
  const record = readRecord(at, 'issuer', [id]);
  if (record === undefined) return undefined;
  const certificate = certificateIn(record);
  const possible = possibleUsages(certificate);
  const usages = record.usages.filter((usage) => possible.includes(usage));
  return { id, record: { ...record, usages }, certificate };
}

/** The key usage that a CA's certificate needs for a purpose, or clients reject the signature (RFC 5280 4.2.1.3). */
export const neededKeyUsages: Readonly<Partial<Record<IssuerUsage, KeyUsage>>> = {
  'issuing-certificates': 'CertSign',
  'crl-signing': 'CRLSign',
};

/** The purposes that an issuer's certificate permits. */
export function possibleUsages({ extensions }: ReadCertificate): readonly IssuerUsage[] {
  return issuerUsages.filter((usage) => {
    const needed = neededKeyUsages[usage];
    try {
      return needed === undefined || allowsKeyUsage(extensions, needed);
    } catch (error) {
      if (error instanceof RangeError) return false;
      throw error;
    }
  });
}

/** Caches parsed certificates, because issuing reads the few at the top of a chain again and again. */
const certificates = new RecentCache<string, ReadCertificate>({ sizeMax: 128 });

function certificateIn({ certificate: text }: IssuerRecord): ReadCertificate {
  const known = certificates.get(text);
  if (known !== undefined) return known;
  const read = readCertificate(Buffer.from(text, 'base64'));
  certificates.set(text, read);
  return read;
}

/** Reads an issuer. @param ref its id or name, or "default". @throws StrongroomError `pki.issuer-not-found` */
export function requireIssuer(
  at: ReadIn,
  ref: string,
  code: PkiError = 'pki.issuer-not-found',
): Issuer {
  const found = findIssuer(at, ref);
  if (found === undefined)
    // The message has Vault's wording, because its clients recognize a missing issuer by it.
    throw failure(code, `unable to find PKI issuer for reference: ${ref || 'default'}`);
  return found;
}

export function findIssuer(at: ReadIn, ref: string): Issuer | undefined {
  const id = refIn(at, 'issuer', ref);
  return id === undefined ? undefined : readIssuer(at, id);
}

/**
 * Reads an issuer that has its private key here, and may be used for a purpose.
 * @throws StrongroomError `pki.issuer-not-found`, `request.invalid`
 */
export function requireSigning(at: ReadIn, ref: string, usage: IssuerUsage): SigningIssuer {
  const issuer = requireIssuer(at, ref);
  const { usages, keyId } = issuer.record;
  if (!usages.includes(usage))
    throw refused(`the issuer ${issuer.record.name || issuer.id} may not be used for ${usage}`);
  const key = keyId === undefined ? undefined : readKey(at, keyId)?.key;
  if (key === undefined)
    throw refused(`Issuer ${issuer.id} cannot sign: its private key is not in this mount`);
  return { ...issuer, key };
}

export async function allIssuers(at: ListIn): Promise<readonly Issuer[]> {
  const ids = await namesIn(at, 'issuer');
  return ids.flatMap((id) => readIssuer(at, id) ?? []);
}

export async function issuersWith(at: ListIn, publicKey: Uint8Array): Promise<readonly Issuer[]> {
  const all = await allIssuers(at);
  return all.filter(({ certificate }) => equalBytes(certificate.publicKey, publicKey));
}

/** An authority's certificate to store, with its new id. */
export interface NewIssuer {
  readonly id: string;
  readonly name: string;
  readonly certificate: ReadCertificate;
  readonly signature?: string;
}

/**
 * Stores an authority's certificate unless the mount has it. The first one with a key becomes the default.
 * @throws StrongroomError `request.invalid`
 */
export async function putIssuer(
  at: WriteIn & { readonly nowMs: number },
  { id, name, certificate, signature = '' }: NewIssuer,
): Promise<{ readonly id: string; readonly isNew: boolean }> {
  const known = (await allIssuers(at)).find((issuer) =>
    equalBytes(issuer.certificate.der, certificate.der),
  );
  if (known !== undefined) return { id: known.id, isNew: false };
  if (authorityIn(certificate.extensions) === undefined)
    throw refused('Cannot use the certificate as an issuer: it is not a CA certificate');
  requireFreeName(at, 'issuer', name, id);
  const key = await keyFor(at, certificate.publicKey);
  const record: IssuerRecord = {
    name,
    certificate: Buffer.from(certificate.der).toString('base64'),
    ...(key === undefined ? {} : { keyId: key.id }),
    crlId: crlIdOf(certificate),
    usages: possibleUsages(certificate),
    leafNotAfter: 'err',
    chain: [id],
    manualChain: [],
    crlSignature: signature,
  };
  writeRecord(at, 'issuer', [id], record);
  if (key !== undefined) fillDefault(at, id);
  await linkChains(at);
  await listRevokedIssuers(at);
  scheduleCrl(at, record.crlId, at.nowMs, id);
  return { id, isNew: true };
}

/**
 * Puts each revoked issuer on the list of the one that has signed it, which may have been imported later. A root is on no
 * list, because it could only be on its own, which nobody would trust any more.
 * @returns the ids of those lists.
 */
export async function listRevokedIssuers(
  at: WriteIn & { readonly nowMs: number },
): Promise<ReadonlySet<string>> {
  const issuers = await allIssuers(at);
  const crlIds = new Set<string>();
  for (const issuer of issuers) {
    const { revokedAtMs, crlId } = issuer.record;
    if (revokedAtMs === undefined) continue;
    const above = issuers.find((one) => one.record.crlId !== crlId && hasSigned(one, issuer));
    if (above === undefined) continue;
    const { serial, notAfterMs } = issuer.certificate;
    crlIds.add(revoke(at, { serial, crlId: above.record.crlId, notAfterMs, revokedAtMs }).crlId);
  }
  return crlIds;
}

function fillDefault(at: WriteIn, id: string): void {
  const config = issuersConfig.current(at);
  if (config.defaultId === '') issuersConfig.save(at, { ...config, defaultId: id });
}

/**
 * Makes the latest issuer the default, if the mount is set to that. Of those that were added together, only one may have
 * a key, because the order of a bundle doesn't say which is meant.
 * @returns warnings.
 */
export function followLatest(at: WriteIn, addedIds: readonly string[]): readonly string[] {
  const config = issuersConfig.current(at);
  const [id, ...more] = addedIds.filter((one) => readIssuer(at, one)?.record.keyId !== undefined);
  if (!config.followsLatest || id === undefined) return [];
  if (more.length > 0)
    return ['Several new issuers have a key: choose the default at config/issuers'];
  issuersConfig.save(at, { ...config, defaultId: id });
  return [];
}

/** Derives the id of an issuer's revocation list from its name and key, so that equal issuers share a list. */
export function crlIdOf({ subject, publicKey }: ReadCertificate): string {
  return hex(sha256(subject, publicKey)).slice(0, 32);
}

/** Links a new key to the issuers whose certificates match it. From now on they also sign revocation lists. */
export async function adoptKey(
  at: WriteIn & { readonly nowMs: number },
  keyId: string,
  publicKey: Uint8Array,
): Promise<void> {
  for (const { id, record } of await issuersWith(at, publicKey)) {
    if (record.keyId !== undefined) continue;
    writeRecord(at, 'issuer', [id], { ...record, keyId });
    fillDefault(at, id);
    scheduleCrl(at, record.crlId, at.nowMs, keyId);
  }
}

/**
 * Updates the chain of each issuer. This runs when an issuer is added or removed, so that issuing does not have to do
 * it.
 */
export async function linkChains(at: WriteIn): Promise<void> {
  const issuers = await allIssuers(at);
  const byId = new Map(issuers.map((issuer) => [issuer.id, issuer]));
  for (const issuer of issuers) {
    const { manualChain, chain } = issuer.record;
    const linked = manualChain.length > 0 ? manualChain : chainAbove(issuer, issuers);
    const known = linked.filter((id) => byId.has(id));
    if (known.join() !== chain.join())
      writeRecord(at, 'issuer', [issuer.id], { ...issuer.record, chain: known });
  }
}

/** Returns the ids of the issuers above one, nearest first, with all cross-signed certificates of each. */
function chainAbove(issuer: Issuer, issuers: readonly Issuer[]): readonly string[] {
  const chain = [issuer];
  for (const link of chain) {
    for (const above of issuers) {
      if (!chain.includes(above) && hasSigned(above, link)) chain.push(above);
    }
  }
  return chain.map(({ id }) => id);
}

/**
 * Whether an issuer has signed a certificate. SHA-1 is accepted, because older authorities were signed with it. An
 * unsupported signature counts as somebody else's.
 */
export function hasSigned(
  above: Pick<Issuer, 'certificate'>,
  below: Pick<Issuer, 'certificate'>,
): boolean {
  if (compareBytes(above.certificate.subject, below.certificate.issuer) !== 0) return false;
  try {
    const key = readPublicKey(above.certificate.publicKey);
    return isSignedBy(below.certificate.der, key, { isSha1Allowed: true });
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

/** Parses the name of the algorithm with which an issuer signs its revocation lists and OCSP responses. */
export function signatureNamed(name: string): SignatureChoice {
  return {
    bits: Number(/SHA(?:-)?(256|384|512)/i.exec(name)?.[1] ?? 0),
    isPss: /PSS$/i.test(name),
  };
}
