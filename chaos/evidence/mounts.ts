import { rethrowUnless } from '../../src/lib/index.ts';
import { condition, type Scene } from './evidence.ts';
import { withClient } from './readings.ts';

/** The clues `mount`, `name` and `ciphertext` are a request to decrypt. */
export const mountGone = condition(
  isMountMissing,
  'the ciphertext did not decrypt, because its mount was gone',
  'the ciphertext decrypted',
);

async function isMountMissing({ cluster, clues }: Scene): Promise<boolean> {
  const { mount, name, ciphertext } = Object.fromEntries(clues);
  if (mount === undefined || name === undefined || ciphertext === undefined)
    throw new Error('nothing was encrypted');
  try {
    await withClient(cluster, (client) =>
      client.call('transit.decrypt', { mount, name, ciphertext }),
    );
    return false;
  } catch (error) {
    rethrowUnless(error, ['mount.not-found']);
    return true;
  }
}
