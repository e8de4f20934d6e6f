import { expect, test } from 'vitest';
import { TestCluster } from '../../../harness/cluster.ts';
import { advised, restoringOperator } from '../../../harness/restoring-operator.ts';

const ROOT = 'write pki/root/generate/internal common_name=Root key_type=ec';

test.each(['take-back', 'carry-forward'])(
  '%s removes the keys that a restore revived, and keeps later ones',
  async (command) => {
    await using cluster = await TestCluster.start({ voters: 1 });
    const { run, ok, save, encrypt, doctor } = await restoringOperator(cluster);
    for (const engine of ['pki', 'totp', 'transit', 'pki --path old'])
      await ok(`secrets enable ${engine}`);
    await ok(ROOT);
    await ok(ROOT.replace('pki', 'old'));
    await ok('write totp/keys/ana generate=true issuer=Bank account_name=ana');
    const purged = await encrypt('cards');
    const restore = await save();
    await ok('write transit/keys/cards/config deletion_allowed=true');
    for (const path of ['transit/keys/cards', 'totp/keys/ana', 'pki/root', 'sys/mounts/old'])
      await ok(`delete ${path}`);
    await ok('deleted purge transit/keys/cards totp/keys/ana old --yes');
    await ok(ROOT);
    const issuers = async () =>
      (await ok('list pki/issuers')) + (await ok('read pki/config/issuers'));
    const present = await issuers();
    const newer = await encrypt('newer');

    const output = await ok(`${restore} --no-carry-forward --yes`);
    expect(output).toContain('transit key cards, deleted');
    expect(await purged()).toBe(true);
    const later = await encrypt('later');
    if (command === 'take-back')
      await ok(`write totp/code/ana code=${(await ok('read totp/code/ana --field code')).trim()}`);
    await ok(advised(output, `operator snapshot ${command}`));
    expect([await purged(), await newer(), await later()]).toEqual([false, true, true]);
    expect(await issuers()).toBe(present);
    expect((await run('read totp/code/ana')).status).not.toBe(0);
    expect(await ok('secrets list')).not.toMatch(/^old/m);
    expect(await doctor()).toEqual([]);
  },
);

test('a key that a restore has lost does not count as deleted, but one that was deleted after it does', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { ok, save, encrypt } = await restoringOperator(cluster);
  const takeBack = (output: string) => ok(advised(output, 'operator snapshot take-back'));
  await ok('secrets enable transit');
  const restore = await save();
  await ok('secrets enable transit --path newer');
  const carried = [await encrypt('cards'), await encrypt('cards', 'newer')];
  await ok(`${restore} --yes`);
  await takeBack(await ok(`${restore} --no-carry-forward --yes`));
  for (const decrypts of carried) expect(await decrypts()).toBe(true);

  const decrypts = await encrypt('files');
  const output = await ok(`${restore} --yes`);
  await ok('write transit/keys/files/config deletion_allowed=true');
  await ok('delete transit/keys/files');
  await ok('deleted purge transit/keys/files --yes');
  await takeBack(output);
  expect(await decrypts()).toBe(false);
  await ok('deleted undelete transit/keys/files');
  expect(await decrypts()).toBe(true);
});

test('a lost key that was recovered and deleted stays deleted, and a take-back never loses it unnamed', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const { ok, save, encrypt, states } = await restoringOperator(cluster);
  await ok('secrets enable transit');
  const first = await save();
  const decrypts = await encrypt('cards');
  await ok(
    'write transit/keys/cards/config deletion_allowed=true exportable=true allow_plaintext_backup=true',
  );
  const backup = await ok('read transit/backup/cards --field backup');
  await ok(`${first} --no-carry-forward --yes`);
  await ok(`write transit/restore/cards backup=${backup.trim()}`);
  const second = await save();
  await ok('delete transit/keys/cards');
  await ok(`${second} --yes`);
  expect(await decrypts()).toBe(false);

  await ok('deleted purge transit/keys/cards --yes');
  const before = await states();
  await ok(`${second} --no-carry-forward --yes`);
  const id = (await states()).find((one) => !before.includes(one));
  const output = await ok(`operator snapshot take-back ${id} --no-carry-forward --yes`);
  expect(output).toContain('transit key cards, revived');
  expect(await decrypts()).toBe(false);
  await ok(
    `operator snapshot carry-forward ${(await states()).find((one) => !before.includes(one))}`,
  );
  expect(await decrypts()).toBe(true);
});
