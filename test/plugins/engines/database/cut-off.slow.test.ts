import { setTimeout as pause } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { TcpProxy } from '../../../../chaos/index.ts';
import { hasCode } from '../../../../src/lib/index.ts';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import { hasPostgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { startVault } from '../../../harness/vault.ts';

it.runIf(hasPostgres)(
  'a database issues logins again as soon as it is reachable after an outage',
  async () => {
    await using db = await startPostgres();
    await using way = await TcpProxy.listen({ port: db.port });
    await using v = await startVault({ plugins: [databaseEngine()] });
    const mount = 'database';
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', {
      mount,
      name: 'app',
      pluginName: 'postgresql-database-plugin',
      connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${way.port}/postgres?sslmode=disable`,
      username: db.username,
      password: db.password,
      allowedRoles: { items: ['*'] },
    });
    const creation = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
    const role = { mount, name: 'reader', dbName: 'app' };
    await v.call('database.putRole', { ...role, creationStatements: { items: [creation] } });
    let [isOver, lastMs] = [false, 0];
    const client = async () => {
      while (!isOver)
        try {
          const { leaseId } = await v.call('database.login', { mount, name: 'reader' });
          lastMs = performance.now();
          await v.call('lease.revoke', { leaseId });
        } catch (error) {
          if (!hasCode(error, 'account.server-unreachable', 'lease.not-ended')) throw error;
          await pause(50);
        }
    };
    const clients = [client(), client(), client()];
    const works = async () => {
      const fromMs = performance.now();
      await expect.poll(() => lastMs).toBeGreaterThan(fromMs);
    };
    await works();
    // Some connections are in the middle of a query, and break.
    way.set({ kind: 'stall' });
    await pause(500);
    way.resetConnections();
    way.set({ kind: 'pass' });
    await works();
    isOver = true;
    await Promise.all(clients);
  },
);
