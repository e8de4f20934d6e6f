/**
 * Marks everything secret that the vault held when a compromise was ended. A mark is a keyed hash of the material itself,
 * so renaming, copying or rewriting a leaked value does not take it off the list, and an undelete puts it back.
 *
 * The marks are ordinary data. A snapshot from after the marking brings them back together with what they mark. Any other
 * lacks a complete list for this compromise, so all of its content is marked.
 */

import { createHmac } from 'node:crypto';
import { systemKey } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import {
  COMPROMISE_RECORD,
  type Compromise,
  decodeRecord,
  ROOT_NAMESPACE,
  type StorageTransaction,
  type StorageView,
  type VaultCore,
} from '../../../vault/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';
import { exposedIn, mountsOf, registerOf } from './exposed.ts';

export const kinds = { list: 130, mark: 131 } as const;
const lists = new NamespaceRecords<LeakList>(kinds.list);
const markArea = { ...lists.area(ROOT_NAMESPACE), kind: kinds.mark };
const LIST_PATH = ['list'];
const MARKS_AN_ENTRY = 250;
const WRITE_MS = 30_000;

export interface LeakList extends Compromise {
  /** The key of the marks. They need one, because the key that encrypts their names has leaked. */
  readonly key: string;
  readonly isMarked: boolean;
  /** Paths, or their beginnings followed by `*`. */
  readonly dismissed: readonly string[];
}

export function readList(storage: StorageView): LeakList | undefined {
  return lists.read(storage, ROOT_NAMESPACE, LIST_PATH);
}

export function putList(storage: StorageTransaction, list: LeakList): void {
  lists.write(storage, ROOT_NAMESPACE, LIST_PATH, list);
}

export function isMarked(core: VaultCore, list: LeakList, material: string | Uint8Array): boolean {
  using storage = core.storage.view();
  return storage.has(markArea, markOf(list, material));
}

/** The stored list, or an empty one for a later compromise. A new cluster knows only the list of its snapshot. */
export function currentList(core: VaultCore): LeakList | undefined {
  using view = core.backend.store.view();
  using storage = core.storage.view();
  const record = view.get(systemKey(COMPROMISE_RECORD));
  const compromise = record && decodeRecord<Compromise>(record.value);
  const stored = readList(storage);
  if (compromise === undefined) return stored;
  const isSame =
    stored?.epoch === compromise.epoch && stored.startedAtMs === compromise.startedAtMs;
  if (isSame) return stored;
  return { ...compromise, key: hex(core.random.bytes(32)), isMarked: false, dismissed: [] };
}

/** On the leader: writes the marks unless they are complete. After an interruption, it starts again. */
export async function markLeaked(core: VaultCore): Promise<void> {
  const list = currentList(core);
  if (list === undefined || list.isMarked) return;
  const write = (change: (storage: StorageTransaction) => void) =>
    core.runner.run(change, { signal: AbortSignal.timeout(WRITE_MS) });
  await write((storage) => {
    if (readList(storage)?.key === list.key) return;
    storage.deleteBelow(markArea, []);
    putList(storage, list);
  });
  const marks: (readonly string[])[] = [];
  const flush = async (isLast: boolean) => {
    const some = marks.splice(0);
    await write((storage) => {
      const stored = readList(storage);
      if (stored?.key !== list.key || stored.isMarked) return;
      for (const mark of some) storage.put(markArea, mark, Uint8Array.of(1));
      if (isLast) putList(storage, { ...stored, isMarked: true });
    });
  };
  for await (const material of allMaterial(core))
    if (marks.push(markOf(list, material)) >= MARKS_AN_ENTRY) await flush(false);
  await flush(true);
}

async function* allMaterial(core: VaultCore): AsyncIterable<string | Uint8Array> {
  for (const at of await mountsOf(core)) {
    for await (const { material } of exposedIn(core, at)) yield* material;
    for await (const { identity, isNext } of registerOf(core, at))
      yield isNext ? madeInAdvance(identity) : identity;
  }
}

/** The material that marks a key's next version, which need not be among the declared material yet. */
export const madeInAdvance = (identity: string): string => `next ${identity}`;

function markOf({ key }: LeakList, material: string | Uint8Array): readonly string[] {
  return [createHmac('sha256', key).update(material).digest('hex').slice(0, 30)];
}
