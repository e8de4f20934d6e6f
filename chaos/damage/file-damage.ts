import { globSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ByteReader, type Random } from '../../src/lib/index.ts';
import { pick } from '../operators/search-run.ts';

export interface Damage {
  readonly kind: string;
  /** The kind of file, the part of a table, or the kind of record. */
  readonly target: string;
  readonly detail: string;
}

const TABLES = 'state/*/*.ldb';
/** A damage can hide another in the same area, so each area gets at most one in a round. */
export const AREAS = {
  state: [TABLES, TABLES, TABLES, 'state/*/{*.log,MANIFEST*}', 'state/**'],
  log: ['log/*'],
  sidecar: ['sidecar/*'],
  lock: ['lock/*'],
  identity: ['{tls/*,identity.json,format.json,audit-signing.key}'],
  audit: ['audit.log*'],
  // Only the search reads `ready.json`.
  notes: ['!(audit*|identity.json|format.json|ready.json)'],
} as const;
export type Area = keyof typeof AREAS;

type Part = readonly [name: string, start: number, end: number];

const KINDS = ['flip', 'flip', 'flip', 'zeros', 'zeros', 'stale', 'stale', 'truncation'] as const;
const BLOCK_BYTES = [64, 64, 512, 4096];
const FOOTER_BYTES = 48;
const TRAILER_BYTES = 5;

/** Damages the files of one node in place, so that a running node sees it, too. */
export class FileDamage {
  readonly #dataDir: string;
  /** What a file of each kind held when it was last chosen. Stale blocks come from there. */
  readonly #previous = new Map<string, Buffer>();

  constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** @returns undefined if no byte has changed. */
  async inflict(area: Area, random: Random): Promise<Damage | undefined> {
    const names = globSync(pick(random, AREAS[area]), { cwd: this.#dataDir }).filter((name) => {
      const found = statSync(join(this.#dataDir, name));
      return found.isFile() && found.size > 0;
    });
    if (names.length === 0) return undefined;
    const name = pick(random, names.sort());
    const family = name.replace(/\d+/g, 'N');
    await using file = await open(join(this.#dataDir, name), 'r+');
    const { atime, mtimeMs } = await file.stat();
    // A failing disk does not update the time of modification.
    await using _times = { [Symbol.asyncDispose]: () => file.utimes(atime, mtimeMs / 1000) };
    const intact = await file.readFile();
    const previous = this.#previous.get(family) ?? intact.subarray(intact.length / 2);
    this.#previous.set(family, intact);
    const [part, start, end] = pick(random, partsOf(name, intact));
    const at = start + random.below(end - start);
    const kind = pick(random, KINDS);
    const damage = {
      kind,
      target: `${family}${part}`,
      detail: `${name} at ${at} of ${intact.length}`,
    };
    if (kind === 'truncation') return await file.truncate(at).then(() => damage);
    const blockBytes = kind === 'flip' ? 1 : pick(random, BLOCK_BYTES);
    const from = Math.max(start, at - (at % blockBytes));
    const block = Buffer.alloc(Math.min(blockBytes, end - from));
    if (kind === 'flip') block.writeUInt8(intact.readUInt8(at) ^ (1 << random.below(8)));
    if (kind === 'stale') previous.copy(block, 0, from % previous.length);
    if (block.equals(intact.subarray(from, from + block.length))) return undefined;
    await file.write(block, 0, block.length, from);
    return { ...damage, detail: `${damage.detail}, ${block.length} bytes` };
  }
}

function partsOf(name: string, bytes: Buffer): readonly Part[] {
  // Segments of the log may end in unused zeros.
  const whole: Part = ['', 0, bytes.findLastIndex((byte) => byte !== 0) + 1 || bytes.length];
  if (!name.endsWith('.ldb')) return [whole];
  try {
    const parts = partsOfTable(bytes);
    return parts.every(([, start, end]) => start < end) ? parts : [whole];
  } catch {
    // A kill has left the table unfinished.
    return [whole];
  }
}

/** Follows `doc/table_format.md` of LevelDB. */
function partsOfTable(bytes: Buffer): readonly Part[] {
  const footer = bytes.length - FOOTER_BYTES;
  const handles = new ByteReader(bytes.subarray(footer));
  const metaIndex = handles.varint();
  const index = metaIndex + handles.varint() + TRAILER_BYTES;
  // The only entry of the meta-index has three lengths, the filter's name, and its position.
  const nameBytes = bytes.readUInt8(metaIndex + 1);
  const filter = new ByteReader(bytes.subarray(metaIndex + 3 + nameBytes)).varint();
  return [
    [' data', 0, filter],
    // A filter is chosen most often, because neither a scan nor a record's checksum shows its damage.
    ...Array<Part>(3).fill([' filter', filter, metaIndex]),
    [' meta-index', metaIndex, index],
    [' index', index, footer],
    [' footer', footer, bytes.length],
  ];
}
