import { expect, test } from 'vitest';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import { hasPostgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { startVault } from '../../../harness/vault.ts';

test.runIf(hasPostgres)(
  'a password reaches another server neither by borrowing nor by a rotation',
  async () => {
    await using known = await startPostgres();
    await using other = await startPostgres();
    // Both servers accept the password, so a connection works exactly if it has borrowed it.
    const { username, password } = known;
    await other.query(`ALTER ROLE "${username}" PASSWORD '${password}'`);
    await using v = await startVault({ plugins: [databaseEngine()] });
    await v.call('namespace.mount', { path: 'database', type: 'database' });
    const connect = (name: string, servers: readonly { port: number }[], login = {}, as = {}) => {
      const hosts = servers.map(({ port }) => `127.0.0.1:${port}`).join(',');
      return v.codeOf(
        'database.putConnection',
        {
          mount: 'database',
          name,
          pluginName: 'postgresql-database-plugin',
          connectionUrl: `postgresql://{{username}}:{{password}}@${hosts}/postgres?sslmode=disable`,
          username,
          reuseCredentials: false,
          ...login,
        },
        as,
      );
    };
    expect(await connect('first', [known], { password })).toBe('ok');

    expect(await connect('same', [known])).toBe('ok');
    expect(await connect('before', [other, known])).toBe('request.invalid');
    expect(await connect('behind', [known, other])).toBe('request.invalid');

    expect(await connect('both', [known, other], { password })).toBe('ok');
    expect(await connect('reordered', [other, known])).toBe('ok');
    expect(await connect('fewer', [other])).toBe('ok');

    const at = (name: string) => ({ mount: 'database', name });
    const rules = 'path "database/config/*" { capabilities = ["update"] }';
    const sudoAt = (name: string) =>
      `\npath "database/config/${name}" { capabilities = ["create", "update", "sudo"] }`;
    const token = await v.tokenWith(rules + sudoAt('mine'));
    for (const reuseCredentials of [true, false])
      expect(await connect('mine', [known], { reuseCredentials }, { token })).toBe(
        'request.invalid',
      );
    const trusted = { token: await v.tokenWith(sudoAt('mine') + sudoAt('first')) };
    expect(await connect('mine', [known], {}, trusted)).toBe('ok');
    await v.call('database.deleteConnection', at('mine'));

    expect(await v.codeOf('database.rotateRoot', at('first'))).toBe('config.credential-needed');
    await v.call('database.deleteConnection', at('reordered'));
    await v.call('database.deleteConnection', at('both'));
    await v.call('database.rotateRoot', at('first'));
    expect(await connect('same', [known])).toBe('ok');

    // The vault tries its rotated password in place of a wrong one, but not at another server.
    expect(await connect('same', [known], { password: 'wrong' })).toBe('ok');
    for (const verifyConnection of [true, false])
      expect(await connect('same', [other], { password: 'wrong', verifyConnection })).toBe(
        'config.credential-needed',
      );
    expect(await connect('same', [other], { password, allowedRoles: { items: ['*'] } })).toBe('ok');

    await other.query('CREATE ROLE app LOGIN');
    await v.call('database.putStaticRole', {
      ...at('app'),
      dbName: 'same',
      username: 'app',
      rotationPeriodMs: 86_400_000,
    });
    expect(await connect('same', [other, known], { password })).toBe('config.credential-needed');
    expect(await connect('same', [other, known], { reuseCredentials: undefined })).toBe('ok');
    await v.call('database.deleteConnection', at('same'));
    expect(await connect('same', [other], { password })).toBe('config.credential-needed');
    expect(await connect('same', [other], { password, reuseCredentials: true })).toBe('ok');
  },
);
