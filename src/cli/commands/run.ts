import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { collectEach } from '../input/key-values.ts';

export const runCommand: CommandTable = {
  run: {
    about: 'run a program with secrets in its environment',
    args: { '[command...]': 'after "--"; default: "command" in .strongroom.yaml' },
    flags: {
      '-e, --environment <name>': 'the environment in .strongroom.yaml, such as prod',
      '--file <file>': 'this file instead of the nearest .strongroom.yaml',
      '--from <path>': flag.list(
        'MOUNT/PATH: each field becomes a variable; MOUNT/PATH#FIELD: only that field; can be repeated',
      ),
      '--prefix <text>': 'prefix for the variable names from --from',
      '--upper-case': 'convert the variable names from --from to upper case',
      '--variable <name=path#field>': flag.list('one variable from one field; can be repeated'),
      '--login <method...>':
        'log in for this program, such as: jwt role=ci; its token is revoked when the program exits',
      '--watch': 'restart the program when a value has changed',
      '--mask': "mask the values in the program's output; it gets pipes instead of the terminal",
      '--only-secrets': 'pass only the secrets, and basic variables such as PATH and HOME',
      '--keep-env': 'do not override variables that are already set',
      '--pass-token': 'give the program STRONGROOM_TOKEN, too',
      '--offline <duration>': 'use an encrypted cache for this long while the vault is unreachable',
      '--offline-key <file>':
        'key of that cache; default: a key in memory, which is lost on reboot',
      '--broker':
        'run it in a sandbox without secrets, where it can use the services of "strongroom broker"',
      '--broker-address <url>': 'with --broker: use this shared broker ("strongroom broker serve")',
      '--only <service>': flag.list('with --broker: only this service; can be repeated', {
        needsItems: true,
      }),
      '--allow-host <host>': flag.list(
        'with --broker: it can also reach this host, without credentials; can be repeated',
      ),
      '--allow-others': 'with --broker: it can also reach all other hosts, without credentials',
      '--allow-read <path>': {
        about: 'with --broker: a file or folder that it can read; can be repeated',
        parse: collectEach,
      },
      '--allow-write <path>': {
        about:
          'with --broker: a file or folder that it can read and write; the current project is always writable',
        parse: collectEach,
      },
      '--publish <port>': flag.list(
        'with --broker: you can reach its server at this port of 127.0.0.1; can be repeated',
      ),
      '--pass-env <name>': flag.list(
        'with --broker: an environment variable to pass to it; can be repeated',
      ),
    },
    run: async (cli, ...words) => {
      if (cli.options.flag('broker')) {
        const { runBrokered } = await import('../program-run/run-brokered.ts');
        return await runBrokered(cli, words);
      }
      const { runProgram } = await import('../program-run/run-program.ts');
      return await runProgram(cli, words);
    },
  },
};
