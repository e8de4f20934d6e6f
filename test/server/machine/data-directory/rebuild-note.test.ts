import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { StrongroomError, systemClock } from '../../../../src/lib/index.ts';
import {
  quarantineState,
  readRebuildNote,
  rebuildDone,
  wantRebuild,
} from '../../../../src/server/machine/data-directory/rebuild-note.ts';
import { commandAt, members, open, put, tempDirectory } from '../../../store/harness.ts';

const corrupt = new StrongroomError('store.corrupt', 'The state is damaged');
const at = (nowMs: number) => ({ ...systemClock, wallMs: () => nowMs });

describe('rebuilding a state', () => {
  it('is done for a state that is damaged or differs, and for nothing else', async () => {
    await using directory = await tempDirectory();
    const failed = new StrongroomError('raft.disk-failed', 'The disk refused a write');
    expect(await wantRebuild(directory.path, failed, systemClock)).toBe(false);
    expect(await wantRebuild(directory.path, new Error('other'), systemClock)).toBe(false);
    expect(await readRebuildNote(directory.path)).toBeUndefined();
    expect(await wantRebuild(directory.path, corrupt, systemClock)).toBe(true);
    expect(await readRebuildNote(directory.path)).toMatchObject({ phase: 'wanted' });
  });

  it('is given up after five times within an hour, and tried again later', async () => {
    await using directory = await tempDirectory();
    for (let minute = 0; minute < 5; minute++) {
      expect(await wantRebuild(directory.path, corrupt, at(minute * 60_000))).toBe(true);
    }
    await rebuildDone(directory.path);
    expect(await wantRebuild(directory.path, corrupt, at(59 * 60_000))).toBe(false);
    expect(await readRebuildNote(directory.path)).toMatchObject({ phase: 'wanted' });
    expect(await wantRebuild(directory.path, corrupt, at(61 * 60_000))).toBe(true);
  });

  it('keeps the old state until its replacement has caught up', async () => {
    await using directory = await tempDirectory();
    const { path } = directory;
    const putAside = async (content: string, applied = 0) => {
      await mkdir(join(path, 'state'));
      for (let index = 1; index <= applied; index++) {
        await using store = await open(join(path, 'state'));
        store.apply([commandAt(index, { reads: [], writes: [put('key', content)] })], members);
        await store.persist(store.applied().index);
      }
      await writeFile(join(path, 'state', 'content'), content);
      expect(await wantRebuild(path, corrupt, systemClock)).toBe(true);
      const note = await readRebuildNote(path);
      if (note === undefined) throw new Error('Nothing was noted');
      await quarantineState(path, note);
      return readFile(join(path, 'state.damaged', 'content'), 'utf8');
    };
    expect(await putAside('all')).toBe('all');
    await putAside('large'.repeat(20_000), 1);
    expect(await putAside('all and more', 2)).toBe('all');
    expect(await putAside('less'.repeat(20_000), 1)).toBe('all');
    await putAside('unknown');
    expect(await readFile(join(path, 'state.damaged.unfinished.2', 'content'), 'utf8')).toBe(
      'unknown',
    );
    // A crash after the move repeats this step.
    await quarantineState(path, { phase: 'wanted', because: '', atMs: [] });
    expect(await readFile(join(path, 'state.damaged.unfinished', 'content'), 'utf8')).toBe(
      'all and more',
    );
    await rebuildDone(path);
    expect(await putAside('all again')).toBe('all again');
    expect((await readdir(path)).sort()).toEqual(['rebuild.json', 'state.damaged']);
  });
});
