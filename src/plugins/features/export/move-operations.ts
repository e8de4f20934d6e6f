/**
 * The sender's side of a namespace that moves. It is marked as leaving, which stops all writes and background jobs in
 * it. It is erased only against the receipt, which travels in the last sealed page and which the receiver reveals only
 * when it serves everything. So at every moment at least one cluster has all acknowledged writes, whichever program
 * or node is killed.
 */
import { createHmac } from 'node:crypto';
import { fromHex, hex, invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  decodeRecord,
  defineOperation,
  encodeRecord,
  isSameSecret,
  type NamespaceRef,
  type Operation,
  type ProcedureContext,
  pluginError,
  type ReadContext,
  revision,
  type StorageTransaction,
  type WriteContext,
} from '../../../vault/index.ts';
import {
  forwardings,
  fullPath,
  namespaceRecords,
  readNamespace,
  scheduleErasure,
} from '../../../vault/namespaces/index.ts';
import { renewDefaultPoliciesAgain } from '../../../vault/policy-store/index.ts';
import type { NamespaceRecord } from '../../../vault/records/index.ts';
import type { ExportConsent } from './consents.ts';
import type { ExportDeps } from './export-deps.ts';
import type { ExportScope } from './export-scope.ts';
import { namespacesOf, requireCutOver } from './outgoing-pages.ts';

const PATH = 'sys/export/move/{path}';
const path = { type: 'string', max: 1024, about: "The namespace, below the request's" } as const;
export const moveField = { type: 'string', max: 64, about: 'The id of the move' } as const;
export const receiptField = {
  type: 'string',
  max: 128,
  sensitive: true,
  about: "The other cluster's proof that it has everything",
} as const;

/** Marks a namespace and those inside it as leaving, unless they already are. */
export async function beginMove(
  deps: ExportDeps,
  c: ProcedureContext,
  { namespace, mount }: ExportScope,
  { recipient, newAddress: address }: ExportConsent,
) {
  if (mount !== undefined || namespace.path === c.namespace.path)
    throw invalidRequest(
      'Cannot move this path: only a namespace moves, at the request of a namespace above it',
    );
  const below = namespace.path.slice(c.namespace.path.length).replace(/^\//, '');
  new CallerRights(c).demand(`sys/namespaces/${below}`, 'delete');
  {
    // The pages check this too, but by then the namespace is read-only.
    using view = deps.core.storage.view();
    for (const one of await namespacesOf(view, namespace)) await requireCutOver(view, one);
  }
  const fresh = { id: hex(c.random.bytes(16)), top: namespace.path, recipient, address };
  const { result: id } = await c.transact(async (storage) => {
    const known = readNamespace(storage, namespace.path.split('/'))?.leaving;
    const isSame = known?.recipient === recipient && known.address === address;
    if (isSame && known.top === namespace.path) return known.id;
    await changeAll(storage, namespace, (record) => {
      if (record.leaving === undefined) return { ...record, leaving: fresh };
      throw refused('move', 'it is part of another move, or contains one; finish or cancel that');
    });
    return fresh.id;
  });
  // Writes that passed their check before the mark was applied are applied before this entry.
  await deps.core.backend.commit({ reads: [], writes: [] }, c.signal);
  return { id, path: namespace.path, receipt: receiptOf(deps, id) };
}

export function moveOperations(deps: ExportDeps): readonly Operation[] {
  const face = { pathTemplate: PATH, needsSudo: () => true } as const;
  return [
    defineOperation({
      ...face,
      name: 'export.getMove',
      summary: 'Shows whether a namespace is moving to another cluster, or has moved',
      capability: 'read',
      request: { path },
      response: {
        revision,
        state: { type: 'string', about: '"moving", "moved", or empty' },
        move: moveField,
        recipient: { type: 'string', about: 'The age key of the cluster that it is moving to' },
        newAddress: { type: 'string', about: 'The address of that cluster' },
      },
      run: {
        kind: 'read',
        handle(c, request) {
          const { full, record } = namespaceAt(c, request.path);
          if (record?.leaving !== undefined && record.deleting !== true) {
            const { id, recipient, address } = record.leaving;
            return { state: 'moving', move: id, recipient, newAddress: address };
          }
          const left = c.storage.get(forwardings, full);
          if (left === undefined) return {};
          return { state: 'moved', newAddress: decodeRecord<{ address: string }>(left).address };
        },
      },
    }),
    defineOperation({
      ...face,
      name: 'export.finishMove',
      summary: 'Erases a namespace that has arrived in another cluster, and redirects its requests',
      capability: 'update',
      request: { path, receipt: receiptField },
      response: { revision },
      run: { kind: 'write', handle: (c, request) => finish(deps, c, request) },
    }),
    defineOperation({
      ...face,
      name: 'export.cancelMove',
      summary: 'Lets a moving namespace write again, or stops redirecting for one that has moved',
      capability: 'delete',
      request: { path },
      response: { revision },
      run: {
        kind: 'write',
        async handle(c, request) {
          const { full, record, ref } = namespaceAt(c, request.path);
          c.storage.delete(forwardings, full);
          if (record?.leaving === undefined || record.deleting === true) return {};
          if (record.leaving.top !== ref.path)
            throw refused('cancel the move of', 'it moves as part of a namespace above it');
          await changeAll(c.storage, ref, (one) => {
            const { leaving: _, ...rest } = one;
            return rest;
          });
          renewDefaultPoliciesAgain(c.storage);
          c.afterCommit(deps.wakeSync);
          return {};
        },
      },
    }),
  ];
}

async function finish(
  deps: ExportDeps,
  c: WriteContext,
  request: { readonly path: string; readonly receipt: string },
) {
  const { storage } = c;
  const { full, record, ref } = namespaceAt(c, request.path);
  const { leaving } = record ?? {};
  if (leaving?.top !== ref.path) throw refused('erase', 'it is not moving');
  if (!isSameSecret(request.receipt, receiptOf(deps, leaving.id)))
    throw refused('erase', 'the receipt is not the one of this move');
  // Its leases and synced copies belong to the other cluster now, so nothing is revoked or removed outside.
  await changeAll(storage, ref, (one, at) => {
    scheduleErasure(storage, one.uuid, at, 'moved');
    deps.due.ends(storage, fromHex(one.uuid));
    return { ...one, deleting: true };
  });
  storage.put(forwardings, full, encodeRecord({ address: leaving.address }));
  c.afterCommit(deps.core.wake);
  return {};
}

function namespaceAt({ storage, namespace }: ReadContext, below: string) {
  const full = fullPath(namespace, below);
  return {
    full,
    record: readNamespace(storage, full),
    ref: { ...namespace, path: full.join('/') },
  };
}

/** Changes the records of a namespace and of those inside it. */
async function changeAll(
  storage: StorageTransaction,
  outer: NamespaceRef,
  change: (record: NamespaceRecord, path: string) => NamespaceRecord,
): Promise<void> {
  for (const { path: at } of await namespacesOf(storage, outer)) {
    const record = readNamespace(storage, at.split('/'));
    if (record !== undefined)
      storage.put(namespaceRecords, at.split('/'), encodeRecord(change(record, at)));
  }
}

function receiptOf({ core }: ExportDeps, move: string): string {
  using key = core.records.barrier().deriveSecret('transfer receipts');
  return createHmac('sha256', key.reveal()).update(move).digest('hex');
}

function refused(what: string, why: string) {
  return pluginError('export.refused', `Cannot ${what} the namespace: ${why}`);
}
