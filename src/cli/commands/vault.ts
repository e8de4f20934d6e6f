import { Command } from 'commander';
import { StrongroomError } from '../../lib/index.ts';

/**
 * Lists `strongroom vault` in the help. The command itself runs before commander, because it parses flags differently.
 */
export function vaultCommand(): Command {
  return new Command('vault')
    .description("a drop-in replacement for Vault's command line, for scripts")
    .argument('[words...]')
    .allowUnknownOption()
    .action(() => {
      throw new StrongroomError(
        'cli.usage',
        'Cannot read flags before "vault": write them after it, as strongroom vault -address=URL ...',
      );
    });
}
