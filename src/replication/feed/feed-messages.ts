import { invalidRequest } from '../../lib/index.ts';
import type { internal } from '../../lib/wire/index.ts';
import {
  type Entry,
  entryKinds,
  type LogIndex,
  type Membership,
  type NodeId,
  type Term,
} from '../../raft/index.ts';
import type { FollowRequestMessage } from '../peer-channel.ts';

type FeedEntry = internal.internal.v1.FeedEntry.$Properties;
type FeedMembership = internal.internal.v1.FeedMembership.$Properties;

/** The limits of one message, in entries and in bytes. A broken connection loses the message in transit. */
const FEED_BATCH_ENTRIES = 512;
const FEED_BATCH_BYTES = 64 * 1024;

/** The age that a replica reports if it has no proof. */
export const STALENESS_UNKNOWN_MS = 2 ** 31;
/** A replica whose state is no older than this has no backlog. */
export const CAUGHT_UP_MS = 2000;

/** The age of a replica's state; infinite if it is unknown, or in a greeting, which has none. */
export function reportedAgeMs({ hello, stalenessMs }: FollowRequestMessage): number {
  const ageMs = stalenessMs ?? 0;
  return hello || ageMs >= STALENESS_UNKNOWN_MS ? Number.POSITIVE_INFINITY : ageMs;
}

export function encodeEntry(entry: Entry): FeedEntry {
  const { index, term, kind, data } = entry;
  return { index, term, kind: entryKinds.indexOf(kind) + 1, data };
}

export function decodeEntry(entry: FeedEntry): Entry {
  return {
    index: (entry.index ?? 0) as LogIndex,
    term: (entry.term ?? 0) as Term,
    kind: kindOf(entry.kind ?? 0),
    data: entry.data ?? new Uint8Array(),
  };
}

export function encodeMembership(membership: Membership): FeedMembership {
  return {
    voters: [...membership.voters],
    learners: [...membership.learners],
    removed: [...membership.removed],
  };
}

export function decodeMembership(membership: FeedMembership): Membership {
  return {
    voters: (membership.voters ?? []) as NodeId[],
    learners: (membership.learners ?? []) as NodeId[],
    removed: (membership.removed ?? []) as NodeId[],
  };
}

/** Splits entries into batches that fit one message each; a large entry gets its own batch. */
export function* feedBatches(entries: readonly Entry[]): Generator<readonly Entry[]> {
  let batch: Entry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    const full = batch.length >= FEED_BATCH_ENTRIES || bytes + entry.data.length > FEED_BATCH_BYTES;
    if (full && batch.length > 0) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += entry.data.length;
  }
  if (batch.length > 0) yield batch;
}

/** Decodes the kind of an entry. 0 means that it has none. */
function kindOf(number: number): Entry['kind'] {
  const kind = entryKinds[number - 1];
  if (kind !== undefined) return kind;
  throw invalidRequest(`Cannot read an entry of the feed: its kind is ${number}`);
}
