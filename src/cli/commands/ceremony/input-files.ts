import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { homePath } from '../../../lib/index.ts';
import {
  type CeremonyRecord,
  readTranscript,
  shippedScript,
} from '../../../seal/ceremony/index.ts';
import { readTextFile } from '../../input/secret-text.ts';

/** Reads a script from a file, or a built-in one by its kind. */
export function scriptFrom(which: string): { readonly text: string; readonly source: string } {
  const shipped = existsSync(which) ? undefined : shippedScript(which);
  return { text: shipped ?? readTextFile(which), source: which };
}

/** Reads a transcript from its file, or from the folder of its ceremony. */
export function transcriptIn(path: string): readonly CeremonyRecord[] {
  const isFolder = existsSync(homePath(path)) && statSync(homePath(path)).isDirectory();
  const file = isFolder ? join(path, 'transcript.jsonl') : path;
  return readTranscript(readTextFile(file), file);
}
