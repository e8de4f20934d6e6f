/** Finds the mounts and namespaces that the source has removed, and removes them from the target without losing a key. */

import { fromHex, hex, StrongroomError } from '../../lib/index.ts';
import { leaveLeases, leaveTokens } from '../mounts/unmount.ts';
import { takeOutOfService } from '../namespaces/namespace-deletion.ts';
import { read, records } from '../namespaces/stored-namespaces.ts';
import { addDeletedItem } from '../records/deleted-item.ts';
import type { MountRecord } from '../records/mount-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { type CompareOptions, type Difference, revocation } from './difference.ts';
import { WAITS } from './removed-keys.ts';
import { entryRevision, idOf, type StateMount } from './state-mounts.ts';
import { returnedWait } from './waiting-time.ts';

export interface Removals {
  readonly source: SoundView;
  readonly target: SoundView;
  readonly sources: ReadonlyMap<string, StateMount>;
  /** The target's mounts and namespaces that carrying has removed, by `idOf`. */
  readonly freed: Set<string>;
}

interface MountRemoval {
  readonly from: StateMount | undefined;
  readonly to: StateMount;
  /** The fingerprints of one of its keys, if it has any. */
  readonly key: readonly string[] | undefined;
  /** False if it was only moved. */
  readonly isDisabled: boolean;
}

/** A mount that the source has moved or disabled. An auth method stays disabled, and an engine with keys waits. */
export async function* removedMount(
  { source, target, freed }: Removals,
  { from, to, key, isDisabled }: MountRemoval,
  { sourceKnows, sourceHadKey, nowMs }: CompareOptions,
): AsyncIterable<Difference> {
  const {
    namespace: { uuid: namespace },
    mount: { path },
  } = to;
  const area = systemArea(namespace, systemKind.mount);
  const segments = path.split('/');
  if (unlessDamaged(() => source.get(area, segments)) === DAMAGED) return;
  const item = from?.entries.at(-1)?.item;
  // With another incarnation, the target may have undeleted the source's item.
  const isSame = !from || (isDisabled && from.record?.incarnation === to.record?.incarnation);
  const had = isSame && key?.length ? sourceHadKey?.(key) : undefined;
  if ((had ?? sourceKnows?.(await entryRevision(target, to), 'revocation')) === false) return;
  const isAuth = segments[0] === 'auth';
  const named = (event: string) =>
    isAuth
      ? revocation(
          to.namespace.path,
          `sys/${path}`,
          `auth method ${segments.slice(1).join('/')}, ${event}`,
        )
      : revocation(to.namespace.path, `sys/mounts/${path}`, `engine ${path}, ${event}`);
  if (!isDisabled) return yield named('moved to another path');
  // The keys that it got after the snapshot are carried into it, so it must wait for their sake, too.
  if (!isAuth && !key && item?.hasKeys !== true) return yield named('disabled');
  const disable = async (storage: StorageTransaction) => {
    const entry = storage.get(area, segments);
    const record = entry && decodeRecord<MountRecord>(entry);
    if (record === undefined || record.uuid !== to.record?.uuid) return;
    storage.delete(area, segments);
    if (isAuth) leaveTokens(storage, namespace, path, record);
    else await leaveLeases(storage, { namespace, path, record, nowMs });
    const deletion = item ?? { type: 'mount', id: record.uuid, path, mount: record };
    if (!isAuth)
      addDeletedItem(storage, namespace, {
        ...returnedWait(source, nowMs),
        ...deletion,
        hasKeys: true,
      });
    else if (item !== undefined) addDeletedItem(storage, namespace, item);
    else storage.deleteAll({ namespace, mount: to.mount.uuid });
  };
  yield {
    ...named(isAuth ? 'disabled' : `disabled ${WAITS}`),
    async carry(into) {
      await into.transact(disable);
      freed.add(idOf(namespace, to.record?.uuid));
    },
  };
}

/** The namespaces that the source has deleted, the innermost first. */
export async function* removedNamespaces(
  removals: Removals,
  targets: Iterable<StateMount>,
  options: CompareOptions,
): AsyncIterable<Difference> {
  const { source, target, sources, freed } = removals;
  const served = [...targets]
    .filter(({ record, isDeleted, namespace }) => !record && !isDeleted && namespace.path !== '')
    .map(({ namespace }) => namespace)
    .sort((a, b) => b.path.length - a.path.length);
  for (const { uuid, path } of served) {
    const from = sources.get(idOf(uuid));
    if (from?.isDeleted === false && from.namespace.path === path) continue;
    const full = path.split('/');
    const record = read(target, full);
    if (record === undefined || unlessDamaged(() => read(source, full)) === DAMAGED) continue;
    const entry = from?.entries.at(-1)?.item;
    const item = entry?.type === 'namespace' ? entry : undefined;
    const { revision = 0 } = (await target.stampOf(records, full)) ?? {};
    // With another incarnation, the target may have undeleted the source's item.
    const isSame = item !== undefined && item.namespace.incarnation === record.incarnation;
    if (!isSame && options.sourceKnows?.(revision, 'revocation') === false) continue;
    const named = (event: string) =>
      revocation('', `sys/namespaces/${path}`, `namespace ${path}, ${event}`);
    if (!options.deletesNamespaces || from?.isDeleted === false) {
      yield named('deleted with its logins');
      continue;
    }
    const remove = async (storage: StorageTransaction) => {
      if (read(storage, full)?.uuid !== record.uuid) return;
      if ((await storage.list(records, full, { limit: 1 })).names.length > 0)
        throw new StrongroomError('store.conflict', 'Cannot delete a namespace with another in it');
      const parent = full.length > 1 ? read(storage, full.slice(0, -1)) : undefined;
      takeOutOfService(storage, full, record.uuid);
      addDeletedItem(storage, parent ? fromHex(parent.uuid) : ROOT_NAMESPACE, {
        ...returnedWait(source, options.nowMs),
        type: 'namespace',
        id: hex(uuid),
        namespace: record,
        isConsented: false,
        ...item,
        path: full.at(-1) ?? '',
      });
    };
    yield {
      ...named(`deleted ${WAITS}`),
      async carry(into) {
        await into.transact(remove);
        freed.add(idOf(uuid));
      },
    };
  }
}
