import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { runConfigured, runDevServer } from '../run-server.ts';
import { vaultForm } from '../vault-compat/form.ts';
import { serverFlags, serverModes } from '../vault-compat/server/flags.ts';
import { devFlagsOf } from './dev-server.ts';

export const serverCommand: CommandTable = {
  server: {
    about: 'run a node',
    flags: {
      '-c, --config <file>': 'configuration file, YAML or JSON',
      '--dev': 'a single node without TLS that stores nothing; for development only',
      '--dev-root-token-id <token>': 'root token of the --dev node (VAULT_DEV_ROOT_TOKEN_ID)',
      '--dev-listen-address <host:port>': '127.0.0.1:8200 (VAULT_DEV_LISTEN_ADDRESS)',
      '--dev-tls': 'use TLS, and print where the CA is',
      '--dev-tls-cert-dir <folder>': 'folder for the CA, vault-ca.pem',
      '--dev-kv-v1': 'mount "secret" without versions',
      '--dev-plugin-dir <folder>': 'the folder of external plug-ins',
      '--dev-no-store-token': "don't write ~/.vault-token",
    },
    isLocal: true,
    async start({ io, options }) {
      const config = options.text('config');
      const isDev = options.flag('dev') || options.flag('dev-tls');
      const dev = devFlagsOf(options);
      if (config !== undefined && (isDev || Object.values(dev).some(Boolean)))
        throw usageError(
          'Cannot use -c with --dev or its flags: a development server has its own configuration, and stores nothing',
        );
      // Exits explicitly, because connections of closed clients would keep the process alive for some seconds.
      if (isDev) process.exit(await runDevServer(io, dev));
      if (config === undefined)
        throw usageError('Cannot start a node without a configuration', {
          next: 'pass it with -c FILE; for development, "strongroom server --dev" needs none',
        });
      process.exit(await runConfigured(config, io));
    },
    vault: vaultForm({
      about: 'start a server',
      flags: serverFlags,
      modes: serverModes,
      run: async (c) =>
        (await import('../vault-compat/server/run-vault-server.ts')).runVaultServer(c),
    }),
  },
};
