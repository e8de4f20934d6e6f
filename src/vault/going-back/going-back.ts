/**
 * Compares two states by the declarations of their records, and names no engine. See docs/design/going-back.md.
 *
 * Carrying consists of ordinary transactions, each of which compares again. So after a lost disk or a replaced leader
 * it is simply repeated. Keys are compared by their material, so a wrong clock loses none.
 */

import { hex } from '../../lib/index.ts';
import { leaveTokens } from '../mounts/unmount.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { type MountState, rulesOf } from '../plugin/records/in-restore.ts';
import { fingerprintsOf } from '../plugin/records/restore-rules.ts';
import { addDeletedItem, type DeletedItem, itemArea, itemPath } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { MountRecord, MountRef } from '../records/mount-record.ts';
import { decodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { withSettings } from './declared-kinds.ts';
import { type CompareOptions, type Difference, type Holding, pathIn } from './difference.ts';
import { MissingMounts } from './missing-mounts.ts';
import {
  type DeclaredKind,
  type MountCompareOptions,
  MountComparison,
} from './mount-comparison.ts';
import { ownKinds } from './own-kinds.ts';
import { intactRecords, type StateMount, stateMounts } from './state-mounts.ts';

export class GoingBack {
  readonly #byType = new Map<string, readonly DeclaredKind[]>();
  /** The kinds that the vault itself stores in every mount. */
  readonly #mounted: readonly DeclaredKind[];

  constructor(plugins: readonly Plugin[]) {
    const declaredBy = ({ records = {} }: Plugin) => Object.values(records);
    const system = plugins.filter(({ kind }) => kind === 'system');
    const own = withSettings([...ownKinds, ...system.flatMap(declaredBy)], system);
    this.#mounted = own.filter(({ number }) => Object.values<number>(mountedKind).includes(number));
    const ofSettings: readonly number[] = [mountedKind.settingHistory, mountedKind.savedSetting];
    this.#byType.set(
      'system',
      own.filter((kind) => !this.#mounted.includes(kind) || ofSettings.includes(kind.number)),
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

  mounts(view: SoundView): AsyncIterable<StateMount> {
    return stateMounts(view);
  }

  /** Compares whole states. Mounts are matched by id. Memory grows with their number, and not with that of records. */
  async *differences(
    source: SoundView,
    target: SoundView,
    options: CompareOptions,
  ): AsyncIterable<Difference> {
    const sources = await mountsById(source);
    const targets = await mountsById(target);
    const missing = new MissingMounts(source, targets.values());
    for (const [id, from] of sources) {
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
      const { namespace, path, create } = missing.plan(from);
      const absent = { storage: emptyLike(target), mount: { ...from.mount, path } };
      const isMoved = namespace !== from.namespace.path || path !== from.mount.path;
      for await (const one of this.mountDifferences(state, absent, {
        ...options,
        namespace,
        createMount: create,
      }))
        yield isMoved ? { ...one, renamedTo: pathIn({ path: namespace }, one.path) } : one;
    }
    if (options.meanings?.includes('revocation') === false) return;
    for (const [id, to] of targets) {
      const from = sources.get(id);
      const isRemoved =
        to.mount.path.startsWith('auth/') && !to.isDeleted && from?.isDeleted !== false;
      if (isRemoved && sources.get(idOf(to.namespace.uuid))?.isDeleted === false)
        yield* disabledMethod({ source, target }, to, {
          ...options,
          item: from?.entries.at(-1)?.item,
        });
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
    return new MountComparison(source, target, kinds, options).differences();
  }

  /** All intact keys and passwords of outside servers. @throws StrongroomError `seal.wrap-unavailable` */
  async *holdings(storage: SoundView): AsyncIterable<Holding> {
    for await (const found of stateMounts(storage))
      for (const kind of this.kindsOf(found.mount)) yield* holdingsOf(storage, found, kind);
  }

  /** The passwords among the holdings of one mount. */
  async *passwords(storage: SoundView, found: StateMount): AsyncIterable<Holding> {
    for (const kind of this.kindsOf(found.mount))
      if (rulesOf(kind).key === undefined) yield* holdingsOf(storage, found, kind);
  }
}

async function* holdingsOf(
  storage: SoundView,
  { namespace, mount, isDeleted }: StateMount,
  kind: DeclaredKind,
): AsyncIterable<Holding> {
  const { key, mirror: { password } = {} } = rulesOf(kind);
  const rule = key ?? password;
  if (rule === undefined) return;
  for await (const { path, value } of intactRecords(storage, mount.area(kind.number))) {
    const fingerprints = fingerprintsOf(rule, path, value);
    if (fingerprints.length === 0) continue;
    if (password?.isKnownOutside?.({ storage, mount }, path) === false) continue;
    const described = await rule.describe({ storage, mount }, path, value);
    const works = password?.works;
    yield {
      meaning: key === undefined ? 'password' : 'key',
      namespace: namespace.path,
      mount,
      isDeleted,
      noun: described.noun,
      name: described.name,
      path: pathIn(mount, described.policyPath),
      fingerprints,
      repair: password?.repair(mount.path, described),
      works: works && ((c) => works(c, path, value)),
    };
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

/** An auth method that the source has disabled. Its records stay if they wait there for an undelete. */
async function* disabledMethod(
  { source, target }: Readonly<Record<'source' | 'target', SoundView>>,
  { namespace, mount }: StateMount,
  { sourceKnows, item }: CompareOptions & { readonly item: DeletedItem | undefined },
): AsyncIterable<Difference> {
  const area = systemArea(namespace.uuid, systemKind.mount);
  const path = mount.path.split('/');
  if (unlessDamaged(() => source.get(area, path)) === DAMAGED) return;
  if (sourceKnows?.((await target.stampOf(area, path))?.revision ?? 0, 'revocation') === false)
    return;
  const uuid = hex(mount.uuid);
  yield {
    meaning: 'revocation',
    namespace: namespace.path,
    mount: '',
    path: `sys/${mount.path}`,
    what: `auth method ${path.slice(1).join('/')}, disabled`,
    fingerprints: [],
    isAutomatic: false,
    carry: (into) =>
      into.transact((storage) => {
        const entry = storage.get(area, path);
        if (entry === undefined || decodeRecord<MountRecord>(entry).uuid !== uuid) return;
        storage.delete(area, path);
        leaveTokens(storage, namespace.uuid, mount.path, decodeRecord<MountRecord>(entry));
        if (item !== undefined) addDeletedItem(storage, namespace.uuid, item);
        else storage.deleteAll({ namespace: namespace.uuid, mount: mount.uuid });
      }),
  };
}

function idOf(namespace: Uint8Array, mount = ''): string {
  return `${hex(namespace)}/${mount}`;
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
