import { Command } from 'commander';
import { usageError } from '../errors/usage.ts';

/**
 * Lists `strongroom vault` in the help. The command itself runs before commander, because it parses flags differently.
 */
export function vaultCommand(): Command {
  return new Command('vault')
    .description("a drop-in replacement for Vault's command line, for scripts")
    .argument('[words...]')
    .allowUnknownOption()
    .action(() => {
      throw usageError(
        'Cannot read flags before "vault": write them after it, as strongroom vault -address=URL ...',
      );
    });
}
