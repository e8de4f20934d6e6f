import { pathIn } from '../going-back/difference.ts';
import type { SavedRecord } from '../going-back/saved-keys.ts';
import { isOfMounts } from '../mounts/record-kinds.ts';
import type { KeyRule, RecordAddress } from '../plugin/records/in-restore.ts';
import { fingerprintsOf } from '../plugin/records/restore-rules.ts';
import type { MountRef } from '../records/mount-record.ts';
import { DAMAGED, unlessProvedDamaged } from '../storage/damaged.ts';
import type { CheckedTransaction, Touched } from '../storage/key-check.ts';

/** The changes that one transaction makes to the keys of one mount. Records that no key decrypts hold nothing. */
export class KeyChanges {
  readonly hasNewKey: boolean;
  /** False for most writes, which then cost nothing more. */
  readonly mayLoseKeys: boolean;
  readonly #c: CheckedTransaction;
  readonly #mount: MountRef;
  readonly #touched: readonly Touched[];
  readonly #rules: ReadonlyMap<number, KeyRule>;
  /** The fingerprints of all material that the transaction writes. */
  readonly #written = new Set<string>();
  readonly #needed = new Map<string, RecordAddress>();

  constructor(
    c: CheckedTransaction,
    mount: MountRef,
    touched: readonly Touched[],
    rules: ReadonlyMap<number, KeyRule>,
  ) {
    this.#c = c;
    this.#mount = mount;
    this.#touched = touched.filter(({ area }) => !isOfMounts(area.kind));
    this.#rules = rules;
    const previous = new Set<string>();
    let deletesFolder = false;
    for (const { area, path, isFolder } of touched) {
      const rule = rules.get(area.kind);
      if (rule === undefined) continue;
      deletesFolder ||= isFolder;
      if (isFolder) continue;
      const before = this.#previous({ kind: area.kind, path })?.value;
      const after = c.after.get(area, path);
      for (const one of before ? fingerprintsOf(rule, path, before) : []) previous.add(one);
      for (const one of after ? fingerprintsOf(rule, path, after) : []) this.#written.add(one);
      if (rule.dropsOldMaterial && before && after)
        for (const one of fingerprintsOf(rule, path, before)) this.#written.add(one);
      before?.fill(0);
      after?.fill(0);
    }
    this.hasNewKey = [...this.#written].some((one) => !previous.has(one));
    this.mayLoseKeys = deletesFolder || [...previous].some((one) => !this.#written.has(one));
  }

  /** Describes the keys that lose material; undefined if there are none. */
  async lostKeys() {
    const state = { storage: this.#c.before, mount: this.#mount };
    const ofKeys = this.#touched.filter(({ area }) => this.#rules.has(area.kind));
    const paths = new Set<string>();
    const names = new Map<string, string>();
    const nouns = new Set<string>();
    for await (const { kind, path, value } of this.#previousOf(ofKeys)) {
      const rule = this.#rules.get(kind);
      if (!rule || fingerprintsOf(rule, path, value).every((one) => this.#written.has(one)))
        continue;
      const { noun, name, policyPath } = rule.describe(state, path, value);
      paths.add(pathIn(this.#mount, policyPath));
      names.set(`${noun} ${name}`, name);
      nouns.add(noun);
      for (const needed of (await rule.needs?.(state, path, value)) ?? [])
        this.#needed.set(JSON.stringify([needed.kind, needed.path]), needed);
    }
    const [noun, other] = nouns;
    if (noun === undefined) return undefined;
    const [name = ''] = names.size === 1 ? names.values() : [];
    return {
      name,
      path: [...paths].reduce(sharedFolder),
      noun: other ? 'key' : noun,
      count: names.size,
    };
  }

  /** All that the transaction deletes or overwrites, and what the lost keys need. Call it after `lostKeys`. */
  async *previousRecords(): AsyncIterable<SavedRecord> {
    yield* this.#previousOf(this.#touched);
    for (const address of this.#needed.values()) {
      const record = this.#previous(address);
      if (record !== undefined) yield record;
    }
  }

  async *#previousOf(touched: readonly Touched[]): AsyncIterable<SavedRecord> {
    for (const { area, path, isFolder } of touched) {
      const { kind } = area;
      const record = isFolder ? undefined : this.#previous({ kind, path });
      if (record !== undefined) yield record;
      if (!isFolder) continue;
      this.#c.requireUnchanged(area, path);
      for await (const found of this.#c.before.walkPast(area, path)) {
        // A second attempt throws unless the damage is certain.
        const value = found.value ?? this.#previous({ kind, path: found.path })?.value;
        if (value !== undefined) yield { kind, path: found.path, value };
      }
    }
  }

  #previous({ kind, path }: RecordAddress): SavedRecord | undefined {
    const area = this.#mount.area(kind);
    // This read makes even a blind write conflict with another one that adds material.
    if (this.#rules.has(kind)) this.#c.after.revisionOf(area, path);
    const value = unlessProvedDamaged(() => this.#c.before.get(area, path));
    return value === undefined || value === DAMAGED ? undefined : { kind, path, value };
  }
}

/** The longest folder that contains two different paths, with its final "/". */
function sharedFolder(one: string, other: string): string {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length++;
  return one.slice(0, one.lastIndexOf('/', length - 1) + 1);
}
