import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hex, type Random, utf8Bytes, writeAtomically } from '../../lib/index.ts';
import type { MarkSecrets } from '../../seal/index.ts';

const SECRET_BYTES = 32;

/** Stores each secret in a file of the data directory. A failing disk must not prevent a login. */
export function markSecretsIn(dataDir: string, random: Random): MarkSecrets {
  const fileOf = (slot: string) => join(dataDir, `pin-mark-${encodeURIComponent(slot)}.key`);
  const create = async (slot: string) => {
    const secret = hex(random.bytes(SECRET_BYTES));
    await writeAtomically(fileOf(slot), secret, 0o600);
    return utf8Bytes(secret);
  };
  return {
    open: (slot) =>
      readFile(fileOf(slot))
        .catch(() => create(slot))
        .catch(() => undefined),
    delete: (slot) => rm(fileOf(slot), { force: true }).catch(() => undefined),
  };
}
