import { accountKey } from '../../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import {
  asDuty,
  defineOperation,
  isSameSecret,
  mountToRevoke,
  type Operation,
  type ProcedureContext,
  type ReadsMount,
  revision,
} from '../../../../vault/index.ts';
import { mountField } from '../../common-fields.ts';
import { managedAccount } from '../account-rotation.ts';
import type { Parts } from '../deps.ts';
import { setField } from '../names.ts';
import { leasePathOf } from './check-out.ts';
import { type CheckOut, checkOuts, requireSet, sets } from './set-records.ts';

/**
 * Returns borrowed accounts to their library, and rotates their passwords.
 * @param isForced also returns accounts that others have checked out, which needs a separate right.
 */
export function checkIn(parts: Parts, isForced: boolean): Operation {
  return defineOperation({
    name: isForced ? 'directory.forceCheckIn' : 'directory.checkIn',
    summary: isForced
      ? 'Checks in accounts, regardless of who checked them out, and rotates their passwords'
      : 'Checks in accounts, and rotates their passwords',
    pathTemplate: isForced ? '{mount}/library/manage/{name}/check-in' : `${sets.path}/check-in`,
    capability: 'update',
    onlyRemoves: true,
    engine: 'directory',
    request: {
      mount: mountField,
      name: setField,
      serviceAccountNames: {
        type: { list: 'string' },
        about: 'The accounts; none: the one that you checked out, if it is the only one',
      },
    },
    response: {
      revision,
      checkIns: { type: { list: 'string' }, about: 'The accounts that were checked in' },
    },
    run: {
      kind: 'procedure',
      async handle(c, { name, serviceAccountNames }) {
        const { mount } = c;
        const { result: lent } = await c.transact((storage) =>
          chosen(c, { storage, mount }, name, serviceAccountNames, isForced),
        );
        for (const loan of lent) await returnAccount(parts, c, name, loan);
        return { checkIns: lent.map(({ username }) => username) };
      },
    },
  });
}

interface Lent {
  readonly username: string;
  readonly checkOut: CheckOut;
}

/** @throws StrongroomError `request.invalid` */
function chosen(
  c: ProcedureContext,
  at: ReadsMount,
  name: string,
  named: readonly string[],
  isForced: boolean,
): readonly Lent[] {
  const set = requireSet(at, name);
  const lent = set.serviceAccountNames.flatMap((username) => {
    const checkOut = checkOuts.read(at, accountKey(username));
    return checkOut === undefined ? [] : [{ username, checkOut }];
  });
  const mayReturn = ({ checkOut }: Lent) =>
    isForced || set.disableCheckInEnforcement || hasIt(c, checkOut);
  if (named.length === 0) {
    const own = lent.filter(mayReturn);
    if (own.length > 1)
      throw invalidRequest(
        'when multiple service accounts are checked out, the "service_account_names" to check in must be provided',
      );
    return own;
  }
  const known = new Set(set.serviceAccountNames.map(accountKey));
  const wanted = new Set(named.map(accountKey));
  const unknown = named.find((account) => !known.has(accountKey(account)));
  if (unknown !== undefined)
    throw invalidRequest(`${JSON.stringify(unknown)} is not an account of the library`);
  const found = lent.filter(({ username }) => wanted.has(accountKey(username)));
  const others = found.find((loan) => !mayReturn(loan));
  if (others !== undefined)
    throw invalidRequest(
      `${JSON.stringify(others.username)} can't be checked in because it wasn't checked out by the caller`,
    );
  return found;
}

function hasIt({ caller }: ProcedureContext, { entityId, token }: CheckOut): boolean {
  return isSameSecret(token, caller.hash) || (entityId !== '' && entityId === caller.identity?.id);
}

/** Returns a borrowed account. It is only available after a rotation, so that the borrower loses access. */
async function returnAccount(
  parts: Parts,
  c: ProcedureContext,
  set: string,
  { username, checkOut }: Lent,
): Promise<void> {
  const { mount, namespace } = c;
  const key = accountKey(username);
  const isLent = (at: ReadsMount) => checkOuts.read(at, key)?.lease === checkOut.lease;
  const leaseId = `${mount.path}/${leasePathOf(set)}/${checkOut.lease}`;
  const { result: account } = await c.transact((storage) => {
    // A narrower profile must not leave the borrower's password valid.
    const at = {
      storage,
      mount: mountToRevoke(storage, mount, leaseId),
      namespace: namespace.uuid,
    };
    return isLent(at) ? managedAccount(parts, at, key) : undefined;
  });
  if (account === undefined) return;
  await parts.rotator.rotate(asDuty(c, c.mount), account.rotation('requested'));
  await c.transact((storage) => {
    if (isLent({ storage, mount })) checkOuts.delete({ storage, mount }, key);
  });
}
