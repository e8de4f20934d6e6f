import { expect, it } from 'vitest';
import { connectCommand } from '../../console/src/engines/connect-command.ts';

it('the command for a database names all its settings, and asks for the password', () => {
  const at = { servers: ['db.example:1', '::1:2'], database: "o'a b", tls: 'verify-full' };
  expect(connectCommand({ ...at, kind: 'postgresql' }, 'v-ana')).toEqual([
    'psql',
    "host=db.example,::1 port=1,2 dbname='o\\'a b' user=v-ana sslmode=verify-full",
  ]);
  const socket = { kind: 'mysql', servers: ['/run/my.sock'], database: '', tls: 'prefer' };
  expect(connectCommand(socket, 'v-ana')?.join(' ')).toBe(
    'mysql --socket=/run/my.sock --user=v-ana --password',
  );
  expect(connectCommand({ ...at, kind: 'redis' }, 'v-ana')?.join(' ')).toBe(
    'redis-cli -h db.example -p 1 --user v-ana --askpass --tls',
  );
});
