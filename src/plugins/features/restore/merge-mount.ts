import { equalBytes, hasCode, hex, invariant, shellWord } from '../../../lib/index.ts';
import {
  describedAs,
  type Item,
  itemAt,
  type MountState,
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
import { settingIn } from './restore-setting.ts';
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
    const treatment = treatmentOf(kinds, kind);
    if (treatment !== 'ignore') yield* mergeKind(job, source, target, { ...kind, name, treatment });
  }
}

type Treatment = 'set-back' | 'report' | 'ignore';

function treatmentOf(kinds: readonly RecordKind[], kind: RecordKind): Treatment {
  const { inRestore, inMerge } = kind;
  const { key, mirror, revocation } = rulesOf(kind);
  // Keys were added by their own rules.
  if (inMerge === 'never' || key) return 'ignore';
  if (inRestore === 'data' || mainKind(kinds, kind).inRestore === 'data') return 'set-back';
  return mirror || revocation || 'isBrought' in inRestore ? 'report' : 'ignore';
}

/** Adds the passwords that the mount lacks, with their settings. Other mirrors, such as leases, have ended. */
async function* addLostPasswords(
  job: RestoreJob,
  source: SourceMount,
  target: MountIn,
  kinds: readonly RecordKind[],
): Steps {
  if (!kinds.some((kind) => rulesOf(kind).mirror?.password)) return;
  const lasting = kinds.filter((kind) => {
    const { mirror, revocation } = rulesOf(kind);
    return !revocation && (mirror?.password !== undefined || kind.inMerge === 'if-missing');
  });
  const only = (kind: number, path: readonly string[]) => {
    using view = job.deps.core.storage.view();
    return (
      lasting.some(({ number }) => number === kind) && !view.has(target.mount.area(kind), path)
    );
  };
  yield* movedRoles(job, source, target);
  const count = yield* carryFromBackup(job, source, target, {
    meanings: ['mirror'],
    only,
    sourceKnows: () => true,
    onlyAdds: true,
    followsMoves: !job.selection.sameServer,
  });
  const unchecked = job.selection.write
    ? ''
    : '. A preview does not check whether its role or server was replaced';
  const detail = `A password that was rotated after the backup, and then deleted, comes back outdated${unchecked}`;
  if (count > 0) yield [{ result: 'warning', path: pathIn(target), detail }];
}

/** Names the static roles and libraries that would get a server that may not be theirs. */
async function* movedRoles(job: RestoreJob, source: SourceMount, target: MountIn): Steps {
  const backup = { storage: job.source, mount: source.mount };
  const detail = job.selection.sameServer
    ? 'Its server may have changed since the backup. If it is still the same, "restore mount" without --same-server restores what was skipped'
    : 'Its server may have changed since the backup, so the vault could reset the account of the same name on another server. --same-server skips this';
  for (const kind of job.goingBack.kindsOf(target.mount)) {
    if (!kind.items?.some((item) => 'sharesServer' in item)) continue;
    for await (const { records } of pagesOf(job, source.mount.area(kind.number)))
      yield records.flatMap(({ path, value }) => {
        using storage = job.deps.core.storage.view();
        const now = { storage, mount: target.mount };
        const item = itemAt(kind, path);
        if (item === undefined) return [];
        const { policyPath } = describedAs(item.label, path);
        const isDeleted = !storage.has(now.mount.area(kind.number), path);
        return mayHaveMoved(item, backup, now, { value, isDeleted })
          ? { result: 'warning', path: pathIn(target, policyPath), detail }
          : [];
      });
  }
}

function mayHaveMoved(
  item: Item,
  backup: MountState,
  now: MountState,
  { value: role, isDeleted }: { readonly value: Uint8Array; readonly isDeleted: boolean },
): boolean {
  try {
    // The role has stayed, and its deleted connection returns.
    if (!isDeleted) return item.hadOtherServer?.(now, backup, role) === true;
    if (item.hadOtherServer?.(backup, now, role)) return true;
    const isOther = item.serverOf?.(backup, role) !== item.serverOf?.(now, role);
    return isOther && item.sharesServer?.(backup, now, role) === undefined;
  } catch (error) {
    // The comparison reports unreadable records.
    if (hasCode(error, 'barrier.tampered', 'seal.wrap-unavailable')) return false;
    throw error;
  }
}

/** Sets data back. The differences of other kinds are counted, and warnings name the settings among them. */
async function* mergeKind(
  job: RestoreJob,
  source: MountIn,
  target: MountIn,
  kind: RecordKind & { readonly name: string; readonly treatment: Treatment },
): Steps {
  invariant(equalBytes(source.mount.uuid, target.mount.uuid), 'Records return to their own mount');
  const isData = kind.treatment === 'set-back';
  const area = target.mount.area(kind.number);
  const path = pathIn(target);
  const merge = (storage: StorageTransaction, record: BackupRecord): Outcome | undefined => {
    const present = unlessProvedDamaged(() => storage.get(area, record.path));
    const detail = `${kind.name} ${record.path.join('/')}`;
    // A preview has already reported that such a record returns.
    const isAdded = present === undefined && kind.inMerge === 'if-missing';
    if (isAdded || (present instanceof Uint8Array && equalBytes(present, record.value)))
      return { result: 'same', path, detail };
    if (!isData) return leftSetting(job, target, kind, record, present ? 'changed' : 'deleted');
    storage.put(area, record.path, record.value, record.deadline);
    return { result: job.done, path, detail };
  };
  let differing = 0;
  for await (const { records, damaged } of pagesOf(job, source.mount.area(kind.number))) {
    const all = await transactIn(
      job,
      target,
    )((storage) => records.map((one) => merge(storage, one)));
    differing += all.filter((one) => one?.result !== 'same').length;
    const outcomes = all.filter((one) => one !== undefined);
    yield isData
      ? [...outcomes, ...damageReport(path, damaged)]
      : outcomes.filter(({ result }) => result === 'warning');
  }
  const detail = `changed ${kind.name} records, which restrict access or follow another server: ${differing}`;
  if (!isData && differing > 0) yield [{ result: 'left', path, detail }];
}

/** Names a record with its way back, if it is a setting. */
function leftSetting(
  job: RestoreJob,
  target: MountIn,
  { number }: RecordKind,
  { path, value }: BackupRecord,
  event: string,
): Outcome | undefined {
  const kind = job.goingBack.kindsOf(target.mount).find((one) => one.number === number);
  const item = kind && itemAt(kind, path);
  const name = item?.nameOf ? item.nameOf(path, value) : path;
  if (item === undefined || item.sort !== undefined || name === undefined) return undefined;
  const { policyPath } = describedAs(item.label, name);
  if (settingIn(job, target, policyPath) === undefined) return undefined;
  const flag = target.namespace.path && ` --namespace ${shellWord(target.namespace.path)}`;
  const detail = `${event} since; use "strongroom restore setting ${shellWord(`${target.mount.path}/${policyPath}`)}${flag}"`;
  return { result: 'warning', path: pathIn(target, policyPath), detail };
}
