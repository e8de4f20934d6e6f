import { hasCode, invariant, type Payload, StrongroomError } from '../../../lib/index.ts';
import {
  type Operation,
  type Plugin,
  pathSegments,
  type ReadContext,
  type StorageView,
} from '../../../vault/index.ts';
import { kinds } from './secret.ts';

/** Where an engine stores the names of its secrets, and the path at which policies allow listing them. */
export type SecretNames = Pick<NonNullable<Plugin['searching']>, 'kind' | 'policyPath'>;
type Context = Pick<ReadContext, 'secrets' | 'mount'>;

/** The names of secrets with versions. */
export const secretNames: SecretNames = {
  kind: kinds.metadata,
  policyPath: (mount, path) => `${mount.path}/metadata/${path}`,
};

/** Adds `found: "folder"` to the details of `kv.not-found` if the path of a read or write is a folder. */
export function namingFolders(names: SecretNames, operation: Operation): Operation {
  return around(operation, (c, path, handle) => {
    const explain = async (error: unknown): Promise<never> => {
      if (
        !hasCode(error, 'kv.not-found') ||
        (await foundAt(names, c, c.storage, path)) !== 'folder'
      )
        throw error;
      throw new StrongroomError('kv.not-found', 'Cannot find the secret: this path is a folder', {
        details: { found: 'folder' },
      });
    };
    try {
      const response = handle();
      return response instanceof Promise ? response.catch(explain) : response;
    } catch (error) {
      if (!hasCode(error, 'kv.not-found')) throw error;
      return explain(error);
    }
  });
}

/** Adds `found` to the response of a write that also succeeds without a secret, as deletions do in Vault. */
export function reportingFound(names: SecretNames, operation: Operation): Operation {
  return around(operation, async (c, path, handle) => {
    const found = await foundAt(names, c, c.storage, path);
    return { ...((await handle()) as Payload), found };
  });
}

/** What is at a path. A folder is "nothing" unless a list of it would show the caller a name. */
export async function foundAt(
  { kind }: SecretNames,
  c: Context,
  storage: StorageView,
  path: string,
): Promise<'secret' | 'folder' | 'nothing'> {
  const [area, segments] = [c.mount.area(kind), pathSegments(path, 'path')];
  if (storage.has(area, segments)) return 'secret';
  const folder = { mount: c.mount, path: `${path}/` };
  const hasName = async (isShown?: (name: string) => boolean) =>
    (await storage.list(area, segments, { limit: 1, anyOrder: true, isShown })).names.length > 0;
  // `list` counts as a use of the rule, so it is only asked about folders that exist.
  if (!c.secrets.mightIfApproved(folder, { as: 'list' }) || !(await hasName())) return 'nothing';
  const listed = c.secrets.list(folder);
  return listed !== undefined && (await hasName(listed.isShown)) ? 'folder' : 'nothing';
}

function around(
  operation: Operation,
  wrap: (c: ReadContext, path: string, handle: () => unknown) => unknown,
): Operation {
  invariant(['read', 'write'].includes(operation.run.kind), 'The handler needs the storage');
  const run = operation.run as { handle(c: ReadContext, request: Payload): unknown };
  const handle = (c: ReadContext, request: Payload) =>
    wrap(c, String(request['path']), () => run.handle(c, request));
  return { ...operation, run: { ...operation.run, handle } as Operation['run'] };
}
