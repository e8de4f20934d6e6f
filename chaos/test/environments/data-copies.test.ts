import { mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { DataCopies } from '../../environments/processes/data-copies.ts';

let folder: string;
let copies: DataCopies;
beforeEach(() => {
  folder = temporaryFolder();
  mkdirSync(join(folder, 'a', 'log'), { recursive: true });
  writeFileSync(join(folder, 'a', 'log', '1'), 'hello world');
  writeFileSync(join(folder, 'a', 'log', 'empty'), '');
  copies = new DataCopies(join(folder, 'copies'), (node) => join(folder, node));
});

const log = () => readFileSync(join(folder, 'a', 'log', '1'), 'utf8');

test('a saved disk is restored completely, and later writes are gone', async () => {
  await copies.copyDisk('a', '1-flip');
  writeFileSync(join(folder, 'a', 'log', '1'), 'other');
  writeFileSync(join(folder, 'a', 'later'), 'x');
  for (let twice = 0; twice < 2; twice++) {
    await copies.restoreDisk('a', '1-flip');
    expect(log()).toBe('hello world');
    expect(readdirSync(join(folder, 'a'))).toEqual(['log']);
  }
});

test('a copy that was never made, or was forgotten, changes nothing', async () => {
  await copies.restoreDisk('a', 'never');
  await copies.copyDisk('a', 'one');
  await copies.forget('a', 'one');
  await copies.forget('a', 'one');
  writeFileSync(join(folder, 'a', 'log', '1'), 'newer');
  await copies.restoreDisk('a', 'one');
  expect(log()).toBe('newer');
});

test('the same seed flips the same bits, as many as requested', async () => {
  await copies.copyDisk('a', 'one');
  const flipped = async () => {
    await copies.restoreDisk('a', 'one');
    await copies.flipBits('a', 'log', 1, new SeededRandom(3));
    return readFileSync(join(folder, 'a', 'log', '1'));
  };
  const first = await flipped();
  expect(await flipped()).toEqual(first);
  const before = Buffer.from('hello world');
  const bits = [...first].map((byte, at) => (byte ^ (before[at] ?? 0)).toString(2));
  expect(bits.join('').replaceAll('0', '')).toBe('1');
});

test("damage is reported, and hits files that the node reads again, never LevelDB's own logs", async () => {
  const state = join(folder, 'a', 'state', 'state-1');
  mkdirSync(state, { recursive: true });
  const files = ['000005.ldb', 'LOG.old', 'LOG', 'LOCK'];
  for (const [at, name] of files.entries()) {
    writeFileSync(join(state, name), 'x'.repeat(100));
    utimesSync(join(state, name), 1_000 + at, 1_000 + at);
  }
  expect(await copies.flipBits('a', 'state', 2, new SeededRandom(3))).toMatch(
    /^2 bits of a's state\/state-1\/000005\.ldb, at bytes \d+, \d+ of 100$/,
  );
  expect(await copies.cutTail('a', 'state', 30)).toBe(
    "the last 30 of 100 bytes of a's state/state-1/000005.ldb",
  );
  const sizes = files.map((name) => readFileSync(join(state, name)).length);
  expect(sizes).toEqual([70, 100, 100, 100]);
});

test('a tail is cut, and never more than there is', async () => {
  await copies.cutTail('a', 'log', 6);
  expect(log()).toBe('hello');
  await copies.cutTail('a', 'log', 600);
  expect(log()).toBe('');
  await expect(copies.cutTail('a', 'log', 1)).rejects.toThrow('has nothing in its log yet');
});

test('the name of a copy cannot point outside its folder', async () => {
  await expect(copies.copyDisk('a', '../../etc')).rejects.toThrow('cannot be the name of a copy');
});
