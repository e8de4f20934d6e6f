export { type DatabaseAddress, parseDatabaseAddress } from './database-address.ts';
export { areLocal } from './local-hosts.ts';
export { databaseOfRole, postgresRoles } from './ready-made-roles.ts';
