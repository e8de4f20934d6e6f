import { type Barrier, namespaceKeyRecord, systemKey, type Uuid } from '../../../barrier/index.ts';
import { equalBytes, hasCode, latin1Text, StrongroomError } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import {
  isDeleted,
  kvKinds,
  planSecretRestore,
  versionOf,
} from '../../../plugins/engines/index.ts';
import {
  type BackupControls,
  DAMAGED,
  FEATURES,
  type MountRef,
  mountAt,
  type ProcedureContext,
  type RestoreSecretsRequest,
  type RestoreSecretsResponse,
  ROOT_NAMESPACE,
  type SecretPlan,
  unlessDamaged,
} from '../../../vault/index.ts';
import type { OpenedBackups } from './opened-backups.ts';
import { SecretLocator, type SecretMount, wantedSegments } from './secret-locator.ts';

type RestoreSecrets = BackupControls['restoreSecrets'];
type RestoredSecret = NonNullable<RestoreSecretsResponse['secrets']>[number];

const RECREATED = 'its namespace or mount was destroyed since; add --revive-destroyed';
const DAMAGED_WITH_CAS =
  'its metadata cannot be decrypted, and the mount requires check-and-set; first run "strongroom kv metadata delete"';

const SINGLE_SECRET_CODES = [
  'auth.approval-needed',
  'auth.permission-denied',
  'barrier.tampered',
  'kv.check-and-set-required',
  'kv.check-and-set-mismatch',
  'kv.field-is-linked',
  'kv.hidden-fields',
  'kv.link-broken',
  'kv.link-not-allowed',
] as const;

export interface RestoringDeps {
  readonly barrier: () => Barrier | undefined;
  readonly opened: Pick<OpenedBackups, 'barrierOf'>;
}

/**
 * Restores single secrets from a snapshot that the caller has. Only keys are stored between requests, so each request
 * contains all records that it depends on. The seal of a record proves its path, so no secret can be passed off as
 * another.
 */
export function secretsRestorer(deps: RestoringDeps): RestoreSecrets {
  return async (context, request) => {
    // This step only checks the caller's right, and callers without it do not get this far.
    if (request.step === 'ask') return { next: '' };
    const barrier = await deps.opened.barrierOf(request);
    const found = new Map(request.records.map(({ key, value }) => [latin1Text(key), value]));
    const backup = new SecretLocator(barrier, (key) => found.get(latin1Text(key)));
    const namespaceKey = backup.namespaceKey(request.namespace);
    if (request.step === '' && namespaceKey !== undefined) {
      return { next: 'namespace', wanted: [only(namespaceKey)] };
    }
    const namespace = backup.namespace(request.namespace);
    if (namespace === undefined) throw notThere('the namespace');
    if (!barrier.hasNamespace(namespace)) return requestKey(namespace, request);
    if (['', 'namespace', 'key'].includes(request.step)) {
      return { next: 'mount', wanted: [only(backup.mountKey(namespace, request.mount))] };
    }
    const mount = backup.mount(namespace, request.mount);
    if (mount === undefined) throw notThere(`the mount "${request.mount}"; name it with --mount`);
    if (request.step === 'mount') {
      return { next: 'history', wanted: [rangeOf(backup, mount, request.path)] };
    }
    const own = deps.barrier();
    if (own === undefined) {
      throw new StrongroomError('seal.sealed', 'Cannot restore secrets: this node is sealed');
    }
    const target = await presentMount(context, request);
    // If this cluster never had the secrets of the snapshot, none of them was destroyed here.
    const ownName = new SecretLocator(own, () => undefined).mountKey(ROOT_NAMESPACE, request.mount);
    const isRecreated =
      equalBytes(ownName, backup.mountKey(ROOT_NAMESPACE, request.mount)) &&
      !equalBytes(target.uuid, mount.mount);
    const step = { context, request, backup, mount, target, isRecreated };
    return await (request.step === 'history' ? inspect(step) : take(step));
  };
}

/** Asks for the record of a namespace's key. A client that can provide it has sent the record of that format. */
function requestKey(
  namespace: Uuid,
  { step, seal }: RestoreSecretsRequest,
): RestoreSecretsResponse {
  if (step !== 'namespace') throw notThere('the key of the namespace');
  if (!seal.some(({ name }) => name === FEATURES.keyRecords.record)) {
    throw new StrongroomError(
      'store.too-new',
      `Cannot restore secrets of a namespace: the snapshot has data format ${FEATURES.keyRecords.format}, which this client cannot read; use the command line of the release that the nodes run`,
    );
  }
  return { next: 'key', wanted: [only(systemKey(namespaceKeyRecord(namespace)))] };
}

interface Step {
  readonly context: ProcedureContext;
  readonly request: RestoreSecretsRequest;
  readonly backup: SecretLocator;
  readonly mount: SecretMount;
  readonly target: MountRef;
  /** Whether the namespace or mount was deleted since the snapshot, and a new one has the same name. */
  readonly isRecreated: boolean;
}

async function presentMount(
  c: ProcedureContext,
  request: RestoreSecretsRequest,
): Promise<MountRef> {
  const { namespace } = c.inNamespace(request.namespace);
  const { result: found } = await c.transact((storage) =>
    namespace.isAbsent ? undefined : mountAt(storage, namespace.uuid, request.mount),
  );
  if (found?.path === '' && found.mount.type === 'kv') return found.mount;
  throw new StrongroomError(
    'mount.not-found',
    'Cannot restore these secrets: their namespace or mount no longer exists; create it first',
  );
}

/** Finds the records with the data of the secrets whose histories were sent. */
async function inspect(step: Step): Promise<RestoreSecretsResponse> {
  const { backup, mount, request } = step;
  const secrets: RestoredSecret[] = [];
  const wanted: { start: Uint8Array; end: Uint8Array }[] = [];
  for (const segments of requestedPaths(step)) {
    const path = segments.join('/');
    const history = unlessDamaged(() => backup.history(mount, segments));
    const stored =
      history === DAMAGED || history === undefined
        ? undefined
        : versionOf(history, request.version || history.currentVersion);
    if (stored === undefined || isDeleted(stored, request.takenAtMs)) {
      secrets.push(resultOf(step, path, await planOf(step, path)));
      wanted.push({ start: new Uint8Array(), end: new Uint8Array() });
      continue;
    }
    secrets.push({ path: shownPath(step, path) });
    wanted.push(
      only(backup.barrier.sealLocationOnce(backup.dataPlace(mount, segments, stored.place))),
    );
  }
  return { next: 'data', secrets, wanted };
}

async function take(step: Step): Promise<RestoreSecretsResponse> {
  const secrets: RestoredSecret[] = [];
  let hasStopped = false;
  for (const segments of requestedPaths(step)) {
    const path = segments.join('/');
    const unwritten = (reason: string) => ({ path: shownPath(step, path), reason });
    try {
      secrets.push(
        hasStopped ? unwritten('not tried; run the command again') : await takeOne(step, path),
      );
    } catch (error) {
      // An error in place of the response would hide the secrets that were written.
      if (!(error instanceof StrongroomError) || !secrets.some(({ written }) => written))
        throw error;
      secrets.push(unwritten(error.message));
      hasStopped = true;
    }
  }
  return { next: '', secrets };
}

async function takeOne(step: Step, path: string): Promise<RestoredSecret> {
  const { request, context } = step;
  const plan = await planOf(step, path);
  const { value, state, refusal } = plan;
  const result = resultOf(step, path, plan);
  if (value === undefined) return result;
  if (step.isRecreated && !request.reviveDestroyed) return { ...result, reason: RECREATED };
  try {
    const visible = { ...result, ...(request.show && { data: value.reveal() }) };
    if (!request.write || state === 'same') return visible;
    if (refusal !== undefined) return { ...result, reason: refusal };
    const { version, warnings }: HandlerResponseOf<'kv.put'> = await context.delegate({
      operation: 'kv.put',
      payload: { mount: request.mount, path, ...value.put },
      asCallerIn: context.inNamespace(request.namespace).namespace,
    });
    // A secret that was written is always named.
    return { ...visible, path, written: version?.version ?? 0, warnings };
  } catch (error) {
    // A secret that may not be written must not stop the others in its folder.
    if (!hasCode(error, ...SINGLE_SECRET_CODES)) throw error;
    const needsCas = error.code === 'kv.check-and-set-required';
    return { ...result, reason: needsCas ? DAMAGED_WITH_CAS : error.message };
  }
}

async function planOf(step: Step, path: string): Promise<SecretPlan> {
  const { context, request, backup, target: mount } = step;
  const { caller, wrapMs, nowMs, signal } = context;
  const { version, takenAtMs, reviveDestroyed } = request;
  const read = (kind: number, at: readonly string[]) =>
    backup.data({ ...step.mount, kind, path: at });
  const source = {
    mount,
    path,
    read,
    present: mount,
    isBeside: false,
    version,
    takenAtMs,
    reviveDestroyed,
  };
  const c = { ...context.inNamespace(request.namespace), mount, caller, wrapMs, nowMs, signal };
  return (await context.transact((storage) => planSecretRestore({ ...c, storage }, source, path)))
    .result;
}

/** Each requested secret whose history is among the records in the request. */
function* requestedPaths({ backup, mount, request }: Step): Generator<readonly string[]> {
  const { segments, isFolder } = wantedSegments(request.path);
  for (const { key } of request.records) {
    const place = backup.barrier.openLocation(key);
    const isHistory = place.kind === kvKinds.metadata && equalBytes(place.mount, mount.mount);
    if (!isHistory || !equalBytes(place.namespace, mount.namespace)) continue;
    const isWanted =
      segments.every((segment, at) => place.path[at] === segment) &&
      (isFolder ? place.path.length > segments.length : place.path.length === segments.length);
    if (isWanted) yield place.path;
  }
}

function resultOf(step: Step, path: string, plan: SecretPlan): RestoredSecret {
  const { state, shown, obstacle, refusal } = plan;
  const reason = obstacle ?? (state === 'hidden' ? refusal : undefined) ?? '';
  return { path: shownPath(step, path), ...shown, state, reason };
}

function shownPath({ context, request, target: mount }: Step, path: string): string {
  const { secrets } = context.inNamespace(request.namespace);
  const isKnown = path === request.path || secrets.isListed({ mount, path }, request.path);
  return isKnown ? path : `${request.path}*`;
}

function rangeOf(backup: SecretLocator, mount: SecretMount, path: string) {
  const { segments, isFolder } = wantedSegments(path);
  const place = { ...mount, kind: kvKinds.metadata, path: segments };
  return isFolder ? backup.barrier.rangeBelow(place) : only(backup.barrier.sealLocation(place));
}

/** The range that holds one key. */
function only(key: Uint8Array) {
  return { start: key, end: Buffer.concat([key, Buffer.of(0)]) };
}

function notThere(what: string): StrongroomError {
  return new StrongroomError('kv.not-found', `Cannot find in the snapshot: ${what}`);
}
