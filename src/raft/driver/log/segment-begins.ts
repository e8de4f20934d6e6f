import { asBuffer } from '../../../lib/index.ts';
import type { LogIndex } from '../../core/index.ts';
import type { Disk } from '../disk.ts';
import { FRAME_HEADER_BYTES, frameBytes, readFrame } from './frames.ts';
import { type LogRecord, readRecords } from './records.ts';

export function segmentName(number: number): string {
  return `segment-${number.toString().padStart(10, '0')}.log`;
}

/** Numbers of the segments in a directory, in order. */
export async function listSegments(disk: Disk): Promise<readonly number[]> {
  return (await disk.list()).flatMap((name) => {
    const match = /^segment-(\d{10})\.log$/.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
}

/** The first record of a segment, without reading the rest; `undefined` if it is unreadable. */
export async function segmentBegins(
  disk: Disk,
  segment: number,
): Promise<Extract<LogRecord, { kind: 'segment' }> | undefined> {
  const position = { segment, offset: 0 };
  const read = async (bytes: number) =>
    asBuffer(await disk.readRange(segmentName(segment), 0, bytes));
  const bytes = frameBytes(await read(FRAME_HEADER_BYTES), position);
  const body = bytes === undefined ? undefined : readFrame(await read(bytes), position);
  const [record] = body === undefined ? [] : readRecords(body);
  return record?.kind === 'segment' ? record : undefined;
}

/**
 * The first entry of the log in a directory, without opening the log. It shows whether a lost state can be rebuilt from
 * the log alone. Changes nothing.
 *
 * @param file ignores all segments before this one.
 * @returns `undefined` for an empty directory, or if the oldest segment cannot be read.
 */
export async function logBegins(disk: Disk, file = ''): Promise<LogIndex | undefined> {
  const [oldest, ...later] = (await listSegments(disk)).filter((one) => segmentName(one) >= file);
  const begins = oldest === undefined ? undefined : await segmentBegins(disk, oldest);
  if (begins === undefined) return undefined;
  let base: number = begins.base.index;
  // A split repeats entries, so it may begin before the oldest segment that is left.
  for (const segment of later)
    base = Math.min(base, (await segmentBegins(disk, segment))?.base.index ?? base);
  return (base + 1) as LogIndex;
}
