import { access, constants, stat } from 'node:fs/promises';
import { StrongroomError } from '../../lib/index.ts';
import type { Metrics } from '../../lib/telemetry/index.ts';
import { RotationHooks } from '../../plugins/engines/index.ts';
import type { RotationOptions } from '../plugins.ts';

const WRITABLE_BY_OTHERS = 0o022;

/**
 * Creates the settings for changing secrets where they are used.
 * @throws StrongroomError `config.invalid` for a program that cannot be run, or that others can overwrite.
 */
export async function secretRotation(
  config: ConstructorParameters<typeof RotationHooks>[0],
  metrics: Metrics,
): Promise<RotationOptions> {
  for (const { name, path } of config.programs) {
    const fault = await faultOf(path);
    if (fault === undefined) continue;
    throw new StrongroomError(
      'config.invalid',
      `Cannot use the program ${JSON.stringify(name)} of rotation.programs, ${path}: ${fault}`,
    );
  }
  const rotations = metrics.counter({
    name: 'strongroom_rotations_total',
    help: 'Scheduled and requested rotations of secrets and passwords, by result. The leader counts them.',
    labels: ['result', 'engine'],
  });
  // The counters exist from the start, so that the first event after a restart shows as an increase.
  for (const engine of ['kv', 'database', 'directory'])
    for (const result of ['done', 'failed']) rotations.add(0, { result, engine });
  return {
    hooks: new RotationHooks(config),
    countRotation: (result) => rotations.add(1, { result, engine: 'kv' }),
    countAccount: (engine, result) => rotations.add(1, { result, engine }),
  };
}

async function faultOf(path: string): Promise<string | undefined> {
  try {
    const found = await stat(path);
    if (!found.isFile()) return 'it is not a file';
    if ((found.mode & WRITABLE_BY_OTHERS) !== 0)
      return 'its group or others may write to it: remove that permission with chmod go-w';
    await access(path, constants.X_OK);
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'EACCES' ? 'this user may not run it: chmod +x may help' : String(code);
  }
}
