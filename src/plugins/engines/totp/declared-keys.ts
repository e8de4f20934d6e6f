import { type DeclaredKeys } from '../../../vault/index.ts';
import { KEY, keys } from './records.ts';

export const declaredKeys: DeclaredKeys = async function* ({ storage, mount }) {
  for await (const { path, value } of storage.walk(mount.area(KEY), [])) {
    const { key, form } = keys.decode(value);
    value.fill(0);
    yield {
      seenAt: `keys/${path.join('/')}`,
      algorithm: `hmac-${form.algorithm.toLowerCase()}-${8 * Buffer.byteLength(key, 'base64')}`,
      purpose: 'One-time passwords',
    };
  }
};
