import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { kindOfKey } from '../../../../src/barrier/index.ts';
import { systemKind } from '../../../../src/vault/index.ts';
import { TestCluster } from '../../../harness/cluster.ts';
import { strongroom } from '../../../harness/command.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { edited, withNewHash, withoutMac } from './edited-file.ts';

test('no command restores from a snapshot whose policies were removed', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const run = (line: string) =>
    strongroom(cluster, line.split(' '), { STRONGROOM_TOKEN: cluster.rootToken });
  const folder = temporaryFolder();
  const path = join(folder, 'state.snapshot');
  writeFileSync(join(folder, 'deny.hcl'), 'path "secret/*" { capabilities = ["deny"] }');
  await run(`policy write deny ${folder}/deny.hcl`);
  await run('kv put secret/db password=old');
  await run(`operator snapshot save ${path}`);
  await run('kv put secret/db password=new');
  const original = readFileSync(path);
  const restores = [
    `kv restore secret/db --from ${path} --yes`,
    `restore policy deny --from ${path} --yes`,
    `operator snapshot restore ${path} --yes`,
  ];

  for (const edits of [{}, { header: withNewHash }, { header: withoutMac }]) {
    const file = await edited([original], {
      ...edits,
      records: (all) => all.filter(({ key }) => kindOfKey(key.subarray(1)) !== systemKind.policy),
    });
    writeFileSync(path, Buffer.concat(file));
    for (const line of restores) expect((await run(line)).err).toContain('its authentication');
  }
  expect((await run('kv get --field password secret/db')).out).toContain('new');

  writeFileSync(path, original);
  for (const line of restores) {
    const { status, err } = await run(line);
    expect(err).not.toContain('authenticat');
    expect(status).toBe(0);
  }
});
