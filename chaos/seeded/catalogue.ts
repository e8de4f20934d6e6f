import { accountFaults } from './faults/accounts.ts';
import { auditFaults } from './faults/audit.ts';
import { keyFaults } from './faults/keys.ts';
import { operationsFaults } from './faults/operations.ts';
import { raftFaults } from './faults/raft.ts';
import { replicationFaults } from './faults/replication.ts';
import { tokenFaults } from './faults/tokens.ts';
import { usesFaults } from './faults/uses.ts';
import { vaultFaults } from './faults/vault.ts';
import type { SeededFault } from './seeded-fault.ts';

/** All seeded faults. The table in `docs/contributing/chaos-development.md` shows which check catches which fault. */
export const seededFaults: readonly SeededFault[] = [
  ...raftFaults,
  ...vaultFaults,
  ...tokenFaults,
  ...usesFaults,
  ...keyFaults,
  ...accountFaults,
  ...replicationFaults,
  ...auditFaults,
  ...operationsFaults,
];
