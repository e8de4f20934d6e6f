import { isSealWrapped, newMountId, type Uuid } from '../../barrier/index.ts';
import { hasCode, hex, StrongroomError } from '../../lib/index.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import type { Plugin, Successor } from '../plugin/plugin.ts';
import { moveRule } from '../records/consistency-record.ts';
import { type MountRecord, type MountRef, mountRef } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { readMount } from './mount-path.ts';

/** Limits for one transaction, which has 4 MiB, including the encrypted names. */
const RECORDS_MAX = 200;
const BYTES_MAX = 1024 * 1024;
const NOTE = ['successor'];

/** The id under which the converted records are collected. */
interface Note {
  readonly uuid: string;
}

interface Conversion {
  readonly previous: MountRecord;
  readonly from: MountRef;
  readonly to: MountRef;
  readonly successor: Successor;
}

/**
 * Converts an engine with all its data to another type, if the options request this. The converted records are written
 * next to the old ones, in as many transactions as necessary. They take effect when the mount's record changes. Until
 * then, reads continue and writes have to wait. If a conversion is interrupted, the next request continues it.
 */
export async function convertIfRequested(
  c: ProcedureContext,
  path: string,
  options: Readonly<Record<string, string>>,
  plugins: readonly Plugin[],
): Promise<void> {
  const namespace = c.namespace.uuid;
  const { result: conversion } = await c.transact((storage): Conversion | undefined => {
    const previous = readMount(storage, namespace, 'secrets', path);
    const plugin = plugins.find(
      (candidate) => candidate.kind === 'secrets' && candidate.type === previous.type,
    );
    const successor = plugin?.successor;
    if (successor === undefined || options[successor.option.name] !== successor.option.value)
      return undefined;
    const from = mountRef(namespace, path, previous);
    const newUuid = () => hex(newMountId(c.random, isSealWrapped(from.uuid)));
    const { uuid } = noteIn(storage, from, successor, newUuid);
    const to = mountRef(namespace, path, { ...previous, uuid, type: successor.type });
    return { previous, from, to, successor };
  });
  if (conversion === undefined) return;
  try {
    let after: readonly string[] | undefined = [];
    while (after !== undefined) after = await convertBatch(c, conversion, after);
    await c.transact((storage) => finishConversion(storage, c, conversion));
  } catch (error) {
    // Another request has finished the conversion, or removed the engine. The caller's next step handles both.
    if (!hasCode(error, 'mount.not-found')) throw error;
  }
}

/**
 * Writes the note that a conversion is in progress, which blocks all writes. A write in progress has read that there is
 * no note, so it conflicts.
 */
function noteIn(
  storage: StorageTransaction,
  mount: MountRef,
  { closing }: Successor,
  newUuid: () => string,
): Note {
  const known = storage.get(mount.area(closing), NOTE);
  if (known !== undefined) return decodeRecord<Note>(known);
  const note = { uuid: newUuid() };
  storage.put(mount.area(closing), NOTE, encodeRecord(note));
  return note;
}

/** Whether a mount is being converted to another type. Every write into it must check this. */
export function isGrowing(storage: StorageTransaction, mount: MountRef, closing: number): boolean {
  return storage.has(mount.area(closing), NOTE);
}

/** Deletes the records collected for a mount's successor. Call it in the transaction that removes the mount. */
export function dropConversion(
  storage: StorageTransaction,
  namespace: Uuid,
  mount: MountRef,
  successor: Successor | undefined,
): void {
  const note =
    successor === undefined ? undefined : storage.get(mount.area(successor.closing), NOTE);
  if (note === undefined) return;
  const { uuid } = decodeRecord<Note>(note);
  storage.deleteAll({ namespace, mount: new Uint8Array(Buffer.from(uuid, 'hex')) });
}

/**
 * Checks that the mount being converted is unchanged.
 * @throws StrongroomError `mount.not-found` if the engine was removed, or has already been converted.
 */
function requireSame(
  storage: StorageTransaction,
  c: ProcedureContext,
  { previous: former, from }: Conversion,
) {
  const { uuid } = readMount(storage, c.namespace.uuid, 'secrets', from.path);
  if (uuid !== former.uuid)
    throw new StrongroomError(
      'mount.not-found',
      'The engine was removed or converted in the meantime',
    );
}

/** Converts one batch of records. @returns the last converted path; undefined if no records remain. */
async function convertBatch(
  c: ProcedureContext,
  conversion: Conversion,
  after: readonly string[],
): Promise<readonly string[] | undefined> {
  const { from, to, successor } = conversion;
  const { result } = await c.transact(async (storage) => {
    requireSame(storage, c, conversion);
    let [records, bytes] = [0, 0];
    for await (const { path, value } of storage.walk(from.area(successor.kind), [], after)) {
      successor.carry({ storage, mount: to, nowMs: c.nowMs }, path.join('/'), value);
      records += 1;
      bytes += value.length;
      if (records === RECORDS_MAX || bytes >= BYTES_MAX) return path;
    }
    return undefined;
  });
  return result;
}

function finishConversion(
  storage: StorageTransaction,
  c: ProcedureContext,
  conversion: Conversion,
): void {
  requireSame(storage, c, conversion);
  const { previous: former, from, to, successor } = conversion;
  // The note stays, so that an earlier write to the old records that is still in progress can't succeed.
  storage.deleteBelow(from.area(successor.kind), []);
  moveRule(storage, former.uuid, hex(to.uuid));
  const { name, value } = successor.option;
  const record: MountRecord = {
    ...former,
    uuid: hex(to.uuid),
    type: successor.type,
    options: { ...former.options, [name]: value },
  };
  const area = systemArea(c.namespace.uuid, systemKind.mount);
  storage.put(area, pathSegments(from.path, 'path'), encodeRecord(record));
}
