export { type DatabaseAddress, parseDatabaseAddress } from './database-address.ts';
export { databaseOfRole } from './ready-made-roles.ts';
