/**
 * The keys of namespaces.
 *
 * Each is a record of its own, encrypted under a wrapping key of the keyring, so that creating or deleting a namespace
 * writes one small record however many there are. Only the root namespace's key is in the keyring itself, because the
 * cluster's own records need it while a restore replaces all others.
 *
 * The keyring of an earlier release may still contain keys, also after a restore. The migration moves them out, 500 in an
 * entry, and so does the next creation or deletion. The barrier looks in both places, so an interrupted move harms nothing.
 *
 * Deleted records survive in backups and in files that are not compacted yet. A rotation of the root key has to cut
 * the link to those, and must not let the old root key open later namespaces. So before it, all keys move under a new
 * wrapping key and the older ones are dropped. With it, the keyring gets another one that the old root never encrypted.
 *
 * This is safe after
 *
 * - a lost disk, because keys and their changes exist only as committed entries, which a node gets back like all others.
 * - a replaced leader, because every entry leaves each key readable, so none depends on a later one. An entry applies
 *   only if the keyring and its records still have the revisions that were read, and no restore has begun. So no record
 *   is written under an older wrapping key, and no deleted one is written again. A wrapping key is dropped only by the
 *   process that has rewritten every record since the keyring last changed. A new root key is stored only if the
 *   keyring is still the one that was sealed under it (`seal/changes.ts`).
 * - a wrong clock, because no time is used.
 */

import {
  addWrappingKey,
  dropOlderWrappingKeys,
  type Keyring,
  moveKeysToRecords,
  NAMESPACE_KEY_RECORDS,
  namespaceKeyRecord,
  newNamespaceKeyRecord,
  rewrapNamespaceKeyRecord,
  type Uuid,
} from '../../barrier/index.ts';
import {
  equalBytes,
  fromHex,
  hasCode,
  hex,
  type Random,
  StrongroomError,
} from '../../lib/index.ts';
import { taskGeneration } from '../../lib/jobs/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { Revision } from '../../store/index.ts';
import { FEATURES, KEYRING_RECORD, ROOT_NAMESPACE } from '../../vault/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

const CONFLICTS_MAX = 20;
const WRITE_MS = 30_000;
/** The number of keys that one entry creates, moves or rewraps. */
const KEYS_AN_ENTRY = 500;
const ABSENT = 0 as Revision;
const ROOT_UUID = hex(ROOT_NAMESPACE);

type Changes = ReadonlyMap<string, Uint8Array | undefined>;

export interface NamespaceKeysDeps {
  readonly records: SystemRecords;
  /** Decrypts the present keyring, which the caller disposes. @throws StrongroomError `seal.sealed` */
  readonly read: () => Keyring;
  /** Encrypts a keyring under the present root key. */
  readonly seal: (keyring: Keyring) => Uint8Array;
  readonly exclusively: <T>(task: () => Promise<T>) => Promise<T>;
  readonly keyRandom: Random;
  readonly log: Logger;
}

/** Creates, destroys and rewraps the keys of namespaces. The node must be the leader. */
export class NamespaceKeys {
  readonly #deps: NamespaceKeysDeps;
  /** The namespaces that wait for the next entry, and the task that writes it. */
  #waiting:
    | { readonly namespaces: Uuid[]; readonly generation: number; readonly written: Promise<void> }
    | undefined;

  constructor(deps: NamespaceKeysDeps) {
    this.#deps = deps;
  }

  /** Creates a namespace's key; an existing one stays. Requests that arrive during one entry share the next. */
  create(namespace: Uuid): Promise<void> {
    const generation = taskGeneration();
    if (
      this.#waiting?.generation !== generation ||
      this.#waiting.namespaces.length >= KEYS_AN_ENTRY
    ) {
      const namespaces: Uuid[] = [];
      this.#waiting = { namespaces, generation, written: this.#createAll(namespaces) };
    }
    this.#waiting.namespaces.push(namespace);
    return this.#waiting.written;
  }

  /** Destroys a namespace's key, which makes everything in it unreadable. */
  destroy(namespace: Uuid): Promise<void> {
    return this.#deps.exclusively(async () => {
      await this.moveOutOfKeyring();
      await this.#change(() => new Map([[namespaceKeyRecord(namespace), undefined]]));
    });
  }

  /**
   * Moves all key records under a new wrapping key, and drops the older ones. Call it inside `exclusively`. If it is
   * interrupted, the keyring has one more wrapping key until the next call.
   * @returns false if older wrapping keys stay, because a record is damaged.
   */
  async rewrapAll(): Promise<boolean> {
    const { records, keyRandom, log } = this.#deps;
    if (!this.#inspect((keyring) => keyring.hasKeyRecords)) return true;
    // Every entry expects the keyring that the one before has left, so nothing else can have replaced it.
    let own = records.get(KEYRING_RECORD)?.value;
    const changeOwn = async (plan: (keyring: Keyring) => Changes) => {
      const changes = await this.#change((keyring) => {
        const present = records.get(KEYRING_RECORD)?.value;
        if (present && own && equalBytes(present, own)) return plan(keyring);
        throw keptChanging();
      });
      own = changes.get(KEYRING_RECORD) ?? own;
    };
    await changeOwn((keyring) => this.#replacedBy(addWrappingKey(keyring, keyRandom)));
    const damaged = new Set<string>();
    for (let after: string | undefined; ; ) {
      const page = await records.list(NAMESPACE_KEY_RECORDS, KEYS_AN_ENTRY, after);
      after = page.at(-1)?.name;
      if (after === undefined) break;
      await changeOwn((keyring) => this.#rewrapped(keyring, page, damaged));
    }
    if (damaged.size === 0) {
      await changeOwn((keyring) => this.#replacedBy(dropOlderWrappingKeys(keyring)));
      return true;
    }
    // The damage may be on this node only, so the other nodes still need the old wrapping keys.
    log.error(
      { records: damaged.size, first: [...damaged][0] },
      'Keys of namespaces cannot be decrypted, so the keyring keeps its older wrapping keys',
    );
    return false;
  }

  async #createAll(namespaces: readonly Uuid[]): Promise<void> {
    const { records, exclusively, keyRandom } = this.#deps;
    // Waits one tick, so that requests of the same tick share one entry.
    await Promise.resolve();
    await exclusively(async () => {
      if (this.#waiting?.namespaces === namespaces) this.#waiting = undefined;
      await this.moveOutOfKeyring();
      await this.#change((keyring) => {
        return new Map(
          namespaces
            .filter((one) => !keyring.hasNamespace(one))
            .filter((one) => records.get(namespaceKeyRecord(one)) === undefined)
            .map((one) => [
              namespaceKeyRecord(one),
              newNamespaceKeyRecord(keyring, one, keyRandom),
            ]),
        );
      });
    });
  }

  /** Moves all keys but the root namespace's into records. Call it inside `exclusively`. */
  async moveOutOfKeyring(): Promise<void> {
    const isDone = (keyring: Keyring) => keyring.hasKeyRecords && movable(keyring).length === 0;
    while (!this.#inspect(isDone)) {
      await this.#change((keyring) => {
        const some = movable(keyring).slice(0, KEYS_AN_ENTRY).map(fromHex);
        const moved = moveKeysToRecords(keyring, some, this.#deps.keyRandom);
        const inUse = [FEATURES.keyRecords.record, Uint8Array.of(1)] as const;
        return new Map([inUse, ...moved.records, ...this.#replacedBy(moved.keyring)]);
      });
    }
  }

  #rewrapped(keyring: Keyring, page: readonly { readonly name: string }[], damaged: Set<string>) {
    const { records, keyRandom } = this.#deps;
    const changes = new Map<string, Uint8Array>();
    for (const { name } of page) {
      // The record is read again, because it may have been deleted since it was listed.
      const value = records.get(name)?.value;
      if (value === undefined) continue;
      try {
        changes.set(name, rewrapNamespaceKeyRecord(keyring, { name, value }, keyRandom));
      } catch (error) {
        if (!hasCode(error, 'barrier.tampered')) throw error;
        damaged.add(name);
      }
    }
    return changes;
  }

  /** Writes the changes that `plan` returns, if the keyring and those records are still as it saw them. */
  async #change(plan: (keyring: Keyring) => Changes): Promise<Changes> {
    const { records } = this.#deps;
    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      const changes = this.#inspect(plan);
      const expected = new Map<string, Revision>();
      for (const name of [KEYRING_RECORD, ...changes.keys()]) {
        expected.set(name, records.get(name)?.revision ?? ABSENT);
      }
      if (await records.write(changes, expected, AbortSignal.timeout(WRITE_MS))) return changes;
    }
    throw keptChanging();
  }

  /** No keyring is held while the node waits, because it may be sealed meanwhile. */
  #inspect<T>(look: (keyring: Keyring) => T): T {
    using keyring = this.#deps.read();
    return look(keyring);
  }

  /** Returns the change that stores a keyring, and disposes it. */
  #replacedBy(changed: Keyring): Changes {
    using keyring = changed;
    return new Map([[KEYRING_RECORD, this.#deps.seal(keyring)]]);
  }
}

/** The namespaces whose keys are still to be moved out of the keyring, in hex. */
function movable({ namespaces }: Keyring): readonly string[] {
  return namespaces.filter((uuid) => uuid !== ROOT_UUID);
}

function keptChanging(): StrongroomError {
  return new StrongroomError(
    'store.conflict',
    'Cannot change the keys of namespaces: the keyring was changed meanwhile; retry',
  );
}
