import { expect, test } from 'vitest';
import { LevelDb } from '../../../src/store/disk/level.ts';
import { tempDirectory } from '../harness.ts';

const TABLE_BYTES = 1024 * 1024;

// Other systems use LevelDB without our patch.
test.runIf(process.platform === 'linux')(
  'an overwritten value does not come back if the versions of its key are in two tables',
  async () => {
    await using folder = await tempDirectory();
    await using db = new LevelDb(folder.path, { compression: false, maxFileSize: TABLE_BYTES });
    const writeTable = async (records: Record<string, string>) => {
      for (const [key, value] of Object.entries(records)) await db.put(key, value);
      await db.compactRange('~', '~');
    };
    // Two tables go to level 2, the third to level 1, and the last to level 0.
    await writeTable({ a: '' });
    await writeTable({ z: '' });
    await writeTable({ a: '', key: 'old', z: '' });
    await using _reader = db.snapshot();
    await writeTable({ a: '', key: 'new'.padEnd(TABLE_BYTES) });
    await db.compactRange('a', 'a');
    expect(db.getSync('key')?.trim()).toBe('new');
  },
);
