import { isKeyPair } from '../../../formats/key-pairs/index.ts';
import {
  authorityKeyIdIn,
  keyIdOf,
  type ReadCertificate,
  readCertificate,
} from '../../../formats/x509/index.ts';
import { equalBytes, hex, rethrowUnless, slicePacer } from '../../../lib/index.ts';
import type { Revocations } from '../../../vault/index.ts';
import { allIssuers, hasSigned } from './issuers.ts';
import { requireKey } from './keys.ts';
import { type ListIn, namesIn, readRecord } from './mount-records.ts';
import { kinds } from './records.ts';
import { revocationOf } from './revocations.ts';
import { pathOfSerial } from './serial-number.ts';

export const revocations: Revocations = {
  hasRevoked,
  kind: kinds.key,
  keyIdsIn,
  // The issuer of the last certificate is not in the chain, so only the id that it has written there can name it.
  keyIdsOf: (chain) =>
    chain
      .map((der) => readCertificate(der))
      .flatMap((one) => [hex(keyIdOf(one.publicKey)), authorityKeyIdIn(one.extensions) ?? '']),
};

/** Keys count instead of issuers, because an issuer may be deleted after its revocations, and can state any id. */
async function keyIdsIn(at: ListIn): Promise<readonly string[]> {
  const keyIds: string[] = [];
  const pacer = slicePacer();
  for (const id of await namesIn(at, 'key')) {
    const { record, key } = requireKey(at, id);
    // An earlier release imported keys without this check.
    if (record.secret === undefined || isKeyPair(Buffer.from(record.secret, 'base64')))
      keyIds.push(hex(keyIdOf(key.publicKey)));
    await pacer.pause();
  }
  return keyIds;
}

/** Whether the mount has revoked one of some certificates, or one of them is a revoked issuer of the mount. */
async function hasRevoked(at: ListIn, chain: readonly Uint8Array[]): Promise<boolean> {
  const certificates = chain.map((der) => readCertificate(der));
  const listed = certificates.filter(({ serial }) => revocationOf(at, serial) !== undefined);
  const issuers = await allIssuers(at).catch((error: unknown) => {
    // A mount that is damaged, or lacks its HSM, must not stop logins with the certificates of other CAs.
    if (listed.length > 0) throw error;
    rethrowUnless(error, ['seal.wrap-unavailable', 'barrier.tampered']);
    return [];
  });
  const revoked = issuers.flatMap(({ record, certificate }) =>
    record.revokedAtMs === undefined ? [] : [certificate],
  );
  // Another CA may use the same serial number, and the issuer may have been deleted since.
  for (const certificate of listed) {
    if (issuers.some((issuer) => hasSigned(issuer, { certificate }))) return true;
    const stored = readRecord(at, 'certificate', pathOfSerial(certificate.serial));
    if (stored !== undefined)
      revoked.push(readCertificate(Buffer.from(stored.certificate, 'base64')));
  }
  return certificates.some((one) => revoked.some((other) => isSame(one, other)));
}

/** Ignores the signature, because anybody can turn one of ECDSA into another valid one. */
function isSame(one: ReadCertificate, other: ReadCertificate): boolean {
  return (
    one.serial === other.serial &&
    equalBytes(one.issuer, other.issuer) &&
    equalBytes(one.publicKey, other.publicKey)
  );
}
