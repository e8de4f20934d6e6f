/**
 * The receiver's side of a transfer. Pages are stored under ids that no namespace or mount has yet, so no request and
 * no background job sees them. The last page adds the records that name these ids, in one transaction. The progress is
 * stored with each page, so a new leader continues, and a transfer that begins again first deletes the earlier one.
 */
import { createHash } from 'node:crypto';
import { fromHex, hex, invalidRequest } from '../../../lib/index.ts';
import {
  decodeRecord,
  defineOperation,
  encodeRecord,
  folderSegments,
  isSameSecret,
  type Operation,
  type ProcedureContext,
  pluginError,
  ROOT_NAMESPACE,
  revision,
  type StorageTransaction,
  type StorageView,
  systemKind,
  waitingItem,
} from '../../../vault/index.ts';
import { requireFreePath } from '../../../vault/mounts/index.ts';
import {
  forwardings,
  fullPath,
  namespaceRecords,
  requireFreeName,
  rootNamespace,
  scheduleErasure,
} from '../../../vault/namespaces/index.ts';
import { renewDefaultPoliciesAgain } from '../../../vault/policy-store/index.ts';
import { storedMounts, systemArea, withDefaultProfile } from '../../../vault/records/index.ts';
import type { ExportDeps } from './export-deps.ts';
import { innermost } from './export-scope.ts';
import { meetNeeds } from './move-needs.ts';
import { moveField, receiptField } from './move-operations.ts';
import {
  interrupted,
  openPage,
  recipientOf,
  type TransferPage,
  type TransferPlan,
} from './transfer-page.ts';

const area = systemArea(ROOT_NAMESPACE, systemKind.arrival);
const ids = systemArea(ROOT_NAMESPACE, systemKind.namespaceId);
const managedKeys = systemArea(ROOT_NAMESPACE, systemKind.managedKeyId);
const deletions = systemArea(ROOT_NAMESPACE, systemKind.deletion);
const at = {
  type: 'string',
  max: 1024,
  about: 'The path of the new namespace or mount, from the root',
} as const;
// Whoever sends records decides what they contain, as with the restore of a snapshot.
const face = {
  pathTemplate: 'sys/export/arrival',
  needsSudo: () => true,
  rootNamespaceOnly: true,
} as const;

/** A transfer that has not ended yet. */
interface Staged extends TransferPlan {
  /** For a mount: the id of its namespace in hex, and its path there. */
  readonly into?: { readonly namespace: string; readonly path: string };
}

/** The state of the latest transfer to a path. */
interface Progress {
  readonly secret: string;
  readonly nextPage: number;
  /** The namespace of the latest page, whose key exists. */
  readonly part?: number;
  readonly move: string;
  /** For a move that has arrived: the id of its namespace in hex. */
  readonly namespace?: string | undefined;
  /** Set when everything is served. */
  readonly receipt?: string;
}

export function arrivalOperations(deps: ExportDeps): readonly Operation[] {
  return [
    defineOperation({
      ...face,
      name: 'export.getArrival',
      summary: "Returns this cluster's age key, and the state of the transfer to a path",
      capability: 'read',
      request: { at },
      response: {
        revision,
        recipient: { type: 'string', about: 'The age key for which transfers are sealed' },
        state: { type: 'string', about: '"arriving", "arrived", or empty' },
        move: moveField,
        receipt: receiptField,
      },
      run: {
        kind: 'read',
        async handle({ storage }, request) {
          const {
            move = '',
            receipt,
            secret,
          } = stateOf(deps, storage, new Arrival(request.at)) ?? {};
          const state = secret === undefined ? '' : receipt === undefined ? 'arriving' : 'arrived';
          const recipient = await recipientOf(deps.core.records.barrier());
          return { recipient, state, move, receipt };
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'export.receive',
      summary: 'Stores a page from another cluster; the last one makes everything visible',
      capability: 'update',
      addsData: true,
      repeat: 'always',
      request: { at, page: { type: 'bytes', max: 3 << 20, sensitive: true, about: 'The page' } },
      response: { revision },
      run: {
        kind: 'procedure',
        async handle(c, request) {
          const page = await openPage(request.page, deps.core.records.barrier());
          const arrival = new Arrival(request.at);
          if (page.kind === 'plan') await begin(deps, c, arrival, page);
          else await receive(deps, c, arrival, page);
          return {};
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'export.discardArrival',
      summary: 'Deletes what an unfinished transfer has stored',
      capability: 'delete',
      request: { at, move: { ...moveField, about: 'Refuse if this move has arrived' } },
      response: { revision },
      run: {
        kind: 'write',
        handle({ storage }, request) {
          const arrival = new Arrival(request.at);
          const { receipt, move } = stateOf(deps, storage, arrival) ?? {};
          if (receipt === undefined) arrival.discard(storage, []);
          else if (move !== '' && move === request.move)
            throw refused('it has arrived, and is served here; finish the move instead', 'discard');
          return {};
        },
      },
    }),
  ];
}

/** A namespace that was deleted after it arrived has no receipt, because the sender would erase the last copy. */
function stateOf({ core }: ExportDeps, storage: StorageView, arrival: Arrival) {
  const progress = arrival.progress(storage);
  if (progress?.namespace === undefined) return progress;
  const { uuid, movedTo } = core.namespaces.find(arrival.path);
  return movedTo !== undefined || hex(uuid) === progress.namespace ? progress : undefined;
}

/** The records of the transfer to one path. */
class Arrival {
  readonly path: string;
  /** A hash, because a path may be longer than a name. */
  readonly name: string;

  constructor(path: string) {
    this.path = folderSegments(path, 'at').join('/');
    if (this.path === '') throw invalidRequest('Invalid request: "at" must name a new path');
    this.name = createHash('sha256').update(this.path).digest('hex');
  }

  staged(storage: StorageView): Staged | undefined {
    const bytes = storage.get(area, ['staged', this.name]);
    return bytes && decodeRecord<Staged>(bytes);
  }

  progress(storage: StorageView): Progress | undefined {
    const bytes = storage.get(area, ['progress', this.name]);
    return bytes && decodeRecord<Progress>(bytes);
  }

  put(storage: StorageTransaction, which: 'staged' | 'progress', record?: Staged | Progress): void {
    if (record === undefined) storage.delete(area, [which, this.name]);
    else storage.put(area, [which, this.name], encodeRecord(record));
  }

  /** Deletes what was staged. @param reused the ids of namespaces whose keys the next transfer needs. */
  discard(storage: StorageTransaction, reused: readonly string[]): void {
    const { namespaces = [], mount, into } = this.staged(storage) ?? {};
    if (mount !== undefined && into !== undefined)
      storage.deleteAll({ namespace: fromHex(into.namespace), mount: fromHex(mount.uuid) });
    for (const { record } of namespaces) {
      if (reused.includes(record.uuid)) storage.deleteAll({ namespace: fromHex(record.uuid) });
      else scheduleErasure(storage, record.uuid, this.path, 'never-served');
    }
    this.put(storage, 'staged');
    this.put(storage, 'progress');
  }
}

async function begin(
  deps: ExportDeps,
  c: ProcedureContext,
  arrival: Arrival,
  { plan: sent, secret }: Extract<TransferPage, { kind: 'plan' }>,
): Promise<void> {
  const { core } = deps;
  const plan = checkedPlan(deps, sent);
  if (plan.dataFormat > deps.controls().dataFormat())
    throw refused(
      'it comes from a newer release; upgrade this cluster first, and run "strongroom operator finish-upgrade"',
    );
  const unknown = plan.types.filter((type) => !core.engines.some((own) => own.type === type));
  if (unknown.length > 0) throw refused(`this cluster has no plug-in for ${unknown.join(', ')}`);
  if (plan.move !== undefined && plan.move.path !== arrival.path)
    throw refused('a namespace that moves keeps its path, because clients send it');
  const { namespace, rest } = innermost(core, rootNamespace, arrival.path);
  if (rest.length === 0) throw refused('a namespace exists at this path');
  const into = { namespace: hex(namespace.uuid), path: rest.join('/') };
  const staged: Staged = plan.mount === undefined ? plan : { ...plan, into };
  await c.transact((storage) => requireFree(storage, arrival, staged));
  if (plan.isSealWrapped) await core.backend.prepareSealWrap?.(c.signal);
  await c.transact(async (storage) => {
    if (isSameSecret(arrival.progress(storage)?.secret ?? '', secret)) return;
    const uuids = plan.namespaces.map(({ record }) => record.uuid);
    const earlier = arrival.staged(storage)?.namespaces.map(({ record }) => record.uuid) ?? [];
    arrival.discard(storage, uuids);
    await requireUnused(storage, staged);
    // A namespace that is neither served nor staged has a key only while it waits for its purge.
    const isWaiting = plan.mount
      ? waitingItem(storage, namespace.uuid, 'mount', plan.mount.uuid)
      : uuids.some(
          (id) => !earlier.includes(id) && core.records.barrier().hasNamespace(fromHex(id)),
        );
    if (isWaiting)
      throw refused('a deleted item here has its id; purge that first ("strongroom deleted list")');
    arrival.put(storage, 'staged', staged);
    arrival.put(storage, 'progress', { secret, nextPage: 1, move: plan.move?.id ?? '' });
  });
}

/**
 * Takes only the known fields of a plan, and only one mount or one tree of namespaces. Anybody can seal a page for this
 * cluster, and a plan decides where records are stored and what a discard erases.
 */
function checkedPlan({ exported }: ExportDeps, sent: TransferPlan): TransferPlan {
  const { dataFormat, move, namespaces, mount, types, isSealWrapped } = sent;
  const common = { dataFormat, namespaces, types, isSealWrapped };
  if (mount === undefined) {
    const isPlain = namespaces.every(({ record }) => !record.leaving && !record.deleting);
    if (isPlain && namespaces[0]?.below === '') return { ...common, ...(move && { move }) };
  } else if (namespaces.length === 0 && exported[mount.type]?.isCopyable === true)
    return { ...common, mount };
  throw refused('its plan is neither one secrets engine nor one namespace');
}

async function receive(
  deps: ExportDeps,
  c: ProcedureContext,
  arrival: Arrival,
  page: Exclude<TransferPage, { kind: 'plan' }>,
): Promise<void> {
  /** Undefined if the page was stored before. */
  const expected = (storage: StorageView) => {
    const progress = arrival.progress(storage);
    if (progress === undefined || !isSameSecret(progress.secret, page.secret)) throw interrupted();
    if (page.number < progress.nextPage) return undefined;
    const staged = arrival.staged(storage);
    if (staged === undefined || page.number > progress.nextPage) throw interrupted();
    return { staged, next: { ...progress, nextPage: page.number + 1 } };
  };
  if (page.kind === 'records') {
    const { result: found } = await c.transact(expected);
    const uuid = found?.staged.namespaces[page.part]?.record.uuid;
    if (uuid !== undefined && found?.next.part !== page.part)
      await deps.core.backend.namespaceKeys.create(fromHex(uuid));
  }
  await c.transact(async (storage) => {
    const found = expected(storage);
    if (found === undefined) return;
    if (page.kind === 'records') {
      store(storage, found.staged, page);
      arrival.put(storage, 'progress', { ...found.next, part: page.part });
      return;
    }
    const absent = page.managedKeys.filter((id) => !storage.has(managedKeys, [id]));
    if (absent.length > 0)
      throw refused(
        `it uses keys that never leave their HSM, and this cluster has no managed keys with the ids ${absent.join(', ')}`,
      );
    const unmet = meetNeeds(deps, storage, found.staged, page);
    if (unmet !== undefined) throw refused(unmet);
    await activate(deps, storage, arrival, found.staged);
    arrival.put(storage, 'staged');
    const namespace = found.staged.move && found.staged.namespaces[0]?.record.uuid;
    arrival.put(storage, 'progress', { ...found.next, receipt: page.receipt, namespace });
  });
  if (page.kind === 'end') deps.wakeSync();
}

function store(
  storage: StorageTransaction,
  { namespaces, mount, into }: Staged,
  { part, records }: Extract<TransferPage, { kind: 'records' }>,
): void {
  const uuid = into?.namespace ?? namespaces[part]?.record.uuid;
  if (uuid === undefined) throw refused('a page is for a namespace that was not announced');
  const namespace = fromHex(uuid);
  for (const [mountId, kind, path, text, expiresAtMs] of records) {
    if (mount !== undefined && mountId !== mount.uuid)
      throw refused('a page has a record that cannot be part of it');
    const value = Buffer.from(text, 'base64');
    const options = expiresAtMs === null ? {} : { expiresAtMs };
    storage.put({ namespace, mount: fromHex(mountId), kind }, path, value, options);
    value.fill(0);
  }
}

async function activate(
  { due }: ExportDeps,
  storage: StorageTransaction,
  arrival: Arrival,
  staged: Staged,
) {
  await requireFree(storage, arrival, staged);
  const { mount, into, namespaces } = staged;
  if (mount !== undefined && into !== undefined) {
    storedMounts.write(storage, fromHex(into.namespace), into.path.split('/'), mount);
    due.arrives(storage, fromHex(into.namespace));
  } else renewDefaultPoliciesAgain(storage);
  for (const { below, record } of namespaces) {
    const full = pathOf(arrival, below);
    storage.put(namespaceRecords, full, encodeRecord(withDefaultProfile(storage, full, record)));
    storage.put(ids, [record.uuid], encodeRecord({ path: full.join('/') }));
    storage.delete(forwardings, full);
    due.arrives(storage, fromHex(record.uuid));
  }
}

async function requireFree(storage: StorageTransaction, arrival: Arrival, staged: Staged) {
  const { into, namespaces } = staged;
  if (into !== undefined) {
    await requireFreePath(storage, fromHex(into.namespace), 'secrets', into.path);
    return;
  }
  // This also rejects paths that would be too deep here.
  for (const { below } of namespaces) pathOf(arrival, below);
  await requireFreeName(storage, pathOf(arrival, ''));
}

/** Rejects ids that this cluster already has, because their records would be overwritten. */
async function requireUnused(storage: StorageView, { namespaces, mount, into }: Staged) {
  const taken = new Set([hex(ROOT_NAMESPACE), 'ff'.repeat(ROOT_NAMESPACE.length)]);
  const others = [area, ...(into ? [systemArea(fromHex(into.namespace), systemKind.mount)] : [])];
  for (const other of others)
    for await (const { value } of storage.walk(other, other === area ? ['staged'] : [])) {
      const found = decodeRecord<Partial<Staged> & { readonly uuid?: string }>(value);
      for (const { record } of found.namespaces ?? []) taken.add(record.uuid);
      taken.add(found.uuid ?? found.mount?.uuid ?? '');
    }
  for (const uuid of mount ? [mount.uuid] : namespaces.map(({ record }) => record.uuid)) {
    // A list with one id would match the pattern, but not be found among the taken ones.
    const isId = typeof uuid === 'string' && /^[0-9a-f]{32}$/.test(uuid);
    const isUsed = !isId || taken.has(uuid) || storage.has(ids, [uuid]);
    if (isUsed || storage.has(deletions, [uuid]))
      throw refused('this cluster has a namespace or mount with its id, or is still erasing one');
    taken.add(uuid);
  }
}

function pathOf({ path }: Arrival, below: string): readonly string[] {
  return fullPath(rootNamespace, below === '' ? path : `${path}/${below}`);
}

function refused(why: string, what = 'receive') {
  return pluginError('export.refused', `Cannot ${what} the transfer: ${why}`);
}
