import { hasCode, invalidRequest, type Payload, StrongroomError } from '../../lib/index.ts';
import type { CallOperation, KnownName, RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { SecretFields } from '../input/mounts.ts';

/** The KV operations that mounts without versions support, too. */
const ALSO: ReadonlySet<string> = new Set(['get', 'put', 'list', 'delete', 'move', 'copy']);

/**
 * Adds the path to a KV failure for the next step, and explains a path that is written as in policies. The node says
 * whether the path is a folder, because a further request would spend a use of a token that has a limit.
 */
function explained(
  operation: string,
  { mount, path = '', to }: SecretFields,
  refusal: unknown,
): unknown {
  const [, doing = ''] = operation.split('.');
  const isOfKv = refusal instanceof StrongroomError && refusal.code.startsWith('kv.');
  if (!isOfKv || mount === undefined) return refusal;
  const whole = `${mount}/${path}`;
  const failure = (message: string, typedPath = whole, more = {}) =>
    new StrongroomError(refusal.code, message, {
      details: { ...refusal.details, typedPath, ...more },
      traits: refusal.traits,
      cause: refusal,
    });
  if (refusal.code === 'kv.already-there') return failure(refusal.message, whole, { typedTo: to });
  if (refusal.code !== 'kv.not-found') return failure(refusal.message);
  if (refusal.details['found'] === 'folder') return isFolder(whole);
  const inside = /^(?:meta)?data\/(.+)$/s.exec(path)?.[1];
  if (inside !== undefined) {
    const meant = `${mount}/${inside}`;
    const help = `commands leave out "data/" and "metadata/", as in ${JSON.stringify(meant)}`;
    return failure(`${refusal.message}; ${help}`, meant);
  }
  if (['get', 'getMetadata'].includes(doing))
    return failure(refusal.message, whole, { mayBeFolder: true });
  if (!['move', 'copy'].includes(doing) || path.endsWith('/')) return failure(refusal.message);
  return failure(
    `${refusal.message}; a folder ends with "/", as in ${JSON.stringify(`${whole}/`)}`,
  );
}

/** The failure of a command for one secret that was given a folder. */
export function isFolder(typedPath: string): StrongroomError {
  return new StrongroomError('kv.not-found', `${typedPath} is a folder, not a secret`, {
    details: { typedPath, found: 'folder' },
  });
}

/**
 * Runs an operation. A KV operation is repeated for the engine without versions if that is mounted there, because the
 * commands are the same for both. Most mounts have versions, so that engine is tried first, and the type of the mount
 * is read only after a refusal.
 */
export async function callEitherKv<Name extends string>(
  call: CallOperation,
  operation: Name & KnownName<Name>,
  request: RequestOf<Name>,
): Promise<ResponseOf<Name>> {
  try {
    return await call(operation, request);
  } catch (refusal) {
    // Both KV engines use the same field names, except that the one without versions lacks some.
    return (await retryWithoutVersions(
      call,
      operation,
      request as SecretFields,
      refusal,
    )) as ResponseOf<Name>;
  }
}

/**
 * Repeats a refused KV operation on the engine without versions.
 * @throws StrongroomError `refusal` if the mount is another.
 */
async function retryWithoutVersions(
  call: CallOperation,
  operation: string,
  payload: SecretFields,
  refusal: unknown,
): Promise<Payload> {
  const [engine, doing = ''] = operation.split('.');
  const isOther = hasCode(refusal, 'mount.not-found', 'auth.permission-denied');
  if (engine !== 'kv' || !isOther || payload.mount === undefined)
    throw explained(operation, payload, refusal);
  const { mount, path, cas, version } = payload;
  const found = await call('namespace.findMount', {
    path: `${mount}/${path ?? ''}`,
  }).catch((error: unknown) => {
    if (error instanceof StrongroomError) throw refusal;
    throw error;
  });
  if (found.type !== 'kv1') throw refusal;
  if (ALSO.has(doing) && cas === undefined && !version && !('skipBrokenLinks' in payload)) {
    const { version: _, allFields: __, ...request } = payload;
    return await call<string>(`kv1.${doing}`, request).catch((error: unknown) => {
      throw explained(`kv1.${doing}`, payload, error);
    });
  }
  throw invalidRequest(
    `Not supported at "${found.path}": a KV version 1 mount stores neither versions nor metadata`,
  );
}
