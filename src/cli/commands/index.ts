import { inHelpOrder } from '../command-groups.ts';
import type { CommandTable, StrongroomRow } from '../command-table.ts';
import { completionScript } from '../completion.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../flag.ts';
import { everyFormat } from '../output/document.ts';
import { agentCommand } from './agent.ts';
import { approvalCommands } from './approval.ts';
import { auditCommands } from './audit.ts';
import { brokerCommands } from './broker.ts';
import { ceremonyCommands } from './ceremony/index.ts';
import { chaosCommands } from './chaos.ts';
import { databaseCommands } from './database.ts';
import { doctorCommand } from './doctor.ts';
import { driftCommands } from './drift.ts';
import { emergencyCommands } from './emergency.ts';
import { identityCommands } from './identity.ts';
import { importCommands } from './import.ts';
import { inventoryCommand } from './inventory.ts';
import { kubernetesCommands } from './kubernetes.ts';
import { kvCommands } from './kv.ts';
import { lambdaLayerCommands } from './lambda-layer.ts';
import { leakedCommand } from './leaked.ts';
import { leaseCommands } from './lease.ts';
import { leaverCommand } from './leaver.ts';
import { loginCommand } from './login.ts';
import { mcpCommand } from './mcp.ts';
import { mountCommands } from './mounts.ts';
import { namespaceCommands } from './namespace.ts';
import { operatorCommands } from './operator/index.ts';
import { pathCommands } from './path.ts';
import { pkiCommands } from './pki.ts';
import { policyCommands } from './policy.ts';
import { printCommands } from './print.ts';
import { runCommand } from './run.ts';
import { scanCommand } from './scan.ts';
import { serverCommand } from './server.ts';
import { sshCommands } from './ssh.ts';
import { statusCommand } from './status.ts';
import { tokenCommands } from './token.ts';
import { topCommand } from './top.ts';
import { transitCommands } from './transit.ts';
import { unsupportedCommands } from './unsupported.ts';
import { upCommands } from './up.ts';
import { versionCommand } from './version.ts';
import { watchCommand } from './watch.ts';

/** The table of all commands, for both command lines. */
export const commands: CommandTable = {
  ...serverCommand,
  ...agentCommand,
  ...statusCommand,
  ...doctorCommand,
  ...operatorCommands,
  ...kvCommands,
  ...importCommands,
  ...runCommand,
  ...databaseCommands,
  ...transitCommands,
  ...pkiCommands,
  ...sshCommands,
  ...tokenCommands,
  ...leaseCommands,
  ...loginCommand,
  ...printCommands,
  ...policyCommands,
  ...identityCommands,
  ...namespaceCommands,
  ...mountCommands,
  ...watchCommand,
  ...kubernetesCommands,
  ...lambdaLayerCommands,
  ...driftCommands,
  ...brokerCommands,
  ...mcpCommand,
  ...scanCommand,
  ...inventoryCommand,
  ...leakedCommand,
  ...leaverCommand,
  ...pathCommands,
  ...auditCommands,
  ...topCommand,
  ...emergencyCommands,
  ...approvalCommands,
  ...ceremonyCommands,
  ...chaosCommands,
  ...upCommands,
  ...versionCommand,
  ...unsupportedCommands,
  completion: {
    about: 'print a completion script: source <(strongroom completion bash)',
    args: { '<shell>': flag.text('', { choices: ['bash', 'zsh', 'fish'] }) },
    isLocal: true,
    async run({ io }, shell) {
      io.out(completionScript(shell, programRow, strongroomCommands));
    },
  },
  // `../run.ts` starts `strongroom vault` before commander, because it parses flags differently.
  vault: {
    about: "a drop-in replacement for Vault's command line, for scripts",
    args: { '[words...]': '' },
    passesOn: true,
    start: async () => {
      throw usageError(
        'Cannot read flags before "vault": write them after it, as strongroom vault -address=URL ...',
      );
    },
  },
};

/** The rows that `strongroom` has, in the order of its help. */
export const strongroomCommands: ReadonlyMap<string, StrongroomRow> = new Map(
  inHelpOrder(
    Object.entries(commands).filter((one): one is [string, StrongroomRow] => 'about' in one[1]),
  ),
);

/** The program itself, with the flags that all its commands have. */
export const programRow: StrongroomRow = {
  about: 'Strongroom: a distributed secrets vault',
  flags: {
    '-a, --address <host:port>': 'nodes, separated by commas (STRONGROOM_ADDR)',
    '--ca-cert <file>': "the cluster's CA (STRONGROOM_CACERT)",
    '--namespace <path>': 'the namespace to work in (STRONGROOM_NAMESPACE)',
    '--region <region>': 'prefer nodes of this region (STRONGROOM_REGION)',
    '--timeout <duration>': 'how long a call may take (STRONGROOM_TIMEOUT; 30s)',
    '--insecure-plaintext': 'use no TLS; for development only',
    '--show-policy': 'print the policy that the command needs, and do nothing else',
    '--format <format>': flag.text('STRONGROOM_FORMAT', { choices: everyFormat }),
  },
};
