/** Stores a batch of items from another vault in one transaction, each together with its note. */
import { setImmediate } from 'node:timers/promises';
import { InvariantError, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { digestOf, ImportNotes, type ItemName } from '../../mounts/import-notes.ts';
import { notMounted } from '../../mounts/mount-table.ts';
import type { ImportContext, Importer } from '../../plugin/hooks/importer.ts';
import type { ProcedureContext } from '../../plugin/operations/contexts.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { heldFor } from '../../records/hold.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { requireRun } from './import-state.ts';

/** Other requests and Raft get a turn after this many items. */
const ITEMS_IN_TURN = 32;
const TAKEN = 'something with this name was here before the import, and --overwrite replaces it';
const MAYBE_REVOKED =
  'an earlier release has imported it, and did not note whether it was revoked here. Revoke it in the old vault too, or bring it back with --overwrite';

export interface SentItem extends ItemName {
  /** Null removes the item. */
  readonly value: object | null;
}

export interface Batch {
  readonly mount: string;
  /** The number of the run; 0 only compares, and writes nothing. */
  readonly run: number;
  readonly overwrite: boolean;
  readonly items: readonly SentItem[];
}

/** "new", "changed", "same", "removed", or "!" and the reason why the item was refused. */
type Outcome = string;

/** Thrown to repeat a transaction without an item that was refused after it had written something. */
class PartlyWritten extends Error {}

export async function storeItems(
  c: ProcedureContext,
  plugins: readonly Plugin[],
  batch: Batch,
): Promise<readonly Outcome[]> {
  const refused = new Map<SentItem, Outcome>();
  for (;;) {
    let tasks: (() => void)[] = [];
    try {
      const { result } = await c.transact((storage) => {
        tasks = [];
        const afterCommit = (task: () => void) => void tasks.push(task);
        return storeAll({ c, plugins, batch, refused, storage, afterCommit });
      });
      for (const task of tasks) task();
      return result;
    } catch (error) {
      if (!(error instanceof PartlyWritten)) throw error;
    }
  }
}

interface Attempt extends Pick<ImportContext, 'storage' | 'afterCommit'> {
  readonly c: ProcedureContext;
  readonly plugins: readonly Plugin[];
  readonly batch: Batch;
  readonly refused: Map<SentItem, Outcome>;
}

async function storeAll(attempt: Attempt): Promise<readonly Outcome[]> {
  const { c, batch, storage, refused } = attempt;
  if (batch.run !== 0) requireRun(storage, batch.run);
  const notes = new ImportNotes(storage, c.namespace, batch.mount);
  const counter = { writes: 0 };
  const mount = notes.mount && { ...notes.mount, egress: c.egress };
  const context = contextOf(attempt, counting(storage, counter), mount);
  const outcomes: Outcome[] = [];
  for (const item of batch.items) {
    if (outcomes.length % ITEMS_IN_TURN === ITEMS_IN_TURN - 1) await setImmediate();
    counter.writes = 0;
    let outcome = refused.get(item);
    try {
      outcome ??= await storeItem(context, attempt, notes, item);
    } catch (error) {
      outcome = `!${whyRefused(error)}`;
      if (counter.writes > 0) {
        refused.set(item, outcome);
        throw new PartlyWritten();
      }
    }
    // The earlier version of a refused item stays, because the old vault still has the item.
    const note = outcome.startsWith('!') && batch.run !== 0 && notes.read(storage, item);
    if (note && item.value !== null)
      notes.write(storage, { ...note, run: batch.run, isRefused: true });
    outcomes.push(outcome);
  }
  return outcomes;
}

async function storeItem(
  context: ImportContext,
  { plugins, batch: { run, overwrite }, storage }: Attempt,
  notes: ImportNotes,
  { value, ...item }: SentItem,
): Promise<Outcome> {
  const importer = importerOf(plugins, item.importer, notes.mount);
  const note = notes.read(storage, item);
  if (note?.isRevoked || (note && !note.isRefused && importer?.isRevoked?.(context, item.name))) {
    // The note outlasts a run that lacks the item, because a later one may have it again.
    if (run !== 0) notes.write(storage, { ...note, run, isRevoked: true });
    return 'same';
  }
  if (value === null) {
    if (note === undefined || run === 0) return 'same';
    await importer?.remove(context, item.name);
    notes.delete(storage, item);
    return 'removed';
  }
  const digest = digestOf(JSON.stringify(value));
  if (note === undefined && importer !== undefined) {
    const { mount } = notes;
    if (importer.exists === undefined && mount && heldFor(storage, mount) === undefined)
      throw invalidRequest('its mount was not created by this import');
    if (!overwrite && importer.exists?.(context, item.name, value as never))
      throw invalidRequest(TAKEN);
  }
  const isSame = note?.digest === digest;
  if (run !== 0) {
    const mayRevive = note && !note.tracksRevocation && importer?.isAlwaysStored && !overwrite;
    if (mayRevive && (await importer.isIncomplete?.(context, item.name, value as never)))
      throw invalidRequest(MAYBE_REVOKED);
    const ties = await importer?.tiesOf?.(context, value as never);
    const isDue = !isSame || overwrite || importer?.isAlwaysStored;
    if (
      isDue ||
      (ties !== (note?.ties ?? '') &&
        (await importer?.isIncomplete?.(context, item.name, value as never)))
    )
      await importer?.put(context, item.name, value as never, overwrite);
    notes.write(storage, { ...item, digest, run, ties, tracksRevocation: true });
  }
  return isSame ? 'same' : note === undefined ? 'new' : 'changed';
}

/** Finds an importer: of the mount's own type, or of a built-in plug-in. */
function importerOf(
  plugins: readonly Plugin[],
  name: string,
  mount: MountRef | undefined,
): Importer | undefined {
  if (name === '') return undefined;
  const [type, key = ''] = name.split('.');
  for (const plugin of plugins) {
    const { importers = {} } = plugin;
    const fits = mount === undefined ? plugin.kind === 'system' : mount.type === type;
    if (fits && plugin.type === type && Object.hasOwn(importers, key)) return importers[key];
  }
  throw invalidRequest('the cluster cannot import this kind of items here');
}

function contextOf(
  { c, afterCommit }: Attempt,
  storage: StorageTransaction,
  mount: MountRef | undefined,
): ImportContext {
  const { namespace, caller, wrapMs, remoteAddress, consumer, random, log, signal, nowMs } = c;
  return {
    namespace,
    caller,
    secrets: c.secrets,
    keepsCase: (...at) => c.keepsCase(...at),
    egress: c.egress,
    wrapMs,
    remoteAddress,
    consumer,
    random,
    log,
    signal,
    nowMs,
    storage,
    afterCommit,
    get mount() {
      if (mount === undefined) throw notMounted('none');
      return mount;
    },
  };
}

/** Counts the writes to a transaction. */
function counting(storage: StorageTransaction, counter: { writes: number }): StorageTransaction {
  return new Proxy(storage, {
    get(target, name) {
      if (name === 'put' || String(name).startsWith('delete')) counter.writes++;
      const member: unknown = Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

/** The reason why one item is refused. @throws the error if it isn't caused by the item. */
function whyRefused(error: unknown): string {
  if (error instanceof StrongroomError) {
    if (error.traits.retry !== 'never' || error.traits.http >= 499) throw error;
    return error.message;
  }
  if (error instanceof InvariantError) throw error;
  // Other messages may quote the value.
  return 'it has a format that the cluster does not know';
}
