import { hasCode, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  type BackedUpSecret,
  folderSegments,
  type RestoredSecrets,
  type SecretPlan,
} from '../../../vault/index.ts';
import { damageReport, pagesOf } from './backup-records.ts';
import { type SourceMount, selectedInMount, transactIn } from './originals.ts';
import {
  type MountIn,
  notInBackup,
  type Outcome,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';

/** Each secret has its own transaction, and may be as large as a log entry. */
const SECRETS_AT_ONCE = 32;

const NOW: Partial<Record<SecretPlan['state'], string>> = {
  changed: 'changed since',
  deleted: 'deleted since',
  destroyed: 'destroyed since',
  missing: 'missing',
  damaged: 'damaged',
};

export interface Route {
  readonly engine: RestoredSecrets;
  readonly source: SourceMount;
  readonly target: MountIn;
  /** The secret or folder in both mounts. */
  readonly name: string;
  readonly newName: string;
  /**
   * For `kv restore`, which writes as `kv put` does: it replaces rotated values, obeys `max_versions`, and needs no
   * right to list.
   */
  readonly asPut?: {
    /** Whether results have the secrets' values. */
    readonly show: boolean;
    /** Why none of the secrets can be restored. */
    readonly obstacle: string | undefined;
  };
}

export async function* restoreNamedSecrets(job: RestoreJob): Steps {
  const named = await selectedInMount(job);
  const engine = job.pluginOf(named.source.mount).restoredSecrets;
  if (engine === undefined)
    throw refused('this engine has no single secrets; restore a key or the mount');
  if (job.selection.version !== 0 && named.source.mount.type !== 'kv')
    throw refused('this engine has no versions');
  if (isFolder(named.name) !== isFolder(named.newName))
    throw invalidRequest(
      'Cannot restore: both names must be secrets, or folders that end with "/"',
    );
  const route = { ...named, engine };
  if (isFolder(named.name)) {
    if (!(yield* restoreFolder(job, route))) throw notInBackup('a secret in this folder');
    return;
  }
  const outcome = await restoreOne(job, route, named.name);
  if (outcome.result === 'absent')
    throw notInBackup('a value of this secret; a folder must end with "/"');
  yield [outcome.result === 'left' ? { ...outcome, result: 'skipped' } : outcome];
}

/** Restores the secrets that the caller can find by listing. @returns whether the backup has any. */
export async function* restoreFolder(job: RestoreJob, route: Route): Steps<boolean> {
  const { engine, source, name, asPut } = route;
  const { namespace, mount } = source.original ?? source;
  const folder = `${pathIn({ namespace, mount })}/${name}`;
  const unlisted: Outcome = {
    result: 'skipped',
    path: `${folder}*`,
    detail: 'secrets that this token may not list',
  };
  if (asPut === undefined && job.guardIn(namespace).list({ mount, path: name }) === undefined) {
    yield [unlisted];
    return true;
  }
  let hasAny = false;
  let hasUnlisted = false;
  // Values are returned one by one, because each may fill a response.
  const atOnce = asPut?.show ? 1 : SECRETS_AT_ONCE;
  const area = source.mount.area(engine.kind);
  for await (const page of pagesOf(job, area, folderSegments(name, 'from'))) {
    const guard = job.guardIn(namespace);
    const paths = page.paths
      .map((path) => path.join('/'))
      .filter((path) => asPut !== undefined || guard.isListed({ mount, path }, name));
    hasAny = true;
    hasUnlisted ||= paths.length < page.paths.length;
    yield damageReport(folder, page.records.length + page.damaged - page.paths.length);
    while (paths.length > 0) {
      const all = await Promise.allSettled(
        paths.splice(0, atOnce).map((path) => restoreOne(job, route, path)),
      );
      yield all.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
      for (const one of all) if (one.status === 'rejected') throw one.reason;
    }
  }
  if (hasUnlisted) yield [unlisted];
  return hasAny;
}

export function backedUpSecret(
  job: RestoreJob,
  source: SourceMount,
  path: string,
  isBeside: boolean,
): BackedUpSecret {
  const { namespace, mount } = source.original ?? source;
  return {
    namespace,
    mount,
    path,
    isBeside,
    read: (kind, at) => job.source.get(source.mount.area(kind), at),
    present: source.original?.mount,
    version: job.selection.version,
    takenAtMs: job.backup.takenAtMs,
    reviveDestroyed: job.selection.reviveDestroyed,
  };
}

/** Restores or previews one secret, in a transaction of its own. */
export async function restoreOne(job: RestoreJob, route: Route, name: string): Promise<Outcome> {
  const { engine, source, target, asPut } = route;
  const newName = route.newName + name.slice(route.name.length);
  const path = pathIn(target, newName);
  const isBeside = path !== pathIn(source.original ?? source, name);
  let secret: NonNullable<Outcome['secret']> = { path: newName, state: 'hidden' };
  const outcome = (result: Outcome['result'], detail = '') => ({ result, path, detail, secret });
  const unwritten = (result: 'left' | 'skipped', reason: string) => ({
    ...outcome(result, reason),
    secret: { ...secret, reason },
  });
  try {
    return await transactIn(
      job,
      target,
    )(async (storage) => {
      const backedUp = backedUpSecret(job, source, name, isBeside);
      const plan = engine.plan(job.secretContext(storage, target), backedUp, newName);
      const { state, obstacle, refusal, value } = plan;
      secret = { path: newName, state, ...plan.shown };
      if (value && asPut?.obstacle) return unwritten('left', asPut.obstacle);
      if (value && asPut?.show) secret = { ...secret, data: value.reveal() };
      if (state === 'same') return outcome('same');
      if (obstacle !== undefined) return unwritten(state === 'gone' ? 'skipped' : 'left', obstacle);
      // A preview of `kv restore` also serves readers who only want to compare.
      const onlyCompares = asPut !== undefined && !job.selection.write && state !== 'hidden';
      if (refusal !== undefined && !onlyCompares) return unwritten('skipped', refusal);
      if (value === undefined) return outcome('absent');
      if (plan.isRotated && asPut === undefined)
        return unwritten('left', 'it is rotated, so its old value may no longer work; use --as');
      if (!job.selection.write) return outcome('planned', NOW[state]);
      const { version, warnings } = await value.write({ retainsAll: asPut === undefined });
      const details = [NOW[state], version > 0 && `now version ${version}`];
      return {
        ...outcome('restored', details.filter(Boolean).join('; ')),
        secret: { ...secret, written: version, warnings },
      };
    });
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const { code, message } = error;
    if (code.startsWith('kv.') || hasCode(error, 'auth.permission-denied', 'barrier.tampered'))
      return unwritten('skipped', message);
    throw error;
  }
}

export function isFolder(name: string): boolean {
  return name === '' || name.endsWith('/');
}
