import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { VaultApi } from '../../harness/everything/vault-api.ts';
import { hasHashicorpVault } from '../../harness/servers/hashicorp-vault.ts';
import { hasMariadb, startMariadb } from '../../harness/servers/mariadb.ts';
import { hasMongodb, startMongodb } from '../../harness/servers/mongodb.ts';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';
import { type ExportPair, startExportPair } from './export-pair.ts';

const PASSWORD = String.raw`or@ch:ard/7 %41+&'\x`;
const ESCAPED = encodeURIComponent(PASSWORD);
const QUOTED = `'${PASSWORD.replace(/['\\]/g, '\\$&')}'`;
const CREATION = {
  postgresql: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
  mysql: "CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'",
  mongodb: '{"db":"admin","roles":[{"role":"read"}]}',
};
type Kind = keyof typeof CREATION;
const ADDRESSES: readonly (readonly [Kind, string])[] = [
  ['postgresql', `postgresql://owner:${ESCAPED}@127.0.0.1:PORT/postgres`],
  ['postgresql', `postgresql://127.0.0.1:PORT/postgres?user=owner&password=${ESCAPED}`],
  ['postgresql', `host=127.0.0.1 port=PORT dbname=postgres user=owner password=${QUOTED}`],
  ['mysql', `owner:${PASSWORD}@tcp(127.0.0.1:PORT)/`],
  ['mongodb', `mongodb://owner:${ESCAPED}@127.0.0.1:PORT/admin`],
];

describe.runIf(hasHashicorpVault && hasPostgres && hasMariadb && hasMongodb)(
  'a password in connection_url',
  () => {
    const started = new AsyncDisposableStack();
    let pair: ExportPair;
    let ports: Record<Kind, number>;
    beforeAll(async () => {
      const postgres = started.use(await startPostgres());
      const mariadb = started.use(await startMariadb());
      const mongodb = started.use(await startMongodb());
      await postgres.query(`CREATE ROLE owner LOGIN SUPERUSER PASSWORD E${QUOTED}`);
      await mariadb.query(`GRANT ALL ON *.* TO owner IDENTIFIED BY ${QUOTED}`);
      await mongodb.run('admin', { createUser: 'owner', pwd: PASSWORD, roles: ['root'] });
      await postgres.query("CREATE ROLE plain LOGIN SUPERUSER PASSWORD 'plain'");
      ports = {
        postgresql: postgres.port,
        mysql: mariadb.port,
        mongodb: Number(mongodb.hosts.split(':')[1]),
      };
      pair = started.use(await startExportPair({ reach: Object.values(ports) }));
    });
    afterAll(() => started.disposeAsync());

    /** @returns the new mount. */
    async function connect(
      vault: VaultApi,
      kind: Kind,
      address: string,
      login = {},
    ): Promise<string> {
      const mount = `db-${crypto.randomUUID()}`;
      await vault.write(`sys/mounts/${mount}`, { type: 'database' });
      await vault.write(`${mount}/config/main`, {
        plugin_name: `${kind}-database-plugin`,
        connection_url: address.replace('PORT', String(ports[kind])),
        allowed_roles: ['app'],
        ...login,
      });
      await vault.write(`${mount}/roles/app`, {
        db_name: 'main',
        creation_statements: [CREATION[kind]],
      });
      return mount;
    }

    it('may be a placeholder among keywords, which Vault returns percent-encoded', async () => {
      const address =
        'host=127.0.0.1 port=PORT dbname=postgres user={{username}} password={{password}}';
      const mount = await connect(pair.node.api, 'postgresql', address, {
        username: 'plain',
        password: 'plain',
      });
      for (const flags of ['--with-keys', '--verify'])
        expect(await pair.run(`${mount} ${flags}`)).toMatchObject({ status: 0, faults: '' });
      expect(await pair.target.read(`${mount}/creds/app`)).toHaveProperty('username');
    });

    it.each(ADDRESSES)(
      'survives a write-back, and works in Vault: %s, %s',
      async (kind, address) => {
        const { node, target, run } = pair;
        const mount = await connect(node.api, kind, address);
        const { connection_details: shown } = await node.api.read(`${mount}/config/main`);
        expect(shown.connection_url).toContain('*****');
        await node.api.write(`${mount}/config/main`, shown);
        for (const flags of ['--with-keys', '--with-keys --overwrite', '--verify']) {
          expect(await run(`${mount} ${flags}`)).toMatchObject({ status: 0, faults: '' });
          expect(await target.read(`${mount}/creds/app`)).toHaveProperty('username');
        }
        expect(JSON.stringify(await target.read(`${mount}/config/main`))).not.toContain('ard');
      },
    );

    it.each(ADDRESSES)('is not replaced by a mask in an import: %s, %s', async (kind, address) => {
      const { node, target, vault } = pair;
      const mount = await connect(target, kind, address);
      const line = `import vault --from ${vault.url} --from-token env:OTHER --only ${mount}`;
      expect(await node.run(`${line} --yes`)).toMatchObject({
        status: 0,
        out: expect.not.stringContaining('differ'),
      });
      await node.api.write(`${mount}/config/main`, { password: PASSWORD });
      await target.write(`${mount}/config/main`, { allowed_roles: ['app', 'other'] });
      for (const flag of ['--overwrite --yes', '--verify'])
        expect(await node.run(`${line} ${flag}`)).toMatchObject({ status: 0 });
      expect(await node.api.read(`${mount}/creds/app`)).toHaveProperty('username');
    });
  },
);
