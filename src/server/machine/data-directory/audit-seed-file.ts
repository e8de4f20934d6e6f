import { join } from 'node:path';

/** Path of the seed that signs a node's audit heads. */
export const auditSeedFile = (dataDir: string): string => join(dataDir, 'audit-signing.key');
