import { hasCode, invariant, type Payload } from '../../../lib/index.ts';
import {
  type DroppingContext,
  mayDropDamaged,
  type Operation,
  pathSegments,
  unlessDamaged,
  type WriteContext,
} from '../../../vault/index.ts';
import type { RotationOrder } from '../../account-rotation/index.ts';
import { deleteRecord } from './links/refresh.ts';
import { forgetRotation } from './rotation/move-rotation.ts';
import { kinds, newRecord, Secret, writeRecord } from './secret.ts';

type SecretContext = Pick<WriteContext, 'storage' | 'mount' | 'nowMs'>;

const PAGE = 1_000;

/** Deletes a secret without reading its metadata, so its versions are found by their names. */
export async function purgeSecret(
  order: RotationOrder,
  c: SecretContext,
  path: string,
): Promise<void> {
  const { storage, mount } = c;
  const area = mount.area(kinds.data);
  const segments = pathSegments(path, 'path');
  for (let after: string | undefined = ''; after !== undefined; ) {
    const page = await storage.list(area, segments, { after, limit: PAGE });
    // Folders have the versions of other secrets.
    for (const name of page.names)
      if (!name.endsWith('/')) storage.delete(area, [...segments, name]);
    after = page.more ? page.names.at(-1) : undefined;
  }
  // An empty record stands in, so that linking secrets learn of the deletion as usual, unless they are damaged, too.
  writeRecord(storage, mount, new Secret(storage, mount, path), {
    ...newRecord(c.nowMs),
    isSource: true,
  });
  unlessDamaged(() => deleteRecord(c, path));
  for (const kind of [kinds.metadata, kinds.linkPermissions])
    storage.delete(mount.area(kind), segments);
  if (storage.has(mount.area(kinds.rotation), segments))
    forgetRotation(order, storage, { mount, path });
}

export function mayPurgeDamaged(c: DroppingContext & SecretContext, path: string): boolean {
  const location = { area: c.mount.area(kinds.metadata), path: pathSegments(path, 'path') };
  return mayDropDamaged(c, location, `${c.mount.path}/metadata/${path}`);
}

/** Lets a write start from nothing if the secret's metadata is damaged. Its handler must read that before it writes. */
export function replacingDamaged(order: RotationOrder, operation: Operation): Operation {
  const { run } = operation;
  invariant(run.kind === 'write', 'The handler needs a transaction');
  const retry = async (error: unknown, c: WriteContext, request: Payload) => {
    const path = String(request['path']);
    // The current version is unknown, so no check-and-set can succeed.
    if (!hasCode(error, 'barrier.tampered') || request['cas'] !== undefined) throw error;
    if (!mayPurgeDamaged(c, path)) throw error;
    await purgeSecret(order, c, path);
    return await run.handle(c, request);
  };
  const handle: typeof run.handle = (c, request) => {
    try {
      const response = run.handle(c, request);
      return response instanceof Promise
        ? response.catch((error: unknown) => retry(error, c, request))
        : response;
    } catch (error) {
      return retry(error, c, request);
    }
  };
  return { ...operation, run: { ...run, handle } };
}
