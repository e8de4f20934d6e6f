import { existsSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { BINDING_REMEDY } from '../../../hsm/index.ts';
import {
  allowUnpackingIn,
  errorMessage,
  loadLevelDb,
  nativeFault,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { levelDbPatch } from '../../../store/index.ts';
import { makeNamedFolder, type NodeConfig } from '../../config/index.ts';

/**
 * Refuses to start a node that lacks native code that its configuration needs. Otherwise it would serve, and fail at the
 * first unsealing.
 *
 * @param isTemporary whether the node's data is deleted when it stops.
 * @throws StrongroomError `build.incomplete`, `hsm.module-missing`, `config.invalid`
 */
export async function requireNativeCode(
  config: NodeConfig,
  log: Logger,
  isTemporary: boolean,
): Promise<void> {
  await makeNamedFolder(config.dataDir, 'data directory');
  allowUnpackingIn(config.dataDir);
  requireLevelDb(log, isTemporary || config.seal.slots.every(({ kind }) => kind === 'dev'));

  const slots = config.seal.slots.filter((slot) => slot.kind === 'pkcs11');
  const [user] = [...slots, ...config.hsms];
  const fault = user && nativeFault('pkcs11');
  if (user !== undefined && fault !== undefined) {
    throw new StrongroomError(
      'build.incomplete',
      `Cannot start: "${user.name}" needs the PKCS#11 binding, but ${fault}; ${BINDING_REMEDY}`,
    );
  }
  // One missing module does not stop a node that another slot can unseal. The health of the slots reports it.
  const lost = slots.filter(({ module }) => isAbsolute(module) && !existsSync(module));
  if (lost.length < config.seal.slots.length) return;
  throw new StrongroomError(
    'hsm.module-missing',
    `Cannot start: no seal slot can unseal this node, because ${lost.map(({ module }) => module).join(' and ')} is missing or out of this user's reach; install the HSM's PKCS#11 library, or correct "module" in seal.slots`,
  );
}

function requireLevelDb(log: Logger, isForDevelopment: boolean): void {
  try {
    loadLevelDb();
  } catch (error) {
    const message = `Cannot start: a node needs LevelDB, but ${errorMessage(error)}`;
    throw new StrongroomError('build.incomplete', message, { cause: error });
  }
  const { level, fault } = levelDbPatch();
  if (fault === undefined) return;
  const risk =
    "LevelDB lacks Strongroom's patch, so a damaged disk or a compaction may bring an old value back";
  if (!isForDevelopment)
    throw new StrongroomError(
      'build.incomplete',
      `Cannot start: ${risk} (${fault}); install a release for Linux, or use "server --dev" for development`,
    );
  log.warn({ fault, patchLevel: level }, risk);
}
