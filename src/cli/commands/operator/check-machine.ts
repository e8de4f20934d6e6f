import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { renderTable } from '../../output/table.ts';
import { wrongPinFlag } from './check-hsm.ts';
import { ownNodeFlags } from './own-node.ts';

export const checkMachineCommand: CommandTable = {
  'operator check-machine': {
    about: "try a node's HSMs, certificate, peers, clock, folders and audit targets, as this user",
    flags: { ...ownNodeFlags, ...wrongPinFlag },
    isLocal: true,
    run: checkMachine,
  },
};

async function checkMachine(cli: Cli): Promise<number> {
  const { options } = cli;
  const { loadMachineCheck, readNodeConfig } = await import('../../../server/index.ts');
  const config = readNodeConfig(options.text('config') ?? '');
  const isAfterWrongPin = options.flag('after-wrong-pin');
  const checks = await (await loadMachineCheck()).checkMachine(config, { isAfterWrongPin });
  const rows = checks.map(({ check, result, detail }) => [check, result, detail]);
  cli.print({
    document: { checks },
    table: () => renderTable(['Check', 'Result', 'Detail'], rows),
  });
  return checks.some(({ result }) => result === 'trouble') ? exitStatus.failedCheck : exitStatus.ok;
}
