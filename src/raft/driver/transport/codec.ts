import {
  ByteReader,
  ByteWriter,
  CodecError,
  StrongroomError,
  unreachable,
} from '../../../lib/index.ts';
import {
  type CommitPoint,
  type Entry,
  entryKinds,
  type LogIndex,
  type Membership,
  type Message,
  type MessageKind,
  type NodeId,
  type SnapshotMeta,
  type Term,
} from '../../core/index.ts';

/**
 * The encoding of messages: one byte for the kind, then numbers as base-128 varints (least significant first), and
 * bytes preceded by their length. A frame contains several messages in a row. A peer with another version is rejected
 * at the greeting, so no optional fields are needed.
 */
const KINDS: readonly MessageKind[] = [
  'append',
  'append-response',
  'heartbeat',
  'heartbeat-response',
  'pre-vote',
  'pre-vote-response',
  'vote',
  'vote-response',
  'snapshot',
  'timeout-now',
  'transfer-leader',
  'read-index',
  'read-index-response',
  'removed',
];
const KIND_NUMBER = new Map(KINDS.map((kind, number) => [kind, number]));

/** Flags of a heartbeat response; a version without promises writes and accepts only the first. */
const RECOVERING = 1;
const PROMISES = 2;

const NUMBER_BYTES_MAX = 8;
/** The maximum size of all fields of a message except its entries and node lists. */
const FIXED_BYTES_MAX = 1 + 8 * NUMBER_BYTES_MAX;
const ENTRY_FIXED_BYTES_MAX = 1 + 2 * NUMBER_BYTES_MAX + 5;
/** The most entries in one message and nodes in one list: no correct peer sends more. */
const COUNT_MAX = 1 << 20;

/** An upper bound for the encoded size of `message`, in bytes. */
export function messageBytesMax(message: Message): number {
  if (message.kind === 'append') {
    let bytes = FIXED_BYTES_MAX;
    for (const entry of message.entries) bytes += ENTRY_FIXED_BYTES_MAX + entry.data.length;
    return bytes;
  }
  if (message.kind === 'snapshot') {
    const { voters, learners, removed } = message.meta.membership;
    const ids = voters.length + learners.length + removed.length + 3;
    return FIXED_BYTES_MAX + ids * NUMBER_BYTES_MAX;
  }
  return FIXED_BYTES_MAX;
}

export function encodeMessages(messages: readonly Message[]): Uint8Array {
  const out = new ByteWriter(bytesMaxOf(messages));
  for (const message of messages) writeMessage(message, out);
  return out.finish();
}

/** The tags of `ExchangeRequest`'s fields in `raft.proto`, each with its Protocol Buffers wire type. */
const GROUP_ID = (2 << 3) + 0;
const MESSAGES = (3 << 3) + 2;
const HEAD_BYTES_MAX = 2 * (1 + NUMBER_BYTES_MAX);
const HEAD_PLACEHOLDER = new Uint8Array(HEAD_BYTES_MAX);

/**
 * Encodes an `ExchangeRequest` with these messages. Messages are large, so they are written directly to their final
 * position, and the header before them is written afterwards, when their length is known.
 */
export function encodeExchange(groupId: number, messages: readonly Message[]): Uint8Array {
  const out = new ByteWriter(HEAD_BYTES_MAX + bytesMaxOf(messages)).raw(HEAD_PLACEHOLDER);
  for (const message of messages) writeMessage(message, out);
  const head = new ByteWriter(HEAD_BYTES_MAX)
    .u8(GROUP_ID)
    .varint(groupId)
    .u8(MESSAGES)
    .varint(out.length - HEAD_BYTES_MAX)
    .finish();
  const request = out.finish().subarray(HEAD_BYTES_MAX - head.length);
  request.set(head);
  return request;
}

function bytesMaxOf(messages: readonly Message[]): number {
  let bytesMax = 0;
  for (const message of messages) bytesMax += messageBytesMax(message);
  return bytesMax;
}

/**
 * The data of the entries are views into `bytes`, because a frame with entries contains little else. If `bytes` is a
 * small part of a larger buffer, they are views into one copy, so that they do not keep the whole buffer alive.
 *
 * @throws StrongroomError `request.invalid` for anything that `encodeMessages` does not create.
 */
export function decodeMessages(bytes: Uint8Array): readonly Message[] {
  const isSmallPart = bytes.buffer.byteLength > 2 * bytes.length;
  const from = new ByteReader(isSmallPart ? new Uint8Array(bytes) : bytes);
  const messages: Message[] = [];
  try {
    while (from.left > 0) messages.push(readMessage(from));
  } catch (error) {
    throw error instanceof CodecError ? malformed(error.message) : error;
  }
  return messages;
}

function writeMessage(message: Message, out: ByteWriter): void {
  out.u8(KIND_NUMBER.get(message.kind) ?? 0);
  out.varint(message.from);
  out.varint(message.to);
  out.varint(message.term);
  switch (message.kind) {
    case 'append':
      out.varint(message.prevIndex);
      out.varint(message.prevTerm);
      out.varint(message.commit);
      out.varint(message.entries.length);
      for (const entry of message.entries) {
        out.u8(entryKinds.indexOf(entry.kind));
        out.varint(entry.term);
        out.varint(entry.index);
        out.bytes(entry.data);
      }
      return;
    case 'append-response':
      out.varint(message.index);
      out.u8(message.reject ? 1 : 0);
      out.varint(message.hintIndex);
      out.varint(message.hintTerm);
      return;
    case 'heartbeat':
      out.varint(message.commit);
      out.varint(message.context);
      return;
    case 'heartbeat-response':
      out.varint(message.context);
      out.u8(
        (message.recovering === true ? RECOVERING : 0) +
          (message.promiseMs === undefined ? 0 : PROMISES),
      );
      if (message.promiseMs !== undefined) out.varint(message.promiseMs);
      return;
    case 'read-index':
      out.varint(message.context);
      return;
    case 'pre-vote':
    case 'vote':
      out.varint(message.lastIndex);
      out.varint(message.lastTerm);
      out.u8(message.transfer ? 1 : 0);
      writeCommitPoint(message, out);
      return;
    case 'pre-vote-response':
    case 'vote-response':
      out.u8(message.reject ? 1 : 0);
      writeCommitPoint(message, out);
      return;
    case 'snapshot':
      writeMeta(message.meta, out);
      return;
    case 'transfer-leader':
      out.varint(message.target);
      return;
    case 'read-index-response':
      out.varint(message.context);
      out.varint(message.index);
      return;
    case 'timeout-now':
    case 'removed':
      return;
    default:
      unreachable(message);
  }
}

function readMessage(from: ByteReader): Message {
  const kind = KINDS[from.u8()];
  if (kind === undefined) throw malformed('it holds a message of an unknown kind');
  const addressed = {
    from: from.varint() as NodeId,
    to: from.varint() as NodeId,
    term: from.varint() as Term,
  };
  switch (kind) {
    case 'append':
      return {
        kind,
        ...addressed,
        prevIndex: from.varint() as LogIndex,
        prevTerm: from.varint() as Term,
        commit: from.varint() as LogIndex,
        entries: readEntries(from),
      };
    case 'append-response':
      return {
        kind,
        ...addressed,
        index: from.varint() as LogIndex,
        reject: readFlag(from),
        hintIndex: from.varint() as LogIndex,
        hintTerm: from.varint() as Term,
      };
    case 'heartbeat':
      return {
        kind,
        ...addressed,
        commit: from.varint() as LogIndex,
        context: from.varint(),
      };
    case 'heartbeat-response': {
      const context = from.varint();
      const marks = from.u8();
      if (marks > RECOVERING + PROMISES) throw malformed('it holds a response with unknown flags');
      return {
        kind,
        ...addressed,
        context,
        ...(marks % 2 === RECOVERING ? { recovering: true } : {}),
        ...(marks >= PROMISES ? { promiseMs: from.varint() } : {}),
      };
    }
    case 'read-index':
      return { kind, ...addressed, context: from.varint() };
    case 'pre-vote':
    case 'vote':
      return {
        kind,
        ...addressed,
        lastIndex: from.varint() as LogIndex,
        lastTerm: from.varint() as Term,
        transfer: readFlag(from),
        ...readCommitPoint(from),
      };
    case 'pre-vote-response':
    case 'vote-response':
      return { kind, ...addressed, reject: readFlag(from), ...readCommitPoint(from) };
    case 'snapshot':
      return { kind, ...addressed, meta: readMeta(from) };
    case 'transfer-leader':
      return { kind, ...addressed, target: from.varint() as NodeId };
    case 'read-index-response':
      return { kind, ...addressed, context: from.varint(), index: from.varint() as LogIndex };
    case 'timeout-now':
    case 'removed':
      return { kind, ...addressed };
    default:
      return unreachable(kind);
  }
}

function writeCommitPoint({ commit, commitTerm }: CommitPoint, out: ByteWriter): void {
  out.varint(commit);
  out.varint(commitTerm);
}

function readCommitPoint(from: ByteReader): CommitPoint {
  return { commit: from.varint() as LogIndex, commitTerm: from.varint() as Term };
}

function readEntries(from: ByteReader): readonly Entry[] {
  const count = from.count(COUNT_MAX, 'in a list');
  const entries: Entry[] = [];
  for (let at = 0; at < count; at++) {
    const kind = entryKinds[from.u8()];
    if (kind === undefined) throw malformed('it holds an entry of an unknown kind');
    const term = from.varint() as Term;
    const index = from.varint() as LogIndex;
    entries.push({ term, index, kind, data: from.bytes(from.left, 'an entry') });
  }
  return entries;
}

function writeMeta(meta: SnapshotMeta, out: ByteWriter): void {
  out.varint(meta.index);
  out.varint(meta.term);
  const { voters, learners, removed } = meta.membership;
  for (const ids of [voters, learners, removed]) {
    out.varint(ids.length);
    for (const id of ids) out.varint(id);
  }
}

function readMeta(from: ByteReader): SnapshotMeta {
  const index = from.varint() as LogIndex;
  const term = from.varint() as Term;
  const ids = (): readonly NodeId[] => {
    const count = from.count(COUNT_MAX, 'in a list');
    const out: NodeId[] = [];
    for (let at = 0; at < count; at++) out.push(from.varint() as NodeId);
    return out;
  };
  const membership: Membership = { voters: ids(), learners: ids(), removed: ids() };
  return { index, term, membership };
}

function malformed(what: string): StrongroomError {
  return new StrongroomError('request.invalid', `Cannot read a peer's frame: ${what}`);
}

function readFlag(from: ByteReader): boolean {
  const value = from.u8();
  if (value > 1) throw malformed('it holds a flag that is neither 0 nor 1');
  return value === 1;
}
