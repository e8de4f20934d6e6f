import { Command, CommanderError, Option } from 'commander';
import { hasCode, InvariantError } from '../lib/index.ts';
import { actions, formatOf, type Outcome } from './cli.ts';
import { addHeadings, inHelpOrder } from './command-groups.ts';
import { addCommands, type CommandTable } from './command-table.ts';
import { agentCommand } from './commands/agent.ts';
import { approvalCommands } from './commands/approval.ts';
import { auditCommands } from './commands/audit.ts';
import { brokerCommands } from './commands/broker.ts';
import { ceremonyCommands } from './commands/ceremony/index.ts';
import { chaosCommands } from './commands/chaos.ts';
import { completionCommand } from './commands/completion.ts';
import { databaseCommands } from './commands/database.ts';
import { doctorCommand } from './commands/doctor.ts';
import { driftCommands } from './commands/drift.ts';
import { emergencyCommands } from './commands/emergency.ts';
import { identityCommands } from './commands/identity.ts';
import { importCommands } from './commands/import.ts';
import { inventoryCommand } from './commands/inventory.ts';
import { kubernetesCommands } from './commands/kubernetes.ts';
import { kvCommands } from './commands/kv.ts';
import { lambdaLayerCommands } from './commands/lambda-layer.ts';
import { leakedCommand } from './commands/leaked.ts';
import { leaseCommands } from './commands/lease.ts';
import { leaverCommand } from './commands/leaver.ts';
import { loginCommand } from './commands/login.ts';
import { mcpCommand } from './commands/mcp.ts';
import { mountCommands } from './commands/mounts.ts';
import { namespaceCommands } from './commands/namespace.ts';
import { operatorCommands } from './commands/operator/index.ts';
import { pathCommands } from './commands/path.ts';
import { pkiCommands } from './commands/pki.ts';
import { policyCommands } from './commands/policy.ts';
import { printCommands } from './commands/print.ts';
import { runCommand } from './commands/run.ts';
import { scanCommand } from './commands/scan.ts';
import { serverCommand } from './commands/server.ts';
import { sshCommands } from './commands/ssh.ts';
import { statusCommand } from './commands/status.ts';
import { tokenCommands } from './commands/token.ts';
import { topCommand } from './commands/top.ts';
import { transitCommands } from './commands/transit.ts';
import { downCommand, upCommand } from './commands/up.ts';
import { vaultCommand } from './commands/vault.ts';
import { versionCommand } from './commands/version.ts';
import { watchCommand } from './commands/watch.ts';
import { exitStatus, exitStatusOf } from './errors/exit-status.ts';
import { explainFailure } from './errors/explain.ts';
import { commanderError } from './errors/usage.ts';
import { normaliseFlags } from './input/arguments.ts';
import { plainWords } from './input/wanted-help.ts';
import type { CliIo } from './io.ts';
import { Options } from './options.ts';
import { everyFormat } from './output/document.ts';
import { requireCluster } from './show-policy.ts';

/** Creates the whole command line. */
export function createProgram(io: CliIo, outcome: Outcome): Command {
  const act = actions(io, outcome);
  const program = new Command('strongroom')
    .description('Strongroom: a distributed secrets vault')
    .option('-a, --address <host:port>', 'nodes, separated by commas (STRONGROOM_ADDR)')
    .option('--ca-cert <file>', "the cluster's CA (STRONGROOM_CACERT)")
    .option('--namespace <path>', 'the namespace to work in (STRONGROOM_NAMESPACE)')
    .option('--region <region>', 'prefer nodes of this region (STRONGROOM_REGION)')
    .option('--timeout <duration>', 'how long a call may take (STRONGROOM_TIMEOUT; 30s)')
    .option('--insecure-plaintext', 'use no TLS; for development only')
    .option('--show-policy', 'print the policy that the command needs, and do nothing else')
    .addOption(new Option('--format <format>', 'STRONGROOM_FORMAT').choices(everyFormat));
  const commands: CommandTable = {
    server: serverCommand(io),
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
    up: upCommand(io),
    down: downCommand(io),
    vault: vaultCommand(),
    completion: completionCommand(act, () => program),
    ...versionCommand,
  };
  addCommands(program, inHelpOrder(commands), act);
  addHeadings(program);
  program.hook('preAction', (_, command) => {
    if (program.opts()['showPolicy'] === true) requireCluster(command);
  });
  configure(program, io, outcome, program.name());
  return program;
}

/** Makes commander print through `io` and never end the process. */
function configure(command: Command, io: CliIo, outcome: Outcome, path: string): void {
  command
    .exitOverride()
    .showSuggestionAfterError(true)
    .helpCommand(false)
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (text) => io.out(text),
      writeErr: (text) => io.err(text),
      // Commander's usage errors are stored, and printed in the requested format when the command has ended.
      outputError: (text) => {
        outcome.misuse = commanderError(path, text);
      },
      getOutHelpWidth: io.columns,
      getErrHelpWidth: io.columns,
    });
  for (const inner of command.commands) configure(inner, io, outcome, `${path} ${inner.name()}`);
}

/**
 * Runs one command.
 *
 * @param args the arguments after the program's name.
 * @returns the exit status.
 */
export async function runCli(args: readonly string[], io: CliIo): Promise<number> {
  const outcome: Outcome = { status: exitStatus.ok };
  const program = createProgram(io, outcome);
  try {
    await program.parseAsync(normaliseFlags(plainWords(args), program), { from: 'user' });
    return outcome.status;
  } catch (thrown) {
    const isUsage = thrown instanceof CommanderError;
    if (isUsage && outcome.misuse === undefined)
      return thrown.exitCode === 0 ? exitStatus.ok : exitStatus.local;
    // A closed pipe ends the command like Ctrl-C, but output that could not be written to a file is still a failure.
    const isCutOff = hasCode(thrown, 'cli.file-unwritable');
    if (io.signal.aborted && !isCutOff) return exitStatus.interrupted;
    const error = isUsage ? outcome.misuse : thrown;
    io.err(explainFailure(error, formatOf(io, new Options(program.opts()))));
    return error instanceof InvariantError ? InvariantError.EXIT_STATUS : exitStatusOf(error);
  }
}
