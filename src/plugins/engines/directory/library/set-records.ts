import { createHash } from 'node:crypto';
import { accountKey } from '../../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  MountRecords,
  NamedRecords,
  type ReadsMount,
  storeOf,
} from '../../../../vault/index.ts';
import type { RotatingAccount } from '../../../account-rotation/index.ts';
import { mountField, recordNames } from '../../common-fields.ts';
import { setField } from '../names.ts';
import { accounts, kinds } from '../records.ts';

export const ACCOUNTS_MAX = 256;

export const setFields = {
  serviceAccountNames: {
    type: { list: 'string' },
    max: ACCOUNTS_MAX,
    itemMax: 256,
    about: 'The existing accounts',
  },
  ttlMs: { type: 'uint64', about: 'Default TTL of a check-out' },
  maxTtlMs: { type: 'uint64', about: 'Maximum TTL of a check-out; 0: as set for the mount' },
  disableCheckInEnforcement: { type: 'bool', about: 'Anybody may check in an account' },
} as const satisfies MessageSpec;

export interface AccountSet extends MessageOf<typeof setFields> {
  /** Distinguished names of the accounts, by `accountKey`. */
  readonly foundAt: Readonly<Record<string, string>>;
}

export const sets = new NamedRecords<AccountSet>({
  type: 'directory',
  what: 'Library',
  path: '{mount}/library/{name}',
  request: { mount: mountField, name: setField },
  names: recordNames,
  store: storeOf(kinds.set),
  readableFields: setFields,
});

/** An account that is checked out. */
export interface CheckOut {
  /** The last part of the lease's id, which stays the same if the mount is moved. */
  readonly lease: string;
  /** The borrower's entity; "" if their token has none. */
  readonly entityId: string;
  /** A keyed hash of the borrower's token. */
  readonly token: string;
  readonly accessor: string;
  /** A hash of the password that the borrower has. */
  readonly passwordHash: string;
}

export function passwordHash(password: string): string {
  return createHash('sha256').update(password).digest('hex');
}

/** Whether the borrower's password may still be valid. */
export function isKnownTo({ login, next }: RotatingAccount, lent: CheckOut): boolean {
  return next !== undefined || passwordHash(login.password) === lent.passwordHash;
}

export const checkOuts = new MountRecords<CheckOut>(kinds.checkOut);

/** @throws StrongroomError `request.invalid` */
export function requireSet(c: ReadsMount, name: string): AccountSet {
  const found = sets.read(c, name);
  if (found === undefined) throw invalidRequest(`${JSON.stringify(name)} doesn't exist`);
  return found;
}

/**
 * The account, if it can be checked out; undefined while it is in use, or while the last borrower may know its
 * password.
 */
export function freeAccount(c: ReadsMount, username: string) {
  const key = accountKey(username);
  const account = accounts.read(c, key);
  const isFree =
    account !== undefined &&
    account.next === undefined &&
    account.login.password !== '' &&
    checkOuts.read(c, key) === undefined;
  return isFree ? account : undefined;
}
