import { Command, Option } from 'commander';
import { invariant, type Payload } from '../lib/index.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../wire/index.ts';
import type { Act, Cli, Handler } from './cli.ts';
import { usageError } from './errors/usage.ts';
import type { PathRequest } from './io.ts';
import { type ListIn, listAll } from './list-all.ts';
import { allowCsv } from './output/csv.ts';
import { printEnvelope, sendPathRequest } from './path-request.ts';
import { wrapFlag } from './wrap-flag.ts';

/**
 * Commands by their names. A command for one operation needs only a single row:
 *
 *     'policy delete': { about: 'remove a policy', args: { '<name>': '' }, operation: 'policy.delete' },
 */
export type CommandTable = Readonly<Record<string, Row | Command>>;

export type Row = Usage | AnyOperationRow | ProcedureRow;
/** A row for any one operation, whose name determines the types of the row's functions. */
type AnyOperationRow = { [Name in UnaryName]: OperationRow<Name> }[UnaryName];

/** How a command is typed. A row with only these fields is a group, and precedes its commands. */
interface Usage {
  /** The description in the help. */
  readonly about: string;
  /** Arguments as the help writes them (`<path>`, `[data...]`), each with its description. */
  readonly args?: Readonly<Record<string, string>>;
  /** Flags as the help writes them, each with its description. */
  readonly flags?: Flags;
  /** Another name of the command. */
  readonly alias?: string;
  /** Whether the command runs if only the name of its group is typed. */
  readonly isDefault?: true;
  /** Whether the command can also print CSV. */
  readonly csv?: true;
}

/** A command that makes one request and prints the response. */
interface OperationRow<Name extends string> extends Usage {
  readonly operation: Name;
  /** Builds the operation's request. By default, each argument becomes the field of its name. */
  readonly request?: (cli: Cli, ...args: string[]) => RequestOf<Name> | Promise<RequestOf<Name>>;
  /** Builds the same request for the HTTP API, which is used if the user wants the response wrapped. */
  wrapped?(cli: Cli, ...args: string[]): PathRequest | Promise<PathRequest>;
  /** The field of the response that holds a list, which is read page by page. */
  readonly pages?: ListIn<ResponseOf<Name>>;
  /** Explains what the command would destroy. Without `--yes`, the command only prints this. */
  refusal?(...args: string[]): string;
  /** The sentence that is printed for people when the command succeeds. */
  done?(...args: string[]): string;
  /** Prints the response. Without this and `done`, all fields are printed. */
  readonly print?: (cli: Cli, answer: ResponseOf<Name>, ...args: string[]) => void;
}

/** A command with several requests, or with work on this machine. */
interface ProcedureRow extends Usage {
  readonly run: Handler;
}

type Flags = Readonly<Record<string, string | Flag>>;

interface Flag {
  readonly about?: string;
  /** Parses the flag's value. @param before the value of the same flag earlier on the command line. */
  parse?(text: string, before: unknown): unknown;
  readonly choices?: readonly string[];
  /** The flag's default value, as it would be typed. */
  readonly preset?: string;
  readonly isRequired?: true;
}

/** Adds the commands of a table to a program. */
export function addCommands(program: Command, table: CommandTable, act: Act): void {
  for (const [typed, row] of Object.entries(table)) {
    const words = typed.split(' ');
    const name = words.pop() ?? '';
    const group = words.reduce((above, word) => {
      const found = above.commands.find((one) => one.name() === word);
      invariant(found !== undefined, 'write the command after its group', { typed });
      return found;
    }, program);
    if (row instanceof Command) group.addCommand(row);
    else group.addCommand(commandOf(name, row, act), { isDefault: row.isDefault === true });
  }
}

function commandOf(name: string, row: Row, act: Act): Command {
  const command = new Command(name).description(row.about);
  if (row.alias !== undefined) command.alias(row.alias);
  if (row.csv === true) allowCsv(command);
  for (const [arg, about] of Object.entries(row.args ?? {})) command.argument(arg, about);
  const flags: Flags = { ...row.flags, ...('wrapped' in row ? wrapFlag : {}) };
  for (const [typed, flag] of Object.entries(flags)) {
    command.addOption(optionOf(typed, typeof flag === 'string' ? { about: flag } : flag));
  }
  if ('run' in row) command.action(act(row.run));
  if ('operation' in row)
    command.action(
      act((cli, ...args) => runOperation(row as unknown as OperationRow<string>, cli, args)),
    );
  if ('refusal' in row) command.option('--yes', "confirm; this can't be undone");
  return command;
}

function optionOf(typed: string, flag: Flag): Option {
  const option = new Option(typed, flag.about);
  const { preset } = flag;
  if (flag.choices !== undefined) option.choices(flag.choices);
  if (flag.parse !== undefined) option.argParser((text, before) => flag.parse?.(text, before));
  if (preset !== undefined) {
    if (flag.parse === undefined) option.default(preset);
    else option.default(flag.parse(preset, undefined), preset);
  }
  return option.makeOptionMandatory(flag.isRequired === true);
}

async function runOperation(
  row: OperationRow<string>,
  cli: Cli,
  args: readonly string[],
): Promise<void> {
  if (row.refusal !== undefined && !cli.options.flag('yes')) throw usageError(row.refusal(...args));
  if (row.wrapped !== undefined && cli.options.has('wrapTtl')) {
    if (!cli.options.flag('showPolicy')) {
      const answer = await sendPathRequest(cli, await row.wrapped(cli, ...args));
      return printEnvelope(cli, answer, 'Done.');
    }
    await cli.call('wrapping.wrap', {}, {});
  }
  const request = (await row.request?.(cli, ...args)) ?? byName(row, args);
  const answer =
    row.pages === undefined
      ? await cli.call(row.operation, request)
      : await listAll(cli, row.operation, request, row.pages);
  if (row.print !== undefined) row.print(cli, answer, ...args);
  else if (row.done !== undefined) {
    cli.printDone(row.done(...args), answer);
    cli.warn(answer);
  } else {
    cli.printAnswer(answer);
    cli.warn(answer);
  }
}

function byName({ args = {} }: Usage, values: readonly string[]): Payload {
  const names = Object.keys(args).map((arg) => arg.replace(/[<>]/g, ''));
  return Object.fromEntries(names.map((name, at) => [name, values[at]]));
}
