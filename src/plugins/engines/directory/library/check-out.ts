import { accountKey } from '../../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import {
  defineOperation,
  type IssuedLease,
  issueLease,
  leaseResponse,
  type Operation,
  type ProcedureContext,
  requireNotHeld,
  revision,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import { mountField } from '../../common-fields.ts';
import { type TypedLeaseKind } from '../../typed-lease-kind.ts';
import { managedAccount } from '../account-rotation.ts';
import type { Parts } from '../deps.ts';
import { setField } from '../names.ts';
import { accounts, kinds } from '../records.ts';
import { unreachableIfLockedOut } from '../server/failures.ts';
import {
  checkOuts,
  freeAccount,
  isKnownTo,
  passwordHash,
  requireSet,
  sets,
} from './set-records.ts';

/** The data that a lease stores about a checked-out account. */
interface CheckedOutAccount {
  readonly username: string;
}

export function leasePathOf(set: string): string {
  return `library/${sets.spelled(set)}/check-out`;
}

export function leaseKeyOf({ id }: Pick<IssuedLease, 'id'>): string {
  return id.slice(id.lastIndexOf('/') + 1);
}

/** The lease of a checked-out account. When it ends, the account is returned and gets a new password. */
export function checkOutLease(parts: Parts): TypedLeaseKind<CheckedOutAccount> {
  return {
    // All leases of a mount share one server id, because a mount has one directory.
    server: () => 'directory',
    needs: [
      kinds.config,
      kinds.root,
      kinds.set,
      kinds.staticRole,
      kinds.account,
      kinds.owner,
      kinds.checkOut,
    ],
    currentLimits: (c, path) => sets.read(c, path.slice(1, -1).join('/')),
    async revoke(c, lease) {
      const { mount, namespace } = c;
      const key = accountKey(lease.data.username);
      const found = await c.transact((storage) => {
        const at = { storage, mount };
        const lent = checkOuts.read(at, key);
        // The account was returned already, and may have another borrower.
        if (lent?.lease !== leaseKeyOf(lease)) return undefined;
        const account = accounts.read(at, key);
        const isKnown = account !== undefined && isKnownTo(account, lent);
        return isKnown ? managedAccount(parts, { ...at, namespace }, key) : undefined;
      });
      if (found !== undefined)
        await unreachableIfLockedOut(parts.rotator.rotate(c, found.rotation('requested')));
    },
    async renew(c, lease) {
      const { mount } = c;
      const { username } = lease.data;
      const lent = await c.transact((storage) =>
        checkOuts.read({ storage, mount }, accountKey(username)),
      );
      if (lent?.lease !== leaseKeyOf(lease))
        throw invalidRequest(
          `${username} is already checked in, please call check-out to regain it`,
        );
    },
    forgotten(storage, mount, lease) {
      const at = { storage, mount };
      const key = accountKey(lease.data.username);
      const lent = checkOuts.read(at, key);
      if (lent?.lease !== leaseKeyOf(lease)) return;
      checkOuts.delete(at, key);
      const account = accounts.read(at, key);
      if (account === undefined || !isKnownTo(account, lent)) return;
      // The lease was dropped by force. The account stays unavailable until its password has changed.
      const login = { ...account.login, password: '' };
      accounts.write(at, [key], { ...account, login, dueAtMs: 1 }, 1);
    },
  };
}

/** Thrown if another request has checked the account out first. */
class Taken extends Error {}

export function checkOut(): Operation {
  return defineOperation({
    name: 'directory.checkOut',
    summary: 'Checks out an available account, with a new password',
    pathTemplate: `${sets.path}/check-out`,
    capability: 'update',
    engine: 'directory',
    makesNew: true,
    addsData: true,
    request: {
      mount: mountField,
      name: setField,
      ttlMs: { type: 'uint64', about: "TTL of the check-out, if shorter than the library's" },
    },
    response: {
      revision,
      ...leaseResponse,
      serviceAccountName: { type: 'string', about: 'The account' },
      password: { type: 'string', sensitive: true, about: 'Its password' },
    },
    run: {
      kind: 'procedure',
      async handle(c, { name, ttlMs }) {
        const { mount } = c;
        for (;;) {
          const { result: chosen } = await c.transact((storage) => {
            const at = { storage, mount };
            requireNotHeld(storage, mount);
            const set = requireSet(at, name);
            for (const username of set.serviceAccountNames)
              if (freeAccount(at, username) !== undefined) return { set, username };
            throw invalidRequest('No service accounts available for check-out.');
          });
          const { set, username } = chosen;
          const shorter = ttlMs > 0 && (set.ttlMs === 0 || ttlMs < set.ttlMs) ? ttlMs : set.ttlMs;
          try {
            return await lend(c, {
              username,
              path: leasePathOf(name),
              ttlMs: shorter,
              maxTtlMs: set.maxTtlMs,
            });
          } catch (error) {
            if (!(error instanceof Taken)) throw error;
          }
        }
      },
    },
  });
}

async function lend(
  c: ProcedureContext,
  request: {
    readonly username: string;
    readonly path: string;
    readonly ttlMs: number;
    readonly maxTtlMs: number;
  },
) {
  const { mount, caller } = c;
  const { username, ...times } = request;
  const key = accountKey(username);
  const data: CheckedOutAccount = { username };
  const grant = {
    kind: 'lent',
    data,
    ...times,
    // The check-out is written in the transaction that stores the lease, so that concurrent requests never get the same
    // account.
    noted(storage: StorageTransaction, lease: IssuedLease) {
      const account = freeAccount({ storage, mount }, username);
      if (account === undefined) throw new Taken();
      checkOuts.write({ storage, mount }, [key], {
        lease: leaseKeyOf(lease),
        entityId: caller.identity?.id ?? '',
        token: caller.hash,
        accessor: caller.record.accessor,
        passwordHash: passwordHash(account.login.password),
      });
    },
  };
  return await issueLease(c, grant, async () => {
    const { result: account } = await c.transact((storage) =>
      accounts.read({ storage, mount }, key),
    );
    if (account === undefined)
      throw invalidRequest('The account was removed from the library during the request');
    return { serviceAccountName: username, password: account.login.password };
  });
}
