import { agentCommands } from './agent/commands.ts';
import { clusterCommands } from './cluster.ts';
import type { VaultCommands } from './command.ts';
import { kvCommands } from './kv.ts';
import { mountCommands } from './mounts.ts';
import { namespaceCommands } from './namespaces.ts';
import { pathCommands } from './paths.ts';
import { pkiCommands } from './pki.ts';
import { refusedCommands } from './refused-commands.ts';
import { serverCommands } from './server/commands.ts';
import { sshCommands } from './ssh.ts';
import { systemCommands } from './system.ts';
import { tokenCommands } from './tokens.ts';
import { transitCommands } from './transit.ts';

/** All commands of `vault` with their flags, including those that are not supported. */
export const vaultCommands: VaultCommands = {
  ...pathCommands,
  ...kvCommands,
  ...transitCommands,
  ...tokenCommands,
  ...systemCommands,
  ...mountCommands,
  ...namespaceCommands,
  ...clusterCommands,
  ...pkiCommands,
  ...sshCommands,
  ...serverCommands,
  ...agentCommands,
  ...refusedCommands,
};
