import { equalBytes, hex } from '../../../lib/index.ts';
import {
  type RecordKind,
  rulesOf,
  type StorageTransaction,
  unlessProvedDamaged,
} from '../../../vault/index.ts';
import { type BackupRecord, damageReport, pagesOf } from './backup-records.ts';
import { mainKind } from './copy-records.ts';
import { requireSameWrap, type SourceMount, transactIn } from './originals.ts';
import {
  type MountIn,
  type Outcome,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';
import { carryFromBackup, carryFromOriginal } from './restore-keys.ts';
import { restoreFolder } from './restore-secrets.ts';
import { requireFullRights, requireNoGain } from './rights.ts';

/** Restores into a mount that is served. Data goes back and keys are added. Nothing is deleted. */
export async function* mergeMount(job: RestoreJob, source: SourceMount, target: MountIn): Steps {
  const { restoredSecrets: engine, records = {} } = job.pluginOf(source.mount);
  const kinds = Object.values(records);
  const path = pathIn(target);
  const isOriginal = equalBytes(source.mount.uuid, target.mount.uuid);
  const canMerge =
    isOriginal || engine !== undefined || kinds.some((kind) => 'key' in rulesOf(kind));
  if (!canMerge || source.mount.type !== target.mount.type)
    throw refused(`another mount is at "${path}" now; move or disable it, or use --as`);
  requireSameWrap(source.mount, target.mount);
  if (!isOriginal && source.original?.isWaiting) {
    const detail = `The deleted original may have newer keys and secrets. Before it is purged, run "strongroom deleted undelete ${hex(source.mount.uuid)} --as PATH"`;
    yield [{ result: 'warning', path, detail }];
  }
  if (engine !== undefined) {
    yield* restoreFolder(job, { engine, source, target, name: '', newName: '' });
    return;
  }
  await requireFullRights(job, path);
  await requireNoGain(job, pathIn(source.original ?? source), path);
  yield* carryFromBackup(job, source, target, { meanings: ['key'] });
  if (!isOriginal) {
    // A CA must not come back without the certificates that it has revoked.
    yield* carryFromBackup(job, source, target, { meanings: ['revocation'] });
    yield* carryFromOriginal(job, source, target);
    yield [
      {
        result: 'left',
        path,
        detail: 'settings and roles, because this is another mount than that of the backup',
      },
    ];
    return;
  }
  yield* addLostPasswords(job, source, target, kinds);
  for (const [name, kind] of Object.entries(records)) {
    // Data with a deadline is work in progress, which must not run again.
    const isData = mainKind(kinds, kind).inRestore === 'data' && kind.ended === undefined;
    const { key, mirror, revocation } = rulesOf(kind);
    const isSetting = kind.inRestore !== 'data' && 'isBrought' in kind.inRestore;
    if (isData || isSetting || (!key && (mirror || revocation)))
      yield* mergeKind(job, source, target, { ...kind, name, isData });
  }
}

/** Adds the passwords that the mount lacks, with their settings. Mirrors that no export has, such as leases, have ended. */
async function* addLostPasswords(
  job: RestoreJob,
  source: SourceMount,
  target: MountIn,
  kinds: readonly RecordKind[],
): Steps {
  if (!kinds.some((kind) => rulesOf(kind).mirror?.password)) return;
  const lasting = kinds.filter((kind) => {
    const { mirror, revocation } = rulesOf(kind);
    return (
      revocation === undefined && (mirror?.password !== undefined || kind.exportedTo !== undefined)
    );
  });
  const only = (kind: number, path: readonly string[]) => {
    using view = job.deps.core.storage.view();
    return (
      lasting.some(({ number }) => number === kind) && !view.has(target.mount.area(kind), path)
    );
  };
  const count = yield* carryFromBackup(job, source, target, {
    meanings: ['mirror'],
    only,
    sourceKnows: () => true,
  });
  const detail =
    'A password that was rotated after the backup, and then deleted, comes back outdated';
  if (count > 0) yield [{ result: 'warning', path: pathIn(target), detail }];
}

/** Sets data back. The differences of other kinds are only counted. */
async function* mergeKind(
  job: RestoreJob,
  source: MountIn,
  target: MountIn,
  { number, name, isData }: RecordKind & { readonly name: string; readonly isData: boolean },
): Steps {
  const area = target.mount.area(number);
  const path = pathIn(target);
  const merge = (storage: StorageTransaction, record: BackupRecord): Outcome => {
    const present = unlessProvedDamaged(() => storage.get(area, record.path));
    const detail = `${name} ${record.path.join('/')}`;
    if (present instanceof Uint8Array && equalBytes(present, record.value))
      return { result: 'same', path, detail };
    if (isData) storage.put(area, record.path, record.value, record.deadline);
    return { result: job.done, path, detail };
  };
  let differing = 0;
  for await (const { records, damaged } of pagesOf(job, source.mount.area(number))) {
    const outcomes = await transactIn(
      job,
      target,
    )((storage) => records.map((one) => merge(storage, one)));
    differing += outcomes.filter(({ result }) => result !== 'same').length;
    yield isData ? [...outcomes, ...damageReport(path, damaged)] : [];
  }
  if (!isData && differing > 0)
    yield [
      {
        result: 'left',
        path,
        detail: `changed ${name} records, which restrict access or follow another server: ${differing}`,
      },
    ];
}
