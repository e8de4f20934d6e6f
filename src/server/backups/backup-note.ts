import * as z from 'zod';
import type { Cancellation } from '../../lib/index.ts';
import type { BackupStorage } from './storage/backup-storage.ts';

const noteSchema = z.object({ pack: z.string().optional(), undecryptable: z.number().optional() });

/** Reads the result of a proof from the note next to its backup. A malformed note counts as an empty one. */
export async function readNote(
  storage: BackupStorage,
  name: string,
  signal: Cancellation,
): Promise<z.infer<typeof noteSchema>> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of storage.read(name, signal)) chunks.push(chunk);
  try {
    return noteSchema.parse(JSON.parse(Buffer.concat(chunks).toString('utf8')));
  } catch {
    return {};
  }
}
