import { cpSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../../../harness/cluster.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

test('without our LevelDB, only a node for development starts', async () => {
  const copy = temporaryFolder();
  cpSync('dist', join(copy, 'dist'), {
    recursive: true,
    filter: (file) => !/leveldb\.node$|\.map$/.test(file),
  });
  for (const name of ['node_modules', 'package.json', 'proto'])
    symlinkSync(resolve(name), join(copy, name));
  const options = { voters: 1, program: join(copy, 'dist/cli/main.js') };
  await expect(
    TestCluster.start({ ...options, slots: [{ name: 'shares', kind: 'shamir' }] }),
  ).rejects.toThrow("Cannot start: LevelDB lacks Strongroom's patch");
  await using cluster = await TestCluster.start(options);
  expect(await cluster.node(1).log()).toContain("LevelDB lacks Strongroom's patch");
});
