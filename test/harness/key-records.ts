import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StrongroomClient } from '../../src/client/index.ts';
import { FEATURES } from '../../src/vault/index.ts';
import { eventually, type TestCluster } from './cluster.ts';

/** Changes namespaces until every node has key records, because a leader that was refused waits before it asks again. */
export function untilKeyRecords(cluster: TestCluster, client: StrongroomClient): Promise<void> {
  return eventually(async () => {
    await client.call('namespace.create', { path: 'probe' });
    await client.call('namespace.delete', { path: 'probe' });
    const notes = cluster.nodes.map(({ dataDir }) =>
      readFile(join(dataDir, 'format.json'), 'utf8'),
    );
    return (await Promise.all(notes)).every(
      (note) =>
        (JSON.parse(note) as { readonly version: number }).version >= FEATURES.keyRecords.format,
    );
  }, 'the keys of namespaces have left the keyring');
}
