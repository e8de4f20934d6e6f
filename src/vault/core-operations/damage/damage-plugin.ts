/**
 * Finds and deletes records that cannot be decrypted. Both run on the leader. A deletion decrypts the record again, and
 * commits only if that is unchanged. So neither an old id, a replaced leader nor a restore lets it hit an intact record.
 */
import { type Barrier, ownerOfKey, SEALED_SPACE, sealedRange } from '../../../barrier/index.ts';
import {
  concatBytes,
  hex,
  invalidRequest,
  StrongroomError,
  throwIfAborted,
} from '../../../lib/index.ts';
import type { Transaction } from '../../../store/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { dropLost } from '../../leases/lost-leases.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message } from '../../plugin/messages/message.ts';
import type { ProcedureContext } from '../../plugin/operations/contexts.ts';
import { defineOperation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { mountedKind } from '../../records/lease-record.ts';
import { conditionOf, DAMAGED, isDamaged, unlessDamaged } from '../../storage/damaged.ts';
import type { RecordCache } from '../../storage/record-cache.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { CallerRights } from '../../tokens/caller-rights.ts';
import { findOwner, kindIn, visibleName } from './record-owner.ts';

export interface DamageDeps {
  readonly backend: VaultBackend;
  readonly records: Pick<RecordCache, 'barrier'>;
  readonly storage: StorageAccess;
  readonly namespaces: Pick<NamespaceRegistry, 'byUuid'>;
  readonly plugins: () => readonly Plugin[];
}

/** What is decrypted in one turn of the event loop. */
const BATCH = { limit: 128, bytesMax: 512 * 1024 };
/** A response ends at either limit. */
const BATCHES_MAX = 100;
const FOUND_MAX = 200;
const END = Uint8Array.of(SEALED_SPACE + 1);

const id = {
  type: 'string',
  max: 16_384,
  about: 'Identifies the record; it is its encrypted name',
} as const;

const damagedRecord = message('DamagedRecord', {
  id,
  state: {
    type: 'string',
    about:
      'damaged: no key decrypts it; seal-wrapped: stands for all records of a mount that no HSM opens on the leader',
  },
  namespace: { type: 'string', about: 'Its path, or its id if that is unknown; empty: the root' },
  mount: {
    type: 'string',
    about: "Its path, or its id if that is unknown; empty: the vault's own records",
  },
  kind: { type: 'string', about: 'The kind of record, for people; empty: unknown' },
  name: { type: 'string', sensitive: true, about: 'As much of the name as the caller may list' },
});

type DamagedRecord = MessageOf<typeof damagedRecord>;

export function damagePlugin(deps: DamageDeps): Plugin {
  const shared = { pathTemplate: 'sys/damaged-records', rootNamespaceOnly: true } as const;
  return {
    kind: 'system',
    type: 'damage',
    about: 'Stored records that cannot be decrypted.',
    actions: ['find', 'delete'],
    operations: [
      defineOperation({
        ...shared,
        name: 'damage.find',
        summary:
          'Decrypts the next records of all namespaces, and returns those for which that fails',
        capability: 'read',
        request: {
          from: {
            ...id,
            sensitive: true,
            about: 'The `next` of the previous response; empty at first',
          },
        },
        response: {
          revision,
          records: {
            type: { list: { message: damagedRecord } },
            about: 'May be empty although more follow',
          },
          next: { ...id, about: 'Empty after the last record' },
        },
        run: { kind: 'procedure', handle: (c, { from }) => find(deps, c, from) },
      }),
      defineOperation({
        ...shared,
        name: 'damage.delete',
        summary: 'Deletes a record that cannot be decrypted, with any restriction that it held',
        capability: 'delete',
        needsSudo: () => true,
        request: {
          id,
          sealWrapped: {
            type: 'bool',
            about:
              'Accept the id of a seal-wrapped mount that no HSM opens, and delete all its records',
          },
        },
        response: { revision },
        run: {
          kind: 'procedure',
          async handle(c, request) {
            await remove(deps, c, keyOf(request.id), request.sealWrapped);
            c.log.warn(
              { id: request.id },
              'Deleted an undecryptable record, if it existed, with all that belongs to it',
            );
            return {};
          },
        },
      }),
    ],
  };
}

async function find(deps: DamageDeps, c: ProcedureContext, from: string) {
  const records: DamagedRecord[] = [];
  let start = from === '' ? Uint8Array.of(SEALED_SPACE) : keyOf(from);
  for (let batches = 0; batches < BATCHES_MAX && records.length < FOUND_MAX; batches++) {
    throwIfAborted(c.signal);
    const barrier = deps.records.barrier().aside();
    using view = deps.backend.store.view();
    const entries = await view.range({ start, end: END, ...BATCH });
    if (entries.length === 0) return { records, next: '' };
    for (const entry of entries) {
      start = concatBytes(entry.key, Uint8Array.of(0));
      const state = conditionOf(barrier, entry);
      if (state === 'intact') continue;
      const record = await describe(deps, c, barrier, entry.key, state);
      if (record !== undefined) records.push(record);
      if (state === DAMAGED) continue;
      start = mountRangeOf(entry.key).end;
      break;
    }
  }
  return { records, next: idOf(start) };
}

/** @returns undefined for what is left of a deleted namespace. */
async function describe(
  { storage, namespaces, plugins }: DamageDeps,
  { caller, wrapMs }: ProcedureContext,
  barrier: Barrier,
  key: Uint8Array,
  state: ReturnType<typeof conditionOf>,
): Promise<DamagedRecord | undefined> {
  const ids = ownerOfKey(key);
  const found = unlessDamaged(() => namespaces.byUuid(ids.namespace));
  const hasKey = unlessDamaged(() => barrier.hasNamespace(ids.namespace));
  if (found === undefined && hasKey === false) return undefined;
  const namespace = found === DAMAGED ? undefined : found;
  using view = storage.view();
  const owner = hasKey === true ? await findOwner(view, plugins(), ids) : undefined;
  const record = {
    id: idOf(key),
    state,
    namespace: namespace?.path ?? hex(ids.namespace),
    mount: owner?.mount.path ?? hex(ids.mount),
    kind: '',
    name: '',
  };
  const location = unlessDamaged(() => barrier.openLocation(key));
  if (owner === undefined || location === DAMAGED || state !== DAMAGED) return record;
  const kind = kindIn(owner, location.kind).name;
  if (namespace === undefined) return { ...record, kind };
  const rights = caller.acl.isRoot ? undefined : new CallerRights({ caller, namespace, wrapMs });
  return { ...record, kind, name: visibleName(owner, location, rights) };
}

async function remove(
  deps: DamageDeps,
  c: ProcedureContext,
  key: Uint8Array,
  isSealWrapped: boolean,
): Promise<void> {
  const barrier = deps.records.barrier();
  using view = deps.backend.store.view();
  const stored = view.get(key);
  if (stored === undefined) return;
  const state = conditionOf(barrier, { key, ...stored });
  if (state === 'intact') throw notDamaged();
  const reads = [{ key, revision: stored.revision }];
  if (state === 'seal-wrapped') {
    if (!isSealWrapped)
      throw invalidRequest(
        'Cannot delete the record: it only needs its HSM. If that is lost for good, --seal-wrapped deletes all records of the mount',
      );
    await deps.backend.requireSealWrapLost?.(barrier.epochOf(stored.value), c.signal);
    return await commit(deps, c, {
      reads,
      writes: [{ kind: 'delete-range', ...mountRangeOf(key) }],
    });
  }
  const location = unlessDamaged(() => barrier.openLocation(key));
  if (location === DAMAGED)
    return await commit(deps, c, { reads, writes: [{ kind: 'delete', key }] });
  using mounts = deps.storage.view();
  const owner = await findOwner(mounts, deps.plugins(), location);
  await c.transact(async (storage) => {
    const { kind, path } = location;
    if (!isDamaged(storage, location, path)) throw notDamaged();
    storage.delete(location, path);
    if (owner === undefined) return;
    const { mount } = owner;
    if (kind === mountedKind.lease) dropLost(storage, mount, path);
    await kindIn(owner, kind).declared?.droppedDamaged?.(
      { storage, mount, nowMs: c.nowMs },
      path.join('/'),
    );
  });
}

async function commit(
  { backend }: DamageDeps,
  c: ProcedureContext,
  transaction: Transaction,
): Promise<void> {
  if ((await backend.commit(transaction, c.signal)).kind === 'committed') return;
  throw new StrongroomError('store.conflict', 'Cannot delete the record: it was changed meanwhile');
}

function mountRangeOf(key: Uint8Array) {
  const { namespace, mount } = ownerOfKey(key);
  return sealedRange(namespace, mount);
}

function idOf(key: Uint8Array): string {
  return Buffer.from(key).toString('base64url');
}

function keyOf(text: string): Uint8Array {
  const key = new Uint8Array(Buffer.from(text, 'base64url'));
  if (key[0] === SEALED_SPACE && idOf(key) === text) return key;
  throw invalidRequest('The id is malformed: copy it from "strongroom operator damaged list"');
}

function notDamaged(): StrongroomError {
  return invalidRequest('Cannot delete the record: it is not damaged');
}
