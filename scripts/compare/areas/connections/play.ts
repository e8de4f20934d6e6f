/** Compares PostgreSQL connection strings: whether they are accepted, their database and user, and their redaction. */
import fc from 'fast-check';
import { freePort } from '../../../../test/harness/free-port.ts';
import { serverIdentity } from '../../../../test/harness/servers/own-server.ts';
import {
  type Postgres,
  type PostgresSession,
  startPostgres,
} from '../../../../test/harness/servers/postgres.ts';
import type { TestIdentity } from '../../../../test/harness/tls.ts';
import { type Area, type Body, type Side } from '../../search/index.ts';
import { type Address, addresses, DATABASES, type Locations, textOf, USERS } from './addresses.ts';

export interface Case {
  readonly address: Address;
  readonly ca: 'none' | 'right' | 'wrong';
  readonly fields: Body;
}

interface World {
  readonly servers: readonly { readonly server: Postgres; readonly query: Postgres['query'] }[];
  readonly locations: Locations;
  readonly cas: Readonly<Record<Case['ca'], string | undefined>>;
}

const RULES = ['hostssl plain all all reject', 'hostnossl secure all all reject'];
/** Describes the session that creates a login, in the login's comment. */
const NOTE = `CREATE FUNCTION public.note(login text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
  EXECUTE format('COMMENT ON ROLE %I IS %L', login, json_build_object(
    'database', current_database(), 'user', session_user, 'isSocket', inet_server_addr() IS NULL,
    'hasTls', (SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()),
    'searchPath', current_setting('search_path'),
    'application', regexp_replace(current_setting('application_name'), '^(strongroom|vault)$', '')));
END $$`;
const ROLE = {
  creation_statements: [
    `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    "SELECT public.note('{{name}}')",
  ],
  // Vault's default changes the rights of a schema, which fails if several cases do it at once.
  revocation_statements: ['DROP ROLE "{{name}}"'],
};
/** The other kinds of databases have these, or the case sets them, or they have no bearing on the connection. */
const NOT_GENERATED =
  `cas reuse_credentials plugin_name plugin_version plugin_settings connection_url username password allowed_roles verify_connection
  tls_ca tls_certificate private_key host port tls insecure_tls ca_cert tls_server_name tls_skip_verify tls_certificate_key write_concern
  root_rotation_statements password_policy rotation_period rotation_schedule rotation_window disable_automated_rotation username_template`.split(
    /\s+/,
  );

export const game: Omit<Area<Case>, 'deliberate'> = {
  async start({ stack, fields, ours, vault }) {
    const identity = await serverIdentity();
    const secure = stack.use(await startServer(identity));
    const plain = stack.use(await startServer());
    const [socket] = await secure.query('SHOW unix_socket_directories');
    const world: World = {
      servers: await Promise.all(
        [secure, plain].map(async (server) => ({
          server,
          query: inTurn(stack.use(await server.open(server))),
        })),
      ),
      locations: {
        tls: { host: '127.0.0.1', port: secure.port },
        'tls by name': { host: 'localhost', port: secure.port },
        socket: { host: String(socket?.['unix_socket_directories']), port: secure.port },
        'no tls': { host: '127.0.0.1', port: plain.port },
        closed: { host: '127.0.0.1', port: await freePort() },
      },
      cas: { none: undefined, right: identity.ca, wrong: (await serverIdentity()).ca },
    };
    for (const side of [ours, vault]) await side.mount('database');
    const others = await fields('database', 'config/{name}', {
      without: NOT_GENERATED,
      fieldsMax: 1,
      values: {
        password_authentication: fc.constantFrom('password', 'scram-sha-256'),
        max_open_connections: fc.constantFrom(0, 1, 5),
        max_idle_connections: fc.constantFrom(0, -1, 2),
        max_connection_lifetime: fc.constantFrom('0s', '1m'),
      },
    });
    const cases = fc
      .record({
        address: addresses,
        ca: fc.constantFrom<Case['ca'][]>('none', 'none', 'none', 'right', 'right', 'wrong'),
        fields: others,
      })
      // Without escapes, Vault could lose the hosts in such a login, and would then look for a server of this machine.
      .filter(
        (one) =>
          !one.fields['disable_escaping'] ||
          one.address.login === 'address' ||
          !/[\s'\\/]/.test(USERS[one.address.user]),
      );
    return { cases, play: (input, side) => play(input, side, world) };
  },
};

async function startServer(identity?: TestIdentity): Promise<Postgres> {
  const server = await startPostgres([], 'scram-sha-256', identity, RULES);
  await server.queryAs(server, NOTE, 'template1');
  for (const [name, password] of Object.entries(USERS))
    await server.query(
      `CREATE ROLE "${name}" SUPERUSER LOGIN PASSWORD '${password.replaceAll("'", "''")}'`,
    );
  for (const name of [...DATABASES, ...Object.keys(USERS)])
    await server.query(`CREATE DATABASE "${name}"`);
  await server.query(NOTE);
  return server;
}

/** One session serves all cases, because a login to PostgreSQL costs more than a case. */
function inTurn(session: PostgresSession): Postgres['query'] {
  let last: Promise<unknown> = Promise.resolve();
  return (text, values) => {
    const rows = last.then(() => session.query(text, values));
    last = rows.catch(() => {});
    return rows;
  };
}

async function play({ address, ca, fields }: Case, side: Side, world: World): Promise<void> {
  const at = (kind: string) => `database-shared/${kind}/${side.id}`;
  const password = USERS[address.user];
  const written = textOf(address, world.locations);
  const connected = await side.ask('connect', 'POST', at('config'), {
    plugin_name: 'postgresql-database-plugin',
    connection_url: written,
    ...(address.login === 'fields' && { username: address.user, password }),
    allowed_roles: '*',
    tls_ca: world.cas[ca],
    ...fields,
  });
  if (!connected.ok) return;
  side.defer(() => side.send('DELETE', at('config')));
  const { data } = await side.must('GET', at('config'));
  const isAsWritten = data.connection_details.connection_url === written;
  // Vault's reads are no measure: they show passwords in parameters, and return keywords as if they were a URL.
  if (side.name === 'ours' && JSON.stringify(data).includes(password.replace(/\W.*/s, '')))
    side.fail('read', 'The password is shown');
  if (side.name === 'ours' && address.login === 'fields' && !isAsWritten)
    side.fail('read', 'The address is not shown as it was written');

  await side.must('POST', at('roles'), { ...ROLE, db_name: side.id });
  side.defer(() => side.send('DELETE', at('roles')));
  const issued = await side.ask('create login', 'GET', at('creds'));
  if (!issued.ok) return;
  const found = await find(issued.data.username, world);
  side.observe('session', found?.session);
  const works = await found?.server.queryAs(issued.data, 'SELECT 1').then(
    () => true,
    () => false,
  );
  side.verdict('log in', works === true);
  await side.ask('revoke', 'PUT', 'sys/leases/revoke', {
    lease_id: issued.body.lease_id,
    sync: true,
  });
  side.observe('is revoked', (await find(issued.data.username, world)) === undefined);
}

async function find(username: string, { servers }: World) {
  const text =
    "SELECT shobj_description(oid, 'pg_authid')::json AS note FROM pg_roles WHERE rolname = $1";
  for (const [at, { server, query }] of servers.entries()) {
    const [row] = await query(text, [username]);
    if (row !== undefined) return { server, session: { ...Object(row['note']), server: at } };
  }
  return undefined;
}
