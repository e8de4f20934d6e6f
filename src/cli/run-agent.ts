import type { AgentFlags, ConfigFault } from '../delivery/index.ts';
import { StrongroomError } from '../lib/index.ts';
import { exitStatus } from './errors/exit-status.ts';
import type { CliIo } from './io.ts';

export interface AgentCommand {
  readonly configs: readonly string[];
  readonly flags: AgentFlags;
  /** Whether the command only prints what the agent would do. */
  readonly isCheck: boolean;
  /** The line that scripts wait for. It is printed after the start. */
  readonly greeting?: string;
}

/**
 * Runs the agent.
 * @returns the exit status.
 * @throws StrongroomError `config.invalid` with every error in the configuration.
 */
export async function runAgentCommand(
  { configs, flags, isCheck, greeting = '' }: AgentCommand,
  io: CliIo,
): Promise<number> {
  // The agent's code is imported here, so that every other command starts without it.
  const { agentLog, endAlike, planOf, readAgentConfig, runAgent, statusOf } = await import(
    '../delivery/index.ts'
  );
  const { config, faults } = readAgentConfig(configs, flags, io.env);
  const isSound = faults.every(({ isHarmless }) => isHarmless);
  const plan = isSound ? planOf(config, io.env) : { steps: [], faults: [] };
  const all = [...faults, ...plan.faults];
  const harm = all.filter(({ isHarmless }) => !isHarmless);
  for (const fault of all) if (fault.isHarmless) io.err(`Warning: ${sentence(fault)}\n`);
  if (harm.length > 0)
    throw new StrongroomError(
      'config.invalid',
      `Cannot start the agent: ${harm.map(sentence).join('\n       ')}`,
      { details: { next: 'docs/agent.md lists the settings; --check looks without starting' } },
    );
  if (isCheck) {
    io.out(`The agent would:\n${plan.steps.map((step) => `- ${step}\n`).join('')}`);
    return all.length === 0 ? exitStatus.ok : exitStatus.failedCheck;
  }
  const log = agentLog(config.log, (line) => io.err(line));
  // SIGHUP needs a handler, or it would end the agent. Log files need no reopening, because each line opens them again.
  const onHangUp = () => log.info({}, 'Nothing is reloaded at SIGHUP: start the agent again');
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

function sentence({ place, why }: ConfigFault): string {
  return place === '' ? why : `${place}: ${why}`;
}
