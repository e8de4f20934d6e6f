import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import type { SecretGuard, StorageTransaction } from '../../../../vault/index.ts';
import type { MoveOrCopy, MoveOrCopyAction } from '../guarded/move-copy-rights.ts';
import type { SecretLocation } from '../move-copy/staging.ts';
import { kinds, Secret } from '../secret.ts';
import { encodeContent } from '../version-content.ts';
import { withSourceMoved } from './declaration.ts';
import { OWNER_NEEDS, permissionsOf, writePermissions } from './permissions.ts';
import { resolveContent } from './read-linked.ts';
import { usesOf } from './refresh.ts';
import { Sources } from './sources.ts';

/** The most bytes of linking secrets that the move of their source writes. */
const REWRITTEN_BYTES_MAX = 768 * 1024;

/**
 * Makes the links of a secret work at its new path, or refuses. A permission is for a path, because the path decides
 * who can read. So it only moves along if the caller could have given it.
 *
 * @throws StrongroomError `kv.link-not-allowed`, `kv.link-broken`, `request.invalid`
 */
export function moveOrCopyOwnLinks(storage: StorageTransaction, task: MoveOrCopy): void {
  const { how, from, to, nowMs, secrets } = task;
  const c = { storage, mount: from.mount, nowMs };
  const secret = new Secret(storage, from.mount, from.path);
  const content = secret.linked(secret.record(), nowMs);
  if (content === undefined) return;
  const { uses } = resolveContent(c, from.path, content).resolution;
  if (from.mount.path !== to.mount.path && (uses.size > 0 || to.mount.type !== 'kv'))
    throw staysInMount(how, 'it has links');
  for (const source of how === 'move' ? uses.keys() : []) {
    const all = permissionsOf(c, source);
    if (!isOwner(secrets, { ...from, path: source }) || all.some((one) => one.to === to.path))
      continue;
    const moved = all.map((one) => (one.to === from.path ? { ...one, to: to.path } : one));
    secrets.write({ ...from, path: source }, { as: 'allowLink' });
    writePermissions(c, source, moved);
  }
  for (const [field, problem] of resolveContent(c, to.path, content).resolution.problems)
    throw problem.toError(`${how} the secret`, field, true);
}

/**
 * Moves the permissions of a source, and points the links of other secrets at its new path. Whoever owns that path
 * decides about their values from then on, so the caller must own both. Permissions that nothing uses end otherwise.
 *
 * @returns whether the secret is a source at its new path.
 * @throws StrongroomError `auth.permission-denied`, `request.invalid`, `request.too-large`
 */
export function moveSource(storage: StorageTransaction, task: MoveOrCopy): boolean {
  const { from, to, nowMs, secrets } = task;
  const c = { storage, mount: from.mount, nowMs };
  const permissions = permissionsOf(c, from.path);
  if (permissions.length === 0) return false;
  const isInMount = from.mount.path === to.mount.path;
  const follows = isInMount && isOwner(secrets, from) && isOwner(secrets, to);
  const sources = new Sources(c);
  if (!follows && permissions.some((one) => usesOf(c, sources, one.to).uses.has(from.path))) {
    if (!isInMount) throw staysInMount('move', 'other secrets link to it');
    for (const secret of [from, to])
      for (const plain of OWNER_NEEDS) secrets.require(secret, plain);
  }
  writePermissions(c, from.path, []);
  if (!follows) return false;
  writePermissions(c, to.path, permissions);
  let bytes = 0;
  for (const permission of permissions) {
    bytes += redirect(storage, permission.to, task);
    if (bytes > REWRITTEN_BYTES_MAX) {
      throw new StrongroomError(
        'request.too-large',
        `Cannot move the secret: those that link to it have over ${REWRITTEN_BYTES_MAX} bytes; copy it, and link them to the copy`,
      );
    }
  }
  return true;
}

/** Changes the source's path in all versions of a linking secret, so that a rollback works too. @returns the bytes. */
function redirect(
  storage: StorageTransaction,
  path: string,
  { from, to, secrets }: MoveOrCopy,
): number {
  const secret = new Secret(storage, from.mount, path);
  let bytes = 0;
  for (const version of secret.record()?.versions ?? []) {
    const content = version.writtenAs === undefined ? undefined : secret.content(version);
    if (content === undefined) continue;
    const links = new Map(content.links);
    for (const [field, text] of links)
      links.set(field, withSourceMoved(field, text, from.path, to.path));
    if ([...links].every(([field, text]) => text === content.links.get(field))) continue;
    const record = encodeContent({ data: content.data, links });
    storage.put(from.mount.area(kinds.data), secret.dataPath(version), record);
    secrets.recordUnchecked('link', { mount: from.mount, path }, 'write');
    bytes += record.length;
    if (bytes > REWRITTEN_BYTES_MAX) break;
  }
  return bytes;
}

function isOwner(secrets: SecretGuard, secret: SecretLocation): boolean {
  return OWNER_NEEDS.every((plain) => secrets.may(secret, plain));
}

function staysInMount(how: MoveOrCopyAction, why: string): StrongroomError {
  return invalidRequest(
    `Cannot ${how} the secret to another mount: ${why}, and links stay inside one mount; end them first`,
  );
}
