import {
  parseExactly,
  StrongroomError,
  shellWord,
  stringifyExactly,
  utf8Bytes,
} from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { readKeyValues } from '../input/key-values.ts';
import type { Remedy } from './remedy.ts';
import { reportLeak } from './report-leak.ts';

/**
 * Replaces a leaked secret without versions, and reports that itself, because the vault can't see when such a secret
 * changed.
 */
export async function changePlainSecret(
  cli: Cli,
  place: { readonly mount: string; readonly path: string },
  given: readonly string[],
): Promise<Remedy> {
  const path = `${place.mount}/${place.path}`;
  if (given.length === 0) throw changeByHand(path, 'it keeps no versions');
  const sinceMs = cli.io.nowMs();
  const changed = await readKeyValues(given, cli.io);
  const { data } = await cli.call('kv1.get', { ...place }, { data: utf8Bytes('{}') });
  const before = parseExactly(Buffer.from(data).toString('utf8')) as object;
  const all = utf8Bytes(stringifyExactly({ ...before, ...changed }));
  await cli.call('kv1.put', { ...place, data: all });
  await reportLeak(cli, { path, sinceMs, ended: true });
  return { done: 'Changed the secret' };
}

export function changeByHand(path: string, why: string, cause?: unknown): StrongroomError {
  return new StrongroomError(
    'cli.usage',
    `Cannot change ${path} by itself: ${why}. Change the password where it is used, then give the new one: strongroom leaked ${shellWord(path)} password=-`,
    { cause },
  );
}
