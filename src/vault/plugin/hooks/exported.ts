import type { Payload } from '../../../lib/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { FieldSpec } from '../operations/operation.ts';
import type { KnownExternal } from './external-catalogue.ts';

/**
 * Reads the part of an item that no other operation returns.
 * @returns the fields of the request that would write it in Vault's API, or the reason why it can't leave. Undefined if
 *   the item has no such part.
 */
export type ReadProtected = (
  c: { readonly storage: StorageView; readonly mount: MountRef },
  name: string,
  parent: string,
) => Payload | string | undefined;

/** How the mounts of a plug-in are exported. */
export interface Exported {
  /** By the item's path below the mount, such as "keys/{name}" or "scope/{parent}/object/{name}". */
  readonly protectedItems?: Readonly<Record<string, ReadProtected>>;
  /** The other names of a protected item. A rule that restricts one of them restricts the export. */
  readonly otherNames?: FieldSpec['otherNames'];
  /**
   * Whether a second cluster may run a copy of the engine. One that manages accounts on other servers may only move,
   * because two copies would rotate the same passwords.
   */
  readonly isCopyable?: boolean;
  /** What a plug-in that isn't copyable does at other servers, if it doesn't simply manage accounts. */
  readonly actsOutside?: string;
  /** The kinds of records that a copy leaves out. */
  readonly uncopiedKinds?: readonly number[];
  /** The id of the key in an HSM that a record uses. */
  managedKeyOf?(kind: number, value: Uint8Array): string | undefined;
  /** The external plug-in that a record uses. */
  pluginOf?(
    kind: number,
    value: Uint8Array,
  ): Pick<KnownExternal, 'kind' | 'name' | 'version'> | undefined;
  /** The secret that a record belongs to, and in `readAt` its path for the `SecretGuard`. */
  secretOf?(
    kind: number,
    path: readonly string[],
  ): { readonly path: readonly string[]; readonly readAt: string } | undefined;
}
