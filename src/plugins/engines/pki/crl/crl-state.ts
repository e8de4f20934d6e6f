import { MountRecords } from '../../../../vault/index.ts';
import { deleteRecord, type ReadIn, type WriteIn } from '../mount-records.ts';
import { kinds } from '../records.ts';

/**
 * A revocation list is too long to be one record, and to be written again for each revocation. Its entries are in parts
 * that only grow at their end. A signed list has a head, a range of these entries and a tail, so it stays readable
 * while the parts grow.
 */
export interface SignedList {
  readonly number: number;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  /** The bytes before and after the entries, in DER and base64. */
  readonly head: string;
  readonly tail: string;
  /** The series of parts that contains the list's entries, and their range of bytes in it. */
  readonly series: number;
  readonly from: number;
  readonly to: number;
}

/** The entries of a revocation list, stored as a sequence of parts. */
export interface Series {
  readonly number: number;
  readonly parts: number;
  readonly bytes: number;
}

export interface CrlState {
  readonly series: Series;
  /** A copy of the series without the entries that were tidied up. It replaces the series when it is complete. */
  readonly next?: Series & { readonly copiedParts: number };
  /** The CRL number of the latest list, complete or delta. */
  readonly lastNumber: number;
  readonly complete?: SignedList;
  /** The delta list, which has the revocations since the complete list. */
  readonly delta?: SignedList;
}

const states = new MountRecords<CrlState>(kinds.crl);

const noCrl: CrlState = { series: { number: 1, parts: 0, bytes: 0 }, lastNumber: 0 };

export const readCrlState = (at: ReadIn, crlId: string): CrlState =>
  states.read(at, crlId) ?? noCrl;

export const writeCrlState = (at: WriteIn, crlId: string, state: CrlState): void =>
  states.write(at, [crlId], state);

const PART_BYTES = 32 * 1024;

const pathOfPart = (crlId: string, series: number, part: number) => [
  crlId,
  String(series),
  String(part),
];

export function readPart(at: ReadIn, crlId: string, series: number, part: number): Uint8Array {
  const bytes = at.storage.get(at.mount.area(kinds.crlPart), pathOfPart(crlId, series, part));
  return bytes ?? new Uint8Array();
}

/** Appends encoded revocations to the stored entries of a revocation list. */
export function append(
  at: WriteIn,
  crlId: string,
  series: Series,
  entries: readonly Uint8Array[],
): Series {
  if (entries.length === 0) return series;
  const area = at.mount.area(kinds.crlPart);
  let { parts } = series;
  let part: Uint8Array[] = parts === 0 ? [] : [readPart(at, crlId, series.number, parts - 1)];
  let partBytes = part[0]?.length ?? 0;
  const write = () =>
    at.storage.put(area, pathOfPart(crlId, series.number, parts - 1), Buffer.concat(part));
  if (parts === 0) parts = 1;
  let added = 0;
  for (const entry of entries) {
    if (partBytes + entry.length > PART_BYTES) {
      write();
      parts++;
      [part, partBytes] = [[], 0];
    }
    part.push(entry);
    partBytes += entry.length;
    added += entry.length;
  }
  write();
  return { number: series.number, parts, bytes: series.bytes + added };
}

export function deleteSeries(at: WriteIn, crlId: string, series: number): void {
  at.storage.deleteBelow(at.mount.area(kinds.crlPart), [crlId, String(series)]);
}

/** The name of the pending change for entries that were tidied up. Others are named by their serial number. */
export const TIDIED = 'tidied';

export const deleteNewRevocation = (at: WriteIn, crlId: string, name: string): void =>
  deleteRecord(at, 'crlNews', [crlId, name]);
