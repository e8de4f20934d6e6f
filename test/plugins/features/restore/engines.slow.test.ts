import { expect, test } from 'vitest';
import { databaseEngine, pkiEngine } from '../../../../src/plugins/engines/index.ts';
import { restoreItem } from '../../../harness/restore-item.ts';
import { hasPostgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { startVault } from '../../../harness/vault.ts';

test.runIf(hasPostgres)(
  'a database mount keeps its rotated passwords, and only one role rotates an account',
  async () => {
    await using db = await startPostgres();
    await db.query("CREATE ROLE own SUPERUSER LOGIN PASSWORD 'first'; CREATE ROLE app LOGIN");
    await using v = await startVault({ plugins: [databaseEngine()] });
    const mount = 'db';
    const at = { mount, name: 'app' };
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', {
      ...at,
      pluginName: 'postgresql-database-plugin',
      connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`,
      username: 'own',
      password: 'first',
      allowedRoles: { items: ['*'] },
    });
    const role = { ...at, dbName: 'app', username: 'app', rotationPeriodMs: 3_600_000 };
    await v.call('database.putStaticRole', role);
    await v.call('database.putRole', {
      mount,
      name: 'reader',
      dbName: 'app',
      creationStatements: { items: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`] },
    });
    const backup = v.backups.take();
    const restore = (to = '') => restoreItem(v, backup, { kind: 'mount', from: mount, to });

    const { leaseId } = await v.call('database.login', { mount, name: 'reader' });
    await v.call('database.deleteStaticRole', at);
    await v.call('database.deleteRole', { mount, name: 'reader' });
    await v.call('database.deleteConnection', at);
    await restore();
    await v.call('lease.revoke', { leaseId });
    await v.call('database.rotateRole', at);
    await v.call('database.rotateRoot', at);
    await v.call('database.deleteStaticRole', at);
    await v.call('database.putStaticRole', { ...role, name: 'successor' });
    expect((await restore()).items).toContainEqual(expect.objectContaining({ result: 'skipped' }));
    expect(await v.codeOf('database.getStaticRole', at)).not.toBe('ok');
    await db.queryAs(await v.call('database.login', { mount, name: 'reader' }), 'SELECT 1');

    await restore('copy');
    for (const operation of ['database.rotateRoot', 'database.rotateRole'] as const)
      await expect(v.call(operation, { ...at, mount: 'copy' })).rejects.toThrow('restored copy');
    await v.call('database.rotateRoot', at);
    await v.call('database.rotateRole', { mount, name: 'successor' });
    expect(await v.codeOf('restore.release', { path: 'copy' })).not.toBe('ok');
    await v.call('namespace.unmount', { path: mount });
    await v.call('restore.release', { path: 'copy' });
    await v.call('database.rotateRole', { ...at, mount: 'copy' });
  },
);

test('a CA comes back, and its revoked certificates stay revoked', async () => {
  await using v = await startVault({ plugins: [pkiEngine()] });
  const mount = 'pki';
  await v.call('namespace.mount', { path: mount, type: 'pki' });
  await v.call('pki.generateRoot', {
    mount,
    exported: 'internal',
    commonName: 'Root',
    keyType: 'ec',
  });
  await v.call('pki.putRole', { mount, name: 'web', allowAnyName: true, keyType: 'ec' });
  const issue = (at: string) =>
    v.call('pki.issue', { mount: at, role: 'web', commonName: 'a.example', ttlMs: 3_600_000 });
  const { serial, issuingCa } = await issue(mount);
  const backup = v.backups.take();
  await v.call('pki.revoke', { mount, serial });
  await v.call('pki.deleteRoot', { mount });
  for (const to of ['copy', mount]) {
    await restoreItem(v, backup, { kind: 'mount', from: mount, to });
    expect(await issue(to)).toMatchObject({ issuingCa });
    expect((await v.call('pki.getCertificate', { mount: to, serial })).revokedAtMs).toBeGreaterThan(
      0,
    );
  }
});
