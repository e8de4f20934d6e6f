export { type DatabaseAddress, parseDatabaseAddress } from './database-address.ts';
export { databaseOfRole, postgresRoles } from './ready-made-roles.ts';
