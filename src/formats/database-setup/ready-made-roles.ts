/** The creation statements of the two roles of `database connect`: one that reads, and one that also writes. */
export interface ReadyMadeRoles {
  readonly read: readonly string[];
  readonly write: readonly string[];
}

/**
 * Roles with rights in the connection's database only. PostgreSQL's own `pg_read_all_data` would cover every database
 * of the server, and the password hashes in `pg_authid`.
 */
export function postgresRoles(): ReadyMadeRoles {
  const create = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;
  return {
    read: [create, postgresGrants('SELECT', 'SELECT')],
    write: [create, postgresGrants('SELECT, INSERT, UPDATE, DELETE', 'SELECT, USAGE, UPDATE')],
  };
}

/**
 * Grants rights on everything that the connection's account may share, and on what is created later. The search path is
 * fixed first, because the account may be a superuser and users of the database can define functions of the same names.
 */
function postgresGrants(onTables: string, onSequences: string): string {
  return `DO $$ DECLARE
  login CONSTANT text := '{{name}}';
  command text;
BEGIN
  PERFORM pg_catalog.set_config('search_path', 'pg_catalog', true);
  FOR command IN
    WITH schemas AS (
      SELECT oid, nspname, nspowner FROM pg_namespace
      WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'
    ), relations AS (
      SELECT c.oid, c.relkind, c.relowner FROM pg_class c JOIN schemas s ON s.oid = c.relnamespace
      WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
    ), owners AS (
      SELECT relowner AS id FROM relations UNION SELECT nspowner FROM schemas
      UNION SELECT datdba FROM pg_database WHERE datname = current_database()
    )
    SELECT format('GRANT CONNECT ON DATABASE %I TO %I', current_database(), login)
      WHERE has_database_privilege(current_database(), 'CONNECT WITH GRANT OPTION')
    UNION ALL SELECT format('GRANT USAGE ON SCHEMA %I TO %I', nspname, login)
      FROM schemas WHERE has_schema_privilege(oid, 'USAGE WITH GRANT OPTION')
    UNION ALL SELECT format('GRANT ${onTables} ON TABLE %s TO %I', oid::regclass, login)
      FROM relations WHERE relkind <> 'S' AND has_table_privilege(oid, 'SELECT WITH GRANT OPTION')
    UNION ALL SELECT format('GRANT ${onSequences} ON SEQUENCE %s TO %I', oid::regclass, login)
      FROM relations WHERE relkind = 'S' AND has_table_privilege(oid, 'SELECT WITH GRANT OPTION')
    UNION ALL SELECT format('ALTER DEFAULT PRIVILEGES FOR ROLE %I GRANT %s TO %I', pg_get_userbyid(id), rights, login)
      FROM owners, unnest(ARRAY['USAGE ON SCHEMAS', '${onTables} ON TABLES', '${onSequences} ON SEQUENCES']) AS rights
      WHERE pg_has_role(id, 'USAGE')
  LOOP EXECUTE command; END LOOP;
END $$`;
}

export function mysqlRoles(database: string): ReadyMadeRoles {
  // In a grant "_" and "%" are wildcards, which would match the names of other databases too.
  const literal = database.replace(/[_%\\]/g, '\\$&').replaceAll('`', '``');
  const create = "CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'";
  const grant = (rights: string) => `GRANT ${rights} ON \`${literal}\`.* TO '{{name}}'@'%'`;
  return {
    read: [create, grant('SELECT')],
    write: [create, grant('SELECT, INSERT, UPDATE, DELETE')],
  };
}

/** The Redis commands for the caller's own connection. `@connection` would also allow ending those of others. */
const REDIS_CONNECTION = [
  '+ping',
  '+echo',
  '+command',
  '+client|id',
  '+client|getname',
  '+client|setname',
];
/**
 * The Redis rights of a role that writes. The category `@keyspace` would also allow emptying other databases or copying
 * keys to them. Commands can't be taken away by name, because Redis refuses names that its release doesn't know.
 */
const REDIS_WRITE = [
  '+@write',
  '-@keyspace',
  '-@scripting',
  '-@admin',
  ...['del', 'unlink', 'rename', 'renamenx', 'restore', 'sort', 'flushdb'].map(
    (command) => `+${command}`,
  ),
  ...['expire', 'pexpire', 'expireat', 'pexpireat', 'persist'].map((command) => `+${command}`),
];

/** Roles for all keys of one Redis database. A connection begins in database 0, and stays without `SELECT`. */
export function redisRoles(database: number): ReadyMadeRoles {
  const select = database === 0 ? [] : [`+select|${database}`];
  const rules = (...more: readonly string[]) => [
    JSON.stringify(['~*', ...more, '+@read', ...REDIS_CONNECTION, ...select]),
  ];
  return { read: rules(), write: rules(...REDIS_WRITE) };
}

/** The users are stored in the database itself, so an application's address needs no `authSource`. */
export function mongoRoles(db: string): ReadyMadeRoles {
  const statement = (role: string) => [JSON.stringify({ db, roles: [{ role }] })];
  return { read: statement('read'), write: statement('readWrite') };
}

/** The database of a ready-made role for MySQL or Redis, whose connections name none; undefined for other roles. */
export function databaseOfRole(statements: readonly string[]): string | undefined {
  const text = statements.join('\n');
  if (text.includes('"+client|setname"')) return /"\+select\|(\d+)"/.exec(text)?.[1] ?? '0';
  return / ON `(.+?)`\.\* TO /.exec(text)?.[1]?.replaceAll('\\', '');
}
