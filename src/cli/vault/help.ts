import { sharedFlags, type VaultCommand } from './command.ts';
import { vaultCommands } from './commands.ts';
import type { Flag, Flags } from './flags.ts';

/** Returns the help of a command. */
export function helpOf(name: string, command: VaultCommand): string {
  const { about, args, flags } = command;
  const usage = args.map((arg) => arg.toUpperCase()).join(' ');
  return `Usage: vault ${name} [flags] ${usage}`.trimEnd().concat(`

  ${about}

${section('Flags', flags)}${section('Flags of all commands', sharedFlags(command))}`);
}

/** Lists all commands, or those that begin with `words`. */
export function listOf(words: readonly string[]): string {
  const names = Object.keys(vaultCommands)
    .filter((name) => vaultCommands[name]?.isAbsent !== true)
    .sort();
  const within = names.filter((name) => `${name} `.startsWith(`${words[0] ?? ''} `));
  const listed = within.length > 0 ? within : names;
  const width = Math.max(...listed.map((name) => name.length));
  const rows = listed.map((name) => `    ${name.padEnd(width)}  ${vaultCommands[name]?.about}\n`);
  return `Usage: vault <command> [flags] [args]\n\nCommands:\n${rows.join('')}`;
}

function section(title: string, flags: Flags): string {
  const supported = Object.entries(flags).filter(([, { refused }]) => refused === undefined);
  if (supported.length === 0) return '';
  const rows = supported.map(([name, flag]) => [typedAs(name, flag), meaningOf(flag)] as const);
  const width = Math.max(...rows.map(([typed]) => typed.length));
  return `${title}:\n${rows.map(([typed, about]) => `    ${typed.padEnd(width)}  ${about}\n`).join('')}\n`;
}

function typedAs(name: string, { takes, short }: Flag): string {
  const value = {
    switch: '',
    text: '=TEXT',
    count: '=NUMBER',
    duration: '=DURATION',
    list: '=TEXT...',
    pairs: '=KEY=VALUE...',
  }[takes];
  return `-${name}${short === undefined ? '' : `, -${short}`}${value}`;
}

function meaningOf({ about, choices, variable }: Flag): string {
  const values = choices === undefined ? '' : `: ${choices.join(', ')}`;
  return `${about}${values}${variable === undefined ? '' : ` (${variable})`}`;
}
