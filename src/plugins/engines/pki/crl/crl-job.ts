import {
  asDuty,
  decodeRecord,
  type MirrorRule,
  type ProcedureContext,
  type RecordKind,
} from '../../../../vault/index.ts';
import { allIssuers } from '../issuers.ts';
import type { WriteIn } from '../mount-records.ts';
import { someNames } from '../mount-records.ts';
import { kinds } from '../records.ts';
import { buildCrl } from './build-crl.ts';
import { crlConfig } from './crl-config.ts';
import { type CrlState, readCrlState, writeCrlState } from './crl-state.ts';
import { scheduleCrl } from './schedule-crl.ts';

/** The background job that builds a due revocation list. A revocation in the meantime makes it due again. */
export const makeDueCrl: NonNullable<RecordKind['ended']> = async (c, [crlId = '']) => {
  const nextMs = await buildCrl(c, crlId);
  await c.settle((storage) => {
    const at = { storage, mount: c.mount };
    if (nextMs === undefined) storage.delete(at.mount.area(kinds.crlDue), [crlId]);
    else scheduleCrl(at, crlId, nextMs, `${nextMs}`);
  });
};

/**
 * Replaces a revocation list that a snapshot has brought back, because clients ignore a list whose number is lower than
 * one that they have seen (RFC 5280 5.2.3). The number continues from the replaced state. Only if that is unknown, as in
 * a new cluster, it continues from the time in milliseconds, which no count of lists reaches.
 */
export const continueCrl: NonNullable<MirrorRule['continueCounter']> = (
  c,
  [crlId = ''],
  replaced,
) => {
  const state = readCrlState(c, crlId);
  const usedNumber = replaced === undefined ? c.nowMs : decodeRecord<CrlState>(replaced).lastNumber;
  if (usedNumber > state.lastNumber || replaced === undefined)
    continueCrlAfter(c, crlId, usedNumber);
};

/** Has a complete revocation list built, with a number above one that clients may have seen. */
export function continueCrlAfter(
  c: WriteIn & { readonly nowMs: number },
  crlId: string,
  usedNumber: number,
): void {
  const state = readCrlState(c, crlId);
  writeCrlState(c, crlId, {
    ...state,
    lastNumber: Math.max(state.lastNumber, usedNumber),
    // A list that is due for renewal is replaced, also by a leader of an earlier release.
    ...(state.complete && { complete: { ...state.complete, thisUpdateMs: 0, nextUpdateMs: 0 } }),
  });
  scheduleCrl(c, crlId, c.nowMs, `restore ${c.nowMs}`);
}

/** Builds the first revocation list of each issuer that can now sign one, so that clients never find none. */
export async function createMissingCrls(c: ProcedureContext): Promise<void> {
  const crlIds = await asDuty(c, c.mount).transact(async (storage) => {
    const at = { storage, mount: c.mount };
    const withKey = (await allIssuers(at)).filter(({ record }) => record.keyId !== undefined);
    return withKey.map(({ record }) => record.crlId).filter((id) => !readCrlState(at, id).complete);
  });
  for (const crlId of new Set(crlIds)) await refreshCrl(c, crlId);
}

/** The size of the longest revocation list that is rebuilt during a request, which takes a few milliseconds. */
const SHORT_BYTES = 16 * 1024;
/** The most pending revocations that a request adds to a revocation list itself. */
const FEW = 32;

/**
 * Rebuilds a short revocation list at once, so that a revocation is visible right after the request. The background job
 * does it instead if `autoRebuild` renews it, it is long, many revocations are pending, or the issuer does not answer.
 */
export async function refreshCrl(c: ProcedureContext, crlId: string): Promise<void> {
  const crl = asDuty(c, c.mount);
  try {
    const isShort = await crl.transact(async (storage) => {
      const at = { storage, mount: c.mount };
      const { complete, series } = readCrlState(at, crlId);
      const isScheduled = crlConfig.current(at).autoRebuild && complete !== undefined;
      if (isScheduled || series.bytes > SHORT_BYTES) return false;
      return (await someNames(at, 'crlNews', [crlId], FEW)).length < FEW;
    });
    if (isShort) await buildCrl(crl, crlId);
  } catch (error) {
    c.log.info({ error: String(error) }, 'The revocation list will be built later');
  }
}
