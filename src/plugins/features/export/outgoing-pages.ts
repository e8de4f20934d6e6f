import { isSealWrapped, sealedRange } from '../../../barrier/index.ts';
import { concatBytes, fromHex, hex, invalidRequest } from '../../../lib/index.ts';
import {
  awaitsCutOver,
  CallerRights,
  decodeRecord,
  encodeRecord,
  isClusterHeld,
  type MountRef,
  mountsOf,
  mountsWithDeleted,
  type NamespaceRef,
  pluginError,
  RELEASE_CLUSTER,
  ROOT_NAMESPACE,
  type StorageView,
  SYSTEM_MOUNT,
  systemKind,
  type VaultCore,
} from '../../../vault/index.ts';
import {
  namespacesWithin,
  readNamespace,
  requireUnlocked,
} from '../../../vault/namespaces/index.ts';
import { markedPolicy } from '../../../vault/policy-store/index.ts';
import {
  relativePath,
  storedMounts,
  storedPolicies,
  systemArea,
} from '../../../vault/records/index.ts';
import { openStorageView } from '../../../vault/storage/index.ts';
import { TOKEN_KEY_PATH } from '../../../vault/tokens/index.ts';
import {
  type Carry,
  Copy,
  carryMoved,
  type PlainRecord,
  type Report,
  type SentNamespace,
  whyUncopied,
} from './carried-records.ts';
import type { ExportDeps } from './export-deps.ts';
import type { Asking, ExportScope } from './export-scope.ts';
import { MoveNeeds } from './move-needs.ts';
import {
  type CarriedRecord,
  interrupted,
  type PageContent,
  type TransferPlan,
} from './transfer-page.ts';

/** A page is one transaction of the receiver. A larger record is sent alone. */
const PAGE_BYTES = 512 * 1024;
const PAGE_RECORDS = 1_000;
/** All namespaces of a transfer appear in one transaction, and leave in one. */
const NAMESPACES_MAX = 1_000;

const IN_HSM = 'keys that never leave their HSM; the copy needs them as managed keys';

type StoreView = ReturnType<VaultCore['backend']['store']['view']>;

export interface Outgoing {
  readonly scope: ExportScope;
  readonly move: (NonNullable<TransferPlan['move']> & { readonly receipt: string }) | undefined;
  readonly report: Report;
  /** The caller of the latest request, so that rights that were taken away count at once. */
  readonly asking: () => Asking;
}

/** The pages of a transfer, all read at one revision. Ending the generator releases that state. */
export async function* outgoingPages(
  deps: ExportDeps,
  outgoing: Outgoing,
): AsyncGenerator<PageContent> {
  const { scope, move, report } = outgoing;
  const barrier = deps.core.records.barrier().aside();
  const view = deps.core.backend.store.view();
  using storage = openStorageView({ view, barrier });
  const sent = await sentNamespaces(storage, outgoing);
  const copy = move === undefined ? new Copy(deps, report) : undefined;
  const carry =
    copy?.carry ?? carryMoved(deps, new Set(sent.map(({ ref }) => hex(ref.uuid))), report);
  for (const namespace of sent) {
    requireReadable(outgoing, namespace);
    requireUnlocked(deps.core.namespaces.find(namespace.ref.path));
    await requireCutOver(storage, namespace.ref, scope.mount);
  }
  yield { kind: 'plan', plan: planOf(deps, storage, { ...outgoing, sent, copy }) };
  const managedKeys = new Set<string>();
  const needs = new MoveNeeds(deps, move === undefined ? [] : sent);
  for (const [part, from] of sent.entries()) {
    let page: CarriedRecord[] = move === undefined ? [] : tokenKeyOf(storage, from.ref);
    let bytes = 0;
    for await (const stored of storedIn(view, sealedRange(from.ref.uuid, scope.mount?.uuid))) {
      const location = barrier.openLocation(stored.key);
      const value = barrier.openValue(location, stored.value);
      const record = { ...location, value, expiresAtMs: stored.expiresAtMs };
      const carried = carriedRecord(deps, outgoing, from, record, carry);
      const mount = carried && from.mounts.get(hex(record.mount));
      const inHsm = mount && deps.exported[mount.type]?.managedKeyOf?.(record.kind, value);
      if (inHsm !== undefined && move !== undefined) managedKeys.add(inHsm);
      else if (inHsm !== undefined) report(`${from.ref.path}/${mount?.path}`, IN_HSM);
      if (mount !== undefined) needs.note(mount, record);
      value.fill(0);
      if (carried === undefined) continue;
      const size = stored.key.length + carried[3].length;
      if (page.length >= PAGE_RECORDS || (bytes > 0 && bytes + size > PAGE_BYTES)) {
        yield { kind: 'records', part, records: page };
        [page, bytes] = [[], 0];
      }
      page.push(carried);
      bytes += size;
    }
    yield { kind: 'records', part, records: page };
  }
  if (move !== undefined) {
    // After a cancelled move, the last page would make both clusters serve the namespace.
    using now = deps.core.storage.view();
    if (readNamespace(now, move.path.split('/'))?.leaving?.id !== move.id) throw interrupted();
  }
  const receipt = move?.receipt ?? '';
  yield { kind: 'end', receipt, managedKeys: [...managedKeys], ...(await needs.all(storage)) };
}

async function sentNamespaces(storage: StorageView, { scope, move }: Outgoing) {
  const { namespace, mount } = scope;
  // Deleted mounts move too, so they need the same rights and checks.
  const mountsIn = move === undefined ? mountsOf : mountsWithDeleted;
  const byId = (mounts: readonly MountRef[]) => new Map(mounts.map((one) => [hex(one.uuid), one]));
  if (mount !== undefined) return [{ ref: namespace, mounts: byId([mount]) }];
  const sent: SentNamespace[] = [];
  for (const ref of await namespacesOf(storage, namespace)) {
    const mounts: MountRef[] = [];
    for await (const one of mountsIn(storage, ref.uuid)) mounts.push(one);
    sent.push({ ref, mounts: byId(mounts) });
  }
  return sent;
}

/** A namespace and those inside it, outermost first. @throws StrongroomError `request.invalid` if there are too many. */
export async function namespacesOf(storage: StorageView, outer: NamespaceRef) {
  const all: NamespaceRef[] = [];
  for await (const ref of namespacesWithin(storage, outer))
    if (all.push(ref) > NAMESPACES_MAX)
      throw invalidRequest(
        `Cannot send more than ${NAMESPACES_MAX} namespaces at once: export them in parts`,
      );
  return all.sort((a, b) => a.path.length - b.path.length);
}

/** The other cluster's cut-over wouldn't end a hold, and the next snapshot couldn't update what has left. */
export async function requireCutOver(
  storage: StorageView,
  namespace: NamespaceRef,
  mount?: MountRef,
) {
  if (isClusterHeld(storage))
    throw pluginError(
      'export.refused',
      `Cannot send what another cluster may still manage: send it after "${RELEASE_CLUSTER}"`,
    );
  if (!(await awaitsCutOver(storage, namespace, mount))) return;
  throw pluginError(
    'export.refused',
    'Cannot send what an import has brought while the old vault still manages it: send it after "strongroom import cut-over"',
  );
}

function rightsIn({ asking }: Outgoing, namespace: NamespaceRef): CallerRights {
  const { caller, wrapMs } = asking();
  return new CallerRights({ caller, wrapMs, namespace });
}

/** Requires `read` on each mount, and on a namespace's policies and identities. Secrets are checked one by one. */
function requireReadable(outgoing: Outgoing, { ref, mounts }: SentNamespace): void {
  const { mount, folder } = outgoing.scope;
  const own = mount === undefined ? ['sys/policies/acl', 'identity'] : [];
  const mounted = folder.length > 0 ? [] : [...mounts.values()].map(({ path }) => path);
  const rights = rightsIn(outgoing, ref);
  for (const path of [...own, ...mounted]) rights.demand(`${path}/`, 'read');
}

function planOf(
  deps: ExportDeps,
  storage: StorageView,
  parts: Outgoing & { readonly sent: readonly SentNamespace[]; readonly copy: Copy | undefined },
): TransferPlan {
  const { core, controls } = deps;
  const { scope, move, sent, copy } = parts;
  const mounts = sent
    .flatMap((one) => [...one.mounts.values()])
    .filter((mount) => copy?.isCopyable(mount) ?? true);
  const common = {
    dataFormat: controls().dataFormat(),
    types: [...new Set(mounts.map(({ type }) => type))],
    isSealWrapped: mounts.some(({ uuid }) => isSealWrapped(uuid)),
  };
  if (scope.mount !== undefined) {
    const { path } = scope.mount;
    if (path.startsWith('auth/'))
      throw invalidRequest(
        'Cannot send an auth method alone, because its logins would lose their second factors and get the policies of another namespace: export its namespace',
      );
    const bytes = storage.get(systemArea(scope.namespace.uuid, systemKind.mount), path.split('/'));
    if (copy === undefined || bytes === undefined || mounts.length === 0)
      throw invalidRequest(`Cannot send the mount: ${whyUncopied(deps, scope.mount.type)}`);
    return {
      ...common,
      namespaces: [],
      mount: copy.mountRecord(path, storedMounts.decode(bytes)),
    };
  }
  const namespaces = sent.map(({ ref }) => {
    const stored = ref.path === '' ? undefined : readNamespace(storage, ref.path.split('/'));
    const { leaving: _, ...record } = stored ?? { createdAtMs: core.clock.wallMs() };
    // Tokens contain the id of their namespace, so a move keeps it.
    const uuid = hex(move === undefined ? core.random.bytes(ref.uuid.length) : ref.uuid);
    return { below: relativePath(scope.namespace, ref) ?? '', record: { ...record, uuid } };
  });
  return { ...common, namespaces, ...(move && { move: { id: move.id, path: move.path } }) };
}

/** Tokens are stored under keyed hashes, so their key goes along, unless the namespace has one from an earlier move. */
function tokenKeyOf(storage: StorageView, { uuid }: NamespaceRef): CarriedRecord[] {
  if (storage.has(systemArea(uuid, systemKind.single), TOKEN_KEY_PATH)) return [];
  const key = storage.get(systemArea(ROOT_NAMESPACE, systemKind.single), TOKEN_KEY_PATH);
  return [[hex(SYSTEM_MOUNT), systemKind.single, TOKEN_KEY_PATH, base64(key ?? fromHex('')), null]];
}

function carriedRecord(
  { exported, core }: ExportDeps,
  outgoing: Outgoing,
  from: SentNamespace,
  record: PlainRecord,
  carry: Carry,
): CarriedRecord | undefined {
  const { folder } = outgoing.scope;
  const mount = from.mounts.get(hex(record.mount));
  const secret = mount && exported[mount.type]?.secretOf?.(record.kind, record.path);
  if (folder.length > 0) {
    const { path } = secret ?? record;
    const isInside = path.length > folder.length && folder.every((name, at) => path[at] === name);
    const isSetting = secret === undefined && path.join('/') === 'config';
    if (!isInside && !isSetting) return undefined;
  }
  if (mount !== undefined && secret !== undefined)
    outgoing.asking().secrets.read({ namespace: from.ref, mount, path: secret.readAt }, 'read');
  const carried = carry(from, { ...record, value: marked(core, mount, record) });
  if (carried === undefined) return undefined;
  const { kind, path, value, expiresAtMs = null } = carried;
  return [hex(carried.mount), kind, path, base64(value), expiresAtMs];
}

/** Writes out what a policy or role means, because 0.4.0 reads one without a mark as one of 0.2.0 if its cluster once ran that. */
function marked(
  { engines }: ExportDeps['core'],
  mount: MountRef | undefined,
  record: PlainRecord,
): Uint8Array {
  const { kind, value } = record;
  if (kind === systemKind.policy && hex(record.mount) === hex(SYSTEM_MOUNT))
    return encodeRecord(markedPolicy(storedPolicies.decode(value)));
  const approle = mount?.type === 'approle' && engines.find(({ type }) => type === mount.type);
  if (!approle || kind !== approle.records?.['role']?.number) return value;
  return encodeRecord({
    bindLoginToTokenCidrs: mount.hasRolesOf020 === true,
    ...decodeRecord<object>(value),
  });
}

async function* storedIn(view: StoreView, range: ReturnType<typeof sealedRange>) {
  for (let { start } = range; ; ) {
    const page = { start, end: range.end, limit: PAGE_RECORDS, bytesMax: PAGE_BYTES };
    const entries = await view.range({ ...page, deadlines: true });
    const last = entries.at(-1);
    if (last === undefined) return;
    yield* entries;
    start = concatBytes(last.key, Uint8Array.of(0));
  }
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}
