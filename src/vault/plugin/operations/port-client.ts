import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';

/** The text whose mark (`Vault.markOf`) an engine's port sends in place of a token. No client ever sees that mark. */
export const PORT_MARK = 'request from the port of an engine';

export interface PortClientContext {
  readonly storage: StorageView;
  readonly mount: MountRef;
  readonly nowMs: number;
  /** The client's certificate in DER. TLS has proven that the client has its key. */
  readonly certificate: Uint8Array;
}

/** A client of an engine's own port, such as that of KMIP. It has a certificate instead of a token. */
export interface PortClient {
  /** Identifies the client within the mount. */
  readonly name: string;
  /** Facts for the audit log. */
  readonly meta: Readonly<Record<string, string>>;
  /** Why the engine doesn't grant this request, such as a revocation. */
  readonly refusal: string | undefined;
  /** The policies that restrict what the engine grants. Paths for which they have no rule stay allowed. */
  readonly policies: readonly string[];
  /** Other requests whose effect this one has, with paths below the mount. The policies must allow them, too. */
  readonly implied?: readonly {
    readonly path: string;
    readonly capability: 'create' | 'read' | 'update' | 'delete';
  }[];
}
