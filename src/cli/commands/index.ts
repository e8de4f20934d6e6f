import type { CommandTable, StrongroomRow } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { completionScript } from '../input/completion.ts';
import { flag } from '../input/flag.ts';
import { agentCommand } from './agent.ts';
import { approvalCommands } from './approval.ts';
import { auditCommands } from './audit.ts';
import { brokerCommands } from './broker.ts';
import { ceremonyCommands } from './ceremony/index.ts';
import { chaosCommands } from './chaos.ts';
import { configCommands } from './config.ts';
import { databaseCommands } from './database.ts';
import { deletedCommands } from './deleted.ts';
import { doctorCommand } from './doctor.ts';
import { driftCommands } from './drift.ts';
import { emergencyCommands } from './emergency.ts';
import { exportCommands } from './export.ts';
import { identityCommands } from './identity.ts';
import { importCommands } from './import.ts';
import { inventoryCommand } from './inventory.ts';
import { kmipCommands } from './kmip.ts';
import { kubernetesCommands } from './kubernetes.ts';
import { kvCommands } from './kv.ts';
import { exportCommand } from './kv-files.ts';
import { lambdaLayerCommands } from './lambda-layer.ts';
import { leakedCommand } from './leaked.ts';
import { leaseCommands } from './lease.ts';
import { leaverCommand } from './leaver.ts';
import { loginCommand } from './login.ts';
import { mcpCommand } from './mcp.ts';
import { authCommands, secretsCommands } from './mounts.ts';
import { namespaceCommands } from './namespace.ts';
import { operatorCommands, operatorSections } from './operator/index.ts';
import { pathCommands } from './path.ts';
import { pkiCommands } from './pki.ts';
import { pluginCommands } from './plugin.ts';
import { policyCommands } from './policy.ts';
import { printCommands } from './print.ts';
import { programRow } from './program-row.ts';
import { restoreCommands } from './restore.ts';
import { rotationCommands } from './rotation.ts';
import { runCommand } from './run.ts';
import { scanCommand } from './scan.ts';
import { searchCommand } from './search.ts';
import { serverCommand } from './server.ts';
import { sessionCommands } from './session.ts';
import { setupCommand } from './setup.ts';
import { sshCommands } from './ssh.ts';
import { statusCommand } from './status.ts';
import { tokenCommands } from './token.ts';
import { topCommand } from './top.ts';
import { transitCommands } from './transit.ts';
import { unsupportedCommands } from './unsupported.ts';
import { upCommands } from './up.ts';
import { versionCommand } from './version.ts';
import { watchCommand } from './watch.ts';

const programCommands: CommandTable = {
  // `../run.ts` starts `strongroom vault` before commander, because it parses flags differently.
  vault: {
    about: "a drop-in replacement for Vault's command line, for scripts",
    args: { '[words...]': '' },
    passesOn: true,
    start: async () => {
      throw usageError('Flags must come after "vault", as in: strongroom vault -address=URL ...');
    },
  },
  completion: {
    about: 'print a completion script: source <(strongroom completion bash)',
    args: { '<shell>': flag.text('', { choices: ['bash', 'zsh', 'fish'] }) },
    isLocal: true,
    async run({ io }, shell) {
      io.out(completionScript(shell, programRow, strongroomCommands));
    },
  },
};

/** The parts of the table, below the headings of the help. Everyday commands come first. */
const sections: Readonly<Record<string, readonly CommandTable[]>> = {
  'Every day:': [
    loginCommand,
    sessionCommands,
    kvCommands,
    runCommand,
    searchCommand,
    statusCommand,
  ],
  'Try it on this machine:': [upCommands],
  'Get credentials, keys and certificates:': [
    databaseCommands,
    pkiCommands,
    sshCommands,
    transitCommands,
    kmipCommands,
    leaseCommands,
    rotationCommands,
  ],
  'Deliver secrets to programs:': [
    agentCommand,
    kubernetesCommands,
    lambdaLayerCommands,
    brokerCommands,
    mcpCommand,
    watchCommand,
    driftCommands,
  ],
  'Manage logins and permissions:': [
    authCommands,
    policyCommands,
    tokenCommands,
    identityCommands,
    approvalCommands,
    emergencyCommands,
  ],
  'Manage engines and tenants:': [
    secretsCommands,
    pluginCommands,
    namespaceCommands,
    configCommands,
  ],
  'Find and stop leaks:': [inventoryCommand, scanCommand, leakedCommand, leaverCommand],
  'Undo a mistake (start with "undo"; all data: "operator snapshot"):': [
    deletedCommands,
    restoreCommands,
  ],
  'Run and back up a cluster:': [setupCommand, serverCommand, operatorCommands, ceremonyCommands],
  'Check a cluster:': [doctorCommand, topCommand, auditCommands, chaosCommands],
  'Move data in or out:': [importCommands, exportCommand, exportCommands],
  'Call any path of the API:': [pathCommands],
  'This program:': [printCommands, programCommands, versionCommand, unsupportedCommands],
};

/** The rows of all commands, for both command lines. */
export const commands = Object.values(sections)
  .flat()
  .flatMap((table) => Object.entries(table));

/** The rows that `strongroom` has. */
export const strongroomCommands: ReadonlyMap<string, StrongroomRow> = new Map(
  commands.filter((command): command is [string, StrongroomRow] => 'about' in command[1]),
);

/** Returns the heading above a command in the help of the program or of `operator`; "" for other commands. */
export function headingOf(name: string): string {
  const candidates = Object.entries([sections, operatorSections][name.split(' ').length - 1] ?? {});
  return candidates.find(([, tables]) => tables.some((table) => name in table))?.[0] ?? '';
}
