import { crlConfig } from './crl/crl-config.ts';
import { scheduleCrl } from './crl/schedule-crl.ts';
import { type ReadIn, readRecord, type WriteIn, writeRecord } from './mount-records.ts';
import type { RevocationRecord } from './records.ts';
import { pathOfSerial } from './serial-number.ts';

/**
 * When and why a certificate was revoked, as of the last commit; undefined if it was not.
 * @param serial in hex, as `serialIn` returns it.
 */
export function revocationOf(at: ReadIn, serial: string): RevocationRecord | undefined {
  return readRecord(at, 'revocation', pathOfSerial(serial));
}

/**
 * Revokes a certificate, and schedules the next revocation list. The cost does not depend on the number of revocations,
 * because only this one is read.
 */
export function revoke(
  at: WriteIn & { readonly nowMs: number },
  revoked: Pick<RevocationRecord, 'crlId' | 'notAfterMs' | 'reason'> & {
    readonly serial: string;
    readonly revokedAtMs?: number;
  },
): RevocationRecord {
  const { serial, crlId, notAfterMs, revokedAtMs = at.nowMs } = revoked;
  // Revocation lists omit the reason "unspecified" (RFC 5280 5.3.1).
  const reason = revoked.reason ? { reason: revoked.reason } : {};
  const before = revocationOf(at, serial);
  if (before !== undefined) return before;
  const record: RevocationRecord = { revokedAtMs, crlId, notAfterMs, ...reason };
  writeRecord(at, 'revocation', pathOfSerial(serial), record);
  writeRecord(at, 'crlNews', [crlId, serial], { revokedAtMs, ...reason });
  // A revocation only triggers a new list without `autoRebuild`. With it, lists are built on a schedule.
  if (!crlConfig.current(at).autoRebuild) scheduleCrl(at, crlId, at.nowMs, serial);
  return record;
}
