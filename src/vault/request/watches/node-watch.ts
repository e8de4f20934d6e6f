import { sealedRange } from '../../../barrier/index.ts';
import { type Cancellation, equalBytes } from '../../../lib/index.ts';
import type { Revision } from '../../../store/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { mountAt } from '../../mounts/mount-at.ts';
import { notMounted } from '../../mounts/mount-table.ts';
import { notFound } from '../../namespaces/namespace-registry.ts';
import { records as namespaceRecords } from '../../namespaces/stored-namespaces.ts';
import type { Plugin, SecretEvent } from '../../plugin/plugin.ts';
import type { NamespaceRecord } from '../../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE } from '../../records/record-areas.ts';
import { folderSegments, namespaceSegments } from '../../storage/paths.ts';
import type { StorageView } from '../../storage/storage.ts';
import { openBarrier, storageOf } from '../../storage/storage-of.ts';
import { watchMount } from './watch-mount.ts';
import { inParts, requireEpoch } from './watching.ts';

/** A watch by the node itself, for the recipients in its configuration. */
export interface NodeWatch {
  readonly namespace: string;
  /** The mount and folder to watch, such as "secret/app". */
  readonly path: string;
  /** Reports changes after this revision; 0: from now on. */
  readonly afterRevision: number;
  readonly signal: Cancellation;
}

/**
 * Watches changes below a path without a check of permissions.
 * @throws StrongroomError `mount.not-found`, `namespace.not-found`, `store.compacted`
 */
export async function* watchForNode(
  backend: Pick<VaultBackend, 'store' | 'barrier'>,
  engines: readonly Plugin[],
  { namespace, path, afterRevision, signal }: NodeWatch,
): AsyncGenerator<{ readonly events: readonly SecretEvent[]; readonly revision: number }> {
  const { store } = backend;
  const storage = storageOf(backend);
  const find = () => {
    using view = storage.view();
    const uuid = namespaceAt(view, namespace);
    return { uuid, ...mountAt(view, uuid, path) };
  };
  const { uuid, mount, path: below = '' } = find();
  const watching = engines.find(({ type }) => type === mount?.type)?.watching;
  if (mount === undefined || watching === undefined) throw notMounted('kv');
  const folder = folderSegments(below, 'path');
  const area = mount.area(watching.kind);
  const prefix =
    folder.length === 0
      ? sealedRange(uuid, mount.uuid, watching.kind).start
      : openBarrier(backend).sealLocation({ ...area, path: folder });
  const isMounted = () => equalBytes(find().mount?.uuid ?? new Uint8Array(), mount.uuid);
  const from = (afterRevision === 0 ? store.revision : afterRevision) + 1;
  yield { events: [], revision: from - 1 };
  for await (const { changes, revision } of inParts(
    watchMount(store, { prefix, isMounted }, from as Revision, signal),
  )) {
    const barrier = openBarrier(backend);
    const events: SecretEvent[] = [];
    for (const change of changes) {
      if (change.kind === 'progress') continue;
      requireEpoch(barrier, change);
      const location = barrier.openLocation(change.key);
      const value = change.kind === 'put' ? barrier.openValue(location, change.value) : undefined;
      events.push(...watching.events({ path: location.path, value, revision: change.revision }));
    }
    yield { events, revision };
    // The mount was removed, or replaced by another with the same name.
    if (!isMounted()) throw notMounted(mount.type);
  }
}

function namespaceAt(view: StorageView, path: string): Uint8Array {
  if (path === '') return ROOT_NAMESPACE;
  const bytes = view.get(namespaceRecords, namespaceSegments(path));
  if (bytes === undefined) throw notFound();
  return Buffer.from(decodeRecord<NamespaceRecord>(bytes).uuid, 'hex');
}
