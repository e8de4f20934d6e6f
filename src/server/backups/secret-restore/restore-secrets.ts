import {
  type Barrier,
  type Location,
  namespaceKeyRecord,
  systemKey,
  type Uuid,
} from '../../../barrier/index.ts';
import { equalBytes, fromHex, hasCode, latin1Text, StrongroomError } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import { backedUp, kvKinds, planSecretRestore } from '../../../plugins/engines/index.ts';
import {
  type BackupControls,
  decodeRecord,
  FEATURES,
  folderSegments,
  type MountRef,
  mountAt,
  type ProcedureContext,
  pathSegments,
  type RestoreSecretsRequest,
  type RestoreSecretsResponse,
  ROOT_NAMESPACE,
  type SecretPlan,
  SYSTEM_MOUNT,
  systemKind,
  unlessDamaged,
} from '../../../vault/index.ts';
import type { OpenedBackups } from './opened-backups.ts';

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
    const read = (location: Location) => {
      const stored = found.get(latin1Text(barrier.sealLocation(location)));
      return stored && barrier.openValue(location, stored);
    };
    const home = entryAt(
      ROOT_NAMESPACE,
      'namespace',
      folderSegments(request.namespace, 'namespace'),
    );
    const isRoot = home.path.length === 0;
    if (request.step === '' && !isRoot)
      return { next: 'namespace', wanted: [only(barrier.sealLocation(home))] };
    const namespace = isRoot ? ROOT_NAMESPACE : idIn(read(home), ({ deleting }) => !deleting);
    if (namespace === undefined) throw notThere('the namespace');
    if (!barrier.hasNamespace(namespace)) return requestKey(namespace, request);
    const entry = entryAt(namespace, 'mount', pathSegments(request.mount, 'mount'));
    if (['', 'namespace', 'key'].includes(request.step))
      return { next: 'mount', wanted: [only(barrier.sealLocation(entry))] };
    const uuid = idIn(read(entry), ({ type }) => type === 'kv');
    if (uuid === undefined) throw notThere(`the mount "${request.mount}"; name it with --mount`);
    const mount = { namespace, mount: uuid };
    if (request.step === 'mount')
      return { next: 'history', wanted: [rangeOf(barrier, mount, request.path)] };
    const own = deps.barrier();
    if (own === undefined) {
      throw new StrongroomError('seal.sealed', 'Cannot restore secrets: this node is sealed');
    }
    const target = await presentMount(context, request);
    // If this cluster never had the secrets of the snapshot, none of them was destroyed here.
    const probe = { ...entry, namespace: ROOT_NAMESPACE };
    const isRecreated =
      equalBytes(own.sealLocation(probe), barrier.sealLocation(probe)) &&
      !equalBytes(target.uuid, mount.mount);
    const step = { context, request, barrier, read, mount, target, isRecreated };
    return await (request.step === 'history' ? inspect(step) : take(step));
  };
}

function entryAt(namespace: Uuid, kind: 'namespace' | 'mount', path: readonly string[]): Location {
  return { namespace, mount: SYSTEM_MOUNT, kind: systemKind[kind], path };
}

type Entry = { readonly uuid: string; readonly type?: string; readonly deleting?: true };

function idIn(bytes: Uint8Array | undefined, fits: (entry: Entry) => boolean): Uuid | undefined {
  const entry = bytes && decodeRecord<Entry>(bytes);
  return entry && fits(entry) ? fromHex(entry.uuid) : undefined;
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
  /** The snapshot's keys, and those of its records that were sent. */
  readonly barrier: Barrier;
  readonly read: (location: Location) => Uint8Array | undefined;
  readonly mount: Pick<Location, 'namespace' | 'mount'>;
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
  const { barrier, mount, request } = step;
  const secrets: RestoredSecret[] = [];
  const wanted: { start: Uint8Array; end: Uint8Array }[] = [];
  for (const path of requestedPaths(step)) {
    let data: Uint8Array | undefined;
    const read = (kind: number, at: readonly string[]) => {
      const location = { ...mount, kind, path: at };
      if (kind === kvKinds.data) data = barrier.sealLocationOnce(location);
      return step.read(location);
    };
    unlessDamaged(() => backedUp({ ...request, path, read }));
    wanted.push(data ? only(data) : { start: new Uint8Array(), end: new Uint8Array() });
    secrets.push(
      data ? { path: shownPath(step, path) } : resultOf(step, path, await planOf(step, path)),
    );
  }
  return { next: 'data', secrets, wanted };
}

async function take(step: Step): Promise<RestoreSecretsResponse> {
  const secrets: RestoredSecret[] = [];
  let hasStopped = false;
  for (const path of requestedPaths(step)) {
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
      isRepair: true,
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
  const { context, request, target: mount } = step;
  const { caller, wrapMs, nowMs, signal } = context;
  const read = (kind: number, at: readonly string[]) =>
    step.read({ ...step.mount, kind, path: at });
  const { version, takenAtMs, reviveDestroyed } = request;
  const choices = { version, takenAtMs, reviveDestroyed };
  const source = { ...choices, mount, path, read, present: mount, isBeside: false };
  const c = { ...context.inNamespace(request.namespace), mount, caller, wrapMs, nowMs, signal };
  return (await context.transact((storage) => planSecretRestore({ ...c, storage }, source, path)))
    .result;
}

/** Each requested secret whose history is among the records in the request. */
function* requestedPaths({ barrier, mount, request }: Step): Generator<string> {
  const { segments, isFolder } = wantedSegments(request.path);
  for (const { key } of request.records) {
    const place = barrier.openLocation(key);
    const isHistory = place.kind === kvKinds.metadata && equalBytes(place.mount, mount.mount);
    if (!isHistory || !equalBytes(place.namespace, mount.namespace)) continue;
    const isWanted =
      segments.every((segment, at) => place.path[at] === segment) &&
      (isFolder ? place.path.length > segments.length : place.path.length === segments.length);
    if (isWanted) yield place.path.join('/');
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

function rangeOf(barrier: Barrier, mount: Step['mount'], path: string) {
  const { segments, isFolder } = wantedSegments(path);
  const place = { ...mount, kind: kvKinds.metadata, path: segments };
  return isFolder ? barrier.rangeBelow(place) : only(barrier.sealLocation(place));
}

function wantedSegments(path: string) {
  const isFolder = path === '' || path.endsWith('/');
  return { isFolder, segments: (isFolder ? folderSegments : pathSegments)(path, 'path') };
}

/** The range that holds one key. */
function only(key: Uint8Array) {
  return { start: key, end: Buffer.concat([key, Buffer.of(0)]) };
}

function notThere(what: string): StrongroomError {
  return new StrongroomError('kv.not-found', `Cannot find in the snapshot: ${what}`);
}
