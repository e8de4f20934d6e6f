import { existsSync, readdirSync, utimesSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { cachedFolder } from './cached-folder.ts';
import { temporaryFolder } from './temporary-folder.ts';

const writing = (name: string) => (folder: string) => writeFile(join(folder, name), '');

test('callers that want a cached folder at the same time fill it once', async () => {
  const entry = { name: 'build', inputs: ['a'], within: temporaryFolder() };
  let fills = 0;
  const get = () => cachedFolder(entry, (folder) => writing(`fill-${++fills}`)(folder));
  const folders = await Promise.all([get(), get(), get()]);
  expect(folders.flatMap((folder) => readdirSync(folder))).toEqual(Array(3).fill('fill-1'));
  expect(fills).toBe(1);
});

test('a cached folder that was not filled to the end is deleted and filled again', async () => {
  const entry = { name: 'build', inputs: ['a'], within: temporaryFolder() };
  const interrupted = cachedFolder(entry, async (folder) => {
    await writing('half')(folder);
    throw new Error('interrupted');
  });
  await expect(interrupted).rejects.toThrow('interrupted');
  const folder = await cachedFolder(entry, writing('whole'));
  expect(readdirSync(folder)).toEqual(['whole']);
  expect(readdirSync(dirname(folder))).toHaveLength(1);
});

test('other inputs get another cached folder, and a fourth evicts the least recently used', async () => {
  const within = temporaryFolder();
  const get = (input: string) =>
    cachedFolder({ name: 'build', inputs: [input], within }, writing(input));
  const folders = await Promise.all(['a', 'b', 'c'].map(get));
  for (const [seconds, folder] of folders.entries()) utimesSync(folder, seconds, seconds);
  await get('a');
  expect(readdirSync(await get('d'))).toEqual(['d']);
  expect(folders.map((folder) => existsSync(folder))).toEqual([true, false, true]);
});
