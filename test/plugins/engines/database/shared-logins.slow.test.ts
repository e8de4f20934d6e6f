import { expect, test } from 'vitest';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import { hasPostgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { startVault } from '../../../harness/vault.ts';

test.runIf(hasPostgres)(
  'a new connection borrows a password only from one that has all of its servers',
  async () => {
    await using known = await startPostgres();
    await using other = await startPostgres();
    // Both servers accept the password, so a connection works exactly if it has borrowed it.
    const { username, password } = known;
    await other.query(`ALTER ROLE "${username}" PASSWORD '${password}'`);
    await using v = await startVault({ plugins: [databaseEngine()] });
    await v.call('namespace.mount', { path: 'database', type: 'database' });
    const connect = (name: string, servers: readonly { port: number }[], login = {}) => {
      const hosts = servers.map(({ port }) => `127.0.0.1:${port}`).join(',');
      return v.codeOf('database.putConnection', {
        mount: 'database',
        name,
        pluginName: 'postgresql-database-plugin',
        connectionUrl: `postgresql://{{username}}:{{password}}@${hosts}/postgres?sslmode=disable`,
        username,
        ...login,
      });
    };
    expect(await connect('first', [known], { password })).toBe('ok');

    expect(await connect('same', [known])).toBe('ok');
    expect(await connect('before', [other, known])).toBe('request.invalid');
    expect(await connect('behind', [known, other])).toBe('request.invalid');

    expect(await connect('both', [known, other], { password })).toBe('ok');
    expect(await connect('reordered', [other, known])).toBe('ok');
    expect(await connect('fewer', [other])).toBe('ok');
  },
);
