import { isDeepStrictEqual } from 'node:util';
import type { MountState, RecordAddress, SettingPart } from '../plugin/records/in-restore.ts';
import { describedAs } from '../plugin/records/restore-rules.ts';
import { DAMAGED, unlessProvedDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { type DeclaredKind, itemAt } from './declared-kinds.ts';
import { HeldBack } from './dependent-settings.ts';
import { type CompareOptions, type Obstacle, pathIn } from './difference.ts';

/** A static role or library. */
interface Role {
  readonly kind: DeclaredKind;
  readonly path: readonly string[];
  /** Its record in the source. */
  readonly value: Uint8Array | undefined;
}

interface Options extends Pick<CompareOptions, 'sourceKnows'> {
  readonly source: MountState<SoundView>;
  readonly target: MountState<SoundView>;
  readonly followsMoves: boolean | undefined;
  /** The parts of a role's deletion or narrowing; undefined if that may not be carried. */
  removalOf(role: Role): Promise<readonly SettingPart[] | undefined>;
}

/** Decides whether a static role or library may be overwritten, whichever rule does it. */
export class RoleGuard {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether the target's role has accounts that the source's lacks, on a server that the source has replaced. */
  isLeftBehind(role: Role): boolean {
    const { storage } = this.#options.target;
    const losing = this.#losing(role, storage);
    return losing !== undefined && this.#isElsewhere(role, losing, storage);
  }

  pathOf({ kind, path }: Pick<Role, 'kind' | 'path'>): string {
    const item = itemAt(kind, path);
    return pathIn(this.#options.target.mount, item ? describedAs(item.label, path).policyPath : '');
  }

  /**
   * Runs before a role is copied, and deletes the accounts that it loses. One that another role has in the source
   * returns by its own rule, which also brings that role.
   * @throws HeldBack if it would get another server, or if it or such an account was used after the restore.
   */
  async beforeCopy(role: Role, storage: StorageTransaction, hasPassword: boolean): Promise<void> {
    const { target } = this.#options;
    const held = (reason: Obstacle['reason']) =>
      new HeldBack({ reason, paths: [this.pathOf(role)] });
    const { kind, path, value } = role;
    const record = { kind: kind.number, path };
    const present = intact({ ...target, storage }, record);
    const gains = value && itemAt(kind, path)?.losesAccounts?.(value, present) === true;
    if (value && (gains || hasPassword) && !this.#mayFollow(role, value, storage))
      throw held('elsewhere');
    if (await this.#isNewer(record, storage)) throw held('used');
    if (!this.#losing(role, storage)) return;
    const parts = await this.#options.removalOf(role);
    if (parts === undefined) throw held('used');
    for (const part of parts) {
      if (part.isRetained || !this.#differing(part, storage)) continue;
      if (await this.#isNewer(part, storage)) throw held('used');
      storage.delete(target.mount.area(part.kind), part.path);
    }
  }

  /** Runs before a part of a role is copied. @throws HeldBack if the account was used or taken after the restore. */
  async beforePartCopy(part: RecordAddress, storage: StorageView): Promise<void> {
    if (await this.#isNewer(part, storage)) throw new HeldBack({ reason: 'used', paths: [] });
  }

  /** For a restore that only adds. @throws HeldBack if the target has another version of the record. */
  refuseOverwrite({ kind, path }: Pick<Role, 'kind' | 'path'>, storage: StorageView): void {
    if (this.#differing({ kind: kind.number, path }, storage))
      throw new HeldBack({
        reason: 'used',
        paths: itemAt(kind, path) ? [this.pathOf({ kind, path })] : [],
      });
  }

  async #isNewer(record: RecordAddress, storage: StorageView): Promise<boolean> {
    const { target, sourceKnows } = this.#options;
    const present = this.#differing(record, storage);
    if (present === undefined) return false;
    // Revisions are those of the compared view, and a rotation may have ended since.
    if (!isDeepStrictEqual(present, intact(target, record))) return true;
    const stamp = await target.storage.stampOf(target.mount.area(record.kind), record.path);
    return sourceKnows?.(stamp?.revision ?? 0, 'mirror') === false;
  }

  /** The target's record, if it differs from the source's. */
  #differing(record: RecordAddress, storage: StorageView): Uint8Array | undefined {
    const { source, target } = this.#options;
    const present = intact({ ...target, storage }, record);
    return isDeepStrictEqual(present, intact(source, record)) ? undefined : present;
  }

  /** The target's version of a role, if it has accounts that the source's version lacks. */
  #losing({ kind, path, value }: Role, storage: StorageView): Uint8Array | undefined {
    const present = intact({ ...this.#options.target, storage }, { kind: kind.number, path });
    return present && itemAt(kind, path)?.losesAccounts?.(present, value) ? present : undefined;
  }

  /** Whether a version of a role may get the target's server. */
  #mayFollow(role: Role, value: Uint8Array, storage: StorageView): boolean {
    const { source, followsMoves } = this.#options;
    const target = { ...this.#options.target, storage };
    const item = itemAt(role.kind, role.path);
    if (item?.hadOtherServer?.(source, target, value)) return followsMoves === true;
    if (!this.#isElsewhere(role, value, storage)) return true;
    return followsMoves === true && item?.sharesServer?.(source, target, value) === undefined;
  }

  /** Whether a version of a role has a server in the source, and another one in the target. */
  #isElsewhere({ kind, path }: Role, value: Uint8Array, storage: StorageView): boolean {
    const { source } = this.#options;
    const target = { ...this.#options.target, storage };
    const item = itemAt(kind, path);
    const server = item?.serverOf?.(source, value);
    if (server === undefined || server === item?.serverOf?.(target, value)) return false;
    return item?.sharesServer?.(source, target, value) !== true;
  }
}

/** A damaged record counts as absent, so that the source's may replace it. */
function intact({ storage, mount }: MountState, { kind, path }: RecordAddress) {
  const value = unlessProvedDamaged(() => storage.get(mount.area(kind), path));
  return value === DAMAGED ? undefined : value;
}
