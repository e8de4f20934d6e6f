import {
  defineOperation,
  type MessageOf,
  NEEDS_WRITE,
  type Operation,
  type ReadContext,
} from '../../../../vault/index.ts';
import type { PasswordRotator } from '../../../account-rotation/index.ts';
import { linkedResponse, requireWorking, resolveContent } from '../links/read-linked.ts';
import * as messages from '../messages.ts';
import { byFields } from '../readable-fields.ts';
import { rotationId } from '../rotation/secret-account.ts';
import { versionFor } from '../rotation/version-for.ts';
import {
  isDeleted,
  Secret,
  secretNotFound,
  storedConfig,
  versionNotFound,
  versionOf,
} from '../secret.ts';
import { writerOf } from '../writers.ts';

type GetRequest = MessageOf<typeof messages.linkedGetRequest>;

/** The operation that reads a version of a secret. It may have to wait for a rotation to finish. */
export function getSecret(rotator: PasswordRotator): Operation {
  return defineOperation({
    name: 'kv.get',
    summary: 'Reads a secret',
    pathTemplate: '{mount}/data/{path}',
    local: { by: 'mount' },
    capability: 'read',
    engine: 'kv',
    byFields,
    request: messages.linkedGetRequest,
    response: messages.linkedGetResponse,
    run: {
      kind: 'read',
      handle(c, request) {
        if (!c.storage.isDiskSlow) return read(c, request) ?? NEEDS_WRITE;
        const loaded = new Secret(c.storage, c.mount, request.path).preloadVersion(request.version);
        return loaded.then(() => read(c, request) ?? NEEDS_WRITE);
      },
      async procedure(c, request) {
        const { mount, nowMs, consumer } = c;
        await rotator.settled(rotationId(mount, request.path));
        const changing = new Set<string>();
        const readIn = (storage: ReadContext['storage']) =>
          read({ storage, mount, nowMs, consumer }, request, changing);
        const { result } = await c.transact(readIn);
        if (changing.size === 0) return result ?? {};
        await Promise.all([...changing].map((path) => rotator.settled(rotationId(mount, path))));
        return (await c.transact(readIn)).result ?? {};
      },
    },
  });
}

/**
 * Reads the version of a secret that the caller gets; undefined while a rotation is replacing its value or a source's.
 * @param changing for a caller that has waited, and always gets a result. It collects the sources that are changing.
 */
function read(
  c: Parameters<typeof versionFor>[0],
  { path, version: request, skipBrokenLinks }: GetRequest,
  changing?: Set<string>,
) {
  const secret = new Secret(c.storage, c.mount, path);
  const record = secret.requireRecord();
  let wanted = request === 0 ? record.currentVersion : request;
  if (record.isChanging && request === 0) {
    const theirs = versionFor(c, path, record);
    if (theirs !== NEEDS_WRITE) wanted = theirs;
    else if (changing === undefined) return undefined;
  }
  const version = versionOf(record, wanted);
  if (version === undefined) throw wanted === 0 ? secretNotFound() : versionNotFound();
  const content = isDeleted(version, c.nowMs) ? undefined : secret.content(version);
  const { customMetadata, offlineTtlMs = storedConfig(c.storage, c.mount).offlineTtlMs } = record;
  const written = { ...version, writtenBy: writerOf(record, wanted) };
  const data = content?.data;
  const response = { data, version: written, customMetadata, mount: c.mount.path, offlineTtlMs };
  if (content === undefined || content.links.size === 0) return response;
  const resolved = resolveContent(c, path, content);
  for (const source of resolved.sources.changing) {
    if (changing === undefined) return undefined;
    changing.add(source);
  }
  if (!skipBrokenLinks) requireWorking(resolved.resolution);
  // No write announces the expiry of a source, so caches have to know it in advance. A numbered version shows
  // only its own, because `vault kv rollback` refuses one with a deletion time.
  const { expiresAtMs } = resolved.sources;
  if (request === 0 && expiresAtMs < (written.deletedAtMs || Infinity))
    written.deletedAtMs = expiresAtMs;
  return { ...response, ...linkedResponse(content, resolved, offlineTtlMs) };
}
