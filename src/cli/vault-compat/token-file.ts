import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readTextFile } from '../input/secret-text.ts';
import type { CliIo } from '../io.ts';

/** The file in which `vault login` stores its token. Other tools of Vault read it, too. */
export function tokenFile(io: CliIo): string | undefined {
  return io.homeDir === undefined ? undefined : join(io.homeDir, '.vault-token');
}

/** The token in Vault's variable or file. */
export function vaultToken(io: CliIo): string | undefined {
  return io.env['VAULT_TOKEN'] || storedToken(io);
}

export function storedToken(io: CliIo): string | undefined {
  const file = tokenFile(io);
  if (file === undefined) return undefined;
  try {
    return readTextFile(file).trim() || undefined;
  } catch {
    return undefined;
  }
}

/** Stores the token for later commands. @throws Error if the user has no home folder. */
export function storeToken(io: CliIo, token: string): void {
  const file = tokenFile(io);
  if (file === undefined) throw new Error('this user has no home folder to store a token in');
  // Replaces the file instead of writing to it, because the old one may be readable by others.
  const beside = `${file}.${process.pid}.partial`;
  writeFileSync(beside, token, { mode: 0o600, flag: 'wx' });
  renameSync(beside, file);
}

export function forgetToken(io: CliIo): void {
  const file = tokenFile(io);
  if (file !== undefined) rmSync(file, { force: true });
}
