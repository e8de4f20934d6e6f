import {
  authorityKeyIdIn,
  keyIdOf,
  type ReadCertificate,
  readCertificate,
} from '../../../formats/x509/index.ts';
import { equalBytes, hex, rethrowUnless } from '../../../lib/index.ts';
import type { Revocations } from '../../../vault/index.ts';
import { allIssuers, hasSigned } from './issuers.ts';
import { type ListIn, readRecord } from './mount-records.ts';
import { kinds } from './records.ts';
import { revocationOf } from './revocations.ts';
import { pathOfSerial } from './serial-number.ts';

export const revocations: Revocations = {
  hasRevoked,
  kind: kinds.issuer,
  // The id is computed, because a certificate can state any.
  keyIdsIn: async (at) =>
    (await allIssuers(at))
      .filter(({ record }) => record.keyId !== undefined)
      .map(({ certificate }) => hex(keyIdOf(certificate.publicKey))),
  // The issuer of the last certificate is not in the chain, so only the id that it has written there can name it.
  keyIdsOf: (chain) =>
    chain
      .map((der) => readCertificate(der))
      .flatMap((one) => [hex(keyIdOf(one.publicKey)), authorityKeyIdIn(one.extensions) ?? '']),
};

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
