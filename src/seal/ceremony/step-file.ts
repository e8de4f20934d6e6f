import { closeSync, openSync, readSync } from 'node:fs';
import { homePath, StrongroomError } from '../../lib/index.ts';
import type { Work } from './work.ts';

/** Attestations and requests need a few thousand bytes, and the transcript contains them. */
const FILE_BYTES_MAX = 64 * 1024;

/** Reads the file that a step names, or asks people until they name a usable one. Undefined if they have none. */
export async function readStepFile<T>(
  { step, table }: Work,
  what: string,
  parse: (bytes: Buffer) => T,
): Promise<T | undefined> {
  if (step.file !== '') return parse(read(step.file));
  for (;;) {
    const file = await table.file(step.by, what);
    if (file === undefined) return undefined;
    try {
      return parse(read(file));
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      table.report([['Not accepted', error.message]]);
    }
  }
}

function read(file: string): Buffer {
  const bytes = Buffer.alloc(FILE_BYTES_MAX + 1);
  let length: number;
  try {
    const opened = openSync(homePath(file), 'r');
    try {
      length = readSync(opened, bytes);
    } finally {
      closeSync(opened);
    }
  } catch (cause) {
    const code = cause instanceof Error && 'code' in cause ? String(cause.code) : String(cause);
    throw unfit(file, `it cannot be read (${code})`, cause);
  }
  if (length === 0) throw unfit(file, 'it is empty');
  if (length > FILE_BYTES_MAX) throw unfit(file, `it is over ${FILE_BYTES_MAX} bytes`);
  return bytes.subarray(0, length);
}

const unfit = (file: string, why: string, cause?: unknown) =>
  new StrongroomError('ceremony.stopped', `Cannot use the file ${file}: ${why}`, {
    cause,
  });
