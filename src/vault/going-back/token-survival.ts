import { ownerOfKey } from '../../barrier/index.ts';
import { equalBytes } from '../../lib/index.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import { systemKind } from '../records/record-areas.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import type { StorageView } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import type { Authenticator } from '../tokens/authenticator.ts';
import { readToken } from '../tokens/token-store.ts';

/** Decides which tokens may remain when an older state replaces this one. */
export class TokenSurvival {
  readonly #records: RecordCache;
  readonly #namespaces: NamespaceRegistry;
  readonly #authenticator: Authenticator;

  constructor(records: RecordCache, namespaces: NamespaceRegistry, authenticator: Authenticator) {
    this.#records = records;
    this.#namespaces = namespaces;
    this.#authenticator = authenticator;
  }

  /** The store key of a valid token. @throws StrongroomError `seal.sealed` */
  keyOf(token: string, nowMs: number): Uint8Array | undefined {
    const caller = this.#authenticator.find(token, nowMs);
    if (caller === undefined) return undefined;
    const location = {
      namespace: caller.namespace.uuid,
      mount: SYSTEM_MOUNT,
      kind: systemKind.token,
      path: [caller.hash],
    };
    return this.#records.barrier().sealLocation(location).slice();
  }

  /**
   * Whether the token under this store key is valid and has unlimited uses. An older record of a token with limited
   * uses would restore those that were already taken. An expired token whose leases wait for their region stays, too,
   * because it limits them, and revocations find them through it.
   * @throws StrongroomError if a record cannot be decrypted
   */
  survives(storage: StorageView, key: Uint8Array, nowMs: number): boolean {
    const barrier = this.#records.barrier();
    // The namespace is being deleted.
    if (!barrier.hasNamespace(ownerOfKey(key).namespace)) return false;
    const location = barrier.openLocation(key);
    const [hash] = location.path;
    const isToken =
      location.kind === systemKind.token &&
      equalBytes(location.mount, SYSTEM_MOUNT) &&
      hash !== undefined;
    if (!isToken) return false;
    const namespace = this.#namespaces.byUuid(location.namespace);
    if (namespace === undefined) return false;
    const valid = this.#authenticator.validRecord(hash, namespace, nowMs);
    if (valid !== undefined) return valid.usesLeft === 0;
    const record = readToken(storage, { namespace: namespace.uuid, hash });
    return (
      record?.deferredUntilMs !== undefined && record.revoked === undefined && record.usesLeft === 0
    );
  }
}
