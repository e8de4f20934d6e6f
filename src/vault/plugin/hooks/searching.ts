import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { SecretFacts } from './inventoried.ts';

/** The records of an engine that can be searched by name, and the permissions that this takes. */
export interface Searching {
  readonly kind: number;
  /**
   * The policy path of a folder or secret. Permission to list a folder shows its contents, and permission to read a
   * secret shows its tags.
   */
  policyPath(mount: MountRef, path: string): string;
  /** The path for policies of the value itself, if it is different. */
  valuePath?(mount: MountRef, path: string): string;
  /** Free text from the record's owner, which is also searched. If absent, searches don't decrypt values. */
  tags?(value: Uint8Array): Readonly<Record<string, string>>;
  /** The facts about the value that the inventory holds in memory. */
  facts?(value: Uint8Array): SecretFacts;
  /** The fields of the secret's current version, for searching; undefined if it is deleted. */
  fields?(
    at: { readonly storage: StorageView; readonly mount: MountRef; readonly nowMs: number },
    path: string,
  ): Promise<SearchedFields | undefined>;
}

interface SearchedFields {
  readonly names: readonly string[];
  /** How much was decrypted to learn them. */
  readonly bytes: number;
}
