import { StrongroomError } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Invocation } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { isAboutLogins, type JsonObject, readKeyValues } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import type { Api } from './api.ts';
import type { Connection, VaultFlags } from './flags.ts';
import type { Printer } from './printer.ts';

/**
 * How a command of `vault` is typed. The fields `about`, `args` and `isLocal` default to those of its row.
 * @typeParam Name the names of its flags.
 */
interface Usage<Name extends string> {
  readonly about?: string;
  /** The arguments after the command's name: `<path>`, `[token]` for an optional one, `[data...]` for any number. */
  readonly args?: readonly string[];
  readonly isLocal?: boolean;
  readonly flags?: VaultFlags<Name>;
  /** Flags that select a mode of the command, each with the flags that are valid in it. "" is the default mode. */
  readonly modes?: Readonly<Partial<Record<NoInfer<Name> | '', readonly NoInfer<Name>[]>>>;
  /** Everything after the first argument is for another program, including flags. */
  readonly passesOn?: true;
  /** The command is not supported here and only prints the reason, so its flags are ignored. */
  readonly isAbsent?: true;
  /** The words after "Error" that scripts look for. PATH is the requested path, and $1 and $2 are the arguments. */
  readonly failure?: string | undefined;
}

/** A step of a command. Most arguments are paths, so `paths` has them all without slashes at their ends. */
type Step<Name extends string, Result> = (call: VaultCall<Name>, ...paths: string[]) => Result;

/** A command that sends one request and prints the response, like a row with `operation`. */
interface OneRequest<Name extends string, Body> {
  readonly request: Step<Name, readonly [method: string, path: string, body?: object | undefined]>;
  /** The sentence that is printed instead of the response. */
  readonly done?: (...paths: string[]) => string;
  /** Prints the response. Without this and `done`, all fields are printed. */
  readonly print?: (call: VaultCall<Name>, body: Body) => Promise<void>;
}

/** A command with several requests, or with work on this machine. It may return an exit status other than 0. */
interface Procedure<Name extends string> {
  readonly run: Step<Name, Promise<number | void>>;
}

/** The form of a command in `strongroom vault`: its flags, its HTTP requests and its output. */
export interface VaultForm extends Usage<string>, Procedure<string> {}

/** One run of a command of `vault`. */
export interface VaultCall<in Name extends string = never> extends Invocation<Name | Connection> {
  readonly api: Api;
  readonly out: Printer;
  /** The arguments after the command's name, as they were typed. */
  readonly args: readonly string[];
  /** Returns the value of a flag, or else of its environment variable. */
  readonly setting: (name: Name | Connection) => string | undefined;
}

type Declared<Name extends string, Body> = Usage<Name> &
  (Procedure<NoInfer<Name>> | OneRequest<NoInfer<Name>, Body>);

/** Declares the field `vault` of a row. The compiler checks that the form reads only the flags that it declares. */
export function vaultForm<Name extends string = never, Body extends object = http.Envelope>(
  form: Declared<Name, Body>,
): VaultForm {
  if ('run' in form) return form;
  const { flags = {}, request, done, print = (call, body) => call.out.envelope(body) } = form;
  async function run(call: VaultCall<string>, ...paths: string[]): Promise<void> {
    const parts = request(call, ...paths);
    if (done === undefined) return await print(call, await call.api.fetch<Body>(...parts));
    await call.api.send(...parts);
    // A command without -format prints its sentence even if VAULT_FORMAT is set.
    if (call.out.isTable || !('format' in flags)) call.out.line(done(...paths));
  }
  return { ...form, run };
}

/** Declares the row of a command that only `strongroom vault` has. */
export function vaultOnly<Name extends string = never, Body extends object = http.Envelope>(
  form: Declared<Name, Body> & { readonly about: string },
): { readonly vault: VaultForm } {
  return { vault: vaultForm<Name, Body>(form) };
}

/** @throws StrongroomError `cli.usage` for a wrong number of arguments. */
export function countArgs(args: readonly string[], least: number, most: number = least): void {
  if (args.length >= least && args.length <= most) return;
  const isFew = args.length < least;
  const what = isFew ? 'Not enough' : 'Too many';
  throw usageError(`${what} arguments (expected ${isFew ? least : most}, got ${args.length})`);
}

/** Parses the arguments after the path, such as "key=value". @throws StrongroomError `cli.usage` */
export async function dataOfArgs(
  { args, io }: VaultCall,
  { isSecret = false } = {},
): Promise<JsonObject> {
  try {
    const [path = '', ...data] = args;
    return await readKeyValues(data, io, { isTyped: isAboutLogins(trimSlashes(path)), isSecret });
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    throw usageError(`Failed to parse K=V data: ${error.message}`);
  }
}
