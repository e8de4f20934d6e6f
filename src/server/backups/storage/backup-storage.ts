import { type Cancellation, rethrowUnless } from '../../../lib/index.ts';

/** A file in the backup storage, which has no folders. */
export interface StoredFile {
  readonly name: string;
  readonly bytes: number;
}

/**
 * Where backups are stored: a directory or a bucket. Every failure is a StrongroomError `store.backup-depot-failed`,
 * which contains neither a credential nor the storage's address.
 */
export interface BackupStorage {
  /** The storage's path, or its URL without credentials, for logs and terminals. */
  readonly address: string;
  /** Files whose names begin with `prefix`, sorted by name. */
  list(prefix: string, signal: Cancellation): Promise<readonly StoredFile[]>;
  /** Writes a file atomically, so a partial one never appears under its name. */
  write(name: string, chunks: AsyncIterable<Uint8Array>, signal: Cancellation): Promise<void>;
  read(name: string, signal: Cancellation): AsyncIterable<Uint8Array>;
  /** Deletes a file. Succeeds if it is already gone. */
  remove(name: string, signal: Cancellation): Promise<void>;
  /** Removes incomplete files whose names begin with `prefix`. */
  tidy(prefix: string, signal: Cancellation): Promise<void>;
}

export async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(Buffer.from(text));
}

/**
 * Removes a file of an extra backup, unless the store refuses. A bucket may lock files for as long as scheduled backups
 * are retained, which must not make backups fail.
 */
export async function removeUnlessLocked(
  storage: BackupStorage,
  name: string,
  signal: Cancellation,
): Promise<boolean> {
  try {
    await storage.remove(name, signal);
    return true;
  } catch (error) {
    rethrowUnless(error, ['store.backup-depot-failed']);
    return false;
  }
}
