import { Argument, Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { hasCode, InvariantError, invariant, type StrongroomError } from '../lib/index.ts';
import { formatOf } from './cli.ts';
import { flagsOf, type StrongroomRow } from './command-table.ts';
import { headingOf, strongroomCommands } from './commands/index.ts';
import { programRow } from './commands/program-row.ts';
import { exitStatus, exitStatusOf } from './errors/exit-status.ts';
import { explainFailure } from './errors/explain.ts';
import { commanderError, usageError } from './errors/usage.ts';
import { normaliseFlags } from './input/arguments.ts';
import { parseCount, parseDuration } from './input/durations.ts';
import type { Flag } from './input/flag.ts';
import { collectList, collectPair } from './input/key-values.ts';
import { Options } from './input/options.ts';
import { plainWords } from './input/wanted-help.ts';
import type { CliIo } from './io.ts';
import { runCommand } from './run-command.ts';

/** Stores the exit status of the command that ran. */
interface Outcome {
  status: number;
  /** Why the command line is invalid. */
  misuse?: StrongroomError;
}

/**
 * Runs one command.
 *
 * @param args the arguments after the program's name.
 * @returns the exit status.
 */
export async function runCli(args: readonly string[], io: CliIo): Promise<number> {
  const outcome: Outcome = { status: exitStatus.ok };
  const program = createProgram(io, outcome, args);
  try {
    await program.parseAsync(normaliseFlags(plainWords(args)), { from: 'user' });
    return outcome.status;
  } catch (thrown) {
    const isUsage = thrown instanceof CommanderError;
    if (isUsage && outcome.misuse === undefined)
      return thrown.exitCode === 0 ? exitStatus.ok : exitStatus.local;
    // A closed pipe ends the command like Ctrl-C, but output that could not be written to a file is still a failure.
    const isCutOff = hasCode(thrown, 'cli.file-unwritable');
    if (io.signal.aborted && !isCutOff) return exitStatus.interrupted;
    const error = isUsage ? outcome.misuse : thrown;
    io.err(explainFailure(error, formatOf(io, new Options(program.opts()))));
    return error instanceof InvariantError ? InvariantError.EXIT_STATUS : exitStatusOf(error);
  }
}

/**
 * Creates commander's program from the table of commands.
 * @param args the command line. Groups that it doesn't name stay empty, so that the start is faster. Default: all groups.
 */
export function createProgram(io: CliIo, outcome: Outcome, args?: readonly string[]): Command {
  const program = commandOf('strongroom', programRow);
  const groups = new Map([['', program]]);
  for (const [typed, row] of strongroomCommands) {
    const words = typed.split(' ');
    if (words.length > 1 && args?.some((arg) => arg === words[0]) === false) continue;
    const group = groups.get(words.slice(0, -1).join(' '));
    invariant(group !== undefined, 'write the command after its group', { typed });
    const command = commandOf(words.at(-1) ?? '', row).helpGroup(headingOf(typed));
    groups.set(typed, command);
    group.addCommand(command, { isDefault: row.isDefault === true });
    if (!('run' in row || 'operation' in row || 'start' in row)) continue;
    command.action(async () => {
      const options = new Options(command.optsWithGlobals());
      if (options.flag('show-policy')) requirePolicy(typed);
      requireItems(row, options);
      const values: string[] = command.processedArgs.flatMap((arg) => arg ?? []);
      outcome.status = await runCommand(row, { io, options }, values);
    });
  }
  configure(program, io, outcome, program.name());
  return program;
}

function commandOf(name: string, row: StrongroomRow): Command {
  const command = new Command(name)
    .description(row.about)
    .allowUnknownOption(row.passesOn === true);
  for (const [typed, { about, choices }] of declared(row.args)) {
    const argument = new Argument(typed, about);
    command.addArgument(choices === undefined ? argument : argument.choices(choices));
  }
  for (const [typed, flag] of declared(flagsOf(row))) command.addOption(optionOf(typed, flag));
  return command;
}

/** Returns the declared arguments or flags as pairs. A plain string is short for `{ about: string }`. */
function declared(all: StrongroomRow['flags'] = {}): (readonly [typed: string, Flag])[] {
  return Object.entries(all).map(([typed, one]) => [
    typed,
    typeof one === 'string' ? { about: one } : one,
  ]);
}

function parserOf({ takes = 'text', range }: Flag): Flag['parse'] {
  const byType: Readonly<Record<string, Flag['parse']>> = {
    count: parseCount,
    duration: parseDuration,
    list: collectList,
    pairs: collectPair,
  };
  if (range === undefined) return byType[takes];
  const [min, max] = range;
  return (text) => {
    const value = Number(text);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`Use a whole number from ${min} to ${max}.`);
  };
}

function optionOf(typed: string, flag: Flag): Option {
  const { about, choices, preset, isRequired } = flag;
  const parse = flag.parse?.bind(flag) ?? parserOf(flag);
  const option = new Option(typed, about);
  if (choices !== undefined) option.choices(choices);
  if (parse !== undefined) option.argParser(parse);
  if (parse !== undefined && typeof preset === 'string')
    option.default(parse(preset, undefined), preset);
  else option.default(preset);
  return option.makeOptionMandatory(isRequired === true);
}

/** @throws StrongroomError `cli.usage` if a flag with `needsItems` was typed without any. */
function requireItems(row: StrongroomRow, options: Options): void {
  for (const [typed, { needsItems }] of declared(row.flags)) {
    if (needsItems !== true) continue;
    const name = new Option(typed).name();
    if (options.has(name) && options.list(name).every((item) => item.trim() === ''))
      throw usageError(`--${name} is empty: name at least one value`);
  }
}

/** @throws StrongroomError `cli.usage` if `--show-policy` can't print a rule. It would really run a local command. */
function requirePolicy(name: string): void {
  for (const [typed, { isLocal, noPolicy }] of strongroomCommands) {
    const why = isLocal === true ? 'it runs locally, and needs none' : noPolicy;
    if (why !== undefined && `${name} `.startsWith(`${typed} `))
      throw usageError(`Cannot show a policy for "${name}": ${why}`);
  }
}

/** Makes commander print through `io` and never end the process. */
function configure(command: Command, io: CliIo, outcome: Outcome, path: string): void {
  command
    .exitOverride()
    .showSuggestionAfterError(true)
    .helpCommand(false)
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({
      writeOut: (text) => io.out(text),
      writeErr: (text) => io.err(text),
      // Commander's usage errors are stored, and printed in the requested format when the command has ended.
      outputError: (text) => {
        outcome.misuse = commanderError(path, text);
      },
      getOutHelpWidth: io.columns,
      getErrHelpWidth: io.columns,
    });
  for (const inner of command.commands) configure(inner, io, outcome, `${path} ${inner.name()}`);
}
