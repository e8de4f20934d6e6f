import { StrongroomError } from '../../lib/index.ts';
import type {
  CarryContext,
  Meaning,
  MountState,
  SettingPart,
} from '../plugin/records/in-restore.ts';
import { mountedKind } from '../records/lease-record.ts';
import { encodeRecord } from '../records/record-areas.ts';
import { DAMAGED, unlessProvedDamaged } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { broughtOf, type ComparedRecords, type Subject } from './compared-records.ts';
import type { DeclaredKind } from './declared-kinds.ts';
import { DependentSettings, HeldBack } from './dependent-settings.ts';
import type { CarryTarget, Difference } from './difference.ts';
import { RoleGuard } from './role-guard.ts';
import { intactRecords } from './state-mounts.ts';

/** Writes the differences of a mount into the target. It holds only the dependent settings in memory. */
export class MountCarrier {
  readonly #records: ComparedRecords;
  readonly #roles: RoleGuard;
  readonly #brought = new Set<DeclaredKind>();
  #dependents: DependentSettings | undefined;
  /** Set once a server is held back. The mount's leases then wait, because they may belong to it. */
  #held: HeldBack | undefined;
  #isCreated = false;

  constructor(records: ComparedRecords) {
    this.#records = records;
    this.#roles = new RoleGuard({
      source: records.source,
      target: records.target,
      sourceKnows: records.options.sourceKnows,
      followsMoves: records.options.followsMoves,
      removalOf: (role) => this.#removalOf({ ...role, meaning: 'revocation' }),
    });
  }

  async create(into: CarryTarget): Promise<void> {
    if (!this.#isCreated)
      await this.#records.options.createMount?.(into, () =>
        this.#bring(into, (kind) => kind.comesWithMount === true),
      );
    this.#isCreated = true;
  }

  /** Compares again in each transaction, so that a repeat changes nothing, and a concurrent write is seen. */
  async carry(subject: Subject, into: CarryTarget, found: Difference): Promise<void> {
    await this.create(into);
    this.#dependents ??= await this.#findDependents();
    try {
      if (subject.meaning === 'mirror') await this.#prepareMirror(subject, into);
      await this.#write(subject, into, found);
    } catch (error) {
      if (!(error instanceof HeldBack)) throw error;
      if (this.canMove(subject.kind)) this.#held ??= error;
      // Advice to configure the server by hand would move the very roles that hold it back.
      const { obstacle } = error.obstacle.reason === 'elsewhere' ? (this.#held ?? error) : error;
      Object.assign(found, { obstacle });
      throw error;
    }
  }

  /** Brings the records that mirrors need. Static roles wait until their server has been carried. */
  async #prepareMirror({ kind }: Subject, into: CarryTarget): Promise<void> {
    if (this.#held && kind.number === mountedKind.lease) throw this.#held;
    for (const one of this.#records.kinds.filter(broughtOf)) {
      if (this.#brought.has(one) || (this.canMove(kind) && hasServer(one))) continue;
      // Such records belong to one password, and only come with it.
      if (this.#records.options.onlyAdds && broughtOf(one)?.isNeededBy) continue;
      await this.#bring(into, (other) => other === one);
      this.#brought.add(one);
    }
  }

  async #write(subject: Subject, into: CarryTarget, found: Difference): Promise<void> {
    const step = async (storage: StorageTransaction) => {
      const change = await this.#records.compare(subject, storage);
      if (change === undefined) return false;
      if (change.carry === undefined)
        throw new StrongroomError(
          'store.conflict',
          `Cannot carry forward ${change.what}: it was changed meanwhile`,
        );
      // A key that was removed before may have freed the name.
      if (subject.meaning === 'key' && this.#records.options.isWhole)
        Object.assign(found, { what: change.what, renamedTo: change.renamedTo });
      const c = this.#context(storage, subject.meaning);
      await change.carry(c);
      const named = subject.value && subject.kind.refersTo?.(subject.path, subject.value);
      for (const { kind, path } of named ?? []) await c.copyIfAbsent(kind, path);
      return change.isPartial === true;
    };
    while (await this.#guard(into, subject.kind).transact(step));
  }

  /** Guards only the kinds that can replace a server, because a guarded write runs twice. */
  #guard(into: CarryTarget, kind: DeclaredKind): CarryTarget {
    return (this.canMove(kind) && this.#dependents?.guard(into)) || into;
  }

  canMove({ number }: DeclaredKind): boolean {
    return this.#records.kinds.some(({ items }) =>
      items?.some(({ serverKinds }) => serverKinds?.includes(number)),
    );
  }

  /** Skips unreadable records, because the comparison reports them, and they must not hold back the others. */
  async #findDependents(): Promise<DependentSettings> {
    const dependents = new DependentSettings(this.#records.source, this.#records.target);
    for (const kind of this.#records.options.isWhole ? this.#records.kinds.filter(hasServer) : [])
      for await (const subject of this.#records.subjects('revocation', kind))
        try {
          const parts = await this.#removalOf(subject);
          const canCarry = parts !== undefined && !(await this.#records.isRevived(subject));
          if (!canCarry && !this.#roles.isLeftBehind(subject)) continue;
          dependents.add({
            path: this.#roles.pathOf(subject),
            isDeleted: subject.value === undefined,
            serverIn: (state) => this.#records.serverOf(subject, state),
            carry: canCarry ? (tx) => this.#carryDependent(subject, parts, tx) : undefined,
          });
        } catch (error) {
          this.#records.skip(error);
        }
    return dependents;
  }

  async #carryDependent(
    subject: Subject,
    parts: readonly SettingPart[],
    storage: StorageTransaction,
  ): Promise<void> {
    const c = this.#context(storage);
    await c.copy(subject.kind.number, subject.path);
    for (const { kind, path, isRetained } of parts) if (isRetained) await c.copy(kind, path);
  }

  async #removalOf(subject: Subject): Promise<readonly SettingPart[] | undefined> {
    const change = await this.#records.compare(subject, this.#records.target.storage);
    const wasLost =
      change && this.#records.options.wasLost?.(this.#records.described('revocation', change));
    return wasLost === false ? undefined : change?.parts;
  }

  async #bring(into: CarryTarget, isWanted: (kind: DeclaredKind) => boolean): Promise<void> {
    const { storage, mount } = this.#records.source;
    for (const kind of this.#records.kinds.filter(isWanted))
      for await (const record of intactRecords(storage, mount.area(kind.number))) {
        const subject = { ...record, kind, meaning: 'mirror' } as const;
        const mayGo = broughtOf(kind)?.isNeededBy && (await this.#records.isRevived(subject));
        if (mayGo && !(await this.#records.isNeeded(subject))) continue;
        await this.#guard(into, kind).transact((tx) =>
          this.#context(tx).copyIfAbsent(kind.number, record.path),
        );
      }
  }

  #context(storage: StorageTransaction, meaning?: Meaning): CarryContext {
    let hasCopiedRole = false;
    const { source } = this.#records;
    const { isWhole, onlyAdds } = this.#records.options;
    const { mount } = this.#records.target;
    const put = async (
      kind: number,
      path: readonly string[],
      value: Uint8Array,
      like: MountState<SoundView>,
    ) => {
      const { expiresAtMs } = (await like.storage.stampOf(like.mount.area(kind), path)) ?? {};
      storage.put(mount.area(kind), path, value, expiresAtMs === undefined ? {} : { expiresAtMs });
    };
    const copy: CarryContext['copy'] = async (kind, path) => {
      const value = unlessProvedDamaged(() => source.storage.get(source.mount.area(kind), path));
      if (value === DAMAGED) return;
      const declared = this.#records.kinds.find((one) => one.number === kind);
      if (declared && onlyAdds) this.#roles.refuseOverwrite({ kind: declared, path }, storage);
      if (declared && hasServer(declared) && (isWhole || onlyAdds)) {
        await this.#roles.beforeCopy(
          { kind: declared, path, value },
          storage,
          meaning === 'mirror',
        );
        hasCopiedRole = true;
      } else if (hasCopiedRole) await this.#roles.beforePartCopy({ kind, path }, storage);
      if (value === undefined) storage.delete(mount.area(kind), path);
      else await put(kind, path, value, source);
    };
    return {
      storage,
      mount,
      copy,
      async copyIfAbsent(kind, path) {
        if (!storage.has(mount.area(kind), path)) await copy(kind, path);
      },
      write: (kind, path, record) => put(kind, path, encodeRecord(record), this.#records.target),
    };
  }
}

function hasServer({ items = [] }: DeclaredKind): boolean {
  return items.some((item) => 'serverOf' in item);
}
