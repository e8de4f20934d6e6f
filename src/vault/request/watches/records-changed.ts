import { isInMount, kindOfKey, sealedRange } from '../../../barrier/index.ts';
import { ANY_CODE, rethrowUnless } from '../../../lib/index.ts';
import type { Revision } from '../../../store/index.ts';
import type { CachedResponse } from '../../contract/cached-response.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { mountedKind } from '../../records/lease-record.ts';
import { SYSTEM_MOUNT } from '../../storage/system-record.ts';
import type { RequestDeps } from '../request-deps.ts';

/**
 * Waits until the records that an operation reads have changed, or until `signal` fires. If they can't be determined,
 * it returns immediately. It reveals nothing, because the caller has to repeat the request, which can be refused.
 * @throws StrongroomError `namespace.over-limit`
 */
export async function untilChanged(
  { authenticator, backend, clock, mounts, namespaces, operations, tenants }: RequestDeps,
  plugins: readonly Plugin[],
  { operation: name, namespace: path, payload, revision, signal, token = '' }: CachedResponse,
): Promise<void> {
  const operation = operations.get(name);
  const plugin = plugins.find((candidate) => candidate.operations.some((it) => it.name === name));
  const kinds = new Set(Object.values(plugin?.records ?? {}).map(({ number }) => number));
  if (operation === undefined || kinds.size === 0) return;
  kinds.add(mountedKind.removal);
  const sender = authenticator.namespaceOf(token, clock.wallMs());
  using _counted = sender && tenants.requests.watch(sender);
  try {
    const namespace = namespaces.find(path);
    const mount =
      operation.engine === undefined
        ? SYSTEM_MOUNT
        : mounts.find(namespace, operation.mountPath(payload), operation.engine).uuid;
    const isMatch = (key: Uint8Array) => isInMount(key, mount) && kinds.has(kindOfKey(key) ?? -1);
    const { start } = sealedRange(namespace.uuid, mount);
    const from = (revision + 1) as Revision;
    for await (const events of backend.store.watch(start, from, signal, { isMeant: isMatch }))
      if (events.some(({ kind }) => kind !== 'progress')) return;
  } catch (error) {
    // Whatever ends the watch, the request is repeated, and reports a failure that lasts.
    rethrowUnless(error, ANY_CODE);
  }
}
