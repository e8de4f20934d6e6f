export { type ClientFiles, type Connection, type KmipClient, kmipClients } from './kmip-clients.ts';
export {
  allowedOperations,
  commonNameOf,
  firstConfig,
  MOVES,
  newRole,
  OPERATIONS,
} from './roles.ts';
