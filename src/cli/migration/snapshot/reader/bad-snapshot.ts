import { StrongroomError } from '../../../../lib/index.ts';

/** The error for a snapshot, or an entry of one, that is damaged or has an unknown format. */
export function badSnapshot(why: string, cause?: unknown): StrongroomError {
  return new StrongroomError('cli.invalid-file', `Cannot read the snapshot: ${why}`, { cause });
}
