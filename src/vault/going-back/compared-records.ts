import { equalBytes, hasCode } from '../../lib/index.ts';
import {
  type Change,
  type Item,
  type Meaning,
  type MountState,
  type RecordAddress,
  type RecordPair,
  rulesOf,
} from '../plugin/records/in-restore.ts';
import { copyChange, fingerprintsOf } from '../plugin/records/restore-rules.ts';
import { DAMAGED, unlessProvedDamaged } from '../storage/damaged.ts';
import type { StorageView } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { type DeclaredKind, itemAt } from './declared-kinds.ts';
import { type CarryTarget, type CompareOptions, type Difference, pathIn } from './difference.ts';
import { intactRecords } from './state-mounts.ts';

export interface MountCompareOptions extends CompareOptions {
  /** Set if whole states are compared, and both have this mount. */
  readonly isWhole?: boolean;
  /** Set if a backup adds what a served mount lacks. */
  readonly onlyAdds?: boolean;
  /** With `onlyAdds`: a static role or library may get a server that has another address than its last one. */
  readonly followsMoves?: boolean;
  /** Compares only the key with this name. */
  readonly keyName?: string | undefined;
  readonly newName?: string | undefined;
  /** Compares only the records for which this returns true. */
  readonly only?: (kind: number, path: readonly string[]) => boolean;
  /** The namespace's path, for the differences. */
  readonly namespace?: string;
  /** Set if the target lacks the mount. Runs before the first difference is carried. */
  readonly createMount?:
    | ((into: CarryTarget, fill: () => Promise<void>) => Promise<void>)
    | undefined;
}

export interface Subject {
  readonly meaning: Meaning;
  readonly kind: DeclaredKind;
  readonly path: readonly string[];
  /** The record in the source. */
  readonly value: Uint8Array | undefined;
}

/** Reads the records of two mounts, and compares each by the rules of its kind. It writes nothing. */
export class ComparedRecords {
  readonly source: MountState<SoundView>;
  readonly target: MountState<SoundView>;
  readonly kinds: readonly DeclaredKind[];
  readonly options: MountCompareOptions;
  /** Why records were skipped, if any were. */
  unreadable: string | undefined;
  awaitsHsm = false;

  constructor(
    source: MountState<SoundView>,
    target: MountState<SoundView>,
    kinds: readonly DeclaredKind[],
    options: MountCompareOptions,
  ) {
    this.source = source;
    this.target = target;
    this.kinds = kinds;
    this.options = options;
  }

  async *subjects(meaning: Meaning, kind: DeclaredKind): AsyncIterable<Subject> {
    const { storage, mount } = this.source;
    const area = mount.area(kind.number);
    try {
      // Deletions come first, because they free names.
      if (meaning !== 'key')
        for await (const { path } of intactRecords(
          this.target.storage,
          this.target.mount.area(kind.number),
        ))
          if (!storage.has(area, path)) yield { meaning, kind, path, value: undefined };
      for await (const { path, value } of storage.walkPast(area, [])) {
        if (value === undefined) this.unreadable = 'are damaged';
        else yield { meaning, kind, path, value };
      }
    } catch (error) {
      this.skip(error);
    }
  }

  skip(error: unknown): undefined {
    this.awaitsHsm ||= hasCode(error, 'seal.wrap-unavailable');
    if (hasCode(error, 'seal.wrap-unavailable')) this.unreadable = 'need an unavailable HSM';
    else if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key'))
      this.unreadable = 'are damaged';
    else throw error;
  }

  /** The server that the compared target's record has in a state. */
  serverOf({ kind, path }: Subject, state: MountState): string | undefined {
    const value = this.target.storage.get(this.target.mount.area(kind.number), path);
    return value && itemAt(kind, path)?.serverOf?.(state, value);
  }

  described(meaning: Difference['meaning'], change: Change): Difference {
    const { what, policyPath, renamedTo, isAutomatic = false } = change;
    const { namespace = '' } = this.options;
    const { mount } = this.target;
    const path = pathIn(mount, policyPath);
    return {
      meaning,
      namespace,
      mount: mount.path,
      path,
      what,
      renamedTo,
      isAutomatic,
      fingerprints: [],
    };
  }

  async compare(subject: Subject, storage: StorageView): Promise<Change | undefined> {
    const { meaning, kind, path } = subject;
    const pair = await this.#pairOf(subject, storage);
    if (pair === undefined) return undefined;
    const item = itemAt(kind, path);
    // A deleted setting must not be brought along unnamed.
    if (meaning === 'mirror' && broughtOf(kind) && item && !pair.target.value)
      return (await this.isRevived(subject)) ? copyChange(pair, item.label) : undefined;
    return await (this.#ruleOf(item, meaning) ?? rulesOf(kind)[meaning])?.compare(pair);
  }

  /** Undefined if the record is the same in both states. */
  async #pairOf(
    { meaning, kind, path, value }: Subject,
    storage: StorageView,
  ): Promise<RecordPair | undefined> {
    const { sourceKnows, onlyAdds = false, newName, nowMs } = this.options;
    const { mount } = this.target;
    const area = mount.area(kind.number);
    const stored = unlessProvedDamaged(() => storage.get(area, path));
    const present = stored === DAMAGED ? undefined : stored;
    const isSame = value && present ? equalBytes(value, present) : value === present;
    if (isSame && newName === undefined) return undefined;
    // The revision is that of the compared view, because carrying other differences may have written the record.
    const isSourceLaterAt = async (record: RecordAddress) => {
      if (sourceKnows === undefined) return true;
      const stamp = await this.target.storage.stampOf(mount.area(record.kind), record.path);
      return sourceKnows(stamp?.revision ?? 0, meaning);
    };
    return {
      kind: kind.number,
      path,
      source: { ...this.source, value },
      target: { storage, mount, value: present },
      isSourceLater: present
        ? await isSourceLaterAt({ kind: kind.number, path })
        : (sourceKnows?.(0, meaning) ?? true),
      isSourceLaterAt,
      onlyAdds,
      followsMoves: this.options.followsMoves === true,
      newName,
      nowMs,
    };
  }

  /** In a take-back: whether a wanted record was written after the restore, and is carried. If unreadable, it may be. */
  async hasNewer(
    meaning: Meaning,
    isWanted: (record: RecordAddress) => boolean = () => true,
  ): Promise<boolean> {
    try {
      for (const kind of this.kinds.filter((one) => meaning in rulesOf(one)))
        for await (const subject of this.subjects(meaning, kind)) {
          if (!subject.value || (await this.isRevived(subject))) continue;
          if (!isWanted({ kind: kind.number, path: subject.path })) continue;
          const change = await this.compare(subject, this.target.storage);
          if (change && !change.isAutomatic) return true;
        }
    } catch (error) {
      this.skip(error);
    }
    return this.unreadable !== undefined;
  }

  async isRevived({ meaning, kind, path, value }: Subject): Promise<boolean> {
    const { isRevived } = this.options;
    if (!value || !isRevived) return false;
    const isLacked = !this.target.storage.has(this.target.mount.area(kind.number), path);
    const role = isLacked ? rulesOf(kind).mirror?.roleOf?.(this.source, path) : undefined;
    const at = role ?? { kind: kind.number, path };
    const stamp = await this.source.storage.stampOf(this.source.mount.area(at.kind), at.path);
    const key = meaning === 'key' ? rulesOf(kind).key : undefined;
    return !!stamp && isRevived(stamp.revision, key ? fingerprintsOf(key, path, value) : []);
  }

  async isNeeded(subject: Subject): Promise<boolean> {
    const brought = broughtOf(subject.kind);
    const { isNeededBy = brought && (() => true) } = brought ?? rulesOf(subject.kind).mirror ?? {};
    if (subject.meaning !== 'mirror' || isNeededBy === undefined) return false;
    const pair = await this.#pairOf(subject, this.target.storage);
    return !!pair && (await this.hasNewer('mirror', (newer) => isNeededBy(pair, newer)));
  }

  hasRule(kind: DeclaredKind, meaning: Meaning): boolean {
    if (meaning === 'mirror' && this.options.isRevived && broughtOf(kind)) return true;
    return (
      meaning in rulesOf(kind) || (kind.items ?? []).some((item) => this.#ruleOf(item, meaning))
    );
  }

  #ruleOf(item: Item | undefined, meaning: Meaning) {
    return meaning === 'revocation' && this.options.isWhole ? item?.stays : undefined;
  }
}

export function broughtOf({ inRestore }: DeclaredKind) {
  return inRestore !== 'data' && 'isBrought' in inRestore ? inRestore : undefined;
}
