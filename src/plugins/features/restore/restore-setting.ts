import { rethrowUnless } from '../../../lib/index.ts';
import {
  mountAt,
  type ReadContext,
  restoreRequest,
  type StorageView,
  settingAt,
  systemMount,
  withoutApproval,
} from '../../../vault/index.ts';
import { selectedInMount, selectedNamespace } from './originals.ts';
import {
  joined,
  type MountIn,
  notInBackup,
  pathIn,
  type RestoreJob,
  refused,
  type Steps,
} from './restore-job.ts';

/** Reads a setting from the backup with its own read, and writes it with a plain request of the caller. */
export async function* restoreSetting(job: RestoreJob): Steps {
  const { from, to, write } = job.selection;
  if (to !== '') throw refused('a setting can only return under its own name');
  const { source, target, name } = await selectedSetting(job);
  const setting = settingIn(job, target, name);
  if (setting === undefined) throw refused('this is not the path of a setting');
  const { storage, settingReads } = job.deps.core;
  using view = storage.view();
  const request = await restoreRequest(
    readContext(job, job.source, source),
    settingReads.asReader(readContext(job, view, target), setting),
    setting,
  );
  if (request === undefined) throw notInBackup(`the setting "${from}"`);
  const { operation, payload, saved, exists, changed } = request;
  if (saved && setting.kind.declared.credentials && !job.selection.reviveRevoked)
    throw refused(
      'its old password would work again; allow that with "restore setting --revive-revoked"',
    );
  const path = pathIn(target, name);
  const warning = (detail: string) => ({ result: 'warning', path, detail }) as const;
  if (changed?.length === 0)
    return yield [{ result: 'same', path, detail: '' }, ...request.warnings.map(warning)];
  if (!write) job.guardIn(target.namespace).requireRequest(operation, payload, { exists });
  const sent = { operation, payload, asCallerIn: target.namespace, undeleted: saved && { saved } };
  const { warnings = [] }: { readonly warnings?: readonly string[] } = write
    ? await job.context.delegate({ ...sent, isRepair: true }).catch((error: unknown) => {
        throw withoutApproval(error);
      })
    : {};
  const detail = changed ? `changed since: ${changed.join(', ')}` : exists ? 'damaged' : 'missing';
  yield [{ result: job.done, path, detail }, ...[...request.warnings, ...warnings].map(warning)];
}

/** The setting at a path below a mount. */
export function settingIn(job: RestoreJob, { mount: { path, type } }: MountIn, below: string) {
  const kinds = job.deps.core.settingReads.kinds();
  try {
    return settingAt(kinds, joined(path, below), path === '' ? undefined : { mount: path, type });
  } catch (error) {
    rethrowUnless(error, ['request.invalid']);
    return undefined;
  }
}

async function selectedSetting(job: RestoreJob) {
  const { from: name } = job.selection;
  const { source, target } = selectedNamespace(job);
  if (mountAt(job.source, source.uuid, name) !== undefined) return await selectedInMount(job);
  const own = (namespace: typeof source) => ({ namespace, mount: systemMount(namespace.uuid) });
  return { source: own(source), target: own(target), name };
}

function readContext(job: RestoreJob, storage: StorageView, at: MountIn): ReadContext {
  const { log, random, remoteAddress, consumer } = job.context;
  return {
    ...job.secretContext(storage, at),
    egress: at.mount.egress,
    keepsCase: (view, mount) => job.context.keepsCase(view, mount),
    log,
    random,
    remoteAddress,
    consumer,
  };
}
