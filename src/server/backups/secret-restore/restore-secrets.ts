import { randomBytes } from 'node:crypto';
import { type Barrier, namespaceKeyRecord, systemKey, type Uuid } from '../../../barrier/index.ts';
import {
  equalBytes,
  hasCode,
  hex,
  latin1Text,
  type Payload,
  StrongroomError,
} from '../../../lib/index.ts';
import { type HandlerResponseOf, type RequestOf, type UnaryName } from '../../../lib/wire/index.ts';
import {
  decodeContent,
  isDeleted,
  kvKinds,
  type SecretRecord,
  type StoredVersion,
  versionOf,
} from '../../../plugins/engines/index.ts';
import type { Store } from '../../../store/index.ts';
import {
  type BackupControls,
  DAMAGED,
  type RestoreSecretsRequest,
  type RestoreSecretsResponse,
  ROOT_NAMESPACE,
  unlessDamaged,
  unlessProvedDamaged,
  type Vault,
} from '../../../vault/index.ts';
import { KEY_RECORDS } from '../../cluster/upgrades/formats-in-use.ts';
import type { OpenedBackups } from './opened-backups.ts';
import { SecretLocator, type SecretMount, wantedSegments } from './secret-locator.ts';

type RestoreSecrets = BackupControls['restoreSecrets'];
type RestoreContext = Parameters<RestoreSecrets>[0];
type RestoredSecret = NonNullable<RestoreSecretsResponse['secrets']>[number];

const DAMAGED_IN_SNAPSHOT = 'it cannot be decrypted in this snapshot; use an earlier one';
const DAMAGED_WITH_CAS =
  'its metadata cannot be decrypted, and the mount requires check-and-set; first run "strongroom kv metadata delete"';

const SINGLE_SECRET_CODES = [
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
  readonly store: Pick<Store, 'view'>;
  readonly barrier: () => Barrier | undefined;
  readonly opened: Pick<OpenedBackups, 'barrierOf'>;
  readonly vault: () => Pick<Vault, 'handle'>;
}

/** One version of a secret in a snapshot, and the present record of that secret. */
interface Candidate {
  readonly path: readonly string[];
  readonly version: number;
  readonly stored: StoredVersion | undefined;
  readonly present: SecretRecord | undefined;
  readonly state: 'there' | 'deleted' | 'missing' | 'destroyed' | 'gone' | typeof DAMAGED;
  /** Why the snapshot cannot provide the secret, although it has it. */
  readonly reason?: string;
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
    using view = deps.store.view();
    const own = deps.barrier();
    if (own === undefined) {
      throw new StrongroomError('seal.sealed', 'Cannot restore secrets: this node is sealed');
    }
    const present = new SecretLocator(own, (key) => view.get(key)?.value);
    const states = {
      backup,
      present,
      mount,
      isRecreated: isRecreated(present, backup, request, mount),
    };
    return request.step === 'history'
      ? inspect(states, request)
      : await take(states, { context, request, vault: deps.vault() });
  };
}

/** Asks for the record of a namespace's key. A client that can provide it has sent the record of that format. */
function requestKey(
  namespace: Uuid,
  { step, seal }: RestoreSecretsRequest,
): RestoreSecretsResponse {
  if (step !== 'namespace') throw notThere('the key of the namespace');
  if (!seal.some(({ name }) => name === KEY_RECORDS.record)) {
    throw new StrongroomError(
      'store.too-new',
      `Cannot restore secrets of a namespace: the snapshot has data format ${KEY_RECORDS.format}, which this client cannot read; use the command line of the release that the nodes run`,
    );
  }
  return { next: 'key', wanted: [only(systemKey(namespaceKeyRecord(namespace)))] };
}

interface States {
  readonly backup: SecretLocator;
  readonly present: SecretLocator;
  readonly mount: SecretMount;
  /** Whether the namespace or mount was deleted since the snapshot, and a new one has the same name. */
  readonly isRecreated: boolean;
}

function isRecreated(
  present: SecretLocator,
  backup: SecretLocator,
  request: RestoreSecretsRequest,
  then: SecretMount,
): boolean {
  const namespace = present.namespace(request.namespace);
  const now = namespace === undefined ? undefined : present.mount(namespace, request.mount);
  if (now === undefined) {
    throw new StrongroomError(
      'mount.not-found',
      'Cannot restore these secrets: their namespace or mount no longer exists; create it first',
    );
  }
  // If this cluster never had the secrets of the snapshot, none of them was destroyed here.
  const ownName = present.mountKey(ROOT_NAMESPACE, request.mount);
  if (!equalBytes(ownName, backup.mountKey(ROOT_NAMESPACE, request.mount))) return false;
  return !equalBytes(now.namespace, then.namespace) || !equalBytes(now.mount, then.mount);
}

/** Finds the records with the data of the secrets whose histories were sent. */
function inspect(states: States, request: RestoreSecretsRequest): RestoreSecretsResponse {
  const secrets: RestoredSecret[] = [];
  const wanted: { start: Uint8Array; end: Uint8Array }[] = [];
  for (const one of candidates(states, request)) {
    secrets.push(resultOf(one));
    const { backup, mount } = states;
    const nothing = { start: new Uint8Array(), end: new Uint8Array() };
    wanted.push(
      one.stored === undefined
        ? nothing
        : only(
            backup.barrier.sealLocationOnce(backup.dataPlace(mount, one.path, one.stored.place)),
          ),
    );
  }
  return { next: 'data', secrets, wanted };
}

async function take(states: States, request: RestoreCall): Promise<RestoreSecretsResponse> {
  const secrets: RestoredSecret[] = [];
  for (const one of candidates(states, request.request))
    secrets.push(await takeOne(states, one, request));
  return { next: '', secrets };
}

interface RestoreCall {
  readonly context: RestoreContext;
  readonly request: RestoreSecretsRequest;
  readonly vault: Pick<Vault, 'handle'>;
}

async function takeOne(
  states: States,
  one: Candidate,
  input: RestoreCall,
): Promise<RestoredSecret> {
  const { backup, present, mount } = states;
  const { request, context } = input;
  const data = unlessDamaged(
    () => one.stored && backup.data(backup.dataPlace(mount, one.path, one.stored.place)),
  );
  if (data === DAMAGED) return { ...resultOf(one), state: 'gone', reason: DAMAGED_IN_SNAPSHOT };
  if (data === undefined) return { ...resultOf(one), state: 'gone' };
  context.signal.throwIfAborted();
  try {
    const state =
      one.state === 'there'
        ? unlessDamaged(() => compared(present, request, one, data))
        : one.state;
    const response = { ...resultOf(one), state };
    // A destroyed secret is neither written nor shown, because reading it from a backup would bring it back as well.
    const destruction = request.reviveDestroyed ? undefined : destructionOf(states, request, one);
    if (destruction !== undefined)
      return { ...response, reason: `${destruction}; add --revive-destroyed` };
    const content = decodeContent(data);
    const visible = request.show ? await dataIfReadable(input, one, content.data) : {};
    if (!request.write || state === 'same') return { ...response, ...visible };
    const { version, warnings } = await callAsUser(input, 'kv.put', {
      ...locationOf(request, one),
      data: content.data,
      // A version comes back with exactly its own links, and only if their sources allow them now.
      ...(content.links.size === 0 ? {} : { links: Object.fromEntries(content.links) }),
      ...(one.present?.versions.at(-1)?.writtenAs === undefined ? {} : { replaceLinks: true }),
      ...(one.state === DAMAGED ? {} : { cas: one.present?.currentVersion ?? 0 }),
    });
    return { ...response, ...visible, written: version?.version ?? 0, warnings };
  } catch (error) {
    // A secret that may not be written must not stop the others in its folder.
    if (!hasCode(error, ...SINGLE_SECRET_CODES)) throw error;
    const needsCas = one.state === DAMAGED && error.code === 'kv.check-and-set-required';
    return { ...resultOf(one), reason: needsCas ? DAMAGED_WITH_CAS : error.message };
  } finally {
    if (!request.show) data.fill(0);
  }
}

/** Why a version counts as destroyed since the snapshot, if it does. */
function destructionOf(
  states: States,
  request: RestoreSecretsRequest,
  { state, path, stored }: Candidate,
): string | undefined {
  if (state === 'destroyed') return 'it was destroyed since';
  if (states.isRecreated) return 'its namespace or mount was destroyed since';
  if (state !== DAMAGED || stored === undefined) return undefined;
  // Without the metadata, the only trace of a destruction is that the version's data is gone.
  const { present } = states;
  const mount = presentMount(present, request);
  if (mount !== undefined && present.has(present.dataPlace(mount, path, stored.place)))
    return undefined;
  return 'it may have been destroyed since';
}

/** Returns the data only if the caller may read all of that version in the present secret. */
async function dataIfReadable(
  request: RestoreCall,
  one: Candidate,
  data: Uint8Array,
): Promise<Partial<RestoredSecret>> {
  const version = one.version === one.present?.currentVersion ? 0 : one.version;
  try {
    await callAsUser(request, 'kv.get', {
      ...locationOf(request.request, one),
      version,
      allFields: true,
    });
  } catch (error) {
    if (!hasCode(error, 'kv.not-found', 'kv.version-not-found', 'kv.link-broken')) throw error;
  }
  return { data };
}

/** Runs an operation with the caller's own token, so that policies, limits and the audit log work as always. */
async function callAsUser<Name extends UnaryName>(
  { context, request, vault }: RestoreCall,
  operation: Name,
  payload: RequestOf<Name> & Payload,
): Promise<HandlerResponseOf<Name>> {
  const response = await vault.handle({
    operation,
    namespace: request.namespace,
    token: context.token,
    payload,
    requestId: undefined,
    consistency: undefined,
    correlationId: hex(randomBytes(8)),
    remoteAddress: context.remoteAddress,
    signal: context.signal,
  });
  return response.payload as HandlerResponseOf<Name>;
}

function locationOf(request: RestoreSecretsRequest, { path }: Candidate) {
  return { mount: request.mount, path: path.join('/') };
}

/** Each requested secret whose history is among the records in the request. */
function* candidates(states: States, request: RestoreSecretsRequest): Generator<Candidate> {
  const { backup, mount } = states;
  const { segments, isFolder } = wantedSegments(request.path);
  for (const { key } of request.records) {
    const place = backup.barrier.openLocation(key);
    const isHistory = place.kind === kvKinds.metadata && equalBytes(place.mount, mount.mount);
    if (!isHistory || !equalBytes(place.namespace, mount.namespace)) continue;
    const isWanted =
      segments.every((segment, at) => place.path[at] === segment) &&
      (isFolder ? place.path.length > segments.length : place.path.length === segments.length);
    if (isWanted) yield candidate(states, request, place.path);
  }
}

function candidate(
  states: States,
  request: RestoreSecretsRequest,
  path: readonly string[],
): Candidate {
  const history = unlessDamaged(() => states.backup.history(states.mount, path));
  if (history === DAMAGED)
    return {
      path,
      version: 0,
      stored: undefined,
      present: undefined,
      state: 'gone',
      reason: DAMAGED_IN_SNAPSHOT,
    };
  const version = request.version === 0 ? (history?.currentVersion ?? 0) : request.version;
  const stored = history === undefined ? undefined : versionOf(history, version);
  const now = presentMount(states.present, request);
  const found = now && unlessProvedDamaged(() => states.present.history(now, path));
  const present = found === DAMAGED ? undefined : found;
  if (stored === undefined || isDeleted(stored, request.takenAtMs)) {
    return { path, version, stored: undefined, present, state: 'gone' };
  }
  return {
    path,
    version,
    stored,
    present,
    state: found === DAMAGED ? DAMAGED : stateOf(present, stored),
  };
}

function stateOf(present: SecretRecord | undefined, then: StoredVersion): Candidate['state'] {
  if (present === undefined) return 'missing';
  const same = versionOf(present, then.version);
  if (same?.createdAtMs === then.createdAtMs && same.destroyed) return 'destroyed';
  const current = versionOf(present, present.currentVersion);
  return current === undefined || isDeleted(current, Date.now()) ? 'deleted' : 'there';
}

function compared(
  present: SecretLocator,
  request: RestoreSecretsRequest,
  one: Candidate,
  data: Uint8Array,
): 'same' | 'changed' {
  const now = presentMount(present, request);
  const current = one.present && versionOf(one.present, one.present.currentVersion);
  if (now === undefined || current === undefined) return 'changed';
  const there = present.data(present.dataPlace(now, one.path, current.place));
  const isSame = there !== undefined && equalBytes(there, data);
  there?.fill(0);
  return isSame ? 'same' : 'changed';
}

function presentMount(
  present: SecretLocator,
  request: RestoreSecretsRequest,
): SecretMount | undefined {
  const namespace = present.namespace(request.namespace);
  return namespace === undefined ? undefined : present.mount(namespace, request.mount);
}

function resultOf({ path, version, stored, state, reason = '' }: Candidate): RestoredSecret {
  return { path: path.join('/'), version, createdAtMs: stored?.createdAtMs ?? 0, state, reason };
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
