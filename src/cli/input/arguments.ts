import { flagsOf } from '../command-table.ts';
import { strongroomCommands } from '../commands/index.ts';
import { programRow } from '../commands/program-row.ts';

/** Flags of `vault`, and their names here. */
const ALIASES: Readonly<Record<string, string>> = {
  ns: 'namespace',
  'num-uses': 'use-limit',
  'output-policy': 'show-policy',
};
/** Flags that take `true` or `false`, and mean true without a value. */
const TRUE_ALONE: ReadonlySet<string> = new Set(['cas-required']);

/**
 * Accepts long flags as `vault` does: with one dash (`-format=json`), switches with a value (`-renewable=false`), and
 * under Vault's names. Values and everything after `--` are unchanged.
 */
export function normaliseFlags(args: readonly string[]): string[] {
  const end = args.indexOf('--');
  const flags = end === -1 ? args : args.slice(0, end);
  return [
    ...flags.flatMap((arg, at) => {
      if (isForce(args, at)) return [];
      const [, typedName = '', value] = /^--?([a-z][a-z-]+)(?:=([^]*))?$/.exec(arg) ?? [];
      if (typedName === '') return [arg];
      const name = ALIASES[typedName] ?? typedName;
      if (value === undefined) {
        const isAlone = TRUE_ALONE.has(name) && !isBoolean(flags[at + 1]);
        return [isAlone ? `--${name}=true` : `--${name}`];
      }
      return isBoolean(value) && (isSwitch(name) || isSwitch(`no-${name}`))
        ? switched(name, value === 'true')
        : [`--${name}=${value}`];
    }),
    ...args.slice(flags.length),
  ];
}

/**
 * Whether an argument is the flag of `vault write -f PATH`, which allows a request without data and is not needed here.
 * `-f` is short for `--field` only before a plain name, which no flag, path or data can be.
 */
function isForce(args: readonly string[], at: number): boolean {
  const command = args.find((arg) => strongroomCommands.has(arg));
  if (command !== 'write' && command !== 'patch') return false;
  if (args[at] === '-f') return !/^[^-@/=][^/=]*$/.test(args[at + 1] ?? '');
  return /^(?:-f|--?force)(?:=true|=false)?$/.test(args[at] ?? '');
}

/** `-renewable=false` becomes `--no-renewable`, and `-orphan=false` is dropped. */
function switched(name: string, isOn: boolean): string[] {
  const longName = isOn ? name : `no-${name}`;
  return isSwitch(longName) ? [`--${longName}`] : [];
}

function isBoolean(text: string | undefined): boolean {
  return text === 'true' || text === 'false';
}

/** Whether any command has this long flag without a value. None of these names takes a value in another command. */
function isSwitch(name: string): boolean {
  const flags = [programRow, ...strongroomCommands.values()].flatMap((row) =>
    Object.keys(flagsOf(row)),
  );
  return flags.some((typed) => typed.endsWith(`--${name}`));
}
