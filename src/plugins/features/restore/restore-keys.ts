import { equalBytes, hasCode } from '../../../lib/index.ts';
import {
  type Described,
  type Difference,
  HeldBack,
  type MountCompareOptions,
  rulesOf,
  savedView,
} from '../../../vault/index.ts';
import { mountedKind } from '../../../vault/records/index.ts';
import { checkName } from '../../../vault/storage/index.ts';
import { pagesOf } from './backup-records.ts';
import { type SourceMount, selectedInMount, transactIn } from './originals.ts';
import {
  joined,
  lastSegment,
  type MountIn,
  notInBackup,
  type Outcome,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';
import { denied } from './rights.ts';
import { takeItems, undeleteMissing, waitingKeys } from './undelete.ts';

export async function* restoreKey(job: RestoreJob): Steps {
  const { source, target, ...names } = await selectedInMount(job);
  const { name: keyName, policyPath } = yield* findKey(job, source, names.name);
  const name = lastSegment(keyName);
  const newName = job.selection.to === '' ? name : checkName(lastSegment(names.newName), 'to');
  const origin = source.original ?? source;
  const newPath = policyPath.endsWith(name)
    ? policyPath.slice(0, -name.length) + newName
    : policyPath;
  job.rights.demand(pathIn(target, newPath), 'update');
  const isOtherMount =
    source.original !== undefined && !equalBytes(origin.mount.uuid, target.mount.uuid);
  if (isOtherMount || pathIn(origin, name) !== pathIn(target, newName)) {
    await requireNoGain(job, { source, target }, { from: name, to: newName });
    const undone = await laterRestriction(
      job,
      source,
      { name: keyName, policyPath },
      'served-or-deleted',
    );
    if (undone !== undefined)
      throw refused(
        `a copy would undo a restriction (${undone}); restore the key in its original mount and under its name, or add --revive-revoked`,
      );
  }
  const options = {
    meanings: ['key'],
    keyName,
    newName: newName === name ? undefined : newName,
  } as const;
  if ((yield* carryFromBackup(job, source, target, options)) > 0) return;
  if (newName !== name && !(await hasKeyNamed(job, target, newName)))
    throw refused('the mount already has this key, under another name');
  yield [{ result: 'same', path: pathIn(target, newPath), detail: '' }];
}

async function hasKeyNamed(job: RestoreJob, { mount }: MountIn, name: string): Promise<boolean> {
  using storage = job.deps.core.storage.view();
  for (const kind of Object.values(job.pluginOf(mount).records ?? {})) {
    const { key } = rulesOf(kind);
    if (key === undefined) continue;
    for await (const { path, value } of storage.walkPast(mount.area(kind.number), []))
      if (value && lastSegment(key.describe({ storage, mount }, path, value).name) === name)
        return true;
  }
  return false;
}

/** Adds what a served mount lacks, by the rules of its records. @returns the number of differences. */
export async function* carryFromBackup(
  job: RestoreJob,
  source: SourceMount,
  target: MountIn,
  options: Partial<MountCompareOptions>,
): Steps<number> {
  async function* missing() {
    using view = job.deps.core.storage.view();
    const from = { storage: job.source, mount: source.mount };
    const to = { storage: view, mount: target.mount };
    yield* job.goingBack.mountDifferences(from, to, {
      nowMs: job.context.nowMs,
      sourceKnows: () => false,
      only: isOfEngine,
      ...options,
    });
  }
  let count = job.selection.to === '' ? yield* undeleteMissing(job, target, missing()) : 0;
  let checked: { readonly name: string; readonly undone: string | undefined } | undefined;
  for await (const difference of missing()) {
    count++;
    const { renamedTo, keyName: name, what } = difference;
    // For a whole mount, the caller has all rights at both names.
    if (renamedTo !== undefined && options.keyName !== undefined)
      await requireNoGain(
        job,
        { source, target },
        { from: lastSegment(options.keyName), to: lastSegment(renamedTo) },
      );
    if (renamedTo !== undefined && name !== undefined) {
      const policyPath = difference.path.slice(target.mount.path.length).replace(/^\//, '');
      if (checked?.name !== name)
        checked = {
          name,
          undone: await laterRestriction(job, source, { name, policyPath }, 'deleted'),
        };
      if (checked.undone !== undefined) {
        const detail = `${what}: its name is taken, and a copy would undo a restriction (${checked.undone}); undelete it with --as, or add --revive-revoked`;
        yield [{ result: 'skipped', path: pathIn(target, policyPath), detail }];
        continue;
      }
    }
    yield [await carryOne(job, target, difference)];
  }
  return count;
}

/** Repeats in another mount what the original has revoked since the backup. */
export async function* carryFromOriginal(
  job: RestoreJob,
  { original }: SourceMount,
  target: MountIn,
): Steps {
  if (original === undefined || job.selection.reviveRevoked) return;
  using storage = job.deps.core.storage.view();
  for await (const difference of job.goingBack.mountDifferences(
    { storage, mount: original.mount },
    { storage, mount: target.mount },
    {
      nowMs: job.context.nowMs,
      meanings: ['revocation'],
      sourceKnows: () => false,
      only: isOfEngine,
    },
  ))
    yield [await carryOne(job, target, difference)];
}

/** The vault's own kinds in a mount are leases and deleted keys. */
function isOfEngine(kind: number): boolean {
  return !Object.values<number>(mountedKind).includes(kind);
}

async function carryOne(
  job: RestoreJob,
  target: MountIn,
  difference: Difference,
): Promise<Outcome> {
  const { what, renamedTo, carry, meaning } = difference;
  const { namespace, mount } = target;
  const path = joined(namespace.path, difference.path);
  const detail = renamedTo === undefined ? what : `${what}, as ${renamedTo}`;
  if (carry === undefined) return { result: 'skipped', path, detail };
  const secret = { mount, path: difference.path.slice(mount.path.length + 1) };
  if (mount.path !== '')
    job
      .guardIn(namespace)
      .recordUnchecked('write-unread', secret, job.selection.write ? 'write' : 'inspect');
  if (!job.selection.write) return { result: 'planned', path, detail };
  const transact: RestoreJob['transact'] = (work) =>
    transactIn(
      job,
      target,
    )(async (storage) => {
      const result = await work(storage);
      // Another role may have taken over the account since.
      if (meaning === 'mirror') await job.pluginOf(mount).requireUndeletable?.(storage, mount);
      return result;
    });
  try {
    await carry({ transact });
    return { result: 'restored', path, detail };
  } catch (error) {
    if (error instanceof HeldBack)
      return { result: 'skipped', path, detail: `${what}: ${reasonOf(error)}` };
    if (!hasCode(error, 'request.invalid')) throw error;
    return { result: 'skipped', path, detail: error.message };
  }
}

/** Naming a role reveals nothing, because the restore of a mount needs all rights in it. */
function reasonOf({ obstacle: { reason, paths } }: HeldBack): string {
  if (reason === 'elsewhere') return 'the mount may have another server now, or none';
  const [newer] = paths;
  return newer
    ? `${newer} was written after the backup`
    : 'another role now has one of its accounts';
}

/** Finds a key by its name or its path in policies. A key that the caller may not read counts as absent. */
async function* findKey(job: RestoreJob, source: SourceMount, wanted: string): Steps<Described> {
  const { mount } = source;
  for (const kind of Object.values(job.pluginOf(mount).records ?? {})) {
    const { key } = rulesOf(kind);
    if (key === undefined) continue;
    for await (const { records } of pagesOf(job, mount.area(kind.number))) {
      for (const { path, value } of records) {
        const found = key.describe({ storage: job.source, mount }, path, value);
        const isNamed = found.name === wanted || found.policyPath === wanted;
        if (isNamed && job.rights.may(pathIn(source.original ?? source, found.policyPath), 'read'))
          return found;
      }
      yield [];
    }
  }
  throw notInBackup('a key of this name that the token may read');
}

async function requireNoGain(
  job: RestoreJob,
  { source, target }: { readonly source: SourceMount; readonly target: MountIn },
  names: { readonly from: string; readonly to: string },
): Promise<void> {
  if (
    await job.rights.gainsAt(`${pathIn(source.original ?? source)}/`, `${pathIn(target)}/`, names)
  )
    throw denied(
      `this token would have rights to the key "${names.to}" that it lacks for the original`,
    );
}

/** Finds what the original has stopped doing, and a copy would still do, such as decrypting with a retired version. */
async function laterRestriction(
  job: RestoreJob,
  { mount, original }: SourceMount,
  { name, policyPath }: Pick<Described, 'name' | 'policyPath'>,
  where: 'deleted' | 'served-or-deleted',
): Promise<string | undefined> {
  if (original === undefined || job.selection.reviveRevoked) return undefined;
  using view = job.deps.core.storage.view();
  const keyPath = joined(mount.path, policyPath);
  const items = takeItems(await waitingKeys(job, original), keyPath, name);
  const deleted = items.map(({ id }) => savedView(view, original.namespace.uuid, id));
  const rules = new Map(
    job.goingBack.kindsOf(mount).map((kind) => [kind.number, rulesOf(kind).key]),
  );
  const backup = { storage: job.source, mount };
  for (const storage of where === 'deleted' ? deleted : [view, ...deleted]) {
    const later = { storage, mount: original.mount };
    const only = (kind: number, path: readonly string[]) => {
      const value = storage.get(original.mount.area(kind), path);
      return (
        value !== undefined && (rules.get(kind)?.describe(later, path, value).name ?? name) === name
      );
    };
    const options = { nowMs: job.context.nowMs, meanings: ['revocation'], only } as const;
    for await (const { path, what } of job.goingBack.mountDifferences(later, backup, options))
      if (path === keyPath) return what;
  }
  return undefined;
}
