import { command, type VaultCommands } from '../command.ts';
import { serverFlags } from './flags.ts';

const DEVELOPMENT = [
  'config',
  'dev',
  'dev-tls',
  'dev-tls-cert-dir',
  'dev-kv-v1',
  'dev-root-token-id',
  'dev-listen-address',
  'dev-no-store-token',
  'log-level',
  'log-format',
] as const;

export const serverCommands: VaultCommands = {
  server: command({
    about: 'start a server',
    flags: serverFlags,
    isLocal: true,
    modes: {
      dev: DEVELOPMENT,
      'dev-tls': DEVELOPMENT,
      'dev-kv-v1': DEVELOPMENT,
      // The flags of development servers are accepted without -dev, too, because Vault's container image always sets
      // them.
      '': ['config', 'log-level', 'log-format', 'dev-root-token-id', 'dev-listen-address'],
    },
    async run(c) {
      // The server's code is imported here, so that other commands start without loading a whole node.
      const { runVaultServer } = await import('./run-vault-server.ts');
      return await runVaultServer(c);
    },
  }),
};
