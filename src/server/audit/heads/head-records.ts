import { DAY_MS } from '../../../lib/index.ts';
import type { SignedHead } from '../../../plugins/audit-sinks/index.ts';
import { type CommittedHead, headSchema } from '../../cluster/peers/peer-request.ts';
import { encodeJson } from '../../cluster/records/system-records.ts';

/**
 * A chain's heads are stored in three rings: the newest ones, the first of each hour for three days, and the first of
 * each day for a year. Their number is bounded, and a flood of new heads does not overwrite the evidence of yesterday.
 */
export const HEADS_PREFIX = 'audit/heads/';
const RECENT_COUNT = 64;
const HOURLY_COUNT = 72;
const DAILY_COUNT = 366;
const HOUR_MS = 3_600_000;
/** The most records that the heads of one sink take. */
export const HEADS_A_SINK_MAX = RECENT_COUNT + HOURLY_COUNT + DAILY_COUNT;

const padded = (node: number) => String(node).padStart(10, '0');

/** The public key of a node's first head. All its later heads must have the same one. */
export const headKeyRecord = (node: number) => `audit/head-keys/${padded(node)}`;
export const HEAD_KEYS_PREFIX = 'audit/head-keys/';

export const headsOfNode = (node: number) => `${HEADS_PREFIX}${padded(node)}/`;
export const headsOfSink = (node: number, sink: string) => `${headsOfNode(node)}${sink}/`;

/** The records of a new head: by count in the newest ring, and by the committing leader's clock in the others. */
export function recordNamesOf(
  head: CommittedHead,
  nowMs: number,
  count: number,
): { readonly recent: string; readonly hour: string; readonly day: string } {
  const of = headsOfSink(head.node, head.sink);
  return {
    recent: `${of}recent/${count % RECENT_COUNT}`,
    hour: `${of}hour/${Math.floor(nowMs / HOUR_MS) % HOURLY_COUNT}`,
    day: `${of}day/${Math.floor(nowMs / DAY_MS) % DAILY_COUNT}`,
  };
}

/** The records that the ring of newest heads must have, given the newest head. */
export function recentRecordNames(newest: CommittedHead, count: number): readonly string[] {
  const of = headsOfSink(newest.node, newest.sink);
  const taken = Math.min(count + 1, RECENT_COUNT);
  return Array.from({ length: taken }, (_, at) => `${of}recent/${at}`);
}

/** Whether two times are in the same hour or day. */
export function isOfSame(span: 'hour' | 'day', committedAtMs: number, nowMs: number): boolean {
  const lengthMs = span === 'hour' ? HOUR_MS : DAY_MS;
  return Math.floor(committedAtMs / lengthMs) === Math.floor(nowMs / lengthMs);
}

/** A head with the fields that the leader adds. The node's signature does not cover those. */
export interface StoredHead {
  readonly head: CommittedHead;
  readonly keptAtMs: number;
  /** Number of earlier heads in this chain. */
  readonly count: number;
}

export function encodeStoredHead(stored: StoredHead): Uint8Array {
  return encodeJson(stored);
}

/** @returns undefined if the record is not a valid head. */
export function parseStoredHead(value: Uint8Array): StoredHead | undefined {
  try {
    const { head, keptAtMs, count } = JSON.parse(new TextDecoder().decode(value)) as StoredHead;
    return { head: headSchema.parse(head), keptAtMs: Number(keptAtMs), count: Number(count) };
  } catch {
    return undefined;
  }
}

/** Converts a head to the form that the audit log's own verification takes. */
export function signedHead(head: CommittedHead, clusterId: string): SignedHead {
  return {
    clusterId,
    node: head.node,
    sink: head.sink,
    sequence: head.sequence,
    hash: head.head,
    committedAtMs: head.committedAtMs,
    signature: new Uint8Array(Buffer.from(head.signature, 'base64')),
    publicKey: new Uint8Array(Buffer.from(head.publicKey, 'base64')),
  };
}
