import type { Uuid } from '../../../barrier/index.ts';
import type { ExternalRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageView } from '../../storage/storage.ts';

/** A plug-in that was registered, and runs as a program of its own. */
export interface KnownExternal extends ExternalRef {
  readonly kind: 'secrets' | 'auth' | 'database';
  readonly sha256: string;
}

/** The catalogue of external plug-ins, as the operations on mounts use it. */
export interface ExternalCatalogue {
  list(storage: StorageView): readonly KnownExternal[];
  /**
   * Chooses the plug-in for a mount.
   * @param wanted its version may be "", which means the one without a version, or else the newest.
   * @returns the type of its mounts; undefined if no plug-in has this name.
   * @throws StrongroomError if the plug-in can't be used in this namespace, or has no such version.
   */
  choose(
    storage: StorageView,
    namespace: Uuid,
    wanted: Omit<KnownExternal, 'sha256'>,
  ): { readonly type: string; readonly plugin: ExternalRef } | undefined;
  /** Restarts the processes of a plug-in, or of the mounts at these paths. @throws StrongroomError */
  reload(namespace: NamespaceRef, name: string, mounts: readonly string[]): Promise<void>;
}
