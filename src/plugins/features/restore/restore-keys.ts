import { hasCode } from '../../../lib/index.ts';
import {
  type Described,
  type Difference,
  type MountCompareOptions,
  rulesOf,
} from '../../../vault/index.ts';
import { mountedKind } from '../../../vault/records/index.ts';
import { checkName } from '../../../vault/storage/index.ts';
import { pagesOf } from './backup-records.ts';
import { type SourceMount, selectedInMount, transactIn } from './originals.ts';
import {
  joined,
  type MountIn,
  notInBackup,
  type Outcome,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';
import { denied } from './rights.ts';
import { undelete, waitingKeys } from './undelete.ts';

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
  if (pathIn(origin, name) !== pathIn(target, newName)) {
    await requireNoGain(job, { source, target }, { from: name, to: newName });
    if (!job.selection.reviveRevoked) await refuseTightened(job, source, policyPath);
  }
  const options = {
    meanings: ['key'],
    keyName,
    newName: newName === name ? undefined : newName,
  } as const;
  if ((yield* carryFromBackup(job, source, target, options)) === 0)
    yield [{ result: 'same', path: pathIn(target, newPath), detail: '' }];
}

/** Adds what a served mount lacks, by the rules of its records. @returns the number of differences. */
export async function* carryFromBackup(
  job: RestoreJob,
  source: SourceMount,
  target: MountIn,
  options: Partial<MountCompareOptions>,
): Steps<number> {
  using view = job.deps.core.storage.view();
  const from = { storage: job.source, mount: source.mount };
  const to = { storage: view, mount: target.mount };
  const waiting = job.selection.to === '' ? await waitingKeys(job, target) : undefined;
  let count = 0;
  for await (const difference of job.goingBack.mountDifferences(from, to, {
    ...job.comparing,
    sourceKnows: () => false,
    // The vault's own kinds in a mount are leases and deleted keys.
    only: (kind) => !Object.values<number>(mountedKind).includes(kind),
    ...options,
  })) {
    count++;
    const { renamedTo } = difference;
    // For a whole mount, the caller has all rights at both names.
    if (renamedTo !== undefined && options.keyName !== undefined)
      await requireNoGain(
        job,
        { source, target },
        { from: lastSegment(options.keyName), to: lastSegment(renamedTo) },
      );
    for (const item of waiting?.get(difference.path)?.splice(0) ?? [])
      yield* undelete(job, target.namespace, item);
    yield [await carryOne(job, target, difference)];
  }
  return count;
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
    if (!hasCode(error, 'request.invalid')) throw error;
    return { result: 'skipped', path, detail: error.message };
  }
}

/** Finds a key by its name or its path in policies. One that the caller may not read counts as absent. */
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

/** A copy would still do what the original has stopped doing, such as decrypting with a retired version. */
async function refuseTightened(
  job: RestoreJob,
  { mount, original }: SourceMount,
  policyPath: string,
): Promise<void> {
  if (original === undefined) return;
  using storage = job.deps.core.storage.view();
  const only = (kind: number, path: readonly string[]) =>
    storage.has(original.mount.area(kind), path);
  const options = { ...job.comparing, meanings: ['revocation'], only } as const;
  const backup = { storage: job.source, mount };
  for await (const { path, what } of job.goingBack.mountDifferences(
    { storage, mount: original.mount },
    backup,
    options,
  ))
    if (path === joined(mount.path, policyPath))
      throw refused(
        `a copy would undo a restriction (${what}); restore the key in its place, or add --revive-revoked`,
      );
}

function lastSegment(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1);
}
