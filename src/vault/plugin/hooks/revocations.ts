import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';

interface InMount {
  readonly storage: StorageView;
  readonly mount: MountRef;
}

/** The hooks with which logins check an engine's revocations. Certificates are in DER. */
export interface Revocations {
  /** Whether the mount has revoked a certificate of the chain. */
  hasRevoked(at: InMount, chain: readonly Uint8Array[]): Promise<boolean>;
  /** The ids of the CA keys that the mount holds. Nobody must be able to get an id here without its private key. */
  keyIdsIn(at: InMount): Promise<readonly string[]>;
  /** The kind of the records from which `keyIdsIn` reads. */
  readonly kind: number;
  /** The ids of the keys whose holders may revoke a certificate of the chain. */
  keyIdsOf(chain: readonly Uint8Array[]): readonly string[];
}
