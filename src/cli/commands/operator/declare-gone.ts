import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { ownNodeFlags, withOwnNode } from './own-node.ts';

export const declareGoneCommand: CommandTable = {
  'operator declare-gone': {
    about: 'let a cut-off replica unseal without a lost one; run it on the remaining replica',
    args: { '<name>': 'the lost replica of the same region' },
    flags: { ...ownNodeFlags, '--yes': "don't ask for confirmation" },
    run: declareGone,
  },
};

async function declareGone(cli: Cli, name: string): Promise<void> {
  const { io, options } = cli;
  if (!options.flag('yes')) {
    io.err(
      `Continue only if ${name} is not running, and nobody has changed the HSM's PIN. Otherwise each of the two nodes can spend one try.\n`,
    );
    const typed = await io.ask(`Type the name of the lost replica (${name}): `);
    if (typed?.trim() !== name)
      throw usageError(
        'Nothing was changed, because the name was not confirmed; without a terminal, use --yes',
      );
  }
  await withOwnNode(cli, (node, controlKey) =>
    node.call('recovery.declareGone', { controlKey, name }, { signal: io.signal }),
  );
  cli.print({
    document: { gone: name },
    table: () =>
      `This node no longer waits for ${name}, until that responds or the outage ends.\n"strongroom status" shows whether it has unsealed, or what else prevents that.\n`,
  });
}
