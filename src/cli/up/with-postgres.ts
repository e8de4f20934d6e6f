import { addressOf, connectDatabase } from '../database/connect-database.ts';
import {
  clientOf,
  handOver,
  type LocalCluster,
  readLocalPostgres,
  startLocalPostgres,
} from '../local-cluster/index.ts';

const NAME = 'shop';
const HOUR_MS = 3_600_000;

/**
 * Starts the PostgreSQL server of a cluster if it has one, or if the user requests one. The first time, the vault takes
 * over its password and gets roles to read and to write.
 * @returns instructions to try it, or "" if there is no server.
 */
export async function withPostgres(
  cluster: LocalCluster,
  isRequested: boolean,
  notify: (text: string) => void,
): Promise<string> {
  const { data } = cluster.options;
  if (!isRequested && readLocalPostgres(data) === undefined) return '';
  const { postgres, first } = await startLocalPostgres(data, notify);
  const address = `127.0.0.1:${postgres.port}`;
  if (first !== undefined) {
    await using client = await clientOf(cluster);
    await connectDatabase((operation, payload) => client.call(operation, payload), {
      mount: 'database',
      name: NAME,
      password: first.password,
      server: addressOf(`postgresql://${first.username}@${address}/${NAME}`),
      keepsPassword: false,
      // A trial server that is created again has another port.
      replaces: true,
      tlsCa: undefined,
      ttlMs: HOUR_MS,
      maxTtlMs: 24 * HOUR_MS,
    });
    handOver(data);
  }
  return [
    `PostgreSQL is at ${address}, and only the vault knows its password. To log in there for an hour:`,
    '',
    `  eval "$(strongroom database login ${NAME}-read --env)"`,
    `  psql -h 127.0.0.1 -p ${postgres.port} ${NAME} -c 'SELECT * FROM orders'`,
    '',
  ].join('\n');
}
