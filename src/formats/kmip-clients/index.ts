export { type ClientFiles, type KmipClient, kmipClients } from './kmip-clients.ts';
export { allowedOperations, firstConfig, newRole, OPERATIONS } from './roles.ts';
