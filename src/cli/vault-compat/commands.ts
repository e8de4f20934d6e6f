import { commands } from '../commands/index.ts';
import { connection, help, type VaultFlags } from './flags.ts';
import type { VaultForm } from './form.ts';

/** A form of `vault`, completed with what it shares with its row. */
export interface VaultCommand extends VaultForm {
  readonly about: string;
  readonly args: readonly string[];
  readonly flags: VaultFlags;
}

/** The commands that `strongroom vault` has, including those that are not supported, sorted by name. */
export const vaultCommands: ReadonlyMap<string, VaultCommand> = new Map(
  commands
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([name, row]) => {
      if (row.vault === undefined) return [];
      const { about = '', args = {}, isLocal = false } = 'about' in row ? row : {};
      return [[name, { about, args: Object.keys(args), isLocal, flags: {}, ...row.vault }]];
    }),
);

/** Returns the longest command that the words begin with. */
export function findCommand(words: readonly string[]): [name: string, VaultCommand] | undefined {
  return [...vaultCommands].findLast(([name]) => `${words.join(' ')} `.startsWith(`${name} `));
}

/** The flags that a command has in addition to its own. */
export function sharedFlags({ isLocal }: VaultCommand): VaultFlags {
  return isLocal === true ? help : { ...connection, ...help };
}
