import { join } from 'node:path';
import type { Random } from '../../src/lib/index.ts';
import { openSnapshotFile } from '../../src/server/backups/snapshots/snapshot-file.ts';
import { decodeData } from '../../src/store/codec/records.ts';
import { dataKey, keySpaces, wholeKeySpace } from '../../src/store/disk/key-spaces.ts';
import { LevelDb } from '../../src/store/disk/level.ts';
import { tableOptions } from '../../src/store/disk/level-disk.ts';
import { StateDirectory } from '../../src/store/disk/state-directory.ts';
import { SnapshotReader } from '../../src/store/index.ts';
import { pick, Violation } from '../operators/search-run.ts';
import type { Damage } from './file-damage.ts';

/** How the keys of clients' records begin. A write may also change records of the cluster itself. */
const BEHIND_BARRIER = '0210';

/** The revision of each record of a snapshot or state, by its key in hex. */
export interface Copy {
  readonly name: string;
  readonly revision: number;
  readonly records: ReadonlyMap<string, { readonly revision: number }>;
}

type Records = ReadonlyMap<string, { readonly revision: number; readonly bytes: Buffer }>;

/** Gives stopped nodes records that are old, missing or back from deletion, with valid checksums. */
export class RecordDamage {
  /** The last state that was read. All nodes store a record as the same bytes. */
  #previous: Records = new Map();
  readonly #planted: {
    readonly key: string;
    readonly revision: number;
    readonly wrongFrom: number;
  }[] = [];

  /**
   * @param aim the revision of a write whose record should get its older version.
   * @throws Violation if the state already has a record of an earlier damage.
   */
  async inflict(dataDir: string, random: Random, aim: number | undefined): Promise<Damage> {
    const { live } = await StateDirectory.open(join(dataDir, 'state'));
    await using db = new LevelDb<string, Buffer>(live, {
      ...tableOptions,
      keyEncoding: 'hex',
      valueEncoding: 'buffer',
    });
    const records = await recordsIn(db);
    const revision = [...records.values()].reduce(
      (newest, one) => Math.max(newest, one.revision),
      0,
    );
    this.#refusePlanted({ name: live, revision, records });
    const previous = this.#previous;
    this.#previous = records;
    const replaced = [...previous].filter(
      ([key, old]) => old.revision < (records.get(key)?.revision ?? revision),
    );
    const aimed = replaced.filter(
      ([key]) =>
        aim !== undefined && key.startsWith(BEHIND_BARRIER) && records.get(key)?.revision === aim,
    );
    const choices = aimed.length > 0 ? aimed : pick(random, [replaced, replaced, []]);
    if (choices.length === 0) {
      const key = pick(random, [...records.keys()]);
      await db.del(key, { sync: true });
      return { kind: 'missing', target: 'record', detail: key };
    }
    const [key, old] = pick(random, choices);
    await db.put(key, old.bytes, { sync: true });
    this.#planted.push({ key, revision: old.revision, wrongFrom: revision });
    const target = aimed.length > 0 ? 'transit key' : 'record';
    return { kind: records.has(key) ? 'old' : 'revived', target, detail: key };
  }

  /** @param later a right copy of a later revision. @throws Violation if `copy` has a wrong record. */
  check(copy: Copy, later: Copy): void {
    this.#refusePlanted(copy);
    for (const [key, { revision }] of later.records)
      if (revision <= copy.revision && copy.records.get(key)?.revision !== revision)
        throw new Violation(`${copy.name} lacks revision ${revision} of record ${key}`);
  }

  #refusePlanted(copy: Copy): void {
    for (const { key, revision, wrongFrom } of this.#planted)
      if (copy.revision >= wrongFrom && copy.records.get(key)?.revision === revision)
        throw new Violation(`${copy.name} has the old revision ${revision} of record ${key}`);
  }
}

export async function readCopy(name: string, file: AsyncIterable<Uint8Array>): Promise<Copy> {
  const { header, chunks } = await openSnapshotFile(file);
  await using reader = new SnapshotReader(chunks);
  const all = { start: Buffer.of(), end: Buffer.of(0xff, 0xff) };
  const records = new Map<string, { readonly revision: number }>();
  for (let one = await reader.next(all); one !== undefined; one = await reader.next(all))
    records.set(dataKey(one.key).toString('hex'), one);
  return { name, revision: header.index, records };
}

async function recordsIn(db: LevelDb<string, Buffer>): Promise<Records> {
  const { start, end } = wholeKeySpace(keySpaces.data);
  const entries = await db.iterator({ gte: start.toString('hex'), lt: end.toString('hex') }).all();
  return new Map(
    entries.map(([key, bytes]) => [
      key,
      { bytes, revision: decodeData(Buffer.from(key, 'hex'), bytes).revision },
    ]),
  );
}
