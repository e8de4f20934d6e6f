import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageFolder, StrongroomError, systemClock } from '../lib/index.ts';
import { HsmProcess } from './hsm-process.ts';
import type { TokenAddress } from './token.ts';

const INIT_DEADLINE_MS = 30_000;

const MODULE_PATHS = [
  '/usr/lib/softhsm/libsofthsm2.so',
  '/usr/lib/x86_64-linux-gnu/softhsm/libsofthsm2.so',
  '/usr/lib/aarch64-linux-gnu/softhsm/libsofthsm2.so',
  '/usr/lib64/pkcs11/libsofthsm2.so',
  '/usr/lib64/softhsm/libsofthsm2.so',
  '/usr/local/lib/softhsm/libsofthsm2.so',
  '/opt/homebrew/lib/softhsm/libsofthsm2.so',
] as const;

/** Where the set-up of a checkout unpacks SoftHSM for a user who cannot install it. */
const UNPACKED_MODULE = 'node_modules/.debian/usr/lib/softhsm/libsofthsm2.so';

/** Returns the path of the SoftHSM module, if it is installed in a usual place. */
export function findSoftHsm(): string | undefined {
  const unpacked = fileURLToPath(new URL(UNPACKED_MODULE, packageFolder));
  return [...MODULE_PATHS, unpacked].find((path) => existsSync(path));
}

/** Returns the variables that make SoftHSM store its tokens in `directory`. */
export function softHsmEnvironment(directory: string): { readonly SOFTHSM2_CONF: string } {
  return { SOFTHSM2_CONF: join(directory, 'softhsm2.conf') };
}

/**
 * Creates a token in its own directory, for development and tests without a real HSM.
 *
 * @throws StrongroomError `hsm.module-missing` if SoftHSM is not installed, `hsm.*` if it cannot create the token.
 */
export async function initSoftHsmToken(token: {
  readonly directory: string;
  readonly label: string;
  readonly pin: string;
  readonly soPin: string;
}): Promise<TokenAddress> {
  const module = findSoftHsm();
  if (module === undefined) {
    throw new StrongroomError(
      'hsm.module-missing',
      'Cannot create a SoftHSM token: SoftHSM is not installed; run `apt-get install softhsm2`',
    );
  }
  const tokens = join(token.directory, 'tokens');
  mkdirSync(tokens, { recursive: true, mode: 0o700 });
  const environment = softHsmEnvironment(token.directory);
  writeFileSync(
    environment.SOFTHSM2_CONF,
    `directories.tokendir = ${tokens}\nobjectstore.backend = file\nlog.level = ERROR\n`,
    { mode: 0o600 },
  );
  const { label, pin, soPin } = token;
  const child = new HsmProcess(systemClock, label, environment);
  try {
    await child.call('initialize', [module, label, soPin, pin], INIT_DEADLINE_MS);
  } finally {
    child.kill();
  }
  return { module, label, environment };
}
