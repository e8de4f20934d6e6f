import { hash } from 'node:crypto';

/** The longest line that is written or read. */
export const LINE_BYTES_MAX = 1024 * 1024;
/** The previous hash in the first record of a chain. */
export const NO_HASH = '0'.repeat(64);

/** The last known record of a chain. Sequence 0 means that the chain is empty. */
export interface ChainHead {
  readonly sequence: number;
  /** The record's SHA-256 hash, as 64 hex digits. */
  readonly hash: string;
}

export const EMPTY_CHAIN: ChainHead = { sequence: 0, hash: NO_HASH };

export interface ChainedLine extends ChainHead {
  readonly previous: string;
  /** Whether the hash matches the bytes before it. */
  readonly isIntact: boolean;
  /** Some fields were removed before sending, so only the record's position in the chain can be checked. */
  readonly isShortened: boolean;
}

const TAIL_BYTES = ',"hash":""}'.length + 64;
/** The maximum size of the chain fields; the types of records are short words. */
export const CHAIN_BYTES_MAX = 256;
const HEAD = /^\{"sequence":([1-9][0-9]{0,15}),"previous":"([0-9a-f]{64})",/;
const TAIL = /^,"hash":"([0-9a-f]{64})"\}$/;

/**
 * A record as a line of JSON with its position in the chain, which surrounds the record's own fields:
 * `{"sequence":7,"previous":"...","type":"request",...,"hash":"..."}`.
 *
 * Those fields are the text of a JSON object without its braces, none of them named `sequence`, `previous`, `type` or
 * `hash`. The hash is SHA-256 of the exact bytes before `,"hash"`. It covers bytes and not parsed JSON, so no two
 * readers can disagree on a canonical form.
 */
export function chainStart(before: ChainHead, type: string): string {
  return `{"sequence":${before.sequence + 1},"previous":"${before.hash}","type":"${type}",`;
}

/** Returns the end of a chained line. @param hash the hash of all earlier bytes of the line. */
export function chainEnd(hash: string): string {
  return `,"hash":"${hash}"}`;
}

const SHORTENED = '"shortened":';

/** The field that lists the missing fields of a shortened record. It precedes the record's type. */
export function shortenedMark(missing: readonly string[]): string {
  return `${SHORTENED}${JSON.stringify(missing)},`;
}

/** Reads the position of a line in its chain; `undefined` if it is not a chained record. */
export function readChainedLine(line: Uint8Array): ChainedLine | undefined {
  const bytes = Buffer.from(line.buffer, line.byteOffset, line.byteLength);
  const at = bytes.length - TAIL_BYTES;
  const tail = TAIL.exec(bytes.toString('latin1', Math.max(at, 0)));
  const head = HEAD.exec(bytes.toString('latin1', 0, 120));
  const [claimed, sequence, previous] = [tail?.[1], head?.[1], head?.[2]];
  if (claimed === undefined || sequence === undefined || previous === undefined) return undefined;
  const isIntact = sha256(bytes.subarray(0, at)) === claimed;
  const isShortened = bytes.toString('latin1', head?.[0].length, 120 + 80).startsWith(SHORTENED);
  return { sequence: Number(sequence), previous, hash: claimed, isIntact, isShortened };
}

const SEQUENCE_AT = '{"sequence":'.length;

/** The sequence number of a line whose hash matches. Searches call it for every line, so it parses nothing else. */
export function intactSequence(lines: Buffer, from: number, until: number): number | undefined {
  const at = until - TAIL_BYTES;
  if (at <= from) return undefined;
  const hashed = new Uint8Array(lines.buffer, lines.byteOffset + from, at - from);
  if (lines.toString('latin1', at, until) !== chainEnd(sha256(hashed))) return undefined;
  return Number.parseInt(lines.toString('latin1', from + SEQUENCE_AT, from + SEQUENCE_AT + 16), 10);
}

/** The sequence number at the beginning of a line; undefined if it is not a chained record. */
export function chainStartOf(beginning: Buffer): number | undefined {
  const [, sequence] = HEAD.exec(beginning.toString('latin1', 0, CHAIN_BYTES_MAX)) ?? [];
  return sequence === undefined ? undefined : Number(sequence);
}

/** The event by which a sink records that it has removed an incomplete end of its file. */
export const TORN_END_EVENT = 'torn-end-removed';
/** The event by which a sink records that the node deletes its oldest records. */
export const DELETION_EVENT = 'records-deleted';
/** It begins at the start of the line, so no text in a request can imitate it. */
const DELETION = new RegExp(
  `^\\{"sequence":\\d+,"previous":"\\w+","type":"sink","time":"[^"]*","event":"${DELETION_EVENT}","until":(\\d+),`,
);

/** The last record that the node has deleted according to this line; 0 if it is about something else. */
export function deletedUntil(line: Uint8Array): number {
  const beginning = Buffer.from(line.subarray(0, CHAIN_BYTES_MAX)).toString('latin1');
  return Number(DELETION.exec(beginning)?.[1] ?? 0);
}

export function sha256(bytes: string | Uint8Array): string {
  return hash('sha256', bytes, 'hex');
}
