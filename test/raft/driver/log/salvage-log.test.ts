import { expect, test } from 'vitest';
import { SimulatedDisk } from '../../../../chaos/simulation/index.ts';
import { SeededRandom } from '../../../../src/lib/index.ts';
import { HighWaterFile, NO_HIGH_WATER } from '../../../../src/raft/driver/log/high-water.ts';
import { RaftLog } from '../../../../src/raft/driver/log/raft-log.ts';
import {
  type Entry,
  type LogIndex,
  type NodeId,
  salvageLog,
  type Term,
} from '../../../../src/raft/index.ts';
import { entryAt, members } from '../../../store/harness.ts';

const identity = { clusterId: '0f'.repeat(16), groupId: 0, node: 1 as NodeId };
const entriesOf = (term: number, first: number, length: number): Entry[] =>
  Array.from({ length }, (_, at) => ({
    ...entryAt(first + at, 'command', Buffer.alloc(50, term)),
    term: term as Term,
  }));
// A second leader replaces the last three entries of the first.
const written = [...entriesOf(1, 1, 13), ...entriesOf(2, 11, 10)];
const expected = [...entriesOf(1, 1, 10), ...entriesOf(2, 11, 10)];

async function writeLog() {
  const disk = new SimulatedDisk().attach();
  const sidecar = new SimulatedDisk().attach();
  const mark = await HighWaterFile.open(sidecar, identity);
  await mark.write({ ...NO_HIGH_WATER, lastIndex: 20 as LogIndex });
  const onDamage = () => mark.write({ ...NO_HIGH_WATER, recovering: true });
  const applied = { index: 0 as LogIndex, term: 0 as Term, membership: members };
  const options = { disk, identity, applied, onDamage, segmentBytesMax: 700, windowBytesMax: 1e6 };
  const { log } = await RaftLog.open(options);
  for (const entry of written) {
    const hard = {
      term: entry.term,
      vote: undefined,
      commit: Math.min(entry.index, 10) as LogIndex,
    };
    log.stage([entry]);
    await log.write([
      { kind: 'entries', entries: [entry] },
      { kind: 'hard', hard },
    ]);
  }
  return { disk, sidecar, options };
}

/** Damages a segment. For odd seeds, a start then cuts the log. */
async function salvage(seed: number, damage: (bytes: Buffer, at: number) => void) {
  const random = new SeededRandom(seed);
  const { disk, sidecar, options } = await writeLog();
  const names = await disk.list();
  const name = names[random.below(names.length)] ?? '';
  const bytes = Buffer.from(await disk.read(name));
  damage(bytes, random.below(bytes.length));
  await disk.overwrite(name, bytes);
  if (seed % 2 === 1) await (await RaftLog.open(options)).log.write([]);
  return await salvageLog(disk, sidecar, identity);
}

test('one flipped bit loses no entry, also after a start has cut the log', async () => {
  for (let seed = 0; seed < 50; seed++) {
    const log = await salvage(seed, (bytes, at) =>
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << (at % 8)), at),
    );
    expect(log, `seed ${seed}`).toMatchObject({
      entries: expected,
      isDamaged: true,
      isEndUnknown: false,
    });
  }
});

test('other damage loses only its own entries, brings no replaced one back, and shows at the end', async () => {
  for (let seed = 0; seed < 50; seed++) {
    const log = await salvage(seed, (bytes, at) => bytes.subarray(at, at + 20).fill(0xee));
    expect(expected, `seed ${seed}`).toEqual(expect.arrayContaining([...log.entries]));
    expect(log.entries.length).toBeGreaterThanOrEqual(16);
    expect(log.isEndUnknown).toBe(log.entries.at(-1)?.index !== 20);
  }
});

test('a segment that was set aside earlier does not hide a cut', async () => {
  const { disk, sidecar, options } = await writeLog();
  const [first = '', ...later] = [...(await disk.list())].sort();
  await disk.rename(first, `${first}.damaged`);
  await disk.remove(later.at(-1) ?? '');
  await options.onDamage();
  expect(await salvageLog(disk, sidecar, identity)).toMatchObject({ isEndUnknown: true });
});

test('more damage in a segment does not replace its first copy', async () => {
  const { disk, sidecar, options } = await writeLog();
  const [name = ''] = [...(await disk.list())].sort();
  for (const at of [450, 40]) {
    const bytes = Buffer.from(await disk.read(name));
    await disk.overwrite(name, bytes.fill(bytes.readUInt8(at) ^ 1, at, at + 1));
    await RaftLog.open(options);
  }
  expect((await salvageLog(disk, sidecar, identity)).entries).toEqual(expected);
});
