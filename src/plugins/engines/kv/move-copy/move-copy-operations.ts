import { hasCode, invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  type MessageSpec,
  message,
  mountAt,
  type Operation,
  type ProcedureContext,
  revision,
  type SecretRef,
} from '../../../../vault/index.ts';
import { RotationOrder } from '../../../account-rotation/index.ts';
import { warningsField } from '../../common-fields.ts';
import { type MoveOrCopy, type MoveOrCopyAction, moveOrCopyOne } from '../guarded/index.ts';
import { pathRequest } from '../messages.ts';
import { secretsBelow } from './secrets-below.ts';

/** The most secrets that one request processes when a folder is moved or copied. */
const SECRETS_A_STEP = 200;
/** After this time, a request that moves or copies a folder begins no further secret. */
const STEP_MS = 5_000;

/** The error codes that affect only one secret, so that moving or copying a folder continues with the others. */
const SINGLE_SECRET_CODES = [
  'auth.permission-denied',
  'kv.already-there',
  'kv.changed-since-preview',
  'kv.link-broken',
  'kv.link-not-allowed',
  'kv.not-found',
  'request.invalid',
] as const;

const VERSIONS_LEFT_OUT =
  'Versions that this token may not read or undelete were not copied; the copy shows them as destroyed';
const FILTERED =
  'A policy filters the list of a folder, so only the secrets that it shows were included';

const wholePath = { type: 'string', sensitive: true, approversRead: true, max: 4096 } as const;

const moveCopyRequest = message('KvCarryRequest', {
  ...pathRequest,
  path: { ...pathRequest.path, about: 'The secret, or with a final "/" a folder' },
  to: { ...wholePath, about: 'The new path, such as "secret/new/db"; a folder ends with "/"' },
  after: { ...wholePath, about: 'For a folder: the `after` of the previous response' },
});

const passedOver = message('KvPassedOver', {
  path: { ...wholePath, about: 'The secret, or a folder that the caller may not list' },
  code: { type: 'string', about: 'The reason, as an error code' },
});

const moveCopyResponse = message('KvCarryResponse', {
  revision,
  carried: { type: 'uint32', about: 'Number of secrets' },
  passedOver: { type: { list: { message: passedOver } }, about: 'Secrets that were skipped' },
  more: { type: 'bool', about: 'The folder has more secrets: repeat the request with `after`' },
  after: { ...wholePath, about: 'The last secret that was handled' },
  warnings: warningsField,
} satisfies MessageSpec);

/** The operations `kv.move` and `kv.copy`. The caller doesn't see any values. */
export const moveCopyOperations = (order: RotationOrder): readonly Operation[] => [
  moveCopyOperation(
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
  moveCopyOperation('copy', {
    name: 'kv.copy',
    summary: 'Copies a secret or a folder, with all versions and metadata',
    pathTemplate: '{mount}/copy/{path}',
    capability: 'update',
    engine: 'kv',
  }),
];

/** The operations that move and copy secrets of mounts without versions. */
export const plainMoveCopyOperations: readonly Operation[] = [
  moveCopyOperation('move', {
    name: 'kv1.move',
    summary: 'Moves a secret or a folder, also to a mount with versions',
    pathTemplate: '{mount}/{path}',
    capability: 'delete',
    engine: 'kv1',
  }),
  moveCopyOperation('copy', {
    name: 'kv1.copy',
    summary: 'Copies a secret or a folder, also to a mount with versions',
    pathTemplate: '{mount}/{path}',
    capability: 'read',
    engine: 'kv1',
  }),
];

function moveCopyOperation(
  how: MoveOrCopyAction,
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
    guardedParameters: { own: declared.engine === 'kv1' ? ['to', 'after'] : ['after'] },
    alsoNeeds(request, { storage, namespace, mount }) {
      const to = mountAt(storage, namespace.uuid, request.to.replace(/^\//, ''));
      const from =
        how === 'move' && mount !== undefined ? { mount, path: request.path } : undefined;
      return {
        access: [
          ...approvalsAt(to, 'create', ['data', 'metadata']),
          ...approvalsAt(from, 'delete', ['metadata']),
        ],
      };
    },
    request: moveCopyRequest,
    response: moveCopyResponse,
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
        if (isFolder)
          return await moveOrCopyFolder(context, order, { how, from, to }, request.after);
        const isPartial = await moveOrCopyOne(context, order, { how, from, to }, () => ({
          carried: 1,
        }));
        return isPartial ? { carried: 1, warnings: [VERSIONS_LEFT_OUT] } : { carried: 1 };
      },
    },
  });
}

/** The paths whose rules for approval apply to a write of a secret or folder. */
function approvalsAt(
  secret: SecretRef | undefined,
  capability: 'create' | 'delete',
  kinds: readonly string[],
) {
  if (secret === undefined) return [];
  const { mount, path } = secret;
  const paths = mount.type === 'kv' ? kinds.map((kind) => `${kind}/${path}`) : [path];
  return paths.map((inside) => ({
    path: `${mount.path}/${inside}`,
    anyOf: [capability],
    isApprovalOnly: true as const,
  }));
}

async function targetOf(context: ProcedureContext, path: string): Promise<SecretRef> {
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

/** Moves or copies a limited number of a folder's secrets. Those that fail stay, and the others continue. */
async function moveOrCopyFolder(
  context: ProcedureContext,
  order: RotationOrder,
  { how, from, to }: Pick<MoveOrCopy, 'how' | 'from' | 'to'>,
  start: string,
) {
  refuseInside(from, to);
  if (context.secrets.list(from) === undefined) context.secrets.require(from, { as: 'list' });
  const warnings = new Set<string>();
  const passed: { readonly path: string; readonly code: string }[] = [];
  const until = performance.now() + STEP_MS;
  let carried = 0;
  let after = start;
  for await (const { kind, name } of secretsBelow(context, from, start)) {
    if (kind === 'filtered') {
      warnings.add(FILTERED);
      continue;
    }
    if (carried + passed.length >= SECRETS_A_STEP || performance.now() > until)
      return { carried, passedOver: passed, more: true, after, warnings: [...warnings] };
    const path = from.path + name;
    const targetPath = to.path + name;
    after = name;
    if (kind === 'unlisted') {
      passed.push({ path, code: 'auth.permission-denied' });
      continue;
    }
    try {
      // A target inside the source folder is rejected, because the moved secret would be found again and moved deeper
      // each time.
      if (to.mount.path === from.mount.path && targetPath.startsWith(from.path))
        throw alreadyInside();
      const isPartial = await moveOrCopyOne(context, order, {
        how,
        from: { mount: from.mount, path },
        to: { mount: to.mount, path: targetPath },
      });
      if (isPartial) warnings.add(VERSIONS_LEFT_OUT);
      carried++;
    } catch (error) {
      if (!hasCode(error, ...SINGLE_SECRET_CODES)) throw error;
      passed.push({ path, code: error.code });
    }
  }
  return { carried, passedOver: passed, after, warnings: [...warnings] };
}

function alreadyInside(): StrongroomError {
  return invalidRequest('The target is inside the folder that is being moved');
}

/** Rejects a target folder inside the source folder, because copying a folder into itself would never end. */
function refuseInside(from: SecretRef, to: SecretRef): void {
  const [a, b] = [`${from.mount.path}/${from.path}`, `${to.mount.path}/${to.path}`];
  if (!b.startsWith(a)) return;
  throw invalidRequest('Cannot put a folder into itself: name a target outside of it');
}
