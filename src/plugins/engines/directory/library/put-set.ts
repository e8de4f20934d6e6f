import { accountKey } from '../../../../formats/ldap-names/index.ts';
import { DAY_MS, invalidRequest } from '../../../../lib/index.ts';
import {
  asDuty,
  changedFields,
  changeOf,
  defineOperation,
  type MessageOf,
  type Operation,
  type ProcedureContext,
  revision,
  type WritesMount,
} from '../../../../vault/index.ts';
import {
  firstAccount,
  isUnchangedAfter,
  rotationContinues,
} from '../../../account-rotation/index.ts';
import { mountField } from '../../common-fields.ts';
import { rotationOf } from '../account-rotation.ts';
import { type DirectoryAccess, requireAccess } from '../config/config.ts';
import type { Parts } from '../deps.ts';
import { setField } from '../names.ts';
import { claimAccount, releaseAccount } from '../owners.ts';
import { accounts, kinds } from '../records.ts';
import { requireOnlyOne } from '../same-account.ts';
import { type AccountSet, checkOuts, setFields, sets } from './set-records.ts';

const defaults = { ttlMs: DAY_MS, maxTtlMs: DAY_MS };
const LOOKUP_TIMEOUT_MS = 10_000;
/** How many passwords of a library are rotated at the same time, after the first one has succeeded. */
const AT_ONCE = 8;

/**
 * Creates or changes a library. Settings that the request leaves out keep their values. The passwords of new accounts
 * are rotated before anybody can check them out.
 */
export function putSet(parts: Parts): Operation {
  return defineOperation({
    ...sets.putFace({
      summary:
        'Creates or changes a library of shared accounts, each of which can be checked out by one user at a time',
      defaults,
      setting: {
        rotatesNow(values, current) {
          const [wanted = [], had = []] = [values, current].map((one) =>
            [one?.['serviceAccountNames'] ?? []].flat().map(String).map(accountKey),
          );
          return wanted.every((key) => had.includes(key))
            ? undefined
            : 'the passwords of its new accounts';
        },
      },
    }),
    request: { mount: mountField, name: setField, ...changeOf(setFields) },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const name = sets.spelled(request.name);
        const { mount } = c;
        const { result: known } = await c.transact((storage) => ({
          before: sets.read({ storage, mount }, name),
          access: requireAccess({ storage, mount }),
        }));
        const { before, access } = known;
        const wanted = changedFields(setFields, request, before, defaults);
        check(wanted);
        const had = new Set(before?.serviceAccountNames.map(accountKey));
        const added = wanted.serviceAccountNames.filter(
          (candidate) => !had.has(accountKey(candidate)),
        );
        const foundAt = await find(parts, c, access, added);
        const joining = added.map((username) => ({
          username,
          dn: foundAt[accountKey(username)] ?? '',
        }));
        const at = { namespace: c.namespace.uuid, mount };
        await c.transact((storage) =>
          requireOnlyOne(storage, at, access.config, joining, parts.logins),
        );
        await c.transact((storage) => {
          const to = { storage, mount };
          const now = sets.read(to, name);
          if (String(now?.serviceAccountNames) !== String(before?.serviceAccountNames))
            throw invalidRequest('Cannot write the library: it was changed concurrently, retry');
          const stays = new Set(wanted.serviceAccountNames.map(accountKey));
          const left = before?.serviceAccountNames.filter(
            (candidate) => !stays.has(accountKey(candidate)),
          );
          for (const username of left ?? []) dropAccount(to, username, before);
          for (const username of added) {
            const dn = foundAt[accountKey(username)] ?? '';
            const owner = { kind: 'library', name } as const;
            claimAccount(to, { username, dn }, owner, access.root.login.username);
            accounts.write(to, [accountKey(username)], firstAccount(username, ''));
          }
          sets.write(to, name, { ...wanted, foundAt: { ...before?.foundAt, ...foundAt } });
        });
        try {
          await changeAll(parts, c, access, added);
        } catch (error) {
          // The new accounts stay if the directory may have accepted a new password, because the vault has the only
          // copy.
          if (!isUnchangedAfter(error))
            throw rotationContinues(`Library ${JSON.stringify(name)}`, error);
          // Removes the new accounts again, because their passwords are unknown and nobody could check them out.
          await c.transact((storage) => {
            const from = { storage, mount };
            // The accounts stay if one of them was rotated successfully and is already checked out.
            if (added.some((account) => checkOuts.read(from, accountKey(account)) !== undefined))
              return;
            for (const username of added) dropAccount(from, username, { foundAt });
            if (before === undefined) storage.delete(mount.area(kinds.set), [name]);
            else sets.write(from, name, withoutAdded(before, wanted));
          });
          throw error;
        }
        return {};
      },
    },
  });
}

/** Returns the library without the accounts that a failed request added. Those that it removed stay removed. */
function withoutAdded(before: AccountSet, wanted: MessageOf<typeof setFields>): AccountSet {
  const stays = new Set(wanted.serviceAccountNames.map(accountKey));
  const stored = before.serviceAccountNames.filter((name) => stays.has(accountKey(name)));
  return { ...before, serviceAccountNames: stored };
}

/** Stops managing a library's account. @throws StrongroomError `request.invalid` if it is checked out. */
export function dropAccount(
  c: WritesMount,
  username: string,
  set: Pick<AccountSet, 'foundAt'> | undefined,
): void {
  const key = accountKey(username);
  if (checkOuts.read(c, key) !== undefined)
    throw invalidRequest(
      `${JSON.stringify(username)} can't be deleted because it is currently checked out`,
    );
  accounts.delete(c, key);
  releaseAccount(c, { username, dn: set?.foundAt[key] ?? '' });
}

/** @throws StrongroomError `request.invalid` */
function check({ serviceAccountNames, ttlMs, maxTtlMs }: MessageOf<typeof setFields>): void {
  if (serviceAccountNames.length === 0)
    throw invalidRequest('"service_account_names" must be provided');
  const keys = serviceAccountNames.map(accountKey);
  if (keys.includes('')) throw invalidRequest('"service_account_names" contains an empty name');
  const twice = serviceAccountNames.find((_, at) => keys.indexOf(keys[at] ?? '') !== at);
  if (twice !== undefined)
    throw invalidRequest(`"service_account_names" has ${JSON.stringify(twice)} twice`);
  if (maxTtlMs > 0 && maxTtlMs < ttlMs)
    throw invalidRequest(
      `max_ttl (${maxTtlMs / 1000} seconds) may not be less than ttl (${ttlMs / 1000} seconds)`,
    );
}

/** Looks up the entries of a library's new accounts. @throws StrongroomError `request.invalid` if one is missing. */
async function find(
  parts: Parts,
  c: ProcedureContext,
  access: DirectoryAccess,
  usernames: readonly string[],
): Promise<Readonly<Record<string, string>>> {
  const found: Record<string, string> = {};
  for (const username of usernames)
    found[accountKey(username)] = await parts.directories.use(c.mount, access, (directory) =>
      directory.find({ username, dn: '' }, AbortSignal.timeout(LOOKUP_TIMEOUT_MS)),
    );
  return found;
}

/**
 * Rotates the passwords of a library's new accounts, beginning with a single one. If that fails, the others probably
 * would too, and their current passwords would be lost for nothing.
 */
async function changeAll(
  parts: Parts,
  c: ProcedureContext,
  access: DirectoryAccess,
  usernames: readonly string[],
): Promise<void> {
  const { mount } = c;
  const change = (username: string) =>
    parts.rotator.rotate(
      asDuty(c, c.mount),
      rotationOf(parts, {
        namespace: c.namespace.uuid,
        mount,
        access,
        entry: { username, dn: '' },
      }),
    );
  for (let at = 0; at < usernames.length; ) {
    const count = at === 0 ? 1 : AT_ONCE;
    const done = await Promise.allSettled(usernames.slice(at, at + count).map(change));
    for (const result of done) if (result.status === 'rejected') throw result.reason;
    at += count;
  }
}
