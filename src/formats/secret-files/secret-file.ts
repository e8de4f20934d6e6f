import type { Member } from './members.ts';

export const readFormats = ['env', 'json', 'yaml'] as const;
export type ReadFormat = (typeof readFormats)[number];
export type WriteFormat = ReadFormat | 'shell';

/** Files have the same limits in both directions, so that every export can be imported. */
export const FILE_BYTES_MAX = 16 * 1024 * 1024;
export const SECRETS_MAX = 10_000;
/** The vault's limit for one version, as JSON. */
export const SECRET_BYTES_MAX = 1024 * 1024;

/** A secret in a file. */
export interface FileSecret {
  /** The path below the folder. "" if the file is for one secret. */
  readonly path: string;
  readonly fields: readonly Member[];
}

/** The current version of a secret in the vault, with all of its fields. */
export interface StoredSecret {
  /** Undefined if there is no secret, or its current version is deleted. */
  readonly fields: readonly Member[] | undefined;
  /** 0 if there is none. */
  readonly version: number;
}

/** Why a file can't be read or written, as the second half of a sentence. It never contains a value. */
export class SecretFileError extends Error {}

export function byteLength(text: string): number {
  return new TextEncoder().encode(text).length;
}

/** Returns the format that a file's name stands for, such as `env` for `.env.production`. */
export function formatOfName(name: string): WriteFormat | undefined {
  if (/\.json$/i.test(name)) return 'json';
  if (/\.ya?ml$/i.test(name)) return 'yaml';
  if (/\.sh$/i.test(name)) return 'shell';
  return /\.env(?:\.[^/\\]*)?$/i.test(name) ? 'env' : undefined;
}
