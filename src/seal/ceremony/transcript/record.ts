import { type CanonicalJson, canonical, sha256Hex } from './canonical.ts';
import type { ConsentEvidence, Evidence, SealState } from './evidence.ts';

/** The public data of a participant. */
export interface Person {
  readonly name: string;
  readonly role: string;
  /** Ed25519 public key for the person's signatures, 64 hex digits. */
  readonly key: string;
  /** X25519 public key to which the person's share is sealed, 64 hex digits. */
  readonly box: string;
}

export interface Signature {
  readonly key: string;
  readonly signature: string;
  /** Signed on the person's own machine. The signature includes this, too. */
  readonly elsewhere?: true;
}

/**
 * The statement of a signature:
 * - `seated`: I am present, in this role, for this script.
 * - `approved`: the results so far are correct, so make the change.
 * - `resumed`: I am present again, and this is where we stopped.
 * - `holds`: I have opened my share, and it is intact. This is over the digest of its box.
 * - `closed`: this is what happened.
 */
export type Purpose = 'seated' | 'approved' | 'resumed' | 'holds' | 'closed';

/** The content of a record. Everything in it is public. Older transcripts lack the optional fields. */
export type Entry =
  | {
      readonly kind: 'opened';
      /** The script's whole text, so that the transcript can be checked without other files. */
      readonly script: string;
      readonly program: string;
      /** The duties that custodians accept by signing in. */
      readonly duties?: readonly string[];
      /** The answers came from a file and not from people. */
      readonly unattended: boolean;
      /** The rehearsal of the same script. Null only with an exception. */
      readonly rehearsed: { readonly ceremony: string; readonly head: string } | null;
    }
  | { readonly kind: 'seated'; readonly people: readonly Person[] }
  | {
      readonly kind: 'signed';
      readonly purpose: Exclude<Purpose, 'holds'>;
      /** The digest of the record before. */
      readonly over: string;
      readonly signatures: readonly Signature[];
    }
  /** Written before a step that changes something, so that an interrupted change is known. */
  | { readonly kind: 'begun'; readonly step: string; readonly seal?: SealState }
  | {
      readonly kind: 'done';
      readonly step: string;
      readonly action: string;
      /** The names of the people who confirmed the result. Empty without people. */
      readonly confirmed: readonly string[];
      readonly evidence: CanonicalJson;
      /** The seal after a step that changes slots or the root key. `begun` has the one before. */
      readonly seal?: SealState;
      readonly consents?: readonly ConsentEvidence[];
    }
  | {
      readonly kind: 'exception';
      /** The step that the exception concerns; empty if it is the whole ceremony. */
      readonly step: string;
      readonly what: string;
      readonly reason: string;
    }
  | { readonly kind: 'resumed'; readonly program?: string }
  | { readonly kind: 'closed' };

export type EntryKind = Entry['kind'];
export type EntryOf<Kind extends EntryKind> = Extract<Entry, { readonly kind: Kind }>;

/** One line of a transcript. */
export type CeremonyRecord = Entry & {
  readonly v: 1;
  /** Random id of this ceremony, 32 hex digits. */
  readonly ceremony: string;
  readonly rehearsal: boolean;
  /** The record's number, counted from 0. */
  readonly seq: number;
  /** The digest of the previous record. Empty in the first one. */
  readonly prev: string;
  /** The time of the record: ISO 8601, UTC. */
  readonly at: string;
};

export function digestOf(record: CeremonyRecord): string {
  return sha256Hex(lineOf(record));
}

/** The line in the file, without the line break. */
export function lineOf(record: CeremonyRecord): string {
  return canonical(record as unknown as CanonicalJson);
}

/** The digest that the cluster stores. It covers everything up to the record `closed`. */
export function headOf(records: readonly CeremonyRecord[]): string | undefined {
  const closed = records.findLast((record) => record.kind === 'closed');
  return closed === undefined ? undefined : digestOf(closed);
}

export type RecordOf<Kind extends CeremonyRecord['kind']> = CeremonyRecord & EntryOf<Kind>;

export const recordsOf = <Kind extends CeremonyRecord['kind']>(
  records: readonly CeremonyRecord[],
  kind: Kind,
): readonly RecordOf<Kind>[] =>
  records.filter((record): record is RecordOf<Kind> => record.kind === kind);

/** The evidence of all finished steps with this action. Its shape is unchecked if the records came from a file. */
export function evidenceFrom<Name extends keyof Evidence>(
  records: readonly CeremonyRecord[],
  action: Name,
): readonly Evidence[Name][] {
  return recordsOf(records, 'done')
    .filter((record) => record.action === action)
    .map(({ evidence }) => evidence as Evidence[Name]);
}

/** The name of the exception with which the participants give a ceremony up. */
export const ABANDONED = 'abandoned';

export const isAbandoned = (records: readonly CeremonyRecord[]): boolean =>
  recordsOf(records, 'exception').some(({ what }) => what === ABANDONED);

export function peopleOf(records: readonly CeremonyRecord[]): readonly Person[] {
  return recordsOf(records, 'seated').flatMap((record) => record.people);
}
