import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { restoreItem } from '../harness/restore-item.ts';
import type { VaultFixture } from '../harness/vault.ts';
import { askedBy, foundGuarded } from '../server/keys/dual-control/guarded-cluster.ts';

test('a seal-wrapped mount comes back through each node after a root rotation, and no damaged file does', async () => {
  await using cluster = await TestCluster.start({ voters: 3 });
  const run = (line: string, env = {}) => strongroom(cluster, line.split(' '), env);
  const client = await cluster.client();
  await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
  const data = Buffer.from(JSON.stringify({ value: 'x'.repeat(900_000) }));
  for (const path of ['a', 'b']) await client.call('kv.put', { mount: 'bank', path, data });
  const file = join(cluster.folder, 'backup');
  await run(`operator snapshot save ${file}`);
  await client.call('seal.rotateRoot', {});
  await client.call('kv.deleteMetadata', { mount: 'bank', path: 'a' });
  for (const [at, address] of cluster.addresses.entries()) {
    const done = await run(`restore mount bank --as copy${at} --from ${file} --yes`, {
      STRONGROOM_ADDR: address,
    });
    expect(done).toMatchObject({ status: 0, err: '' });
    expect((await client.call('kv.get', { mount: `copy${at}`, path: 'a' })).data).toHaveLength(
      data.length,
    );
  }
  expect((await run(`restore secret bank/a --as secret/a --from ${file}`)).err).toContain(
    'seal-wrapped',
  );
  const bytes = await readFile(file);
  for (const damaged of [
    bytes.subarray(0, -9),
    bytes.subarray(9),
    Buffer.from(bytes).fill(0, 9_000, 9_100),
    Buffer.of(),
  ]) {
    await writeFile(`${file}.bad`, damaged);
    expect((await run(`restore mount bank --from ${file}.bad --yes`)).err).toContain(
      'store.snapshot-invalid',
    );
  }
  expect((await run(`restore mount bank --from ${file}`)).out).toContain(
    'planned   bank/a: missing',
  );
  const files = await readdir(cluster.folder, { recursive: true });
  expect(files.filter((one) => one.includes('partial-restores/'))).toEqual([]);
});

test('a consent covers one restore of one item from one file', async () => {
  const { root, save, grant } = await foundGuarded();
  const v: Pick<VaultFixture, 'call'> = {
    call: (name, request) => root.call(name as never, request as never),
  };
  const file = await save();
  const item = { kind: 'mount', from: 'secret', to: 'copy' };
  await restoreItem(v, file, { ...item, write: false });
  await grant(await askedBy(restoreItem(v, file, item)));
  await askedBy(restoreItem(v, file, { ...item, to: 'other' }));
  await askedBy(restoreItem(v, await save(), item));
  expect((await restoreItem(v, file, item)).items).toMatchObject([{ result: 'restored' }]);
  await askedBy(restoreItem(v, file, item));
});
