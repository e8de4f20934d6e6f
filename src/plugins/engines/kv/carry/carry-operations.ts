import { hasCode, hex, invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  folderSegments,
  type MessageSpec,
  message,
  mountAt,
  type Operation,
  type ProcedureContext,
  revision,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import { RotationOrder } from '../../../account-rotation/index.ts';
import { SECRET } from '../../kv1/plain-secret.ts';
import { plainRights } from '../links/permissions.ts';
import { pathRequest } from '../messages.ts';
import { moveRotation } from '../rotation/move-rotation.ts';
import { kinds } from '../secret.ts';
import { type Carrying, requireCarrying } from './carry-rights.ts';
import { carrySecret } from './carry-secret.ts';
import { carryValue, isOfValueAlone, isVersioned } from './carry-value.ts';
import { secretsBelow } from './secrets-below.ts';
import type { SecretLocation } from './staging.ts';

/** The most secrets that one request processes when a folder is moved or copied. */
const SECRETS_A_STEP = 200;
/** After this time, a request that moves or copies a folder begins no further secret. */
const STEP_MS = 5_000;

/** The error codes that affect only one secret, so that moving or copying a folder continues with the others. */
const ABOUT_ONE = [
  'auth.permission-denied',
  'kv.already-there',
  'kv.link-broken',
  'kv.link-not-allowed',
  'kv.not-found',
  'request.invalid',
] as const;

const wholePath = { type: 'string', sensitive: true, approversRead: true, max: 4096 } as const;

const carryRequest = message('KvCarryRequest', {
  ...pathRequest,
  path: { ...pathRequest.path, about: 'The secret, or with a final "/" a folder' },
  to: { ...wholePath, about: 'The new path, such as "secret/new/db"; a folder ends with "/"' },
  after: { ...wholePath, about: 'For a folder: the `after` of the previous response' },
});

const passedOver = message('KvPassedOver', {
  path: { ...wholePath, about: 'The secret in the folder' },
  code: { type: 'string', about: 'The reason, as an error code' },
});

const carryResponse = message('KvCarryResponse', {
  revision,
  carried: { type: 'uint32', about: 'Number of secrets' },
  passedOver: { type: { list: { message: passedOver } }, about: 'Secrets that were skipped' },
  more: { type: 'bool', about: 'The folder has more secrets: repeat the request with `after`' },
  after: { ...wholePath, about: 'The last secret that was handled' },
} satisfies MessageSpec);

/** The operations `kv.move` and `kv.copy`. The caller doesn't see any values. */
export const carryOperations = (order: RotationOrder): readonly Operation[] => [
  carryOperation(
    'move',
    {
      name: 'kv.move',
      summary: 'Moves a secret or a folder, with all versions and metadata',
      pathTemplate: '{mount}/move/{path}',
      capability: 'update',
      engine: 'kv',
    },
    order,
  ),
  carryOperation('copy', {
    name: 'kv.copy',
    summary: 'Copies a secret or a folder, with all versions and metadata',
    pathTemplate: '{mount}/copy/{path}',
    capability: 'update',
    engine: 'kv',
  }),
];

/** The operations that move and copy secrets of mounts without versions. */
export const plainCarryOperations: readonly Operation[] = [
  carryOperation('move', {
    name: 'kv1.move',
    summary: 'Moves a secret or a folder, also to a mount with versions',
    pathTemplate: '{mount}/{path}',
    capability: 'delete',
    engine: 'kv1',
  }),
  carryOperation('copy', {
    name: 'kv1.copy',
    summary: 'Copies a secret or a folder, also to a mount with versions',
    pathTemplate: '{mount}/{path}',
    capability: 'read',
    engine: 'kv1',
  }),
];

function carryOperation(
  how: Carrying,
  declared: Pick<
    Parameters<typeof defineOperation>[0],
    'name' | 'summary' | 'pathTemplate' | 'capability' | 'engine'
  >,
  /** The rotation order is only needed for moving versioned secrets, because others have no rotation. */
  order = new RotationOrder([]),
): Operation {
  return defineOperation({
    ...declared,
    addsData: true,
    request: carryRequest,
    response: carryResponse,
    run: {
      kind: 'procedure',
      async handle(context, request) {
        const to = await targetOf(context, request.to);
        const from = { mount: context.mount, path: request.path };
        const isFolder = request.path === '' || request.path.endsWith('/');
        if (isFolder !== (to.path === '' || to.path.endsWith('/'))) {
          throw invalidRequest(
            'Source and target do not match: a folder, with a final "/", needs a folder as its target, and a secret needs a name',
          );
        }
        const carrying = { how, order };
        if (isFolder) return await carryFolder(context, carrying, from, to, request.after);
        const rights = new CallerRights(context);
        await carryOne(context, rights, carrying, { from, to }, () => ({ carried: 1 }));
        return { carried: 1 };
      },
    },
  });
}

async function targetOf(context: ProcedureContext, path: string): Promise<SecretLocation> {
  const whole = path.replace(/^\//, '');
  const { result } = await context.transact((storage) =>
    mountAt(storage, context.namespace.uuid, whole),
  );
  // A caller without rights at the target mount gets the same error as for a missing mount.
  if (result?.mount.type === 'kv' || result?.mount.type === 'kv1') return result;
  new CallerRights(context).demand(whole, 'create');
  throw new StrongroomError(
    'mount.not-found',
    'Cannot write to the target: no KV engine is mounted at this path',
  );
}

interface HowCarried {
  readonly how: Carrying;
  readonly order: RotationOrder;
}

async function carryOne(
  context: ProcedureContext,
  rights: CallerRights,
  { how, order }: HowCarried,
  { from, to }: { readonly from: SecretLocation; readonly to: SecretLocation },
  answer?: () => { readonly carried: number },
): Promise<void> {
  requireCarrying(
    rights,
    how,
    { mount: from.mount.path, path: from.path, isVersioned: isVersioned(from) },
    { mount: to.mount.path, path: to.path, isVersioned: isVersioned(to) },
  );
  const id = hex(context.random.bytes(8));
  const carry = { how, from, to, nowMs: context.nowMs, rights: plainRights(context) };
  if (isOfValueAlone(from, to)) {
    await context.transact((storage) => carryValue(storage, carry), answer && { answer });
    return;
  }
  const transact: Parameters<typeof carrySecret>[1] = (run, options) =>
    context.transact(run, options);
  const withRotation = (storage: StorageTransaction) => {
    // Moving a rotation needs the right to set one at the new path, because its hook gets that path and may rely on it.
    rights.demand(`${to.mount.path}/rotation/${to.path}`, 'create');
    moveRotation(order, storage, from, to);
  };
  await carrySecret({ ...carry, id, moveRotation: withRotation }, transact, answer);
}

/** Moves or copies a limited number of a folder's secrets. Those that fail stay, and the others continue. */
async function carryFolder(
  context: ProcedureContext,
  carrying: HowCarried,
  from: SecretLocation,
  to: SecretLocation,
  start: string,
) {
  const rights = new CallerRights(context);
  refuseInside(from, to);
  const area = from.mount.area(isVersioned(from) ? kinds.metadata : SECRET);
  const folder = folderSegments(from.path, 'path');
  const inTransaction = async <T>(read: Parameters<Parameters<typeof secretsBelow>[0]>[0]) =>
    (await context.transact(read)).result as T;
  const passed: { readonly path: string; readonly code: string }[] = [];
  const until = performance.now() + STEP_MS;
  let carried = 0;
  let after = start;
  for await (const name of secretsBelow(inTransaction, area, folder, start)) {
    if (carried + passed.length >= SECRETS_A_STEP || performance.now() > until)
      return { carried, passedOver: passed, more: true, after };
    const path = from.path + name;
    const targetPath = to.path + name;
    try {
      // A target inside the source folder is rejected, because the moved secret would be found again and moved deeper
      // each time.
      if (to.mount.path === from.mount.path && targetPath.startsWith(from.path))
        throw alreadyInside();
      await carryOne(context, rights, carrying, {
        from: { mount: from.mount, path },
        to: { mount: to.mount, path: targetPath },
      });
      carried++;
    } catch (error) {
      if (!hasCode(error, ...ABOUT_ONE)) throw error;
      passed.push({ path, code: error.code });
    }
    after = name;
  }
  return { carried, passedOver: passed, after };
}

function alreadyInside(): StrongroomError {
  return invalidRequest('The target is inside the folder that is being moved');
}

/** Rejects a target folder inside the source folder, because copying a folder into itself would never end. */
function refuseInside(from: SecretLocation, to: SecretLocation): void {
  const [a, b] = [`${from.mount.path}/${from.path}`, `${to.mount.path}/${to.path}`];
  if (!b.startsWith(a)) return;
  throw invalidRequest('Cannot put a folder into itself: name a target outside of it');
}
