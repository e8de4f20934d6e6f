import { sharedFlags } from './command.ts';
import { vaultCommands } from './commands.ts';

/**
 * Returns the completions for a shell that was set up with `complete -C vault vault`.
 *
 * @param line the text typed so far, with the name of the program.
 */
export function completionsOf(line: string): readonly string[] {
  const typed = line.split(/\s+/).slice(1);
  const current = typed.pop() ?? '';
  const words = typed.filter((one) => !one.startsWith('-')).join(' ');
  const found = Object.keys(vaultCommands).find((name) => `${words} `.startsWith(`${name} `));
  const command = found === undefined ? undefined : vaultCommands[found];
  if (current.startsWith('-') && command !== undefined) {
    const flags = { ...command.flags, ...sharedFlags(command) };
    const names = Object.keys(flags).filter((name) => flags[name]?.refused === undefined);
    return names.map((name) => `-${name}`).filter((flag) => flag.startsWith(current));
  }
  const before = words === '' ? '' : `${words} `;
  const next = Object.keys(vaultCommands)
    .filter((name) => name.startsWith(before) && vaultCommands[name]?.isAbsent !== true)
    .map((name) => name.slice(before.length).split(' ')[0] ?? '');
  return [...new Set(next)].filter((one) => one.startsWith(current)).sort();
}
