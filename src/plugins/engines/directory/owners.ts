import { createHash } from 'node:crypto';
import { accountKey, dnKey } from '../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import { MountRecords, type ReadsMount, type WritesMount } from '../../../vault/index.ts';
import { kinds } from './records.ts';

/**
 * The role or library that changes an account's password. There can only be one, because two would lock each other's
 * readers out.
 */
export interface Owner {
  readonly kind: 'static role' | 'library';
  readonly name: string;
}

/** An account, with its distinguished name if that is known. */
export interface OwnedAccount {
  readonly username: string;
  readonly dn: string;
}

/** The owner of each managed account. A record includes the account's key, because one entry may have several names. */
const owners = new MountRecords<Owner & { readonly account: string }>(kinds.owner);

/** The record paths of an account's owner. Distinguished names are hashed, because they may be too long. */
export function ownerPaths({ username, dn }: OwnedAccount): readonly (readonly string[])[] {
  // Stored paths depend on this spelling, which keeps the directory's own escapes.
  const spelled = accountKey(dn).replace(/\s*(?<!\\)([=,+])\s*/g, '$1');
  const dnHash = createHash('sha256').update(spelled).digest('hex');
  return [['name', accountKey(username)], ...(dn === '' ? [] : [['dn', dnHash]])];
}

/**
 * Records a static role or a library as the owner of an account.
 * @throws StrongroomError `request.invalid` if the account has another owner, under any of its names.
 */
export function claimAccount(
  c: WritesMount,
  account: OwnedAccount,
  owner: Owner,
  root: string,
): void {
  const { username, dn } = account;
  if ([username, dn].some((candidate) => candidate !== '' && dnKey(candidate) === dnKey(root)))
    throw invalidRequest(
      `${JSON.stringify(username)} is the vault's own account: rotate-root changes its password`,
    );
  for (const path of ownerPaths(account)) {
    const known = owners.read(c, ...path);
    const isOwn =
      known?.kind === owner.kind &&
      known.name === owner.name &&
      known.account === accountKey(username);
    if (known !== undefined && !isOwn)
      throw invalidRequest(
        `${JSON.stringify(username)} is already managed by the secrets engine: by ${known.kind} ${JSON.stringify(known.name)}`,
      );
    owners.write(c, path, { ...owner, account: accountKey(username) });
  }
}

/**
 * Rejects a managed account as the vault's own login, because its next rotation would lock the vault out.
 * @throws StrongroomError `request.invalid`
 */
export function requireUnmanaged(c: ReadsMount, binddn: string): void {
  for (const path of ownerPaths({ username: binddn, dn: binddn })) {
    const known = owners.read(c, ...path);
    if (known !== undefined)
      throw invalidRequest(
        `the password of ${JSON.stringify(binddn)} is rotated by ${known.kind} ${JSON.stringify(known.name)}: give the vault an account of its own`,
      );
  }
}

/** Whether the account has an owner, by its name or its distinguished name. */
export function isClaimed(c: ReadsMount, { username, dn }: OwnedAccount): boolean {
  return ownerPaths({ username, dn }).some(
    ([kind = '', name = '']) => name !== '' && owners.read(c, kind, name) !== undefined,
  );
}

export function releaseAccount(c: WritesMount, account: OwnedAccount): void {
  for (const path of ownerPaths(account)) owners.delete(c, ...path);
}

export function ownerOf(c: ReadsMount, key: string): Owner | undefined {
  return owners.read(c, 'name', key);
}
