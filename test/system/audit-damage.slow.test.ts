import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

test('a node starts on a damaged audit file, and a search finds the rest and warns of the gap', async () => {
  const path = join(temporaryFolder(), 'audit.log');
  const config = { audit: { files: [{ name: 'file', path }] } };
  await using cluster = await TestCluster.start({ voters: 1, config });
  const run = (line: string) => strongroom(cluster, line.split(' '));
  const search = 'audit search --operation kv.put';
  await run('kv put secret/before a=1');
  expect((await run(search)).err).not.toContain('lacks records');
  await cluster.node(1).stop();
  const bytes = readFileSync(path);
  writeFileSync(
    path,
    Buffer.concat([bytes.subarray(0, -20), Buffer.alloc(2 ** 21), bytes.subarray(-20)]),
  );

  await cluster.node(1).start();
  await cluster.untilSettled();
  await run('kv put secret/after a=1');
  const { status, out, err } = await run(search);
  expect([status, out.match(/kv\.put/g)?.length]).toEqual([0, 2]);
  expect(err).toContain('lacks records');
  expect(await run(`audit verify ${path}`)).toMatchObject({ status: 3 });
});
