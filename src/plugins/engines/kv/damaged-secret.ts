import { invariant, type Payload, StrongroomError } from '../../../lib/index.ts';
import {
  type DroppingContext,
  hasIntactRecord,
  mayDropDamaged,
  type Operation,
  pathSegments,
  provesDamage,
  recordsIn,
  unlessProvedDamaged,
  type WriteContext,
} from '../../../vault/index.ts';
import type { RotationOrder } from '../../account-rotation/index.ts';
import { deleteRecord } from './links/refresh.ts';
import { forgetRotation } from './rotation/move-rotation.ts';
import { kinds, newRecord, Secret, writeRecord } from './secret.ts';

type SecretContext = Pick<WriteContext, 'storage' | 'mount' | 'nowMs'>;

export const PURGED =
  'The metadata of the secret could not be decrypted, so its settings and all previous versions were deleted for good';

/** Deletes a secret without reading its metadata, so its versions are found by their names. */
export async function purgeSecret(
  order: RotationOrder,
  c: SecretContext,
  path: string,
): Promise<void> {
  const { storage, mount } = c;
  const area = mount.area(kinds.data);
  const segments = pathSegments(path, 'path');
  // Folders have the versions of other secrets, so they stay.
  for await (const version of recordsIn(storage, area, segments)) storage.delete(area, version);
  // An empty record stands in, so that linking secrets learn of the deletion as usual, unless they are damaged, too.
  writeRecord(storage, mount, new Secret(storage, mount, path), {
    ...newRecord(c.nowMs),
    isSource: true,
  });
  unlessProvedDamaged(() => deleteRecord(c, path));
  for (const kind of [kinds.metadata, kinds.linkPermissions])
    storage.delete(mount.area(kind), segments);
  if (storage.has(mount.area(kinds.rotation), segments))
    forgetRotation(order, storage, { mount, path });
}

export function mayPurgeDamaged(c: DroppingContext & SecretContext, path: string): boolean {
  const location = { area: c.mount.area(kinds.metadata), path: pathSegments(path, 'path') };
  return mayDropDamaged(c, location, `${c.mount.path}/metadata/${path}`);
}

/** Lets a deletion start from nothing if the secret's metadata is damaged, and tells other writes what to do. Its handler must read that before it writes. */
export function replacingDamaged(order: RotationOrder, operation: Operation): Operation {
  const { run } = operation;
  invariant(run.kind === 'write', 'The handler needs a transaction');
  const retry = async (error: unknown, c: WriteContext, request: Payload) => {
    const path = String(request['path']);
    // The current version is unknown, so no check-and-set can succeed.
    if (!provesDamage(error) || request['cas'] !== undefined) throw error;
    if (!mayPurgeDamaged(c, path)) throw error;
    if (operation.capability !== 'delete')
      throw new StrongroomError(
        'barrier.tampered',
        'Cannot write the secret: its metadata cannot be decrypted. Restore it from a backup, or first delete it for good with "strongroom kv metadata delete"',
      );
    await requireNoIntactVersion(c, path);
    await purgeSecret(order, c, path);
    c.afterCommit(() => c.log.warn({ operation: operation.name }, PURGED));
    const response = await run.handle(c, request);
    return 'warnings' in operation.response ? { ...response, warnings: [PURGED] } : response;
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

/** The caller of a soft delete expects that it can be undone. */
async function requireNoIntactVersion(
  { storage, mount }: SecretContext,
  path: string,
): Promise<void> {
  if (!(await hasIntactRecord(storage, mount.area(kinds.data), pathSegments(path, 'path')))) return;
  throw new StrongroomError(
    'barrier.tampered',
    'Cannot soft-delete the secret: its metadata cannot be decrypted, but it has intact versions. Restore it from a backup, or delete it for good with "strongroom kv metadata delete"',
  );
}
