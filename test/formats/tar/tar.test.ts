import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { readTar, tarEnd, tarEntry } from '../../../src/formats/tar/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const FILES = { empty: '', unread: 'x'.repeat(700), block: 'y'.repeat(512), last: 'text' };
const OWN = Buffer.concat([
  ...Object.entries(FILES).map(([name, text]) => tarEntry(name, Buffer.from(text))),
  tarEnd(),
]);

/** Reads an archive that arrives in pieces of 100 bytes. */
async function filesIn(archive: Buffer) {
  const starts = Array.from({ length: Math.ceil(archive.length / 100) }, (_, at) => at * 100);
  const source = Readable.from(starts.map((start) => archive.subarray(start, start + 100)));
  const files: Record<string, string> = {};
  for await (const { name, whole } of readTar(source, (fault) => new Error(fault)))
    if (name !== 'unread') files[name] = (await whole()).toString();
  return files;
}

it.each(['ustar', 'pax'])(
  'an archive of tar in the format %s is read, even if a file is skipped',
  async (format) => {
    const cwd = temporaryFolder();
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cwd, name), text);
    const archive = execFileSync('tar', [`--format=${format}`, '-cf', '-', ...Object.keys(FILES)], {
      cwd,
    });
    expect(await filesIn(archive)).toEqual({ ...FILES, unread: undefined });
  },
);

it('tar reads our archives', () => {
  expect(execFileSync('tar', ['-xOf', '-'], { input: OWN }).toString()).toBe(
    Object.values(FILES).join(''),
  );
});

it('a truncated archive and other data are refused with their cause', async () => {
  for (const length of [0, 511, 1_100, OWN.length - tarEnd().length])
    await expect(filesIn(OWN.subarray(0, length))).rejects.toThrow('truncated');
  await expect(filesIn(Buffer.alloc(2_048, '1'))).rejects.toThrow('unknown');
});
