// Fills a mount or namespace that is not served yet.
import { isSealWrapped } from '../../../barrier/index.ts';
import { hasCode } from '../../../lib/index.ts';
import {
  areLoginsClosed,
  type RecordKind,
  rulesOf,
  type StorageTransaction,
  setLoginsClosed,
} from '../../../vault/index.ts';
import { beginHold, heldFor, RESTORED_COPY } from '../../../vault/records/index.ts';
import { type BackupRecord, damageReport, pagesOf } from './backup-records.ts';
import type { SourceMount } from './originals.ts';
import {
  isAuth,
  joined,
  type MountIn,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';
import { backedUpSecret } from './restore-secrets.ts';
import { denied, requireFullRights, requireNoGain } from './rights.ts';
import type { Staging } from './staging.ts';

export const REVOCATIONS_UNKNOWN =
  'The original is gone, so the cluster cannot tell what was revoked or rotated after the backup. Look for such changes in the audit log, and repeat them';

export interface Copying {
  readonly source: SourceMount;
  readonly target: MountIn;
  readonly staging: Staging;
  /** Whether the original may be served, too. */
  readonly isSecond: boolean;
}

type Declared = Pick<RecordKind, 'number' | 'inRestore'>;

/** Copies the records of an engine or auth method, without leases and credentials. @returns their number. */
export async function* copyMountRecords(job: RestoreJob, copying: Copying): Steps<number> {
  const { source, target, isSecond } = copying;
  const { records = {} } = job.pluginOf(source.mount);
  const { uncopiedKinds = [] } = job.deps.exported[source.mount.type] ?? {};
  const path = pathIn(target);
  await prepare(job, copying);
  const copied: number[] = [];
  let count = 0;
  let mayBeOutdated = false;
  for (const [name, kind] of Object.entries(records)) {
    const main = mainKind(Object.values(records), kind);
    const { revocation, mirror } = rulesOf(main);
    if (revocation?.isUnspent !== undefined || (isSecond && uncopiedKinds.includes(kind.number))) {
      const left = main === kind ? await job.source.count(source.mount.area(kind.number), []) : 0;
      const why =
        revocation === undefined
          ? 'only the original may have'
          : 'may have been used up or revoked';
      if (left > 0)
        yield [{ result: 'left', path, detail: `${name} records, which ${why}: ${left}` }];
      continue;
    }
    copied.push(kind.number);
    const more = yield* copyKind(job, copying, kind, (storage, record) =>
      valueOf(job, copying, { storage, kind, record }),
    );
    count += more;
    mayBeOutdated ||= more > 0 && (revocation ?? mirror) !== undefined;
  }
  yield* carryRevocations(job, copying, (kind) => copied.includes(kind));
  yield* followPasswords(job, copying);
  if (mayBeOutdated) {
    const detail =
      source.original === undefined
        ? REVOCATIONS_UNKNOWN
        : 'Later revocations at the original do not reach this copy';
    yield [{ result: 'warning', path, detail }];
  }
  yield* hold(job, copying);
  return count;
}

/** @param convert returns the value to store, if any. @returns the number of records. */
export async function* copyKind(
  job: RestoreJob,
  { source, target, staging }: Copying,
  kind: Declared,
  convert: (storage: StorageTransaction, record: BackupRecord) => Uint8Array | undefined,
): Steps<number> {
  let count = 0;
  for await (const { records, damaged } of pagesOf(job, source.mount.area(kind.number))) {
    if (damaged > 0 && 'revocation' in rulesOf(kind))
      throw refused(
        'records that restrict access cannot be decrypted in this backup; use another one',
      );
    count += await staging.transact((storage) => {
      let stored = 0;
      for (const record of records) {
        const value = convert(storage, record);
        if (value === undefined) continue;
        // A preview has no key for a new namespace.
        if (job.selection.write)
          storage.put(target.mount.area(kind.number), record.path, value, record.deadline);
        stored++;
      }
      return stored;
    });
    yield damageReport(pathIn(target), damaged);
  }
  return count;
}

/** Repeats in the copy what was revoked or tightened in the original since the backup. */
export async function* carryRevocations(
  job: RestoreJob,
  { source, target, staging }: Copying,
  only: (kind: number) => boolean,
): Steps {
  const { write, reviveRevoked } = job.selection;
  if (source.original === undefined || reviveRevoked) return;
  using storage = job.deps.core.storage.view();
  const original = { storage, mount: source.original.mount };
  const copy = write
    ? { storage, mount: target.mount }
    : { storage: job.source, mount: { ...source.mount, path: target.mount.path } };
  const options = { nowMs: job.context.nowMs, meanings: ['revocation'], only } as const;
  for await (const { path, what, carry } of job.goingBack.mountDifferences(
    original,
    copy,
    options,
  )) {
    if (carry === undefined)
      throw refused(
        'a revocation in the original cannot be read or repeated; add --revive-revoked',
      );
    if (write) await carry(staging);
    const at = joined(target.namespace.path, path);
    yield job.rights.may(at, 'read')
      ? [{ result: 'left', path: at, detail: `as in the original: ${what}` }]
      : [];
  }
}

/** Gives the copy the passwords that the original has rotated since the backup. */
async function* followPasswords(job: RestoreJob, { source, target, staging }: Copying): Steps {
  const kinds = job.goingBack
    .kindsOf(source.mount)
    .filter((kind) => rulesOf(kind).mirror?.password);
  if (source.original === undefined || kinds.length === 0 || !job.selection.write) return;
  using storage = job.deps.core.storage.view();
  const original = { storage, mount: source.original.mount };
  const copy = { storage, mount: target.mount };
  const only = (kind: number, path: readonly string[]) =>
    kinds.some(({ number }) => number === kind) &&
    [original, copy].every(({ mount }) => storage.has(mount.area(kind), path));
  const options = { nowMs: job.context.nowMs, meanings: ['mirror'], only } as const;
  for await (const { carry } of job.goingBack.mountDifferences(original, copy, options)) {
    await carry?.(staging);
    yield [];
  }
}

/** The kind whose rules move this one. */
export function mainKind(kinds: readonly Declared[], kind: Declared): Declared {
  const { inRestore } = kind;
  const main =
    inRestore !== 'data' &&
    'partOf' in inRestore &&
    kinds.find(({ number }) => number === inRestore.partOf);
  return main ? mainKind(kinds, main) : kind;
}

async function prepare(job: RestoreJob, { source, target, staging }: Copying): Promise<void> {
  const { backend, engines } = job.deps.core;
  const { plugin, path, uuid } = target.mount;
  if (job.pluginOf(source.mount).restoredSecrets === undefined)
    await requireFullRights(job, pathIn(target));
  await requireNoGain(job, pathIn(source.original ?? source), pathIn(target));
  if (plugin !== undefined) {
    const catalogue = engines.find((one) => one.catalogue !== undefined)?.catalogue;
    const wanted = { ...plugin, kind: isAuth(path) ? 'auth' : 'secrets' } as const;
    const found = await staging.transact((storage) =>
      catalogue?.choose(storage, target.namespace.uuid, wanted),
    );
    if (found?.plugin.version !== plugin.version)
      throw refused(
        `"${path}" uses the external plug-in "${plugin.name}"; register that version first`,
      );
  }
  if (job.selection.write && isSealWrapped(uuid))
    await backend.prepareSealWrap?.(job.context.signal);
}

function valueOf(
  job: RestoreJob,
  { source, target }: Copying,
  {
    storage,
    kind,
    record,
  }: { storage: StorageTransaction; kind: RecordKind; record: BackupRecord },
): Uint8Array | undefined {
  const engine = job.pluginOf(source.mount).restoredSecrets;
  if (engine === undefined) return record.value;
  const isBeside = pathIn(source.original ?? source) !== pathIn(target);
  const secret = backedUpSecret(job, source, record.path.join('/'), isBeside);
  try {
    return engine.copy(job.secretContext(storage, target), secret, {
      ...record,
      kind: kind.number,
      isPreview: !job.selection.write,
    });
  } catch (error) {
    // The explanation of a refusal would name the secret.
    if (!hasCode(error, 'auth.permission-denied')) throw error;
    throw denied(
      `this token may not copy every secret into "${pathIn(target)}"; restore folders instead`,
    );
  }
}

/** Two mounts must not rotate the same passwords. */
async function* hold(job: RestoreJob, { source, target, staging, isSecond }: Copying): Steps {
  const { mount } = source;
  const isHarmless = job.deps.exported[mount.type]?.isCopyable ?? isAuth(mount.path);
  const isForeign = job.backup.clusterId !== job.deps.core.consents.clusterId;
  const isHeld = !isHarmless && (isSecond || isForeign || heldFor(job.source, mount) !== undefined);
  if (job.selection.write)
    await staging.transact((storage) => {
      if (isHeld) beginHold(storage, target.mount, RESTORED_COPY);
      if (areLoginsClosed(job.source, mount)) setLoginsClosed(storage, target.mount, true);
    });
  const detail =
    'This copy rotates no password and renews no certificate until "strongroom restore release"';
  if (isHeld) yield [{ result: 'warning', path: pathIn(target), detail }];
}
