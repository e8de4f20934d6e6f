import type { DeclaredKeys } from '../../../vault/index.ts';
import { namespacesWithin, readNamespace } from '../../../vault/namespaces/index.ts';

/** Lists the keys of a namespace and of those inside it. */
export const namespaceKeys: DeclaredKeys = async function* ({ storage, namespace }) {
  for await (const { path } of namespacesWithin(storage, namespace)) {
    const below = path.slice(namespace.path.length).replace(/^\//, '');
    // A namespace is read in its parent.
    const seenAt = below.replace(/[^/]+$/, 'sys/namespaces/$&');
    yield {
      ...(below === '' ? { seenAt: 'sys/inventory/keys', name: 'sys/namespace' } : { seenAt }),
      algorithm: 'xchacha20-poly1305',
      purpose: "Encrypts a namespace's names and values",
      place: 'Storage, under the keyring',
      createdAtMs: path === '' ? 0 : readNamespace(storage, path.split('/'))?.createdAtMs,
    };
    if (below !== '')
      yield { seenAt, unseen: `Keys inside namespace ${path}, which has its own register` };
  }
};
