import pg from 'pg';
import type { Database } from './thing.ts';

/** The PostgreSQL server at a URL such as `postgresql://USER:PASSWORD@127.0.0.1:5432`, whose user is a superuser. */
export function postgresAt(url: string): Database {
  const { host: address, hostname: host, port, username, password } = new URL(url);
  const run = async (login: { username: string; password: string }, text: string) => {
    const account = { user: login.username, password: login.password };
    const client = new pg.Client({ host, port: Number(port), database: 'postgres', ...account });
    client.on('error', () => {});
    await client.connect();
    try {
      return await client.query(text);
    } finally {
      await client.end();
    }
  };
  return {
    address,
    username,
    password,
    query: (text) => run({ username, password }, text),
    accepts: (login) =>
      run(login, 'SELECT 1').then(
        () => true,
        (error: unknown) => {
          if (error instanceof pg.DatabaseError && error.code?.startsWith('28')) return false;
          throw error;
        },
      ),
  };
}
