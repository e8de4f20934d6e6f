import { describe, expect, onTestFinished } from 'vitest';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';
import { Strongroom } from '../../harness/strongroom-process.ts';
import { downloaded } from '../downloaded.ts';
import { journey } from './journey.ts';

describe.runIf(hasPostgres)('with a database', () => {
  journey('An operator browses, renews and revokes leases', {
    rights: {
      'sys/leases/lookup/*': 'list sudo',
      'sys/leases/revoke': 'update',
      'sys/leases/revoke-prefix/database/creds/shop/*': 'update sudo',
    },
    async setUp({ api }) {
      const server = await startPostgres();
      onTestFinished(async () => await server[Symbol.asyncDispose]());
      await api('POST sys/mounts/database', { type: 'database' });
      await api('POST database/config/shop', {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${server.port}/postgres`,
        username: server.username,
        password: server.password,
        allowed_roles: '*',
      });
      const role = {
        db_name: 'shop',
        default_ttl: '1h',
        creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
      };
      for (const name of ['shop', 'shop-2']) await api(`POST database/roles/${name}`, role);
      const issue = async (name: string): Promise<string> =>
        (await api(`GET database/creds/${name}`)).lease_id;
      const ids = await Promise.all(Array.from({ length: 26 }, () => issue('shop')));
      return { server, last: ids.sort().at(-1) ?? '', other: await issue('shop-2') };
    },
    async steps({ page, goTo, press, fill, see, inspect }, { last, other }) {
      await goTo('Leases');
      await fill('Lease ID or prefix', other);
      await press('Look up');
      await press(`Renew ${other}`);
      await see('The lease now expires in');
      expect(page.url()).not.toContain('shop-2');
      await fill('Lease ID or prefix', 'database/');
      await press('Look up');
      await press('creds/');
      await press('shop/');
      await see('Next page');
      await inspect('leases');
      await press('Next page');
      await press(`Revoke ${last}`);
      await press('Revoke');
      await see(/^Revoked$/);
      await press('Revoke all');
      await press('Revoke');
      await see('No leases here');
    },
    async check({ api }, _, { server, other }) {
      expect(
        (await api('PUT sys/leases/lookup', { lease_id: other })).data.last_renewal,
      ).not.toBeNull();
      expect(await server.query("SELECT 1 FROM pg_roles WHERE rolname LIKE 'v-%'")).toHaveLength(1);
    },
  });
});

journey('An operator downloads a snapshot', {
  rights: { 'sys/storage/raft/snapshot': 'read' },
  except: { namespace: 'A snapshot has the whole cluster', approvals: 'A download is a read' },
  expiresBefore: 'snapshot',
  async steps({ page, goTo, press, see }) {
    await goTo('Backups');
    return await downloaded(page, async () => {
      await press('Download a snapshot');
      await see('The snapshot is complete');
    });
  },
  async check(_, file) {
    expect(await Strongroom.runWith({}, 'operator', 'snapshot', 'inspect', file)).toMatchObject({
      status: 0,
    });
  },
});
