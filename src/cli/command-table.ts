import type { RequestOf, ResponseOf, UnaryName } from '../lib/wire/index.ts';
import type { Cli, Invocation } from './cli.ts';
import { type Flag, wrapFlag } from './input/flag.ts';
import type { PathRequest } from './io.ts';
import type { ListIn } from './requests/list-all.ts';
import type { VaultForm } from './vault-compat/form.ts';

/**
 * The commands of `strongroom` and `strongroom vault`, by their names. A command that both have is one row:
 *
 *     'policy delete': {
 *       about: 'remove a policy',
 *       args: { '<name>': '' },
 *       operation: 'policy.delete',
 *       vault: vaultForm({ request: (_, name) => ['DELETE', `sys/policies/acl/${name}`] }),
 *     },
 */
export type CommandTable = Readonly<Record<string, StrongroomRow | { readonly vault: VaultForm }>>;

export type StrongroomRow = Usage | AnyOperationRow | ProcedureRow | ServerRow;
/** A row for any one operation, whose name determines the types of the row's functions. */
type AnyOperationRow = { [Name in UnaryName]: OperationRow<Name> }[UnaryName];

/** How a command is typed. A row with only these fields is a group, and precedes its commands. */
interface Usage {
  /** The description in the help. */
  readonly about: string;
  /** Arguments as the help writes them (`<path>`, `[data...]`), each with its description. */
  readonly args?: Readonly<Record<string, string | Flag>>;
  /** Flags as the help writes them, each with its description. */
  readonly flags?: Flags;
  /** Whether the command runs if only the name of its group is typed. */
  readonly isDefault?: true;
  /** Whether the command can also print CSV. */
  readonly csv?: true;
  /** Whether the command can also print variables, in the formats `env` and `shell`. */
  readonly variables?: true;
  /** Unknown flags are arguments, because they are meant for another parser. */
  readonly passesOn?: true;
  /** The command, or each one in the group, works on this machine and needs no server. */
  readonly isLocal?: true;
  /** Why `--show-policy` can't print a rule for the command, or for those in the group. */
  readonly noPolicy?: string;
  /** The command's form in `strongroom vault`. */
  readonly vault?: VaultForm | undefined;
}

/** A command that makes one request and prints the response. */
export interface OperationRow<Name extends string> extends Usage {
  readonly operation: Name;
  /** Builds the operation's request. By default, each argument becomes the field of its name. */
  readonly request?: (cli: Cli, ...args: string[]) => RequestOf<Name> | Promise<RequestOf<Name>>;
  /** Builds the same request for the HTTP API, which is used if the user wants the response wrapped. */
  wrapped?(cli: Cli, ...args: string[]): PathRequest | Promise<PathRequest>;
  /** The field of the response that holds a list, which is read page by page. */
  readonly pages?: ListIn<ResponseOf<Name>>;
  /** Explains what the command would destroy. Without `--yes`, the command only prints this. */
  refusal?(...args: string[]): string;
  /** For a deletion: says afterwards how to undo it. */
  undo?(cli: Cli, ...args: string[]): void;
  /** The sentence that is printed for people when the command succeeds. */
  done?(...args: string[]): string;
  /** Prints the response. Without this and `done`, all fields are printed. */
  readonly print?: (
    cli: Cli,
    response: ResponseOf<Name>,
    ...args: string[]
  ) => void | Promise<void>;
}

/** A command with several requests, or with work on this machine. It may return an exit status other than 0. */
interface ProcedureRow extends Usage {
  readonly run: (cli: Cli, ...args: string[]) => Promise<number | void>;
}

/** A command that starts or stops servers. It prints no response, so it works with any output format. */
interface ServerRow extends Usage {
  readonly start: (invocation: Invocation) => Promise<void>;
}

type Flags = Readonly<Record<string, string | Flag>>;

/** Returns the flags of a row, including those that follow from its other fields. */
export function flagsOf(row: StrongroomRow): Flags {
  const confirmation = {
    '--yes': 'undo' in row ? 'confirm the deletion' : "confirm; this can't be undone",
  };
  return { ...row.flags, ...('wrapped' in row && wrapFlag), ...('refusal' in row && confirmation) };
}

/** Returns the words that can follow `words` in the names of commands. */
export function wordsAfter(names: readonly string[], words: readonly string[]): string[] {
  const start = words.map((word) => `${word} `).join('');
  const inside = names.filter((name) => name.startsWith(start));
  return [...new Set(inside.map((name) => name.split(' ')[words.length] ?? ''))];
}
