import { nearestWord } from '../../lib/index.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { plainWords } from '../input/wanted-help.ts';
import type { CliIo } from '../io.ts';
import { Api, Wrapped } from './api.ts';
import {
  type CommandCall,
  checkArgs,
  checkModes,
  sharedFlags,
  type VaultCommand,
} from './command.ts';
import { vaultCommands } from './commands.ts';
import { completionsOf } from './completion.ts';
import { failureOf } from './failures.ts';
import { connection, type Flags, help } from './flags.ts';
import { helpOf, listOf } from './help.ts';
import { Printer } from './printer.ts';
import { FlagValues, readTyped, type TypedCommand } from './typed-command.ts';
import { ShownInstead } from './unsent-request.ts';

const WORDS_MAX = 4;
/** The exit status for an unknown command, the same as in shells. */
const NO_COMMAND = 127;
const allFlags: Flags = Object.assign(
  { ...connection, ...help },
  ...Object.values(vaultCommands).map(({ flags }) => flags),
);

/**
 * The command line of Vault, for scripts that were written for it. Commands, flags, variables, output and exit status
 * are the same.
 *
 * @param args the arguments after `vault`.
 * @returns 0, 1 for an error on this machine, 2 for a refusal of the server or a sealed one, or 127 for an unknown
 *   command.
 */
export async function runVault(args: readonly string[], io: CliIo): Promise<number> {
  const line = io.env['COMP_LINE'];
  if (line !== undefined) {
    io.out(completionsOf(line).join('\n'));
    return 0;
  }
  const typed = readTyped(
    plainWords(args),
    allFlags,
    (start) => start.length === 2 && vaultCommands[start[0] ?? '']?.passesOn === true,
  );
  const { words } = typed;
  const length = [...Array(WORDS_MAX + 1).keys()]
    .reverse()
    .find((one) => Object.hasOwn(vaultCommands, words.slice(0, one).join(' ')));
  const name = words.slice(0, length ?? 0).join(' ');
  const command = vaultCommands[name];
  if (typed.flags.some((flag) => ['help', 'h'].includes(flag.name))) {
    io.out(command === undefined ? listOf(words) : helpOf(name, command));
    return 0;
  }
  if (command === undefined) {
    io.err(`${unknownCommandMessage(words)}${listOf(words)}`);
    const isGroup = Object.keys(vaultCommands).some((one) => one.startsWith(`${words[0]} `));
    return isGroup ? 1 : NO_COMMAND;
  }
  return await runCommand(name, command, { flags: typed.flags, words: words.slice(length) }, io);
}

async function runCommand(
  name: string,
  command: VaultCommand,
  typed: TypedCommand,
  io: CliIo,
): Promise<number> {
  const { words: args } = typed;
  try {
    const typedFlags = command.isAbsent === true ? [] : typed.flags;
    const flags = new FlagValues(name, typedFlags, { ...command.flags, ...sharedFlags(command) });
    checkModes(command, flags);
    checkArgs(command, args);
    const out = new Printer(io, flags);
    let api: Api | undefined;
    const call: CommandCall = {
      io: flags.flag('non-interactive') === true ? withoutUser(io) : io,
      flags,
      out,
      args,
      // The HTTP client is created on demand, because not every command needs a server, and the settings for it may be
      // invalid.
      get api() {
        api ??= new Api(io, flags);
        return api;
      },
    };
    return await ended(call, command.run(call, ...args.map(trimSlashes)));
  } catch (error) {
    if (io.signal.aborted) return exitStatus.interrupted;
    const [text, status] = failureOf(error, name, args);
    io.err(`${text}\n`);
    return status;
  }
}

/**
 * Runs a command. Any request in it may end it early, because its response was wrapped, or because it is only printed.
 */
async function ended({ io, out }: CommandCall, run: Promise<number | void>): Promise<number> {
  try {
    return (await run) ?? 0;
  } catch (error) {
    if (error instanceof Wrapped) await out.envelope(error.response);
    else if (error instanceof ShownInstead) io.out(`${error.text}\n`);
    else throw error;
    return 0;
  }
}

/** Returns an environment without a terminal or input, for `-non-interactive`. */
function withoutUser(io: CliIo): CliIo {
  const nobody = () => Promise.resolve(undefined);
  return { ...io, readStdin: () => Promise.resolve(''), askHidden: nobody, ask: nobody };
}

/** Returns the message for an unknown command. */
function unknownCommandMessage(words: readonly string[]): string {
  const names = Object.keys(vaultCommands);
  const whole = words.join(' ');
  if (names.some((name) => name === whole || name.startsWith(`${whole} `)) || whole === '')
    return '';
  const [near] = [...Array(WORDS_MAX).keys()].flatMap((length) => {
    // Shorter beginnings are compared, too, because the words after a mistyped command are its arguments.
    const start = words.slice(0, WORDS_MAX - length).join(' ');
    return nearestWord(start, names) ?? [];
  });
  return `There is no command "vault ${whole}".${near === undefined ? '' : ` Did you mean "${near}"?`}\n\n`;
}
