import { flag } from '../../input/flag.ts';

const LOG_FILE = 'set log_file in the configuration, and rotate it with logrotate';

export const serverFlags = {
  config: flag.list('a configuration file of Vault (HCL or JSON), or a folder of them'),
  'log-level': flag.text('the lowest level to log', {
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    variable: 'VAULT_LOG_LEVEL',
  }),
  'log-file': flag.text('a file to log to', { refused: LOG_FILE }),
  'log-format': flag.text('the log format; it is always JSON', { choices: ['json'] }),
  'log-rotate-bytes': flag.count('the size at which the log file is rotated', {
    refused: LOG_FILE,
  }),
  'log-rotate-duration': flag.duration('the age at which the log file is rotated', {
    refused: LOG_FILE,
  }),
  'log-rotate-max-files': flag.count('the number of log files to keep', { refused: LOG_FILE }),
  'exit-on-core-shutdown': flag.switch('exit when the vault shuts down', {
    refused: 'it always does',
  }),
  recovery: flag.switch('start in recovery mode', {
    refused: 'see "strongroom operator recover"',
  }),
  dev: flag.switch('start a development server, which stores nothing permanently'),
  'dev-root-token-id': flag.text('its root token', { variable: 'VAULT_DEV_ROOT_TOKEN_ID' }),
  'dev-listen-address': flag.text('its address; default: 127.0.0.1:8200', {
    variable: 'VAULT_DEV_LISTEN_ADDRESS',
  }),
  'dev-tls': flag.switch('start a development server with TLS, and print where its CA is'),
  'dev-tls-cert-dir': flag.text('folder for the CA, vault-ca.pem'),
  'dev-kv-v1': flag.switch('mount "secret" without versions'),
  'dev-plugin-dir': flag.text('the folder of external plug-ins, which still have to be registered'),
  'dev-no-store-token': flag.switch("don't write ~/.vault-token"),
};

const DEVELOPMENT = [
  'config',
  'dev',
  'dev-tls',
  'dev-tls-cert-dir',
  'dev-kv-v1',
  'dev-root-token-id',
  'dev-listen-address',
  'dev-no-store-token',
  'dev-plugin-dir',
  'log-level',
  'log-format',
] as const;

export const serverModes = {
  dev: DEVELOPMENT,
  'dev-tls': DEVELOPMENT,
  'dev-kv-v1': DEVELOPMENT,
  // The flags of development servers are accepted without -dev, too, because Vault's container image always sets
  // them.
  '': ['config', 'log-level', 'log-format', 'dev-root-token-id', 'dev-listen-address'],
} as const;
