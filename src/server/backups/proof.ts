import type { StorageConfig } from './storage/open-backup-storage.ts';

/** The input of the process that proves a backup. It comes through a pipe, because it contains the root key. */
export interface ProofOrder {
  readonly depot: StorageConfig;
  /** Environment variables for reaching the backup storage. */
  readonly environment: Readonly<Record<string, string>>;
  readonly name: string;
  /** The proof creates this folder, fills it, and removes it. */
  readonly folder: string;
  readonly expected: TakenBackup;
  readonly clusterId: string;
  readonly rootId: string;
  readonly root: Uint8Array;
}

/** The cluster's state when the backup was taken, and how many bytes were uploaded. */
export interface TakenBackup {
  readonly takenAtMs: number;
  readonly revision: number;
  /** The size of the backup as one file. */
  readonly bytes: number;
  /** Bytes that the backup storage did not have yet. */
  readonly sentBytes: number;
  /** The hash of the file, in hex. */
  readonly sha256: string;
  readonly records: number;
  /** The digest of all records, in hex: see `StateContent`. */
  readonly content: string;
  /** The digest of everything that was ever applied, in hex. */
  readonly history: string;
}

export type ProofResponse =
  | {
      readonly kind: 'proved';
      readonly opened: number;
      /** Records that are damaged in the cluster itself, if there are any. */
      readonly undecryptable?: number;
      /** Records that were only compared, because they need an HSM, if there are any. */
      readonly sealWrapped?: number;
    }
  /** The copy cannot be restored, or differs from the cluster's state. */
  | {
      readonly kind: 'damaged';
      readonly reason: string;
      /** The damaged pack, which other backups may need, too. */
      readonly pack?: string;
    }
  /** The backup was taken under another root key than the one that the proof has received. */
  | { readonly kind: 'rotated' }
  /** The restore could not be tried. */
  | { readonly kind: 'failed'; readonly reason: string };

/** The heap limit of the process that proves a backup. LevelDB and the blocks in transit need more on top. */
export const PROOF_HEAP_MIB = 512;
