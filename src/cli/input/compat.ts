import { usageError } from '../errors/usage.ts';
import type { CliIo } from '../io.ts';

/**
 * Whether commands print and exit as in 0.2.0, where 0.2.1 contradicts it. No permission or security check depends on it.
 * @throws StrongroomError `cli.usage` for another release, because a script would get output that it doesn't expect.
 */
export function isLike020({ env }: Pick<CliIo, 'env'>): boolean {
  const release = env['STRONGROOM_COMPAT']?.trim() ?? '';
  if (release === '' || release === '0.2.0') return release !== '';
  throw usageError(`Invalid STRONGROOM_COMPAT ${JSON.stringify(release)}: use 0.2.0, or unset it`);
}
