import { sealedRange, type Uuid } from '../../barrier/index.ts';
import { fromHex } from '../../lib/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import { identityKind } from '../identity/identity-records.ts';
import { deletedIds } from '../records/deleted-item.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../records/record-areas.ts';
import { namespaceSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';

const DELETIONS_A_PASS = 100;
const FINISH_MS = 30_000;
const deletions = systemArea(ROOT_NAMESPACE, systemKind.deletion);

/**
 * Lets the leader destroy a namespace's key and records soon, without revoking anything.
 * @param uuid in hex
 * @param exemption why no custodian is asked: they have consented to its move, or its key has never served.
 */
export function scheduleErasure(
  storage: StorageTransaction,
  uuid: string,
  path: string,
  exemption?: 'moved' | 'never-served',
): void {
  if (exemption === undefined) storage.declare(`namespace-key:${uuid}`);
  storage.put(deletions, [uuid], encodeRecord({ path }));
}

/** Tokens, and everything that belongs to one or leads to one. */
const CREDENTIALS = [
  systemKind.token,
  systemKind.accessor,
  systemKind.child,
  systemKind.tokenAtPath,
  systemKind.tokenOfRole,
  systemKind.ofToken,
  systemKind.leftTokens,
  systemKind.wrapped,
  systemKind.openedAnswer,
  systemKind.askedRequest,
  systemKind.approvalStep,
  systemKind.approvalNotice,
  identityKind.waitingLogin,
  identityKind.loginCode,
];

/** Erases what must not return with a deleted namespace. */
export function eraseCredentials(storage: StorageTransaction, namespace: Uuid): void {
  for (const kind of CREDENTIALS) storage.deleteBelow({ namespace, mount: SYSTEM_MOUNT, kind }, []);
}

/** Frees the path of a namespace that becomes a deleted item. @param uuid in hex */
export function takeOutOfService(
  storage: StorageTransaction,
  full: readonly string[],
  uuid: string,
): void {
  eraseCredentials(storage, fromHex(uuid));
  storage.delete(systemArea(ROOT_NAMESPACE, systemKind.namespace), full);
  storage.delete(systemArea(ROOT_NAMESPACE, systemKind.namespaceId), [uuid]);
}

/**
 * Finishes the deletion of a namespace in steps that can be repeated. The key is destroyed first, which makes
 * everything inside unreadable at once. Then the records are deleted, and finally the name is free again. A note lets
 * the next leader continue after a failover.
 */
export class NamespaceDeletion {
  readonly #backend: VaultBackend;
  readonly #storage: StorageAccess;
  readonly #runner: TransactionRunner;

  constructor(backend: VaultBackend, storage: StorageAccess, runner: TransactionRunner) {
    this.#backend = backend;
    this.#storage = storage;
    this.#runner = runner;
  }

  /**
   * Finishes one deletion, with its own timeout instead of the caller's, because an unfinished deletion is useless.
   * @param uuid the namespace's id in hex.
   */
  async finish(uuid: string, path: string): Promise<void> {
    await this.#erase(fromHex(uuid));
    const signal = AbortSignal.timeout(FINISH_MS);
    await this.#runner.run(
      (storage) => {
        // If two nodes finish the same deletion, the name may already belong to a new namespace.
        const area = systemArea(ROOT_NAMESPACE, systemKind.namespace);
        const bytes = storage.get(area, namespaceSegments(path));
        if (bytes !== undefined && decodeRecord<NamespaceRecord>(bytes).uuid === uuid) {
          storage.delete(area, namespaceSegments(path));
        }
        storage.delete(systemArea(ROOT_NAMESPACE, systemKind.namespaceId), [uuid]);
        storage.delete(deletions, [uuid]);
      },
      { signal },
    );
  }

  /** Erases a namespace that has waited, unless a restore has brought it back under its id. @param uuid in hex */
  async eraseDeleted(uuid: string): Promise<void> {
    const { store } = this.#backend;
    // A record that only this node lacks would make every node erase a live namespace.
    if (store.checkedAtMs === undefined) await store.verify(new AbortController().signal);
    {
      using storage = this.#storage.view();
      if (storage.has(systemArea(ROOT_NAMESPACE, systemKind.namespaceId), [uuid])) return;
    }
    await this.#erase(fromHex(uuid));
  }

  async #erase(namespace: Uuid): Promise<void> {
    // Deleted namespaces inside it go first, because only its records name them.
    if (this.#backend.barrier()?.hasNamespace(namespace) !== false) {
      using storage = this.#storage.view();
      for await (const id of deletedIds(storage, namespace, 'namespace'))
        await this.eraseDeleted(id);
    }
    await this.#backend.namespaceKeys.destroy(namespace);
    await this.#backend.commit(
      { reads: [], writes: [{ kind: 'delete-range', ...sealedRange(namespace) }] },
      AbortSignal.timeout(FINISH_MS),
    );
  }

  /** Continues unfinished deletions, including those of an earlier leader. */
  async resume(): Promise<void> {
    const left: { readonly uuid: string; readonly path: string }[] = [];
    {
      using storage = this.#storage.view();
      const { names } = await storage.list(deletions, [], { limit: DELETIONS_A_PASS });
      for (const uuid of names) {
        const bytes = storage.get(deletions, [uuid]);
        if (bytes !== undefined) left.push({ uuid, ...decodeRecord<{ path: string }>(bytes) });
      }
    }
    for (const { uuid, path } of left) await this.finish(uuid, path);
  }
}
