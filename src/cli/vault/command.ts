import { StrongroomError } from '../../lib/index.ts';
import type { http } from '../../wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { isAboutLogins, type JsonObject, readKeyValues } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import type { CliIo } from '../io.ts';
import type { Api } from './api.ts';
import { type Connection, connection, type Flags, help, printed } from './flags.ts';
import type { Printer } from './printer.ts';
import type { FlagValues } from './typed-command.ts';

/** How a command of `vault` is typed. @typeParam Name the names of its flags. */
interface Usage<Name extends string> {
  readonly about: string;
  /** The arguments after the command's name: `path`, `[token]` for an optional one, `data...` for any number. */
  readonly args?: readonly string[];
  readonly flags?: Flags<Name>;
  /** Flags that select a mode of the command, each with the flags that are valid in it. "" is the default mode. */
  readonly modes?: Readonly<Partial<Record<NoInfer<Name> | '', readonly NoInfer<Name>[]>>>;
  /** Everything after the first argument is for another program, including flags. */
  readonly passesOn?: true;
  /** The command works on this machine and needs no server. */
  readonly isLocal?: true;
  /** The command is not supported here and only prints the reason, so its flags are ignored. */
  readonly isAbsent?: true;
}

/** A step of a command. Most arguments are paths, so `paths` has them all without slashes at their ends. */
type Step<Name extends string, Result> = (call: CommandCall<Name>, ...paths: string[]) => Result;

/** A command that sends one request and prints the response, like a row with `operation` in `../command-table.ts`. */
interface OneRequest<Name extends string, Body> {
  readonly request: Step<Name, readonly [method: string, path: string, body?: object | undefined]>;
  /** The sentence that is printed instead of the response. */
  readonly done?: (...paths: string[]) => string;
  /** Prints the response. Without this and `done`, all fields are printed. */
  readonly print?: (call: CommandCall<Name>, body: Body) => Promise<void>;
}

/** A command with several requests, or with work on this machine. It may return an exit status other than 0. */
interface Procedure<Name extends string> {
  readonly run: Step<Name, Promise<number | void>>;
}

export interface VaultCommand extends Usage<string>, Procedure<string> {
  readonly args: readonly string[];
  readonly flags: Flags;
}

export type VaultCommands = Readonly<Record<string, VaultCommand>>;

export interface CommandCall<in Name extends string = string> {
  readonly io: CliIo;
  readonly api: Api;
  readonly flags: FlagValues<Name | Connection>;
  readonly out: Printer;
  /** The arguments after the command's name, as they were typed. */
  readonly args: readonly string[];
}

/** Declares a command of `vault`. The compiler checks that it reads only the flags that it declares. */
export function command<Name extends string = never, Body extends object = http.Envelope>(
  row: Usage<Name> & (Procedure<NoInfer<Name>> | OneRequest<NoInfer<Name>, Body>),
): VaultCommand {
  const { args = [], flags = {} } = row;
  if ('run' in row) return { ...row, args, flags };
  const { request, done, print = (call, body) => call.out.envelope(body) } = row;
  async function run(call: CommandCall, ...paths: string[]): Promise<void> {
    const parts = request(call, ...paths);
    if (done === undefined) return await print(call, await call.api.fetch<Body>(...parts));
    await call.api.send(...parts);
    // A command without -format prints its sentence even if VAULT_FORMAT is set.
    if (call.out.isTable || !('format' in flags)) call.out.line(done(...paths));
  }
  return { ...row, args, flags, run };
}

/** The flags that a command has in addition to its own. */
export function sharedFlags({ isLocal }: VaultCommand): Flags {
  return isLocal === true ? help : { ...connection, ...help };
}

/** @throws StrongroomError `cli.usage` for a wrong number of arguments, before any request is sent. */
export function checkArgs({ args: named }: VaultCommand, args: readonly string[]): void {
  const least = named.filter((name) => !/^\[|^data\.\.\.$/.test(name)).length;
  const most = named.some((name) => name.includes('...')) ? Number.POSITIVE_INFINITY : named.length;
  countArgs(args, least, most);
}

/** @throws StrongroomError `cli.usage` */
export function countArgs(args: readonly string[], least: number, most: number = least): void {
  if (args.length >= least && args.length <= most) return;
  const isFew = args.length < least;
  const what = isFew ? 'Not enough' : 'Too many';
  throw usageError(`${what} arguments (expected ${isFew ? least : most}, got ${args.length})`);
}

/** @throws StrongroomError `cli.usage` if one flag would make another one ineffective. */
export function checkModes({ modes, flags }: VaultCommand, { names }: FlagValues): void {
  if (modes === undefined) return;
  const own = names.filter((name) => name in flags && !(name in printed));
  const mode = own.find((name) => name in modes);
  const counting = modes[mode ?? ''];
  const lost = own.find((name) => name !== mode && counting?.includes(name) === false);
  if (lost === undefined) return;
  const others = Object.keys(modes).filter((name) => modes[name]?.includes(lost) === true);
  throw usageError(
    mode === undefined
      ? `The flag -${lost} has no effect without -${others.join(' or -')}`
      : `Cannot use -${mode} with -${lost}`,
  );
}

/** Parses the arguments after the path, such as "key=value". @throws StrongroomError `cli.usage` */
export async function dataOfArgs({ args, io }: CommandCall<never>): Promise<JsonObject> {
  try {
    const [path = '', ...data] = args;
    return await readKeyValues(data, io, isAboutLogins(trimSlashes(path)));
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    throw usageError(`Failed to parse K=V data: ${error.message}`);
  }
}
