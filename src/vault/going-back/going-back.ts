/**
 * Compares two states by the declarations of their records, and names no engine. See docs/design/going-back.md.
 *
 * Carrying consists of ordinary transactions, each of which compares again. So after a lost disk or a replaced leader
 * it is simply repeated. Keys are compared by their material, so a wrong clock loses none.
 */

import { rethrowUnless } from '../../lib/index.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { type KeyRule, type MountState, rulesOf } from '../plugin/records/in-restore.ts';
import { fingerprintsOf } from '../plugin/records/restore-rules.ts';
import { itemArea, itemPath } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { ComparedRecords, type MountCompareOptions } from './compared-records.ts';
import { type DeclaredKind, withSettings } from './declared-kinds.ts';
import { type CompareOptions, type Difference, pathIn, type StoredPassword } from './difference.ts';
import { MissingMounts } from './missing-mounts.ts';
import { MountComparison } from './mount-comparison.ts';
import { ownKinds } from './own-kinds.ts';
import { removedKeys, WAITS } from './removed-keys.ts';
import { type Removals, removedMount, removedNamespaces } from './removed-mounts.ts';
import {
  entryRevision,
  idOf,
  intactRecords,
  type StateMount,
  stateMounts,
} from './state-mounts.ts';
import { returnedWait } from './waiting-time.ts';

export class GoingBack {
  readonly #byType = new Map<string, readonly DeclaredKind[]>();
  /** The kinds that the vault itself stores in every mount. */
  readonly #mounted: readonly DeclaredKind[];

  constructor(plugins: readonly Plugin[]) {
    const declaredBy = ({ records = {} }: Plugin) => Object.values(records);
    const system = plugins.filter(({ kind }) => kind === 'system');
    const own = withSettings([...ownKinds, ...system.flatMap(declaredBy)], system);
    this.#mounted = own.filter(({ number }) => Object.values<number>(mountedKind).includes(number));
    const inSystemToo: readonly number[] = [
      mountedKind.settingHistory,
      mountedKind.savedSetting,
      mountedKind.deletedKey,
    ];
    this.#byType.set(
      'system',
      own.filter((kind) => !this.#mounted.includes(kind) || inSystemToo.includes(kind.number)),
    );
    for (const plugin of plugins)
      if (plugin.kind !== 'system')
        this.#byType.set(plugin.kind === 'auth' ? `auth/${plugin.type}` : plugin.type, [
          ...withSettings(declaredBy(plugin), [plugin]),
          ...this.#mounted,
        ]);
  }

  /** An engine and an auth method may have the same type, as those for GitHub do. */
  kindsOf({
    type,
    path,
  }: Pick<MountRef, 'type'> & Partial<Pick<MountRef, 'path'>>): readonly DeclaredKind[] {
    const ofEngine = path?.startsWith('auth/') ? undefined : this.#byType.get(type);
    return ofEngine ?? this.#byType.get(`auth/${type}`) ?? this.#mounted;
  }

  /** The rules of the kinds that hold a mount's keys, by number. */
  keyRulesOf(type: string): ReadonlyMap<number, KeyRule> {
    const rules = new Map<number, KeyRule>();
    for (const kind of this.kindsOf({ type })) {
      const { key } = rulesOf(kind);
      if (key !== undefined && kind.number !== mountedKind.deletedKey) rules.set(kind.number, key);
    }
    return rules;
  }

  /** Compares whole states. Mounts are matched by id. Memory grows with their number, and with one mount's keys. */
  async *differences(
    source: SoundView,
    target: SoundView,
    options: CompareOptions,
  ): AsyncIterable<Difference> {
    const sources = await mountsById(source);
    const targets = await mountsById(target);
    const { firstMount = 0, onMount } = options;
    const total = sources.size + 1;
    // Removals come first, because they free names and paths.
    const removals = { source, target, sources, freed: new Set<string>() };
    if (firstMount === 0 && options.meanings?.includes('revocation') !== false) {
      for (const to of targets.values()) yield* this.#removals(removals, to, options);
      yield* removedNamespaces(removals, targets.values(), options);
    }
    const isFreed = (id: string, { namespace }: StateMount) =>
      removals.freed.has(id) || removals.freed.has(idOf(namespace.uuid));
    const missing = new MissingMounts(
      source,
      [...targets].map(([id, one]) => (isFreed(id, one) ? { ...one, isDeleted: true } : one)),
    );
    for (const [at, [id, from]] of [...sources].entries()) {
      if (at + 1 < firstMount) continue;
      onMount?.(at + 1, total);
      const state = { storage: source, mount: from.mount };
      const to = targets.get(id);
      if (to !== undefined) {
        const namespace = to.namespace.path;
        if (!from.isDeleted) yield* undeleted(target, to, options);
        yield* this.mountDifferences(
          state,
          { storage: target, mount: to.mount },
          { ...options, namespace, isWhole: true },
        );
        continue;
      }
      const waiting = await this.#asWaiting(source, from, options);
      const { namespace, path, create } = missing.plan(waiting ?? from);
      const absent = { storage: emptyLike(target), mount: { ...from.mount, path } };
      const isRevived = options.isRevived?.(await entryRevision(source, from), []);
      const isMoved = namespace !== from.namespace.path || path !== from.mount.path;
      // A counter that only the restore has raised must not bring its mount along.
      for await (const one of this.mountDifferences(state, absent, {
        ...options,
        namespace,
        createMount: create,
        ...(waiting && {
          isRevived: undefined,
          only: (kind: number) => kind !== mountedKind.lease,
        }),
      }))
        if (waiting) yield { ...one, what: `${one.what}, in a disabled engine ${WAITS}` };
        else if (!(isRevived && one.isAutomatic))
          yield isMoved ? { ...one, renamedTo: pathIn({ path: namespace }, one.path) } : one;
    }
    onMount?.(total, total);
  }

  /** In a take-back: a purged engine as a deleted item, if it has revived keys and nothing newer. */
  async #asWaiting(
    storage: SoundView,
    from: StateMount,
    options: CompareOptions,
  ): Promise<StateMount | undefined> {
    const { namespace, mount, record } = from;
    if (!options.isRevived || !record || !(await this.#firstKey(storage, mount))) return undefined;
    const absent = { storage: emptyLike(storage), mount };
    const records = new ComparedRecords({ storage, mount }, absent, this.kindsOf(mount), options);
    if ((await records.hasNewer('key')) || (await records.hasNewer('mirror'))) return undefined;
    if (from.isDeleted) return from;
    const wait = returnedWait(storage, options.nowMs);
    const item = {
      ...wait,
      type: 'mount',
      id: record.uuid,
      path: mount.path,
      mount: record,
    } as const;
    return { ...from, isDeleted: true, entries: [{ namespace, item }] };
  }

  /** What the source has removed of one of the target's mounts: some keys, its path, or all of it. */
  async *#removals(
    states: Removals,
    to: StateMount,
    options: CompareOptions,
  ): AsyncIterable<Difference> {
    const { source, target, sources } = states;
    const { namespace, mount, record } = to;
    const from = sources.get(idOf(namespace.uuid, record?.uuid));
    // A purged mount may still be listed for its leases.
    if (from && (!from.isDeleted || from.entries.length > 0))
      yield* removedKeys({
        ...options,
        source: { storage: source, mount },
        target: { storage: target, mount },
        rules: this.keyRulesOf(mount.type),
        namespace: namespace.path,
      });
    const within = sources.get(idOf(namespace.uuid));
    if (to.isDeleted || within === undefined) return;
    const isDisabled = within.isDeleted
      ? from?.entries.length !== within.entries.length
      : from?.isDeleted !== false;
    if (!isDisabled && from?.mount.path === mount.path) return;
    const key = await this.#firstKey(target, mount);
    yield* removedMount(states, { from, to, key, isDisabled }, options);
  }

  /** The fingerprints of one key of a mount: empty if it cannot be read, undefined if the mount has none. */
  async #firstKey(storage: SoundView, mount: MountRef): Promise<readonly string[] | undefined> {
    try {
      for (const [kind, rule] of this.keyRulesOf(mount.type))
        for await (const { path, value } of intactRecords(storage, mount.area(kind)))
          return fingerprintsOf(rule, path, value);
      return undefined;
    } catch (error) {
      rethrowUnless(error, ['seal.wrap-unavailable']);
      return [];
    }
  }

  /** Compares two mounts, whose ids may differ. */
  mountDifferences(
    source: MountState<SoundView>,
    target: MountState<SoundView>,
    options: MountCompareOptions,
  ): AsyncIterable<Difference> {
    const kinds =
      source.mount.type === target.mount.type ? this.kindsOf(source.mount) : this.#mounted;
    return new MountComparison(new ComparedRecords(source, target, kinds, options)).differences();
  }

  /** A mount's intact passwords that outside servers know. @throws StrongroomError `seal.wrap-unavailable` */
  async *passwords(
    storage: SoundView,
    { namespace, mount }: StateMount,
  ): AsyncIterable<StoredPassword> {
    for (const kind of this.kindsOf(mount)) {
      const { key, mirror: { password } = {} } = rulesOf(kind);
      if (key !== undefined || password === undefined) continue;
      for await (const { path, value } of intactRecords(storage, mount.area(kind.number))) {
        if (password.material(path, value).length === 0) continue;
        if (password.isKnownOutside?.({ storage, mount }, path) === false) continue;
        const described = await password.describe({ storage, mount }, path, value);
        const { works } = password;
        yield {
          namespace: namespace.path,
          mount,
          what: `${described.noun} ${described.name}`,
          path: pathIn(mount, described.policyPath),
          repair: password.repair(mount.path, described),
          works: works && ((c) => works(c, path, value)),
        };
      }
    }
  }
}

/** A mount or namespace that the source has undeleted. In the target, it would be purged with its keys. */
async function* undeleted(
  target: SoundView,
  { entries, record }: StateMount,
  { meanings, sourceKnows }: CompareOptions,
): AsyncIterable<Difference> {
  const { namespace, item } = entries.at(-1) ?? {};
  if (!namespace || !item || meanings?.includes('key') === false) return;
  if (item.type === 'namespace' && record !== undefined) return;
  const stamp = await target.stampOf(itemArea(namespace.uuid), itemPath(item));
  if (sourceKnows?.(stamp?.revision ?? 0, 'key') === false) return;
  yield {
    meaning: 'key',
    namespace: namespace.path,
    mount: '',
    path: 'sys/deleted/items',
    what: `${item.type} ${item.path}, undeleted (run again: strongroom deleted undelete ${item.id})`,
    fingerprints: [],
    isAutomatic: false,
  };
}

async function mountsById(view: SoundView): Promise<ReadonlyMap<string, StateMount>> {
  const found = new Map<string, StateMount>();
  for await (const one of stateMounts(view))
    found.set(idOf(one.namespace.uuid, one.record?.uuid), one);
  return found;
}

/** Stands in for a mount that the target lacks, because the target may not even have the key of its namespace. */
function emptyLike({ revision }: SoundView): SoundView {
  const nothing = () => undefined;
  async function* none(): AsyncIterable<never> {}
  return {
    revision,
    isDiskSlow: false,
    get: nothing,
    read: nothing,
    preload: nothing,
    has: () => false,
    isKnownEmpty: () => true,
    list: () => Promise.resolve({ names: [], more: false }),
    count: () => Promise.resolve(0),
    stampOf: () => Promise.resolve(undefined),
    walk: none,
    walkPast: none,
    [Symbol.dispose]: nothing,
  };
}
