import { tmpdir } from 'node:os';
import { resolve } from 'node:path';

/** Whether a server on this address can be reached only from its own machine. */
export function isOwnMachine(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}

/** Whether a test suite requests the insecure profile `vault-compat`, whatever the server's address and storage are. */
export function isForTestSuites(env: Readonly<Record<string, string | undefined>>): boolean {
  return /^(?:1|true)$/i.test(
    env['STRONGROOM_DEV_VAULT_COMPAT'] ?? env['VAULT_DEV_VAULT_COMPAT'] ?? '',
  );
}

/** The folders in which operators of Vault create audit devices. */
export const LOG_FOLDERS = ['/var/log', '/var/log/vault', '/vault/logs'];

/** The folders for audit devices with that profile. Test suites have their own "tmp", and start the server beside it. */
export function deviceFolders(): string[] {
  const folders = [tmpdir(), 'tmp', '/tmp', ...LOG_FOLDERS];
  return [...new Set(folders.map((folder) => resolve(folder)))];
}
