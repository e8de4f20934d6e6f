import { equalBytes, invalidRequest } from '../../lib/index.ts';
import type { Difference } from '../going-back/difference.ts';
import { eraseSaved, savedAt, savedView } from '../going-back/saved-keys.ts';
import { intactRecords } from '../going-back/state-mounts.ts';
import { mountOfId } from '../mounts/mount-at.ts';
import { systemMount } from '../mounts/record-kinds.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import type { MountState } from '../plugin/records/in-restore.ts';
import { fingerprintsOf } from '../plugin/records/restore-rules.ts';
import { type DeletedItem, dropDeletedItem } from '../records/deleted-item.ts';
import { checkName } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { CallerRights } from '../tokens/caller-rights.ts';
import type { DeletedDeps } from './deleted-deps.ts';
import { requireWaiting } from './find-items.ts';
import { requireRightToRename } from './undelete.ts';

const KEYS_AT_ONCE = 8;
const WARNINGS_MAX = 20;
const NAME_TAKEN = 'another key has this name. Undelete it under another one (--as)';

/**
 * Carries deleted keys back into their mount, by the rules of their kinds. If it stops halfway, the item still waits,
 * and a repetition continues. @param name the key's new name; "": the old one.
 */
export async function undeleteKeys(
  deps: DeletedDeps,
  c: ProcedureContext,
  item: DeletedItem<'key'>,
  name: string,
) {
  const namespace = c.namespace.uuid;
  if (name !== '' && item.count > 1) throw refused('one name cannot be given to several keys');
  using view = deps.storage.aside().view();
  const { mount: id } = savedAt(namespace, item.id).area;
  const mount = equalBytes(id, SYSTEM_MOUNT)
    ? systemMount(namespace)
    : await mountOfId(view, namespace, id);
  if (mount === undefined) throw refused('its engine was deleted too. Undelete that first');
  const saved = { storage: savedView(view, namespace, item.id), mount };
  const newName = name === '' ? undefined : checkName(name, 'as');
  // The present records are the later ones, so no key loses its name to the deleted one.
  const options = {
    sourceKnows: () => false,
    meanings: ['key'],
    newName,
    nowMs: c.nowMs,
  } as const;
  const differences = () =>
    deps.goingBack().mountDifferences(saved, { storage: view, mount }, options);
  const response = await checkAll(new CallerRights(c), item, differences(), newName);
  await refuseMerging(deps, saved, view, newName);
  await carryAll(c, item, differences());
  await requireAllBack(deps, saved);
  const drop = async (storage: StorageTransaction) => {
    requireWaiting(storage, namespace, item);
    await eraseSaved(storage, namespace, item.id);
    dropDeletedItem(storage, namespace, item);
  };
  await c.transact(drop, { answer: () => response });
  return response;
}

/** Checks the caller's rights for each key before the first is written. @returns the response. */
async function checkAll(
  rights: CallerRights,
  item: DeletedItem<'key'>,
  differences: AsyncIterable<Difference>,
  newName: string | undefined,
) {
  const warnings: string[] = [];
  let { path } = item;
  for await (const difference of differences) {
    if (difference.meaning !== 'key') continue;
    const { renamedTo } = difference;
    rights.demand(difference.path, 'update');
    if (renamedTo !== undefined && renamedTo !== newName && item.count === 1)
      throw refused(NAME_TAKEN);
    const name = renamedTo ?? newName;
    const rename = (last: string) => (last === item.name ? (name ?? last) : last);
    const target = difference.path.replace(/[^/]*$/, rename);
    if (item.count === 1) path = target;
    if (name === undefined || name === item.name) continue;
    requireRightToRename(rights);
    rights.demand(target, 'update');
    if (name !== newName && warnings.length < WARNINGS_MAX)
      warnings.push(`${difference.path} is named ${renamedTo} now, because its name is taken`);
  }
  return { path, warnings };
}

/** A key that drops old material would take only the public part of the deleted one, whose signatures would then verify. */
async function refuseMerging(
  deps: DeletedDeps,
  { storage: saved, mount }: MountState<SoundView>,
  live: SoundView,
  newName: string | undefined,
): Promise<void> {
  for (const [kind, rule] of deps.goingBack().keyRulesOf(mount.type)) {
    if (!rule.dropsOldMaterial) continue;
    for await (const { path, value } of saved.walk(mount.area(kind), [])) {
      const holder = live.get(mount.area(kind), newName === undefined ? path : [newName]) ?? value;
      const present = fingerprintsOf(rule, path, holder);
      if (fingerprintsOf(rule, path, value).some((one) => !present.includes(one)))
        throw refused(NAME_TAKEN);
    }
  }
}

async function carryAll(
  c: ProcedureContext,
  item: DeletedItem<'key'>,
  differences: AsyncIterable<Difference>,
): Promise<void> {
  const transact = async <T>(run: (storage: StorageTransaction) => T | Promise<T>) => {
    const { result } = await c.transact((storage) => {
      requireWaiting(storage, c.namespace.uuid, item);
      return run(storage);
    });
    return result;
  };
  const together = (some: readonly Difference[]) =>
    transact(async (storage) => {
      for (const { carry } of some) await carry?.({ transact: async (run) => await run(storage) });
    });
  const batch: Difference[] = [];
  for await (const difference of differences) {
    // One key may have thousands of versions, which need many transactions.
    if (item.count === 1) await difference.carry?.({ transact });
    else if (batch.push(difference) === KEYS_AT_ONCE) await together(batch.splice(0));
  }
  await together(batch);
}

/** The saved records are erased next, which must never amount to a purge. */
async function requireAllBack(
  deps: DeletedDeps,
  { storage: saved, mount }: MountState<SoundView>,
): Promise<void> {
  using live = deps.storage.aside().view();
  const rules = deps.goingBack().keyRulesOf(mount.type);
  const missing = new Set<string>();
  for (const [kind, rule] of rules)
    for await (const { path, value } of saved.walk(mount.area(kind), [])) {
      const stored = live.get(mount.area(kind), path);
      const present = stored ? fingerprintsOf(rule, path, stored) : [];
      for (const one of fingerprintsOf(rule, path, value))
        if (!present.includes(one)) missing.add(one);
    }
  // Keys that got another name are found by their material.
  for (const [kind, rule] of missing.size > 0 ? rules : [])
    for await (const { path, value } of intactRecords(live, mount.area(kind)))
      for (const one of fingerprintsOf(rule, path, value)) missing.delete(one);
  if (missing.size > 0)
    throw refused(
      'not all of its material could be added, so the item still waits. Try another name (--as), or a backup',
    );
}

function refused(why: string) {
  return invalidRequest(`Cannot undelete the key: ${why}`);
}
