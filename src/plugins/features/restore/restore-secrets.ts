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

interface Route {
  readonly engine: RestoredSecrets;
  readonly source: SourceMount;
  readonly target: MountIn;
  /** The secret or folder in both mounts. */
  readonly name: string;
  readonly newName: string;
}

export async function* restoreNamedSecrets(job: RestoreJob): Steps {
  const named = await selectedInMount(job);
  const engine = job.pluginOf(named.source.mount).restoredSecrets;
  if (engine === undefined)
    throw refused('this engine has no single secrets; restore a key or the mount');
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
  if (outcome === undefined)
    throw notInBackup('a value of this secret; a folder must end with "/"');
  yield [outcome.result === 'left' ? { ...outcome, result: 'skipped' } : outcome];
}

/** Restores the secrets that the caller can find by listing. @returns whether the backup has any. */
export async function* restoreFolder(job: RestoreJob, route: Route): Steps<boolean> {
  const { engine, source, name } = route;
  const { namespace, mount } = source.original ?? source;
  const folder = `${pathIn({ namespace, mount })}/${name}`;
  const unlisted: Outcome = {
    result: 'skipped',
    path: `${folder}*`,
    detail: 'secrets that this token may not list',
  };
  if (job.guardIn(namespace).list({ mount, path: name }) === undefined) {
    yield [unlisted];
    return true;
  }
  let hasAny = false;
  let hasUnlisted = false;
  for await (const { records, damaged } of pagesOf(
    job,
    source.mount.area(engine.kind),
    folderSegments(name, 'from'),
  )) {
    const guard = job.guardIn(namespace);
    const paths = records
      .map(({ path }) => path.join('/'))
      .filter((path) => guard.isListed({ mount, path }, name));
    hasAny = true;
    hasUnlisted ||= paths.length < records.length;
    yield damageReport(folder, damaged);
    while (paths.length > 0) {
      const all = await Promise.allSettled(
        paths.splice(0, SECRETS_AT_ONCE).map((path) => restoreOne(job, route, path)),
      );
      yield all.flatMap((one) => (one.status === 'fulfilled' ? (one.value ?? []) : []));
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
    version: 0,
    takenAtMs: job.backup.takenAtMs,
    reviveDestroyed: job.selection.reviveDestroyed,
  };
}

/** @returns undefined if the backup has no value. */
async function restoreOne(
  job: RestoreJob,
  route: Route,
  name: string,
): Promise<Outcome | undefined> {
  const { engine, source, target } = route;
  const newName = route.newName + name.slice(route.name.length);
  const path = pathIn(target, newName);
  const isBeside = path !== pathIn(source.original ?? source, name);
  const outcome = (result: Outcome['result'], detail: string) => ({ result, path, detail });
  try {
    return await transactIn(
      job,
      target,
    )(async (storage) => {
      const secret = backedUpSecret(job, source, name, isBeside);
      const plan = engine.plan(job.secretContext(storage, target), secret, newName);
      const { state, obstacle, refusal, value } = plan;
      if (state === 'same') return outcome('same', '');
      if (obstacle !== undefined) return outcome(state === 'gone' ? 'skipped' : 'left', obstacle);
      if (refusal !== undefined) return outcome('skipped', refusal);
      if (value === undefined) return undefined;
      if (plan.isRotated)
        return outcome('left', 'it is rotated, so its old value may no longer work; use --as');
      const version = job.selection.write ? await value.write() : 0;
      const details = [NOW[state], version > 0 && `now version ${version}`];
      return outcome(job.done, details.filter(Boolean).join('; '));
    });
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const { code, message } = error;
    if (code.startsWith('kv.') || hasCode(error, 'auth.permission-denied', 'barrier.tampered'))
      return outcome('skipped', message);
    throw error;
  }
}

function isFolder(name: string): boolean {
  return name === '' || name.endsWith('/');
}
