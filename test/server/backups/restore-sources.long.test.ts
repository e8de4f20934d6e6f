import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../../harness/cluster.ts';
import { strongroom } from '../../harness/command.ts';
import { restoreItem } from '../../harness/restore-item.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import type { VaultFixture } from '../../harness/vault.ts';
import { askedBy, foundGuarded } from '../keys/dual-control/guarded-cluster.ts';

test('items come back from a configured backup and a replaced state, and from no unlisted file', async () => {
  const to = temporaryFolder();
  await using cluster = await TestCluster.start({ voters: 1, config: { backups: { to } } });
  const client = await cluster.client();
  const run = (line: string) => strongroom(cluster, line.split(' '));
  const newest = async (kind: string) =>
    (await client.call('restore.listSources', {})).sources.find((one) => one.kind === kind)?.name ??
    '';
  await run('kv put secret/db password=old');
  await run('operator backup');
  const backup = await newest('backup');
  await run('kv put secret/db password=new');
  await client.call('namespace.create', { path: 'team' });
  await client.call('namespace.mount', { path: 'kv', type: 'kv' }, { namespace: 'team' });
  await run('kv put kv/a password=inner --namespace team');
  await run(`operator snapshot restore ${join(to, backup)} --yes`);
  const state = await newest('state');
  for (const [source, value] of [
    [state, 'new'],
    [backup, 'old'],
  ]) {
    expect((await run('restore sources')).out).toContain(`cluster:${source}`);
    expect(await run(`restore secret secret/db --from cluster:${source} --yes`)).toMatchObject({
      status: 0,
      err: '',
    });
    expect((await run('kv get --field password secret/db')).out).toContain(value);
  }
  const inPlace = await run(
    `restore namespace team --from cluster:${state} --revive-revoked --yes`,
  );
  expect(inPlace.err).toContain('--revive-revoked affects only copies');
  expect(inPlace.status).toBe(0);
  expect((await run('kv get --field password kv/a --namespace team')).out).toContain('inner');

  const bytes = readFileSync(join(to, backup));
  const stored = await client.call('restore.open', { source: backup });
  await expect
    .poll(async () => (await client.call('restore.upload', { session: stored.session })).sha256, {
      timeout: 60_000,
    })
    .toBe(hash('sha256', bytes));

  const { session } = await client.call('restore.open', { source: state });
  await client.call('restore.begin', { session, kind: 'secret', from: 'secret/db' });
  await client.call('deleted.purge', { items: [state] });
  await expect.poll(() => newest('state'), { timeout: 60_000 }).toBe('');
  await expect(client.call('restore.step', { session, number: 1 })).rejects.toThrow('no replaced');
  writeFileSync(join(to, 'other.snapshot'), bytes);
  for (const name of [state, 'other.snapshot', `./${backup}`, join(to, backup)])
    expect((await run(`restore secret secret/db --from cluster:${name}`)).err).toContain(
      'restore.not-found',
    );
});

test('a consent does not cover other content under the name of a stored backup', async () => {
  const to = temporaryFolder();
  const { root, save, grant } = await foundGuarded({ backups: { to } });
  const v: Pick<VaultFixture, 'call'> = {
    call: (name, request) => root.call(name as never, request as never),
  };
  const verified = async () =>
    (await root.call('restore.listSources', {})).sources.find((one) => one.isVerified)?.name ?? '';
  await expect.poll(verified, { timeout: 120_000, interval: 500 }).not.toBe('');
  const name = await verified();
  const restoreFrom = (content: Uint8Array) => {
    writeFileSync(join(to, name), content);
    return restoreItem(v, name, { kind: 'mount', from: 'secret', to: 'copy' });
  };
  const first = await save();
  await grant(await askedBy(restoreFrom(first)));
  await askedBy(restoreFrom(await save()));
  expect((await restoreFrom(first)).items).toMatchObject([{ result: 'restored' }]);
});
