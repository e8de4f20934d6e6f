import { programVersion, VAULT_SPOKEN } from '../../../lib/index.ts';
import { usageError } from '../../errors/usage.ts';
import { runAgentCommand } from '../../run-agent.ts';
import { type CommandCall, command, type VaultCommands } from '../command.ts';
import { connection, count, duration, isSwitch, list, text } from '../flags.ts';

const ROTATED = 'have logrotate keep the log file short';

const agentFlags = {
  config: list('a configuration file (HCL or JSON), or a folder of them', {
    variable: 'VAULT_AGENT_CONFIG_PATH',
  }),
  check: isSwitch('only check the configuration, and print what would happen'),
  'exit-after-auth': isSwitch('end once everything is written'),
  'log-level': text('the lowest level to log', {
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    variable: 'VAULT_LOG_LEVEL',
  }),
  'log-format': text('the log format', {
    choices: ['standard', 'json'],
    variable: 'VAULT_LOG_FORMAT',
  }),
  'log-file': text('a file to log to'),
  'log-rotate-bytes': count('when to begin a new log file', { refused: ROTATED }),
  'log-rotate-duration': duration('the age at which a new log file begins', { refused: ROTATED }),
  'log-rotate-max-files': count('how many to keep', { refused: ROTATED }),
  address: connection.address,
  'ca-cert': connection['ca-cert'],
  'ca-path': connection['ca-path'],
  'client-cert': connection['client-cert'],
  'client-key': connection['client-key'],
  'tls-server-name': connection['tls-server-name'],
  'tls-skip-verify': connection['tls-skip-verify'],
  namespace: connection.namespace,
};

/** `vault agent` and `vault proxy`, which read Vault's configuration files. */
export const agentCommands: VaultCommands = {
  agent: agentCommand('Agent', 'keep files and programs supplied with secrets'),
  proxy: agentCommand('Proxy', 'answer programs of this machine in the place of the server'),
};

function agentCommand(name: string, about: string) {
  return command({ about, flags: agentFlags, isLocal: true, run: (call) => run(name, call) });
}

async function run(
  name: string,
  { io, flags }: CommandCall<keyof typeof agentFlags>,
): Promise<number> {
  const variable = `${name.toUpperCase()}_CONFIG_PATH`;
  const fromVariable = io.env[`BAO_${variable}`] || io.env[`VAULT_${variable}`];
  const configs =
    flags.all('config') ?? (fromVariable === undefined ? [] : fromVariable.split(','));
  if (configs.length === 0)
    throw usageError('Must specify exactly at least one config path using -config');
  return await runAgentCommand(
    {
      configs,
      isCheck: flags.flag('check') === true,
      greeting: greetingOf(name),
      flags: {
        address: flags.text('address'),
        caCert: flags.text('ca-cert'),
        caPath: flags.text('ca-path'),
        clientCert: flags.text('client-cert'),
        clientKey: flags.text('client-key'),
        tlsServerName: flags.text('tls-server-name'),
        tlsSkipVerify: flags.flag('tls-skip-verify'),
        namespace: flags.text('namespace'),
        exitAfterAuth: flags.flag('exit-after-auth'),
        logLevel: flags.text('log-level'),
        logFormat: flags.text('log-format'),
        logFile: flags.text('log-file'),
      },
    },
    io,
  );
}

/** Returns the agent's start message. Scripts written for Vault wait for its first line. */
function greetingOf(name: string): string {
  return `==> Vault ${name} started! Log data will stream in below:

==> Vault ${name} configuration:

                 Version: Vault v${VAULT_SPOKEN} (Strongroom ${programVersion()})

`;
}
