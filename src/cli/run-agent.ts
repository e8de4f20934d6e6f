import type { AgentFlags, ConfigFault } from '../delivery/index.ts';
import { StrongroomError } from '../lib/index.ts';
import type { Invocation } from './cli.ts';
import { exitStatus } from './errors/exit-status.ts';
import type { Options } from './input/options.ts';

type AgentFlag =
  | 'check'
  | 'address'
  | 'namespace'
  | 'exit-after-auth'
  | `ca-${'cert' | 'path'}`
  | `client-${'cert' | 'key'}`
  | `tls-${'server-name' | 'skip-verify'}`
  | `log-${'level' | 'format' | 'file'}`;

/**
 * Runs the agent for either command line.
 * @param greeting the text that scripts wait for. It is printed after the start.
 * @returns the exit status.
 * @throws StrongroomError `config.invalid` with every error in the configuration.
 */
export async function runAgentCommand(
  { io, options }: Invocation<AgentFlag>,
  configs: readonly string[],
  { greeting = '', consistency }: { readonly greeting?: string } & Pick<AgentFlags, 'consistency'>,
): Promise<number> {
  // The agent's code is imported here, so that every other command starts without it.
  const { agentLog, endAlike, planOf, readAgentConfig, runAgent, statusOf } = await import(
    '../delivery/index.ts'
  );
  const { config, faults } = readAgentConfig(
    configs,
    { ...agentFlagsOf(options), consistency },
    io.env,
  );
  const isValid = faults.every(({ isHarmless }) => isHarmless);
  const plan = isValid ? planOf(config, io.env) : { steps: [], faults: [] };
  const all = [...faults, ...plan.faults];
  const errors = all.filter(({ isHarmless }) => !isHarmless);
  for (const fault of all) if (fault.isHarmless) io.err(`Warning: ${sentence(fault)}\n`);
  if (errors.length > 0)
    throw new StrongroomError(
      'config.invalid',
      `Cannot start the agent: ${errors.map(sentence).join('\n       ')}`,
      {
        details: {
          next: 'docs/guides/delivery/file-agent.md lists the settings; --check validates them without starting',
        },
      },
    );
  if (options.flag('check')) {
    io.out(`The agent would:\n${plan.steps.map((step) => `- ${step}\n`).join('')}`);
    return all.length === 0 ? exitStatus.ok : exitStatus.failedCheck;
  }
  const log = agentLog(config.log, (line) => io.err(line));
  // SIGHUP needs a handler, or it would end the agent. Log files need no reopening, because each line opens them again.
  const onHangUp = () =>
    log.info({}, 'SIGHUP does not reload the configuration: restart the agent');
  process.on('SIGHUP', onHangUp);
  io.out(greeting);
  try {
    const ending = await runAgent(config, { env: io.env, log, signal: io.signal });
    endAlike(ending);
    return statusOf(ending);
  } finally {
    process.off('SIGHUP', onHangUp);
  }
}

function agentFlagsOf(options: Options<AgentFlag>): AgentFlags {
  // A switch that was not typed leaves the setting of the configuration in force.
  const typedSwitch = (name: AgentFlag) => (options.has(name) ? options.flag(name) : undefined);
  return {
    address: options.text('address'),
    caCert: options.text('ca-cert'),
    caPath: options.text('ca-path'),
    clientCert: options.text('client-cert'),
    clientKey: options.text('client-key'),
    tlsServerName: options.text('tls-server-name'),
    tlsSkipVerify: typedSwitch('tls-skip-verify'),
    namespace: options.text('namespace'),
    exitAfterAuth: typedSwitch('exit-after-auth'),
    logLevel: options.text('log-level'),
    logFormat: options.text('log-format'),
    logFile: options.text('log-file'),
  };
}

function sentence({ place, why }: ConfigFault): string {
  return place === '' ? why : `${place}: ${why}`;
}
