// Replaces `../commands/index.ts` in the second bundle. None of these commands may import `server/`.
import type { StrongroomRow } from '../command-table.ts';
import { approvalCommands } from '../commands/approval.ts';
import { databaseCommands } from '../commands/database.ts';
import { doctorCommand } from '../commands/doctor.ts';
import { identityCommands } from '../commands/identity.ts';
import { leaseCommands } from '../commands/lease.ts';
import { authCommands, secretsCommands } from '../commands/mounts.ts';
import { namespaceCommands } from '../commands/namespace.ts';
import { pathCommands } from '../commands/path.ts';
import { pkiCommands } from '../commands/pki.ts';
import { searchCommand } from '../commands/search.ts';
import { sessionCommands } from '../commands/session.ts';
import { sshCommands } from '../commands/ssh.ts';
import { tokenCommands } from '../commands/token.ts';
import { transitCommands } from '../commands/transit.ts';

export const strongroomCommands: ReadonlyMap<string, StrongroomRow> = new Map(
  Object.entries({
    ...approvalCommands,
    ...authCommands,
    ...databaseCommands,
    ...doctorCommand,
    ...identityCommands,
    ...leaseCommands,
    ...namespaceCommands,
    ...pathCommands,
    ...pkiCommands,
    ...searchCommand,
    ...secretsCommands,
    ...sessionCommands,
    ...sshCommands,
    ...tokenCommands,
    ...transitCommands,
  }).filter((command): command is [string, StrongroomRow] => 'about' in command[1]),
);

/** Headings are only in the help of the whole program and of `operator`, which this bundle never prints. */
export const headingOf = (): string => '';
