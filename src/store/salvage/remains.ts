import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { readAroundFaults } from '../../lib/index.ts';
import {
  decodeCheckedData,
  decodeMeta,
  decodeSums,
  type KeyRange,
  type MetaRecord,
} from '../codec/records.ts';
import { dataKey, keySpaces, metaKey, sumsKey } from '../disk/key-spaces.ts';
import { openBlock } from '../history-blocks.ts';
import type { Draft } from './draft.ts';
import { readLevelFiles } from './level-files.ts';
import { isSealed, type Version } from './level-table.ts';

/** The key space and the deadline, which precede the user key in the expiry index. */
const EXPIRY_HEAD_BYTES = 9;

/** The physical keys, both included, between which a table of this level may have lost versions. */
export interface Hole extends KeyRange {
  readonly level: number;
}

/** What the files of a damaged database say about it. */
export interface Remains {
  readonly folder: string;
  /** The last entry that has left a trace. */
  readonly index: number;
  /** Undefined if that of the last batch is lost. */
  readonly meta: MetaRecord | undefined;
  /** Whether batches after `index` may be lost, here or in a later state. */
  readonly isCut: boolean;
  readonly holes: readonly Hole[];
  /** A sentence for each damaged file. */
  readonly damage: readonly string[];
}

/** The most advanced database in these state directories, and the first of equals. Undefined if they have none. */
export async function findRemains(directories: readonly string[]): Promise<Remains | undefined> {
  let best: Remains | undefined;
  let isCut = false;
  for (const directory of directories) {
    const names = await readdir(directory);
    const states = names.filter((name) => /^state-\d+$/.test(name));
    const pointer = names.includes('current')
      ? String(await readAroundFaults(join(directory, 'current')))
      : '';
    const named = states.find((name) => `${name}\n` === pointer);
    // A later one may be half a snapshot.
    const live = named ?? states.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))[0];
    if (live === undefined) continue;
    const damage = new Map(
      named === undefined ? [['current', 'The file "current" names no state']] : [],
    );
    const found = await inspect(join(directory, live), damage);
    isCut ||= found.isCut;
    if (found.index > (best?.index ?? -1)) best = { ...found, isCut };
  }
  return best;
}

/** The applied index of a closed state, whose files stay unchanged. Undefined if a part of the state is unreadable. */
export async function readAppliedIndex(directory: string): Promise<number | undefined> {
  const remains = await findRemains([directory]).catch(() => undefined);
  return remains === undefined || remains.isCut || remains.holes.length > 0
    ? undefined
    : remains.index;
}

async function inspect(folder: string, damage: Map<string, string>): Promise<Remains> {
  const holes: Hole[] = [];
  let meta: MetaRecord | undefined;
  let sums: ReturnType<typeof decodeSums> | undefined;
  let index = 0;
  let isCut = false;
  for await (const file of readLevelFiles(folder, damage)) {
    isCut ||= file.isCut === true;
    for (const hole of file.holes) holes.push({ ...hole, level: file.level });
    for (const { key, bytes } of file.versions.filter(isRecord)) {
      if (key.equals(metaKey)) meta = later(meta, decodeMeta(key, bytes));
      else if (key.equals(sumsKey)) sums = later(sums, decodeSums(key, bytes));
      else if (key[0] === keySpaces.data)
        index = Math.max(index, decodeCheckedData(bytes).revision);
      else if (key[0] === keySpaces.history)
        index = Math.max(index, openBlock(key, bytes).at(-1)?.revision ?? 0);
    }
  }
  const found = { folder, holes, isCut, damage: [...damage.values()] };
  if (meta === undefined || meta.index < index) return { ...found, index, meta: undefined };
  return {
    ...found,
    index: meta.index,
    meta: { ...meta, sums: sums?.batch === meta.batch ? sums : undefined },
  };
}

/** Puts the newest readable version of each key into the draft, and mentions all other keys that the files know. */
export async function fillDraft(draft: Draft, { folder }: Remains): Promise<void> {
  for await (const { versions, level } of readLevelFiles(folder)) {
    for (const version of versions) {
      const { key, bytes, sequence } = version;
      if (key[0] === keySpaces.meta || key[0] === keySpaces.journal) continue;
      if (key[0] === keySpaces.expiry)
        await draft.mention(dataKey(key.subarray(EXPIRY_HEAD_BYTES)));
      else if (bytes !== undefined && !isSealed(version)) await draft.mention(key);
      else if (sequence >= draft.get(key).sequence) await draft.put({ ...version, level });
    }
  }
  for await (const { key, bytes } of draft.records(keySpaces.history)) {
    const changed = bytes && openBlock(key, bytes).flatMap(({ record }) => record.keys);
    for (const name of changed ?? []) await draft.mention(dataKey(name));
  }
}

function isRecord(version: Version): version is Version & { readonly bytes: Buffer } {
  return version.key[0] !== keySpaces.expiry && isSealed(version);
}

function later<One extends { readonly batch: number }>(known: One | undefined, found: One): One {
  return known !== undefined && known.batch > found.batch ? known : found;
}
