import type { Command } from 'commander';
import type { CommandTable } from './command-table.ts';

/** The headings of the help, with the commands below each. Everyday commands come first. */
const groups: Readonly<Record<string, readonly string[]>> = {
  'Every day:': ['login', 'kv', 'run', 'search', 'status'],
  'Try it on this machine:': ['up', 'down'],
  'Logins, keys and certificates:': ['database', 'pki', 'ssh', 'transit', 'rotation'],
  'Any path of the API:': ['read', 'write', 'patch', 'list', 'delete', 'unwrap'],
  'Secrets for programs:': [
    'agent',
    'broker',
    'mcp',
    'kubernetes',
    'lambda-layer',
    'watch',
    'drift',
  ],
  'Owners and leaks:': ['inventory', 'scan', 'leaked', 'leaver'],
  'Permissions:': [
    'policy',
    'why',
    'who-can',
    'token',
    'lease',
    'auth',
    'entity',
    'group',
    'approval',
    'emergency',
  ],
  'The cluster:': [
    'operator',
    'doctor',
    'top',
    'audit',
    'secrets',
    'namespace',
    'import',
    'server',
    'ceremony',
    'chaos',
  ],
  'This program:': ['print', 'vault', 'completion', 'version'],
};
const order = Object.values(groups).flat();

/** Sorts commands in the order of the help. */
export function inHelpOrder(table: CommandTable): CommandTable {
  const rank = (typed: string) => order.indexOf(typed.split(' ')[0] ?? '');
  return Object.fromEntries(
    Object.entries(table).sort(([one], [other]) => rank(one) - rank(other)),
  );
}

/** Puts each command of a program below its heading. */
export function addHeadings(program: Command): void {
  for (const command of program.commands) {
    const found = Object.entries(groups).find(([, names]) => names.includes(command.name()));
    if (found !== undefined) command.helpGroup(found[0]);
  }
}
