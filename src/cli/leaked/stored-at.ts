import { ANY_CODE, rethrowUnless } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';

interface Stored {
  readonly path: string;
  readonly inUse: boolean;
  /** Other secrets that have the same value now. */
  readonly alsoAt: readonly string[];
}

/**
 * Returns where the vault stores a leaked value. Undefined if the vault does not know it, or the caller may not search
 * for it.
 */
export async function storedAt(cli: Cli, value: string): Promise<Stored | undefined> {
  const { digestOf, partsOfSecret } = await import('../../formats/leak-scanner/index.ts');
  try {
    const { key } = await cli.call('leak.getKey', {}, { key: new Uint8Array(1) });
    const digests = partsOfSecret(value).map((part) => digestOf(key, part));
    if (digests.length === 0) return undefined;
    const { found } = await cli.call('leak.recognise', { digests: Buffer.concat(digests) }, {});
    const named = found
      .map((secret) => ({ path: secret.path, inUse: secret.inUse }))
      .filter(({ path }) => path !== '');
    const used = [...new Set(named.flatMap(({ path, inUse }) => (inUse ? [path] : [])))];
    const [path = named[0]?.path, ...alsoAt] = used;
    return path === undefined ? undefined : { path, inUse: used.length > 0, alsoAt };
  } catch (error) {
    // A failed search is ignored, because the leaked value may still be a token.
    rethrowUnless(error, ANY_CODE);
    return undefined;
  }
}
