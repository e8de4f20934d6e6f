import { programVersion, VAULT_SPOKEN } from '../../lib/index.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { runAgentCommand } from '../run-agent.ts';
import { connection } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';
import { onDemand } from '../vault-compat/on-demand.ts';

const ROTATED = 'use logrotate to rotate the log file';

const agentFlags = {
  config: flag.list('a configuration file (HCL or JSON), or a folder of them', {
    variable: 'VAULT_AGENT_CONFIG_PATH',
  }),
  check: flag.switch('only check the configuration, and print what would happen'),
  'exit-after-auth': flag.switch('exit after everything is written'),
  'log-level': flag.text('the lowest level to log', {
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    variable: 'VAULT_LOG_LEVEL',
  }),
  'log-format': flag.text('the log format', {
    choices: ['standard', 'json'],
    variable: 'VAULT_LOG_FORMAT',
  }),
  'log-file': flag.text('a file to log to'),
  'log-rotate-bytes': flag.count('the size at which the log file is rotated', { refused: ROTATED }),
  'log-rotate-duration': flag.duration('the age at which the log file is rotated', {
    refused: ROTATED,
  }),
  'log-rotate-max-files': flag.count('the number of log files to keep', { refused: ROTATED }),
  address: connection.address,
  'ca-cert': connection['ca-cert'],
  'ca-path': connection['ca-path'],
  'client-cert': connection['client-cert'],
  'client-key': connection['client-key'],
  'tls-server-name': connection['tls-server-name'],
  'tls-skip-verify': connection['tls-skip-verify'],
  namespace: connection.namespace,
};

export const agentCommand: CommandTable = {
  agent: {
    about: 'deliver secrets to files and programs, and keep them up to date',
    flags: {
      '-c, --config <path>': flag.list(
        "configuration file or folder, HCL or JSON, also in Vault's format; can be repeated",
      ),
      '--check': 'only check the configuration, and print what would happen',
      '--exit-after-auth': 'exit after everything is written',
      '--log-level <level>': flag.text('lowest level to log (info)', {
        choices: ['debug', 'info', 'warn', 'error'],
      }),
    },
    async run({ io, options }) {
      const configs = options.list('config');
      if (configs.length === 0)
        throw usageError('A configuration is required, such as --config=agent.hcl');
      return await runAgentCommand({ io, options }, configs, {
        consistency: options.text('consistency'),
      });
    },
    vault: agentForm('Agent'),
  },
  'agent generate-config': vaultOnly({
    about: 'write a configuration that passes KV secrets to a program; default: agent.hcl',
    args: ['[file]'],
    flags: {
      type: flag.text('the kind of configuration', { choices: ['env-template'] }),
      path: flag.list('a secret, or FOLDER/* for all below it'),
      exec: flag.text('the program with its arguments; default: env'),
    },
    run: onDemand('generateAgentConfig'),
  }),
  proxy: {
    vault: {
      ...agentForm('Proxy'),
      about: 'run a local proxy for the programs on this machine',
    },
  },
};

function agentForm(name: 'Agent' | 'Proxy') {
  return vaultForm({
    flags: agentFlags,
    isLocal: true,
    async run({ io, options }) {
      const variable = `${name.toUpperCase()}_CONFIG_PATH`;
      const fromVariable = io.env[`BAO_${variable}`] || io.env[`VAULT_${variable}`];
      const configs = options.has('config') ? options.list('config') : fromVariable?.split(',');
      if (configs === undefined)
        throw usageError('Must specify exactly at least one config path using -config');
      return await runAgentCommand({ io, options }, configs, { greeting: greetingOf(name) });
    },
  });
}

/** Returns the agent's start message. Scripts written for Vault wait for its first line. */
function greetingOf(name: string): string {
  return `==> Vault ${name} started! Log data will stream in below:

==> Vault ${name} configuration:

                 Version: Vault v${VAULT_SPOKEN} (Strongroom ${programVersion()})

`;
}
