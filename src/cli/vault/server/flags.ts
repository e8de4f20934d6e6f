import { count, duration, isSwitch, list, text } from '../flags.ts';

const LOG_FILE = 'name it in the configuration as log_file, and have logrotate keep it short';

export const serverFlags = {
  config: list('a configuration file of Vault (HCL or JSON), or a folder of them'),
  'log-level': text('the lowest level to log', {
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    variable: 'VAULT_LOG_LEVEL',
  }),
  'log-file': text('a file to log to', { refused: LOG_FILE }),
  'log-format': text('the log format; it is always JSON', { choices: ['json'] }),
  'log-rotate-bytes': count('when to begin a new log file', { refused: LOG_FILE }),
  'log-rotate-duration': duration('the age at which a new log file begins', { refused: LOG_FILE }),
  'log-rotate-max-files': count('how many to keep', { refused: LOG_FILE }),
  'exit-on-core-shutdown': isSwitch('end when the vault stops', {
    refused: 'it always does',
  }),
  recovery: isSwitch('serve nothing but raw storage', {
    refused: 'see "strongroom operator recover"',
  }),
  dev: isSwitch('start a development server, which stores nothing permanently'),
  'dev-root-token-id': text('its root token', { variable: 'VAULT_DEV_ROOT_TOKEN_ID' }),
  'dev-listen-address': text('its address; default: 127.0.0.1:8200', {
    variable: 'VAULT_DEV_LISTEN_ADDRESS',
  }),
  'dev-tls': isSwitch('start a development server with TLS, and print where its CA is'),
  'dev-tls-cert-dir': text('folder for the CA, vault-ca.pem'),
  'dev-kv-v1': isSwitch('mount "secret" without versions'),
  'dev-no-store-token': isSwitch("don't write ~/.vault-token"),
};
