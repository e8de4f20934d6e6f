import { type ErrorDetails, hasCode, StrongroomError } from '../../../lib/index.ts';

/** Builds the error for a failure of the backup storage. The message does not reveal its address. */
export function storageFailed(
  what: string,
  why: string,
  cause?: unknown,
  details: ErrorDetails = {},
): StrongroomError {
  const message = `Cannot ${what}: ${why}`;
  return new StrongroomError('store.backup-depot-failed', message, { cause, details });
}

/** @returns undefined if the store says that there is no such file. */
export async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (hasCode(error, 'store.backup-depot-failed') && error.details['status'] === 404) return;
    throw error;
  }
}

const reasons: Readonly<Record<string, string>> = {
  ENOSPC: 'there is no space left in the backup storage',
  EDQUOT: 'the quota of the backup storage is exceeded',
  EFBIG: 'the file is too large for the backup storage',
  ENOENT: 'it was not found',
  ENOTDIR: 'it was not found',
  EACCES: 'permission denied (EACCES)',
  EPERM: 'permission denied (EPERM)',
  EROFS:
    'the backup storage is read-only (EROFS); under systemd, the unit needs ReadWritePaths= for it',
};

/** Describes an error by its code, because messages of file systems and sockets contain paths and addresses. */
export function reasonOf(error: unknown): string {
  const code = codeOf(error);
  return reasons[code] ?? code;
}

function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return 'unknown error';
  if ('code' in error && typeof error.code === 'string') return error.code;
  return error.name;
}
