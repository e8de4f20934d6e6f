import { type Barrier, isSealWrapped, sealedRange } from '../../../barrier/index.ts';
import { equalBytes, hasCode, latin1Text, nextSlice, StrongroomError } from '../../../lib/index.ts';
import type { Revision, WatchEvent } from '../../../store/index.ts';
import { type Vault, type WatchBatch } from '../../contract/vault.ts';
import { notMounted } from '../../mounts/mount-table.ts';
import { requireHere } from '../../namespaces/moved-namespaces.ts';
import { notFound, requireUnlocked } from '../../namespaces/namespace-registry.ts';
import { checkMessage } from '../../plugin/messages/message.ts';
import type { Plugin, RecordChange, SecretEvent } from '../../plugin/plugin.ts';
import type { AclQuestion } from '../../policy/acl.ts';
import { whenRulesReady } from '../../policy-store/index.ts';
import { type Caller, countedNamespace } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../../records/namespace-record.ts';
import { checkPolicyPath, folderSegments, pathSegments } from '../../storage/paths.ts';
import type { RecordArea } from '../../storage/storage.ts';
import { permissionDenied, requireAddress } from '../../tokens/authenticator.ts';
import type { AuditedRequest } from '../audit-records/auditor.ts';
import { pathForPolicies, policyRefusal } from '../authorisation/authorise.ts';
import { endOf, type StreamEnd, withEnd } from '../authorisation/authorise-stream.ts';
import type { RequestDeps } from '../request-deps.ts';
import { requireFinal, runWithRecheck } from '../routing/recheck.ts';
import { ageOfBatch, freshenWatch, LOCAL_WATCH } from './watch-freshness.ts';
import { watchMount } from './watch-mount.ts';
import { WatchedNames } from './watched-names.ts';

type WatchRequest = Parameters<Vault['watch']>[0];
type Watching = NonNullable<Plugin['watching']>;

/** The declaration with which the audit log records a watch. */
const watchOperation = {
  name: 'watch.watch',
  /** The path for the audit log if the engine was not found. */
  pathTemplate: '{mount}/{path}',
  request: {
    mount: { type: 'string', max: 512, about: 'Where the engine is mounted' },
    path: { type: 'string', sensitive: true, about: 'A folder: "" or "team/"' },
    paths: {
      type: { list: 'string' },
      max: 1000,
      itemMax: 4096,
      sensitive: true,
      about: 'Single secrets below the mount',
    },
  },
  response: {},
} as const satisfies AuditedRequest['operation'];

/** Clients get a message at least this often, so that they notice if the node is gone. */
const QUIET_MS = 2_000;

/**
 * Streams the changes below a path, as the engine's events. The caller's rights are checked again for each batch, so
 * revoking a token ends its watches.
 */
export async function* watchSecrets(
  deps: RequestDeps,
  engines: readonly Plugin[],
  request: WatchRequest,
): AsyncGenerator<WatchBatch> {
  deps.records.barrier();
  deps.tenants.requests.enterWatch(request);
  const noted = { ...request, notes: {} };
  const { mount, path } = request;
  yield* await runWithRecheck(deps, LOCAL_WATCH, noted, { mount, path }, (admitted) =>
    startWatch(deps, engines, { ...noted, admitted }),
  );
}

async function startWatch(
  deps: RequestDeps,
  engines: readonly Plugin[],
  request: WatchRequest,
): Promise<AsyncIterable<WatchBatch>> {
  const { backend, namespaces } = deps;
  if (request.afterRevision > backend.store.revision) {
    // If the revision comes from a node that is ahead of this one, this waits. If it comes from another cluster, or
    // from before a restore, this fails, because all changes up to that revision would be skipped silently.
    const seen = { kind: 'at-least', revision: request.afterRevision } as const;
    await backend.freshen(seen, request.signal);
  }
  const namespace = namespaces.find(request.namespace);
  requireHere(namespace, 'read');
  const watch = await openWatch(deps, engines, namespace, request);
  return withEnd(changesOf(deps, namespace, watch, request), watch.ended);
}

async function* changesOf(
  deps: RequestDeps,
  namespace: NamespaceRef,
  { mount, watching, folder, named, authorise, mayRead }: OpenWatch,
  request: WatchRequest,
): ReturnType<typeof watchSecrets> {
  const { backend, records } = deps;
  using _counted = deps.tenants.requests.watch(countedNamespace(authorise(), namespace));
  const area = mount.area(watching.kind);
  const names =
    watching.recordPath && new WatchedNames(deps.storage, mount, watching, named ?? [folder]);
  // A name may get another record during the watch, so the store can't select the records for it.
  const selected = names === undefined ? named : undefined;
  const prefix =
    folder.length === 0 || names !== undefined
      ? sealedRange(namespace.uuid, mount.uuid, watching.kind).start
      : records.barrier().sealLocation({ ...area, path: folder });
  const tenant = tenantOf(namespace);
  const needs = {
    nextTurn: tenant === '' ? undefined : () => nextSlice({ tenant }),
    quietMs: QUIET_MS,
    isMeant: selected && selectedIn(area, selected, records.barrier()),
  };
  const from = (
    request.afterRevision === 0 ? backend.store.revision + 1 : request.afterRevision + 1
  ) as Revision;
  // An empty batch is sent at once, so that the client knows where to resume if the connection breaks before the first
  // change.
  yield { events: [], revision: from - 1, ...ageOfBatch(request.admitted) };
  /** The first revision at which the mount was missing, or replaced by another with the same name. */
  let goneAt: number | undefined;
  const watched = { prefix, isMounted: () => isMounted(deps, namespace, mount) };
  const findWatcher = () => {
    requireNamespace(deps, namespace);
    return authorise();
  };
  for await (const part of inParts(
    watchMount(backend.store, watched, from, request.signal, needs),
  )) {
    const isQuiet = part.changes.every(({ kind }) => kind === 'progress');
    const admitted = await freshenWatch(deps, { ...request, mount: mount.path }, { isQuiet });
    // A policy may have changed since the last batch.
    const watcher = tenant === '' ? findWatcher() : await whenRulesReady(findWatcher);
    if (!isMounted(deps, namespace, mount)) goneAt ??= backend.store.revision;
    const barrier = records.barrier();
    const events: SecretEvent[] = [];
    const { revision } = part;
    if (!isQuiet) names?.update();
    for (const event of part.changes) {
      if (event.kind === 'progress') continue;
      requireEpoch(barrier, event);
      const location = barrier.openLocation(event.key);
      const change: RecordChange = {
        path: location.path,
        value: event.kind === 'put' ? barrier.openValue(location, event.value) : undefined,
        revision: event.revision,
      };
      // A folder may hold secrets that another rule denies.
      for (const shown of (names ?? watching).events(change))
        if (mayRead(watcher, shown.path)) events.push(shown);
    }
    yield { events, revision, ...ageOfBatch(admitted) };
    // The error comes only now, so that the removal of the mount's secrets is reported first.
    if (goneAt !== undefined && revision >= goneAt) throw notMounted(mount.type);
  }
}

function selectedIn(
  area: RecordArea,
  paths: readonly (readonly string[])[],
  barrier: Barrier,
): (key: Uint8Array) => boolean {
  const keys = new Set(paths.map((path) => latin1Text(barrier.sealLocation({ ...area, path }))));
  return (key) => keys.has(latin1Text(key));
}

/**
 * Number of changes that are decrypted in one turn of the event loop, and sent in one message. A single revision can
 * contain more, because it can remove a whole mount. Each part has the last revision of which nothing is missing.
 */
const PART_CHANGES = 256;

export async function* inParts(
  batches: AsyncIterable<readonly WatchEvent[]>,
): AsyncGenerator<{ readonly changes: readonly WatchEvent[]; readonly revision: number }> {
  for await (const batch of batches) {
    for (let at = 0; at < batch.length; at += PART_CHANGES) {
      if (at > 0) await new Promise((resolve) => setImmediate(resolve));
      const changes = batch.slice(at, at + PART_CHANGES);
      const last = changes.at(-1)?.revision ?? 0;
      const isCut = batch[at + PART_CHANGES]?.revision === last;
      yield { changes, revision: isCut ? last - 1 : last };
    }
  }
}

/**
 * Checks that a change can still be decrypted. It has its original encryption, because a rotation only rewraps current
 * data.
 * @throws `store.compacted` if the keyring no longer has the key of a change.
 */
export function requireEpoch(barrier: Barrier, event: WatchEvent): void {
  if (event.kind !== 'put' || barrier.hasEpoch(barrier.epochOf(event.value))) return;
  throw new StrongroomError(
    'store.compacted',
    `Cannot report the change of revision ${event.revision}: the keyring was rotated since, and its keys of that time are gone. List again and watch from there`,
  );
}

/** Checks that the namespace, and so the key of its changes, still exists. @throws `namespace.not-found` */
function requireNamespace({ namespaces }: RequestDeps, namespace: NamespaceRef): void {
  if (!equalBytes(namespaces.resolve(namespace.path).uuid, namespace.uuid)) throw notFound();
}

function isMounted(deps: RequestDeps, namespace: NamespaceRef, mount: MountRef): boolean {
  try {
    return equalBytes(deps.mounts.find(namespace, mount.path, mount.type).uuid, mount.uuid);
  } catch (error) {
    if (hasCode(error, 'mount.not-found')) return false;
    throw error;
  }
}

interface OpenWatch {
  readonly mount: MountRef;
  readonly watching: Watching;
  readonly folder: readonly string[];
  /** If set, only these secrets are watched. */
  readonly named: readonly (readonly string[])[] | undefined;
  /** Returns the caller with their current rights. @throws StrongroomError `auth.permission-denied` */
  readonly authorise: () => Caller;
  readonly mayRead: (caller: Caller, path: string) => boolean;
}

/** A watch that is in the audit log. */
interface ShownWatch extends OpenWatch {
  readonly ended: StreamEnd;
}

/** Finds the mount to watch, and checks the caller's rights. The audit log records both success and refusal. */
async function openWatch(
  deps: RequestDeps,
  engines: readonly Plugin[],
  namespace: NamespaceRef,
  request: WatchRequest,
): Promise<ShownWatch> {
  const { mount, path, paths = [] } = request;
  let location = checkMessage(watchOperation.request, { mount, path, paths });
  const nowMs = deps.clock.wallMs();
  let { pathTemplate }: { pathTemplate: string } = watchOperation;
  let caller: Caller | undefined;
  const requestedPath = `${mount}/${path}`;
  const audit = () =>
    deps.auditor.of({
      operation: watchOperation,
      namespace,
      pathTemplate,
      caller,
      payload: location,
      request,
      nowMs,
    });
  let watch: OpenWatch;
  const { backend } = deps;
  try {
    await deps.authenticator.prepare(request.token, namespace, nowMs);
    caller = deps.authenticator.authenticate(request.token, namespace, nowMs);
    requireAddress(caller, request.remoteAddress);
    if (namespace.isAbsent !== true)
      location = { ...location, ...deps.mounts.split(namespace, location) };
    const found = find(deps, engines, namespace, location.mount, caller);
    pathTemplate = found.watching.pathTemplate;
    watch = watchOf(deps, namespace, { ...request, ...location }, found);
    watch.authorise();
    if (watch.watching.recordPath && watch.named === undefined && watch.folder.length === 0)
      throw new StrongroomError('request.invalid', 'Cannot watch this whole mount: name a role');
    if (backend.forwardsAfter !== undefined && isSealWrapped(found.mount.uuid)) throw needsSeal();
  } catch (error) {
    if (backend.forwardsAfter?.(error) === true) throw error;
    requireFinal(deps, request, error);
    if (caller === undefined) {
      const about = { operation: watchOperation.name, namespace: namespace.path, request, nowMs };
      const refused = { ...about, operation: watchOperation, namespace, policyPath: requestedPath };
      const shown = deps.refusals.ofUnauthenticated(error, refused, deps.authenticator);
      await deps.auditor.refused(about, shown);
      throw shown;
    }
    const refused = {
      operation: watchOperation,
      namespace,
      policyPath: requestedPath,
      caller,
      request,
      nowMs,
    };
    const failure = deps.refusals.ofCaller(error, refused);
    await audit().refused(failure);
    throw failure;
  }
  const shown = audit();
  await shown.request();
  return { ...watch, ended: endOf(shown, deps) };
}

/** The error for a watch that needs a seal-wrap key, so that the process with the key can take over. */
function needsSeal(): StrongroomError {
  return new StrongroomError(
    'seal.wrap-unavailable',
    'Cannot watch a seal-wrapped mount here: its key is in another process of this node',
  );
}

function watchOf(
  deps: RequestDeps,
  namespace: NamespaceRef,
  request: WatchRequest,
  { mount, watching }: Pick<OpenWatch, 'mount' | 'watching'>,
): OpenWatch {
  const { paths = [] } = request;
  if (paths.length > 0 && request.path !== '')
    throw new StrongroomError('request.invalid', 'Cannot watch both a path and single paths');
  const named = paths.length === 0 ? undefined : paths.flatMap(segmentsOf);
  const folder = named === undefined ? folderSegments(request.path, 'path') : sharedFolder(named);
  const bare = folder.join('/');
  const questionAt = (
    caller: Caller,
    path: string,
    policyPath = watching.policyPath(mount, path),
  ): AclQuestion => ({
    path: pathForPolicies(caller, namespace, checkPolicyPath(policyPath)),
    capability: 'read',
    sudo: false,
    isUse: true,
    parameters: () => ({}),
  });
  const mayRead = (caller: Caller, path: string) => {
    const valuePath = named && watching.valuePath?.(mount, path);
    return (
      (valuePath !== undefined && caller.acl.allows(questionAt(caller, path, valuePath))) ||
      caller.acl.allows(questionAt(caller, path))
    );
  };
  const authorise = () => {
    const nowMs = deps.clock.wallMs();
    const own = deps.authenticator.authenticate(request.token, namespace, nowMs);
    const caller = deps.authenticator.guests.callerIn(own, namespace);
    requireAddress(caller, request.remoteAddress);
    // Tokens with a limit of uses can't watch, because only the leader counts uses.
    const isCounted = caller.record.usesLeft !== 0;
    const may =
      named === undefined
        ? mayRead(caller, bare) || (bare !== '' && mayRead(caller, `${bare}/`))
        : named.some((path) => mayRead(caller, path.join('/')));
    if (isCounted) throw permissionDenied('counted-uses');
    if (!may) throw policyRefusal(caller, questionAt(caller, paths[0] ?? bare));
    requireUnlocked(deps.namespaces.find(namespace.path));
    return caller;
  };
  return { mount, watching, folder, named, authorise, mayRead };
}

/** Splits a watched path. An invalid one has no secret, so it is ignored, and the other paths are still watched. */
function segmentsOf(path: string): readonly (readonly string[])[] {
  try {
    return [pathSegments(path, 'paths')];
  } catch (error) {
    if (hasCode(error, 'request.invalid')) return [];
    throw error;
  }
}

/** The folder that all paths have in common, so that changes elsewhere need not be checked. */
function sharedFolder([first = [], ...others]: readonly (readonly string[])[]): readonly string[] {
  const isShared = (at: number) => others.every((one) => one[at] === first[at]);
  const end = first.findIndex((_, at) => !isShared(at));
  return end < 0 ? first : first.slice(0, end);
}

function find(
  deps: RequestDeps,
  engines: readonly Plugin[],
  namespace: NamespaceRef,
  path: string,
  caller: Caller,
): Pick<OpenWatch, 'mount' | 'watching'> {
  for (const { type, watching } of engines) {
    if (watching === undefined || namespace.isAbsent === true) continue;
    try {
      return { mount: deps.mounts.find(namespace, path, type), watching };
    } catch (error) {
      if (!hasCode(error, 'mount.not-found')) throw error;
    }
  }
  // Callers without rights must not learn which namespaces and mounts exist.
  if (!caller.acl.isRoot) throw permissionDenied();
  throw namespace.isAbsent === true ? notFound() : notMounted('kv');
}
