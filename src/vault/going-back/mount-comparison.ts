import { sealedRange } from '../../barrier/index.ts';
import { equalBytes, hasCode, StrongroomError } from '../../lib/index.ts';
import {
  type CarryContext,
  type Change,
  type Item,
  type KeyRule,
  type Meaning,
  type MountState,
  type RecordAddress,
  type RecordPair,
  rulesOf,
  type SettingPart,
} from '../plugin/records/in-restore.ts';
import { copyChange, fingerprintsOf } from '../plugin/records/restore-rules.ts';
import { mountedKind } from '../records/lease-record.ts';
import { encodeRecord } from '../records/record-areas.ts';
import { DAMAGED, unlessProvedDamaged } from '../storage/damaged.ts';
import { comparePage } from '../storage/sealed-differences.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { type DeclaredKind, itemAt } from './declared-kinds.ts';
import { DependentSettings, HeldBack } from './dependent-settings.ts';
import { type CarryTarget, type CompareOptions, type Difference, pathIn } from './difference.ts';
import { revivedKeys } from './removed-keys.ts';
import { RoleGuard } from './role-guard.ts';
import { intactRecords } from './state-mounts.ts';

export interface MountCompareOptions extends CompareOptions {
  /** Set if whole states are compared, and both have this mount. */
  readonly isWhole?: boolean;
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

/** Keys come first, because the others may refer to them. */
const CARRYING_ORDER = ['key', 'mirror', 'revocation'] as const;

interface Subject {
  readonly meaning: Meaning;
  readonly kind: DeclaredKind;
  readonly path: readonly string[];
  /** The record in the source. */
  readonly value: Uint8Array | undefined;
}

type Pass = readonly [Meaning, readonly DeclaredKind[], isDue?: (subject: Subject) => boolean];

/** Compares the records of two mounts by their declarations, one at a time. It holds only the dependent settings in memory. */
export class MountComparison {
  readonly #source: MountState<SoundView>;
  readonly #target: MountState<SoundView>;
  readonly #kinds: readonly DeclaredKind[];
  readonly #options: MountCompareOptions;
  readonly #revivedKeys: RecordAddress[] = [];
  readonly #roles: RoleGuard;
  #dependents: DependentSettings | undefined;
  /** Set once a server is held back. The mount's leases then wait, because they may belong to it. */
  #held: HeldBack | undefined;
  #isCreated = false;
  readonly #brought = new Set<DeclaredKind>();
  #unreadable: string | undefined;
  #awaitsHsm = false;

  constructor(
    source: MountState<SoundView>,
    target: MountState<SoundView>,
    kinds: readonly DeclaredKind[],
    options: MountCompareOptions,
  ) {
    this.#source = source;
    this.#target = target;
    this.#kinds = kinds;
    this.#options = options;
    this.#roles = new RoleGuard({
      source,
      target,
      sourceKnows: options.sourceKnows,
      removalOf: (role) => this.#removalOf({ ...role, meaning: 'revocation' }),
    });
  }

  async *differences(): AsyncIterable<Difference> {
    const { meanings = CARRYING_ORDER, createMount } = this.#options;
    let exists = createMount === undefined;
    const kinds = await this.#kindsThatMayDiffer();
    const servers = kinds.filter((one) => this.#options.isWhole && this.#canMove(one));
    const others = kinds.filter((one) => !servers.includes(one));
    // Servers come first, so that a static role is only carried to its own. They are deleted after their leases have come.
    const passes: readonly Pass[] = [
      ['key', kinds],
      ['mirror', servers],
      ['revocation', servers, ({ value }) => value !== undefined],
      ['mirror', others],
      ['revocation', kinds, ({ kind, value }) => !value || others.includes(kind)],
    ];
    for (const [meaning, some, isDue] of passes.filter(([one]) => meanings.includes(one))) {
      // A mount that stays absent grants nothing.
      if (meaning === 'revocation' && !exists) continue;
      for (const kind of some.filter((one) => this.#hasRule(one, meaning)))
        for await (const subject of this.#subjects(meaning, kind)) {
          if (isDue?.(subject) === false) continue;
          const found = await this.#differenceOf(subject).catch((error: unknown) =>
            this.#skip(error),
          );
          if (found === undefined) continue;
          exists = true;
          yield found;
        }
      if (meaning === 'key' && this.#revivedKeys.length > 0) yield* this.#waitingKeys();
    }
    if (this.#unreadable === undefined) return;
    const policyPath = this.#source.mount.path === '' ? 'sys/damaged-records' : '';
    const found = this.#described('unreadable', {
      what: `records that ${this.#unreadable}, not compared`,
      policyPath,
    });
    yield { ...found, awaitsHsm: this.#awaitsHsm };
  }

  /** In a take-back: whether a wanted record was written after the restore, and is carried. If unreadable, it may be. */
  async hasNewer(
    meaning: Meaning,
    isWanted: (record: RecordAddress) => boolean = () => true,
  ): Promise<boolean> {
    try {
      for (const kind of this.#kinds.filter((one) => meaning in rulesOf(one)))
        for await (const subject of this.#subjects(meaning, kind)) {
          if (!subject.value || (await this.#isRevived(subject))) continue;
          if (!isWanted({ kind: kind.number, path: subject.path })) continue;
          const change = await this.#compare(subject, this.#target.storage);
          if (change && !change.isAutomatic) return true;
        }
    } catch (error) {
      this.#skip(error);
    }
    return this.#unreadable !== undefined;
  }

  async #isRevived({ meaning, kind, path, value }: Subject): Promise<boolean> {
    const { isRevived } = this.#options;
    if (!value || !isRevived) return false;
    const isLacked = !this.#target.storage.has(this.#target.mount.area(kind.number), path);
    const role = isLacked ? rulesOf(kind).mirror?.roleOf?.(this.#source, path) : undefined;
    const at = role ?? { kind: kind.number, path };
    const stamp = await this.#source.storage.stampOf(this.#source.mount.area(at.kind), at.path);
    const key = meaning === 'key' ? rulesOf(kind).key : undefined;
    return !!stamp && isRevived(stamp.revision, key ? fingerprintsOf(key, path, value) : []);
  }

  async #isNeeded(subject: Subject): Promise<boolean> {
    const brought = broughtOf(subject.kind);
    const { isNeededBy = brought && (() => true) } = brought ?? rulesOf(subject.kind).mirror ?? {};
    if (subject.meaning !== 'mirror' || isNeededBy === undefined) return false;
    const pair = await this.#pairOf(subject, this.#target.storage);
    return !!pair && (await this.hasNewer('mirror', (newer) => isNeededBy(pair, newer)));
  }

  async *#waitingKeys(): AsyncIterable<Difference> {
    const rules = new Map<number, KeyRule>();
    for (const kind of this.#kinds) {
      const { key } = rulesOf(kind);
      if (key) rules.set(kind.number, key);
    }
    const c = { namespace: '', ...this.#options, source: this.#source, target: this.#target };
    try {
      yield* revivedKeys({ ...c, rules }, this.#revivedKeys, (into) => this.#create(into));
    } catch (error) {
      this.#skip(error);
    }
  }

  /** Whether `differences` yields something for a record. @param value the record in the source. */
  async hasChange(
    kind: DeclaredKind,
    path: readonly string[],
    value: Uint8Array | undefined,
  ): Promise<boolean> {
    for (const meaning of CARRYING_ORDER.filter((one) => this.#hasRule(kind, one))) {
      const subject = { meaning, kind, path, value };
      if (!value && meaning === 'key') continue;
      if (!(await this.#compare(subject, this.#target.storage))) continue;
      if (!(await this.#isRevived(subject)) || (await this.#isNeeded(subject))) return true;
    }
    return false;
  }

  #hasRule(kind: DeclaredKind, meaning: Meaning): boolean {
    if (meaning === 'mirror' && this.#options.isRevived && broughtOf(kind)) return true;
    return (
      meaning in rulesOf(kind) || (kind.items ?? []).some((item) => this.#ruleOf(item, meaning))
    );
  }

  #ruleOf(item: Item | undefined, meaning: Meaning) {
    return meaning === 'revocation' && this.#options.isWhole ? item?.stays : undefined;
  }

  /** Most mounts are small, so one page of ciphertext shows that most of their kinds are unchanged. */
  async #kindsThatMayDiffer(): Promise<readonly DeclaredKind[]> {
    const source = this.#source.storage.sealed?.view;
    const target = this.#target.storage.sealed?.view;
    if (!this.#options.isWhole || !source || !target) return this.#kinds;
    const { namespace, mount } = this.#source.mount.area(0);
    const range = sealedRange(namespace, mount);
    const { found, next } = await comparePage(source, target, range);
    const differing = new Set(found.map(({ key }) => key[range.start.length]));
    const unseenFrom = next?.[range.start.length] ?? Number.POSITIVE_INFINITY;
    return this.#kinds.filter(({ number }) => differing.has(number) || number >= unseenFrom);
  }

  async *#subjects(meaning: Meaning, kind: DeclaredKind): AsyncIterable<Subject> {
    const { storage, mount } = this.#source;
    const area = mount.area(kind.number);
    try {
      // Deletions come first, because they free names.
      if (meaning !== 'key')
        for await (const { path } of intactRecords(
          this.#target.storage,
          this.#target.mount.area(kind.number),
        ))
          if (!storage.has(area, path)) yield { meaning, kind, path, value: undefined };
      for await (const { path, value } of storage.walkPast(area, [])) {
        if (value === undefined) this.#unreadable = 'are damaged';
        else yield { meaning, kind, path, value };
      }
    } catch (error) {
      this.#skip(error);
    }
  }

  #skip(error: unknown): undefined {
    this.#awaitsHsm ||= hasCode(error, 'seal.wrap-unavailable');
    if (hasCode(error, 'seal.wrap-unavailable')) this.#unreadable = 'need an unavailable HSM';
    else if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key'))
      this.#unreadable = 'are damaged';
    else throw error;
  }

  async #differenceOf(subject: Subject): Promise<Difference | undefined> {
    const { meaning, kind, path, value } = subject;
    const { keyName, only } = this.#options;
    if (only?.(kind.number, path) === false) return undefined;
    const { key } = rulesOf(kind);
    if (
      keyName !== undefined &&
      (value && key?.describe(this.#source, path, value).name) !== keyName
    )
      return undefined;
    const change = await this.#compare(subject, this.#target.storage);
    if (change === undefined) return undefined;
    const isRevived = kind.number !== mountedKind.deletedKey && (await this.#isRevived(subject));
    if (isRevived && meaning === 'key') this.#revivedKeys.push({ kind: kind.number, path });
    if (isRevived && !(await this.#isNeeded(subject))) return undefined;
    const found: Difference = {
      ...this.#described(meaning, change),
      ...(isRevived && { what: `${change.what} (newer leases or passwords need it)` }),
      ...(meaning === 'key' &&
        key &&
        value && {
          keyName: key.describe(this.#source, path, value).name,
          fingerprints: fingerprintsOf(key, path, value),
        }),
      carry: change.carry && ((into) => this.#carry(subject, into, found)),
      isBound: (into) => into.transact((storage) => this.#isBound(subject, storage)),
    };
    return found;
  }

  /** Whether a newer password has carried the record along, or the server of its own passwords was replaced. */
  async #isBound(subject: Subject, storage: StorageView): Promise<boolean> {
    if (!(await this.#compare(subject, storage))) return true;
    const server = this.#serverOf(subject, { ...this.#target, storage });
    return server !== this.#serverOf(subject, this.#target);
  }

  /** The server that the compared target's record has in a state. */
  #serverOf({ kind, path }: Subject, state: MountState): string | undefined {
    const value = this.#target.storage.get(this.#target.mount.area(kind.number), path);
    return value && itemAt(kind, path)?.serverOf?.(state, value);
  }

  #described(meaning: Difference['meaning'], change: Change): Difference {
    const { what, policyPath, renamedTo, isAutomatic = false } = change;
    const { namespace = '' } = this.#options;
    const { mount } = this.#target;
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

  async #compare(subject: Subject, storage: StorageView): Promise<Change | undefined> {
    const { meaning, kind, path } = subject;
    const pair = await this.#pairOf(subject, storage);
    if (pair === undefined) return undefined;
    const item = itemAt(kind, path);
    // A deleted setting must not be brought along unnamed.
    if (meaning === 'mirror' && broughtOf(kind) && item && !pair.target.value)
      return (await this.#isRevived(subject)) ? copyChange(pair, item.label) : undefined;
    return await (this.#ruleOf(item, meaning) ?? rulesOf(kind)[meaning])?.compare(pair);
  }

  /** Undefined if the record is the same in both states. */
  async #pairOf(
    { meaning, kind, path, value }: Subject,
    storage: StorageView,
  ): Promise<RecordPair | undefined> {
    const { sourceKnows, newName, allowedFormat, nowMs } = this.#options;
    const { mount } = this.#target;
    const area = mount.area(kind.number);
    const stored = unlessProvedDamaged(() => storage.get(area, path));
    const present = stored === DAMAGED ? undefined : stored;
    const isSame = value && present ? equalBytes(value, present) : value === present;
    if (isSame && newName === undefined) return undefined;
    // The revision is that of the compared view, because carrying other differences may have written the record.
    const isSourceLaterAt = async (record: RecordAddress) => {
      if (sourceKnows === undefined) return true;
      const stamp = await this.#target.storage.stampOf(mount.area(record.kind), record.path);
      return sourceKnows(stamp?.revision ?? 0, meaning);
    };
    return {
      kind: kind.number,
      path,
      source: { ...this.#source, value },
      target: { storage, mount, value: present },
      isSourceLater: present
        ? await isSourceLaterAt({ kind: kind.number, path })
        : (sourceKnows?.(0, meaning) ?? true),
      isSourceLaterAt,
      newName,
      allowedFormat,
      nowMs,
    };
  }

  async #create(into: CarryTarget): Promise<void> {
    if (!this.#isCreated)
      await this.#options.createMount?.(into, () =>
        this.#bring(into, (kind) => kind.comesWithMount === true),
      );
    this.#isCreated = true;
  }

  /** Compares again in each transaction, so that a repeat changes nothing, and a concurrent write is seen. */
  async #carry(subject: Subject, into: CarryTarget, found: Difference): Promise<void> {
    await this.#create(into);
    this.#dependents ??= await this.#findDependents();
    try {
      if (subject.meaning === 'mirror') await this.#prepareMirror(subject, into);
      await this.#write(subject, into, found);
    } catch (error) {
      if (!(error instanceof HeldBack)) throw error;
      if (this.#canMove(subject.kind)) this.#held ??= error;
      // Advice to configure the server by hand would move the very roles that hold it back.
      const { obstacle } = error.obstacle.reason === 'elsewhere' ? (this.#held ?? error) : error;
      Object.assign(found, { obstacle });
      throw error;
    }
  }

  /** Brings the records that mirrors need. Static roles wait until their server has been carried. */
  async #prepareMirror({ kind }: Subject, into: CarryTarget): Promise<void> {
    if (this.#held && kind.number === mountedKind.lease) throw this.#held;
    for (const one of this.#kinds.filter(broughtOf)) {
      if (this.#brought.has(one) || (this.#canMove(kind) && hasServer(one))) continue;
      await this.#bring(into, (other) => other === one);
      this.#brought.add(one);
    }
  }

  async #write(subject: Subject, into: CarryTarget, found: Difference): Promise<void> {
    const step = async (storage: StorageTransaction) => {
      const change = await this.#compare(subject, storage);
      if (change === undefined) return false;
      if (change.carry === undefined)
        throw new StrongroomError(
          'store.conflict',
          `Cannot carry forward ${change.what}: it was changed meanwhile`,
        );
      // A key that was removed before may have freed the name.
      if (subject.meaning === 'key' && this.#options.isWhole)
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
    return (this.#canMove(kind) && this.#dependents?.guard(into)) || into;
  }

  #canMove({ number }: DeclaredKind): boolean {
    return this.#kinds.some(({ items }) =>
      items?.some(({ serverKinds }) => serverKinds?.includes(number)),
    );
  }

  /** Skips unreadable records, because the comparison reports them, and they must not hold back the others. */
  async #findDependents(): Promise<DependentSettings> {
    const dependents = new DependentSettings(this.#source, this.#target);
    for (const kind of this.#options.isWhole ? this.#kinds.filter(hasServer) : [])
      for await (const subject of this.#subjects('revocation', kind))
        try {
          const parts = await this.#removalOf(subject);
          const canCarry = parts !== undefined && !(await this.#isRevived(subject));
          if (!canCarry && !this.#roles.isLeftBehind(subject)) continue;
          dependents.add({
            path: this.#roles.pathOf(subject),
            isDeleted: subject.value === undefined,
            serverIn: (state) => this.#serverOf(subject, state),
            carry: canCarry ? (tx) => this.#carryDependent(subject, parts, tx) : undefined,
          });
        } catch (error) {
          this.#skip(error);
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
    const change = await this.#compare(subject, this.#target.storage);
    const wasLost = change && this.#options.wasLost?.(this.#described('revocation', change));
    return wasLost === false ? undefined : change?.parts;
  }

  async #bring(into: CarryTarget, isWanted: (kind: DeclaredKind) => boolean): Promise<void> {
    const { storage, mount } = this.#source;
    for (const kind of this.#kinds.filter(isWanted))
      for await (const record of intactRecords(storage, mount.area(kind.number))) {
        const subject = { ...record, kind, meaning: 'mirror' } as const;
        const mayGo = broughtOf(kind)?.isNeededBy && (await this.#isRevived(subject));
        if (mayGo && !(await this.#isNeeded(subject))) continue;
        await this.#guard(into, kind).transact((tx) =>
          this.#context(tx).copyIfAbsent(kind.number, record.path),
        );
      }
  }

  #context(storage: StorageTransaction, meaning?: Meaning): CarryContext {
    let hasCopiedRole = false;
    const source = this.#source;
    const { mount } = this.#target;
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
      const role = this.#kinds.find((one) => one.number === kind && hasServer(one));
      if (role && this.#options.isWhole) {
        await this.#roles.beforeCopy({ kind: role, path, value }, storage, meaning === 'mirror');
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
      write: (kind, path, record) => put(kind, path, encodeRecord(record), this.#target),
    };
  }
}

function hasServer({ items = [] }: DeclaredKind): boolean {
  return items.some((item) => 'serverOf' in item);
}

function broughtOf({ inRestore }: DeclaredKind) {
  return inRestore !== 'data' && 'isBrought' in inRestore ? inRestore : undefined;
}
