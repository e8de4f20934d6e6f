import { StrongroomError } from '../../../lib/index.ts';
import { mountsOf } from '../../mounts/mount-at.ts';
import { namespacesWithin } from '../../namespaces/namespaces-within.ts';
import type { ProcedureContext } from '../../plugin/operations/contexts.ts';
import { endHold, heldFor, isRestoredCopy, resumePostponed } from '../../records/hold.ts';
import { mountedKind } from '../../records/lease-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { RecordArea, StorageTransaction } from '../../storage/storage.ts';
import { awaitsCutOver } from './awaits-cut-over.ts';
import { readState, writeState } from './import-state.ts';

const RECORDS_AT_ONCE = 500;

/**
 * Ends the hold of all mounts, and makes due what has waited for that. Each step can be repeated, so after a failure
 * the next request completes it. No run can store items once the first transaction is committed.
 * @throws StrongroomError `import.refused`
 */
export async function cutOver(
  c: ProcedureContext,
  { acceptMissing }: { readonly acceptMissing: boolean },
): Promise<void> {
  await c.transact((storage) => {
    const state = readState(storage);
    if (state.phase === 'none') throw refused('no snapshot was imported');
    if (state.phase === 'importing')
      throw refused('the last import has not finished. Run it again first');
    if (state.phase !== 'imported') return;
    if (state.faults && !acceptMissing)
      throw refused(
        `the last import was incomplete (left out: ${state.faults}), and none is possible afterwards. Correct what "strongroom import status" lists and import again, or add --accept-missing`,
      );
    writeState(storage, { ...state, phase: 'cutting-over', ended: [...state.ended, state.source] });
  });
  const { result: namespaces } = await c.transact((storage) =>
    all(namespacesWithin(storage, c.namespace)),
  );
  for (const namespace of namespaces) await release(c, namespace);
  await c.transact((storage) => {
    const state = readState(storage);
    if (state.phase === 'cutting-over') writeState(storage, { ...state, phase: 'cut-over' });
  });
}

async function release(c: ProcedureContext, namespace: NamespaceRef): Promise<void> {
  const { uuid, isLeaving } = namespace;
  // A namespace that is moving to another cluster refuses even the writes that would change nothing.
  if (
    isLeaving === true &&
    !(await c.transact((storage) => awaitsCutOver(storage, namespace))).result
  )
    return;
  const { result: mounts } = await c.transact((storage) => all(mountsOf(storage, uuid)));
  for (const mount of mounts) {
    const step = async (storage: StorageTransaction) => {
      requireCuttingOver(storage);
      if (isRestoredCopy(storage, mount)) return false;
      if (heldFor(storage, mount) !== undefined) endHold(storage, mount);
      forget(storage, mount.area(mountedKind.importNote));
      return await resumePostponed(storage, mount, RECORDS_AT_ONCE);
    };
    while ((await c.transact(step)).result);
  }
  await c.transact((storage) => {
    requireCuttingOver(storage);
    forget(storage, systemArea(uuid, systemKind.importNote));
  });
}

/** A request that was overtaken must not end the hold of the next move. */
function requireCuttingOver(storage: StorageTransaction): void {
  if (!readState(storage).phase.startsWith('cut')) throw refused('another import has begun');
}

function forget(storage: StorageTransaction, area: RecordArea): void {
  if (!storage.isKnownEmpty(area, [])) storage.deleteBelow(area, []);
}

async function all<T>(items: AsyncIterable<T>): Promise<readonly T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

function refused(why: string): StrongroomError {
  return new StrongroomError('import.refused', `Cannot cut over: ${why}`);
}
