import { type CliIo, runCli } from '../../src/cli/index.ts';
import { processIo } from '../../src/cli/process-io.ts';
import { runVault } from '../../src/cli/vault-compat/run-vault.ts';
import { importFrom } from './releases.ts';

/**
 * Runs one command line of a release.
 * @returns its output, or its error message.
 */
export type RunOne = (
  args: readonly string[],
  input: string,
  environment: Readonly<Record<string, string>>,
) => Promise<{ readonly status: number; readonly text: string }>;

/**
 * Runs command lines with a real cluster, in this process.
 * @param cli that of another release than this one.
 */
export function inProcess(
  environment: Readonly<Record<string, string>>,
  cli = { runCli, runVault, processIo },
): RunOne {
  return async (args, input, more) => {
    let out = '';
    let failure = '';
    const io: CliIo = {
      ...cli.processIo(new AbortController().signal),
      out: (text) => {
        out += text;
      },
      err: (text) => {
        failure += text;
      },
      env: { ...environment, ...more },
      isTerminal: false,
      readStdin: async () => input,
      async *readStdinBytes() {
        yield new TextEncoder().encode(input);
      },
    };
    const status = await (args[0] === 'vault'
      ? cli.runVault(args.slice(1), io)
      : cli.runCli(args, io));
    return { status, text: out === '' ? failure : out };
  };
}

/** The command line of a release, in this process, because starting it for each step takes minutes. */
export async function commandLineOf(root: string): Promise<RunOne> {
  type Cli = NonNullable<Parameters<typeof inProcess>[1]>;
  const { runCli } = await importFrom<Cli>(root, 'src/cli/index.ts');
  const { runVault } = await importFrom<Cli>(root, 'src/cli/vault-compat/run-vault.ts');
  const { processIo } = await importFrom<Cli>(root, 'src/cli/process-io.ts');
  return inProcess({}, { runCli, runVault, processIo });
}
