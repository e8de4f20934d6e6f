import { asBuffer } from '../../../lib/index.ts';
import type { Entry } from '../../core/index.ts';
import type { Disk } from '../disk.ts';
import {
  correctFrame,
  FRAME_HEADER_BYTES,
  frameBytes,
  nextFrameOffset,
  readFrame,
  readHeader,
} from './frames.ts';
import { HighWaterFile, requireSameNode } from './high-water.ts';
import { type LogIdentity, type LogRecord, readRecords } from './records.ts';

const SEGMENT = /^segment-(\d{10})\.log(?:(?:\.(\d+))?\.damaged)?$/;

export interface SalvagedLog {
  /** The readable entries in order, possibly with gaps. */
  readonly entries: readonly Entry[];
  readonly commit: number;
  /** The log has reached at least this index. */
  readonly reached: number;
  /** Whether it may have gone beyond `reached`. */
  readonly isEndUnknown: boolean;
  /** Whether Raft would not accept the log as it is. */
  readonly isDamaged: boolean;
}

interface Frame {
  readonly records: readonly LogRecord[];
  readonly chainBefore: number;
  readonly chain: number;
}

/**
 * Reads all that is left of a log, also behind damage and in the segments that a start has set aside. Changes nothing.
 * @throws StrongroomError `raft.wrong-cluster`
 */
export async function salvageLog(
  disk: Disk,
  sidecar: Disk,
  identity: LogIdentity,
): Promise<SalvagedLog> {
  const mark = (await HighWaterFile.open(sidecar, identity)).current();
  const isRecovering = mark?.recovering !== false;
  const names = (await disk.list()).filter((name) => SEGMENT.test(name)).sort(inWrittenOrder);
  const frames = new Map<string, Frame>();
  const setAside: Frame[] = [];
  let isDamaged = isRecovering;
  let isEndDamaged = false;
  for (const name of names) {
    const found = readSegment(asBuffer(await disk.read(name)), numberOf(name));
    for (const [id, frame] of found.frames) {
      // A segment that was cut repeats the beginning of its copy.
      if (frames.has(id)) continue;
      frames.set(id, frame);
      if (isSetAside(name)) setAside.push(frame);
      if (hasEntries(frame)) isEndDamaged = false;
    }
    isEndDamaged ||= found.isEndDamaged;
    isDamaged ||= found.isDamaged && !isSetAside(name);
  }
  const { entries, commit, last } = replay([...frames.values()], identity);
  const reached = Math.max(last, commit, mark?.lastIndex ?? 0);
  // A start that finds the log too short resets the mark, and leaves no copy. A copy that ends earlier is of other damage.
  const hasCopy = setAside.length > 0 && replay(setAside, identity).last >= last;
  const wasCut = reached > last || (isRecovering && !hasCopy);
  const hasGap = entries.some(({ index }, at) => index !== (entries[0]?.index ?? 0) + at);
  return {
    entries,
    commit,
    reached,
    isEndUnknown: isEndDamaged || wasCut,
    isDamaged: isDamaged || wasCut || hasGap,
  };
}

const numberOf = (name: string): number => Number(SEGMENT.exec(name)?.[1]);
const copyOf = (name: string): number => Number(SEGMENT.exec(name)?.[2] ?? 1);
const hasEntries = ({ records }: Frame): boolean => records.some(({ kind }) => kind === 'entry');
const isSetAside = (name: string): boolean => name.endsWith('.damaged');

function inWrittenOrder(one: string, other: string): number {
  return (
    numberOf(one) - numberOf(other) ||
    Number(isSetAside(other)) - Number(isSetAside(one)) ||
    copyOf(one) - copyOf(other)
  );
}

interface Segment {
  /** By their position and checksum. */
  readonly frames: Map<string, Frame>;
  isDamaged: boolean;
  isEndDamaged: boolean;
}

function readSegment(bytes: Buffer, segment: number): Segment {
  const found: Segment = { frames: new Map(), isDamaged: false, isEndDamaged: false };
  for (let offset = 0; offset + FRAME_HEADER_BYTES <= bytes.length; ) {
    const position = { segment, offset };
    const rest = bytes.subarray(offset);
    // A crash has interrupted this write, so it was never acknowledged.
    if ((frameBytes(rest, position) ?? 0) > rest.length) break;
    const intact = readFrame(rest, position);
    const body = intact ?? correctFrame(rest, position);
    found.isDamaged ||= intact === undefined;
    const header = readHeader(bytes, position);
    if (body === undefined || header === undefined) {
      found.isEndDamaged = true;
      offset = nextFrameOffset(bytes, position) ?? bytes.length;
      continue;
    }
    const frame = { ...header, records: [...readRecords(body)] };
    // The index of a later entry shows how many are lost.
    if (hasEntries(frame)) found.isEndDamaged = false;
    found.frames.set(`${segment} ${offset} ${frame.chain}`, frame);
    offset += FRAME_HEADER_BYTES + body.length;
  }
  return found;
}

function replay(
  frames: Frame[],
  identity: LogIdentity,
): { entries: Entry[]; commit: number; last: number } {
  const termOf = ({ records }: Frame): number =>
    records.findLast((record) => record.kind === 'hard')?.hard.term ?? 0;
  const byIndex = new Map<number, Entry>();
  const cutAfter = (index: number): void => {
    for (const later of byIndex.keys()) if (later > index) byIndex.delete(later);
  };
  const chains = new Set(frames.map(({ chain }) => chain));
  let commit = 0;
  let base = 0;
  let lastTerm = 0;
  let commitBeforeLoss: number | undefined;
  // The numbers of segments that were set aside are used again, so only its term says when a frame was written.
  for (const { records, chainBefore } of frames.sort((a, b) => termOf(a) - termOf(b))) {
    if (!chains.has(chainBefore)) commitBeforeLoss ??= commit;
    for (const record of records) {
      if (record.kind === 'hard') commit = Math.max(commit, record.hard.commit);
      if (record.kind === 'segment') {
        requireSameNode(record.identity, identity);
        base = Math.max(base, record.base.index);
      }
      if (record.kind !== 'entry') continue;
      const { index, term } = record.entry;
      // A conflicting entry replaces all that follow it (Raft 5.3). A lost frame of a new leader may have had one.
      if (commitBeforeLoss !== undefined && term !== lastTerm) cutAfter(commitBeforeLoss);
      if ((byIndex.get(index)?.term ?? term) !== term) cutAfter(index);
      byIndex.set(index, record.entry);
      commitBeforeLoss = undefined;
      lastTerm = term;
    }
  }
  const entries = [...byIndex.values()].sort((a, b) => a.index - b.index);
  return { entries, commit, last: Math.max(base, entries.at(-1)?.index ?? 0) };
}
