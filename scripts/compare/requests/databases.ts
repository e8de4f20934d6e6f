import { type Row, stepList } from '../step.ts';

const mount: Row = ['POST sys/mounts/database', { type: 'database' }];
const unmount: Row = ['DELETE sys/mounts/database'];
/** `{admin}`, `{account}` and `{address}` are each server's values for the PostgreSQL that both use. */
const connection = {
  plugin_name: 'postgresql-database-plugin',
  connection_url: 'postgresql://{{username}}:{{password}}@{address}/postgres?sslmode=disable',
  username: '{admin}',
  password: 'first',
  allowed_roles: 'reader,writer,app',
};
const creation_statements = [
  "CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'",
];
const reader = { db_name: 'pg', creation_statements, default_ttl: '1h', max_ttl: '24h' };
const account = { db_name: 'pg', username: '{account}', rotation_period: '24h' };

export const connections = stepList('connections to databases', [
  mount,
  ['LIST database/config'],
  ['GET database/config/pg'],
  ['POST database/config/pg', {}],
  ['POST database/config/pg', { plugin_name: 'none' }],
  ['POST database/config/pg', { plugin_name: 'postgresql-database-plugin' }],
  ['POST database/config/pg', { ...connection, password: 'wrong' }],
  ['POST database/config/pg', { ...connection, connection_url: 'postgresql://{address}/%zz' }],
  ['POST database/config/pg', { ...connection, max_open_connections: 'x' }],
  ['POST database/config/pg', { ...connection, username_template: '{{' }],
  ['POST database/config/pg', { ...connection, password_policy: 'none' }],
  ['DELETE database/config/pg'],
  ['POST database/config/pg', { ...connection, password_authentication: 'none' }],
  // The refused requests have left nothing behind.
  ['LIST database/config'],
  ['GET database/config/pg'],
  ['POST database/config/pg', connection],
  ['GET database/config/pg'],
  ['POST database/config/pg', { allowed_roles: ['reader', 'app', 'writer'] }],
  ['POST database/config/pg', { max_open_connections: 3, max_connection_lifetime: '5m' }],
  ['GET database/config/pg'],
  [
    'POST database/config/lazy',
    { ...connection, verify_connection: false, root_rotation_statements: ['SELECT 1'] },
  ],
  ['GET database/config/lazy'],
  ['LIST database/config'],
  ['POST database/reset/pg', {}],
  ['POST database/reset/none', {}],
  ['POST database/rotate-root/none', {}],
  ['DELETE database/config/lazy'],
  ['DELETE database/config/lazy'],
  ['GET database/config/lazy'],
  ['LIST database/config'],
  unmount,
]);

export const logins = stepList('logins of databases', [
  mount,
  ['LIST database/roles'],
  ['GET database/roles/reader'],
  ['GET database/creds/reader'],
  ['POST database/roles/reader', {}],
  ['POST database/roles/reader', { db_name: 'pg', max_ttl: '1h', default_ttl: '2h' }],
  ['DELETE database/roles/reader'],
  ['POST database/roles/reader', { ...reader, credential_type: 'none' }],
  ['POST database/roles/reader', { ...reader, default_ttl: 'x' }],
  ['LIST database/roles'],
  ['POST database/roles/reader', reader],
  ['GET database/roles/reader'],
  // The connection doesn't exist yet.
  ['GET database/creds/reader'],
  ['POST database/config/pg', connection],
  ['GET database/creds/reader', undefined, { keep: { lease: 'lease_id' } }],
  ['PUT sys/leases/lookup', { lease_id: '{lease}' }],
  ['PUT sys/leases/renew', { lease_id: '{lease}', increment: 600 }],
  ['PUT sys/leases/revoke', { lease_id: '{lease}', sync: true }],
  ['POST database/creds/reader', {}],
  ['POST database/roles/other', reader],
  ['GET database/creds/other'],
  ['POST database/roles/writer', { ...reader, creation_statements: ['no SQL'] }],
  ['GET database/creds/writer'],
  ['POST database/roles/writer', { db_name: 'pg' }],
  ['GET database/roles/writer'],
  ['GET database/creds/writer'],
  ['PATCH database/roles/reader', { max_ttl: '48h' }],
  ['POST database/roles/reader', { default_ttl: '30m' }],
  ['GET database/roles/reader'],
  ['LIST database/roles'],
  ['DELETE database/roles/reader'],
  ['DELETE database/roles/reader'],
  ['GET database/roles/reader'],
  unmount,
]);

export const accounts = stepList('changing passwords of databases', [
  mount,
  ['POST database/config/pg', connection],
  ['LIST database/static-roles'],
  ['GET database/static-roles/app'],
  ['GET database/static-creds/app'],
  ['POST database/static-roles/app', {}],
  ['POST database/static-roles/app', { db_name: 'pg' }],
  ['POST database/static-roles/app', { db_name: 'pg', username: '{account}' }],
  ['POST database/static-roles/app', { ...account, rotation_period: '1s' }],
  ['POST database/static-roles/app', { ...account, rotation_period: 'x' }],
  ['POST database/static-roles/app', { ...account, db_name: 'none' }],
  ['POST database/static-roles/app', { ...account, username: 'nobody' }],
  ['LIST database/static-roles'],
  ['GET database/static-creds/app'],
  ['POST database/static-roles/app', account],
  ['GET database/static-roles/app'],
  ['GET database/static-creds/app'],
  ['POST database/roles/app', reader],
  ['POST database/static-roles/app', { ...account, username: 'another' }],
  ['POST database/static-roles/app', { db_name: 'pg', username: '{account}', rotation_period: 60 }],
  ['GET database/static-roles/app'],
  ['POST database/rotate-role/app', {}],
  ['POST database/rotate-role/none', {}],
  ['GET database/static-creds/app'],
  ['LIST database/static-roles'],
  ['DELETE database/static-roles/app'],
  ['DELETE database/static-roles/app'],
  ['GET database/static-creds/app'],
  unmount,
]);

export const administrator = stepList('the administrator of databases', [
  mount,
  // A separate administrator, because afterwards only the vault knows its password.
  ['POST database/config/pg', { ...connection, username: '{second}' }],
  ['POST database/rotate-root/pg', {}],
  ['GET database/config/pg'],
  ['POST database/config/again', { ...connection, username: '{second}' }],
  unmount,
]);
