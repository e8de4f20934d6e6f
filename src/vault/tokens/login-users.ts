/**
 * A token of `userpass` is valid only while its user exists, because nothing else can confirm that person. The time of
 * the user's creation distinguishes them from an earlier one with the same name.
 */
import type { Location, Uuid } from '../../barrier/index.ts';
import { fromHex, hex } from '../../lib/index.ts';
import type { LeftTokens } from '../mounts/unmount.ts';
import type { MountRef } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { RecordKind } from '../storage/record-cache.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { unlessUnreadable } from '../storage/unreadable.ts';

export const USERS_METHOD = 'userpass';
/** The kind of the users' records in that method's mounts. On disk: never renumber. */
export const USER_KIND = 1;

export interface LoginUser {
  /** Absent if an earlier release has written the user. */
  readonly createdAtMs?: number | undefined;
}

type UserToken = Pick<TokenRecord, 'issuer' | 'meta' | 'createdAtMs'>;
export type ReadUser = (name: string) => LoginUser | undefined;

export function isOfDeletedUser({ issuer, meta, createdAtMs }: UserToken, read: ReadUser): boolean {
  const name = meta['username'];
  if (name === undefined) return false;
  // Older and imported tokens have the name as it was typed.
  const user = read(name.toLowerCase());
  if (user?.createdAtMs === undefined) return user === undefined;
  const stamp = issuer?.userCreatedAtMs;
  // The tokens of earlier releases have no stamp.
  return stamp === undefined ? createdAtMs < user.createdAtMs : stamp !== user.createdAtMs;
}

/** The users of a mount in the cache. It holds no password hashes. */
export function cachedUsers(mount: MountRef): RecordKind<LoginUser> {
  return {
    prefix: `user:${hex(mount.area(USER_KIND).namespace)}:${hex(mount.uuid)}:`,
    rememberAbsent: true,
    location: (name): Location => ({ ...mount.area(USER_KIND), path: [name] }),
    decode: (bytes) => ({ createdAtMs: decodeRecord<LoginUser>(bytes).createdAtMs }),
    ifUnreadable: {},
  };
}

/** Like `cachedUsers`, in a view. @param mount its id in hex */
export function storedUsers(storage: StorageView, namespace: Uuid, mount: string): ReadUser {
  const area = { namespace, mount: fromHex(mount), kind: USER_KIND };
  return (name) => {
    const path = [name];
    if (!storage.has(area, path)) return undefined;
    const bytes = unlessUnreadable(() => storage.get(area, path));
    return bytes === undefined ? {} : decodeRecord<LoginUser>(bytes);
  };
}

/** Has the leader revoke the tokens of a mount's deleted users, with their leases. They are already refused. */
export function leaveUserTokens(storage: StorageTransaction, mount: MountRef): void {
  const id = hex(mount.uuid);
  const note: LeftTokens = { path: mount.path, ofDeletedUsersIn: id };
  const area = systemArea(mount.area(USER_KIND).namespace, systemKind.leftTokens);
  // This is no id of an issuer, so an earlier release revokes nothing.
  storage.put(area, [`${id}-users`], encodeRecord(note), { expiresAtMs: 1 });
}
