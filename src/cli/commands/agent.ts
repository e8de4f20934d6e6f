import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { collectList } from '../input/key-values.ts';
import { runAgentCommand } from '../run-agent.ts';

export const agentCommand: CommandTable = {
  agent: {
    about: 'keep files and programs supplied with secrets',
    flags: {
      '-c, --config <path>': {
        about:
          "configuration file or folder, HCL or JSON, also in Vault's format; repeat it for more",
        parse: collectList,
      },
      '--check': 'only check the configuration, and print what would happen',
      '--exit-after-auth': 'end once everything is written',
      '--log-level <level>': {
        about: 'lowest level to log (info)',
        choices: ['debug', 'info', 'warn', 'error'],
      },
    },
    async run({ io, options }) {
      const configs = options.list('config');
      if (configs.length === 0) throw usageError('Name a configuration, as --config=agent.hcl');
      return await runAgentCommand(
        {
          configs,
          isCheck: options.flag('check'),
          flags: {
            address: options.text('address'),
            caCert: options.text('caCert'),
            namespace: options.text('namespace'),
            exitAfterAuth: options.flag('exitAfterAuth') || undefined,
            logLevel: options.text('logLevel'),
          },
        },
        io,
      );
    },
  },
};
