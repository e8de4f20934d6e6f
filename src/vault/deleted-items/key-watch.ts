/**
 * The one check of key material, at each commit. It compares the material before and after a transaction. New material
 * makes a backup due, and lost material becomes a deleted item in the same transaction.
 *
 * Records that don't fit into that transaction are copied before it, under a hidden entry. The transaction has read
 * them, so it commits only if the copy is current. If it never commits, because of a conflict, a replaced leader or a
 * restore, nothing was deleted, and the hidden entry's deadline erases the copy.
 */
import { equalBytes, hex, type Random } from '../../lib/index.ts';
import type { GoingBack } from '../going-back/going-back.ts';
import {
  BATCH,
  markSaved,
  newKeyItemId,
  SAVING_MS,
  type SavedRecord,
  saveRecord,
} from '../going-back/saved-keys.ts';
import { mountAt, mountOfId } from '../mounts/mount-at.ts';
import { systemMount } from '../mounts/record-kinds.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { type KeyRule, rulesOf } from '../plugin/records/in-restore.ts';
import { type Deletion, waitingItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import { type MountRef, mountRef } from '../records/mount-record.ts';
import { systemKind } from '../records/record-areas.ts';
import type { CheckedTransaction, KeyCheck, Touched } from '../storage/key-check.ts';
import type { RecordArea, StorageTransaction } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import type { DeletedItems } from './deleted-items.ts';
import { KeyChanges } from './key-changes.ts';

type KeyRules = ReadonlyMap<number, KeyRule>;

export class KeyWatch implements KeyCheck {
  readonly #items: DeletedItems;
  readonly #random: Random;
  readonly #goingBack: () => GoingBack;
  readonly #rules = new Map<string, KeyRules>();
  /** The numbers that are a kind of key in any engine. */
  readonly #anyKind: ReadonlySet<number>;

  constructor(
    items: DeletedItems,
    { random, engines }: { readonly random: Random; readonly engines: readonly Plugin[] },
    goingBack: () => GoingBack,
  ) {
    const kinds = engines.flatMap(({ records = {} }) => Object.values(records));
    this.#anyKind = new Set(kinds.filter((kind) => rulesOf(kind).key).map(({ number }) => number));
    this.#items = items;
    this.#random = random;
    this.#goingBack = goingBack;
  }

  interestIn({ mount, kind, owner }: RecordArea): ReturnType<KeyCheck['interestIn']> {
    if (kind === mountedKind.deletedKey) return 'note';
    if (mount === SYSTEM_MOUNT) {
      // The earlier keys of a managed key's name are deleted with it.
      if (kind === systemKind.managedKeyId) return 'note';
      return this.#rulesOf('system').has(kind) ? 'check' : undefined;
    }
    // The mount of an area that was built by hand is looked up at the commit.
    if (owner === undefined) return this.#anyKind.has(kind) ? 'check' : undefined;
    const rules = this.#rulesOf(owner.type);
    if (rules.size === 0) return undefined;
    return rules.has(kind) ? 'check' : 'note';
  }

  async run(c: CheckedTransaction): Promise<{ readonly hasNewKey: boolean }> {
    let hasNewKey = false;
    for (const touched of byMount(c.touched)) {
      const mount = await ownerOf(c.after, touched);
      // The mount has no entry while it is erased or staged, so only new keys matter.
      if (mount === undefined) {
        hasNewKey ||= touched.some(
          ({ area, path, isFolder }) => !isFolder && c.after.has(area, path),
        );
        continue;
      }
      const changes = new KeyChanges(c, mount, touched, this.#rulesOf(mount.type));
      hasNewKey ||= changes.hasNewKey;
      const isSaved = touched.some(
        ({ area, path, isFolder }) =>
          area.kind === mountedKind.deletedKey && !isFolder && c.after.has(area, path),
      );
      if (changes.mayLoseKeys && !isSaved && this.#items.waitingMs(c.after) > 0)
        await this.#retain(c, mount, changes);
    }
    return { hasNewKey };
  }

  async #retain(c: CheckedTransaction, mount: MountRef, changes: KeyChanges): Promise<void> {
    const lost = await changes.lostKeys();
    if (lost === undefined) return;
    const { namespace } = mount.area(0);
    const id = newKeyItemId(mount, this.#random);
    const deletion: Deletion = { ...lost, type: 'key', id, hasKeys: true };
    const hidden: Deletion = { ...deletion, hasKeys: false, phase: 'saving' };
    const timed = this.#goingBack()
      .kindsOf(mount)
      .filter((kind) => 'ended' in kind);
    let batch: SavedRecord[] = [];
    let bytes = 0;
    const save = (storage: StorageTransaction) => {
      for (const record of batch) saveRecord(storage, mount, id, record);
    };
    let isLarge = false;
    for await (const record of changes.previousRecords()) {
      const isTimed = timed.some(({ number }) => number === record.kind);
      const stamp = isTimed
        ? await c.before.stampOf(mount.area(record.kind), record.path)
        : undefined;
      batch.push({ ...record, expiresAtMs: stamp?.expiresAtMs });
      bytes += record.value.length;
      if (batch.length < BATCH.records && bytes < BATCH.bytes) continue;
      await c.commitFirst((storage) => {
        if (!isLarge) this.#items.add(storage, namespace, hidden, SAVING_MS);
        save(storage);
      });
      isLarge = true;
      batch = [];
      bytes = 0;
    }
    save(c.after);
    markSaved(c.after, namespace, id);
    // The copy may have changed the count of running time, so reading that here would cause a conflict.
    if (isLarge) this.#items.addUncounted(c.after, namespace, deletion);
    else this.#items.add(c.after, namespace, deletion);
  }

  #rulesOf(type: string): KeyRules {
    let rules = this.#rules.get(type);
    if (rules === undefined) {
      rules = this.#goingBack().keyRulesOf(type);
      this.#rules.set(type, rules);
    }
    return rules;
  }
}

/** Reading the mount's entry makes the transaction conflict with its deletion. */
async function ownerOf(
  storage: StorageTransaction,
  [first]: readonly Touched[],
): Promise<MountRef | undefined> {
  if (first === undefined) return undefined;
  const { namespace, mount, owner } = first.area;
  if (equalBytes(mount, SYSTEM_MOUNT)) return systemMount(namespace);
  const known = owner?.path ? mountAt(storage, namespace, owner.path)?.mount : undefined;
  if (known !== undefined && equalBytes(known.uuid, mount)) return known;
  // A request that was routed before the deletion of its mount may still run.
  const deleted = waitingItem(storage, namespace, 'mount', hex(mount));
  if (deleted !== undefined) return mountRef(namespace, deleted.path, deleted.mount);
  return await mountOfId(storage, namespace, mount);
}

function byMount(touched: readonly Touched[]): Iterable<readonly Touched[]> {
  const groups = new Map<string, Touched[]>();
  for (const one of touched) {
    const id = hex(one.area.namespace) + hex(one.area.mount);
    const group = groups.get(id) ?? [];
    group.push(one);
    groups.set(id, group);
  }
  return groups.values();
}
