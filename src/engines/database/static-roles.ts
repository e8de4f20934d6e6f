import {
  accountFor,
  afterField,
  beforeNewPlan,
  changeTimeFields,
  changeTimesOf,
  checkCanary,
  checkPlan,
  currentPasswordField,
  firstAccount,
  isPlanned,
  leftBehind,
  planOf,
  putAfter,
  type RotatingAccount,
  requesterIn,
  requireChangeable,
  rotateNew,
  serverUnreachable,
  shownOrder,
  takePasswordBack,
  wakeOf,
  withTrial,
} from '../../accounts/index.ts';
import type { Payload, StrongroomError } from '../../lib/index.ts';
import { invalidRequest } from '../../lib/index.ts';
import {
  asDuty,
  changedFields,
  changeOf,
  defineOperation,
  NEEDS_WRITE,
  type Operation,
  type ProcedureContext,
  pluginError,
  type ReadContext,
  type ReadsMount,
  revision,
} from '../../vault/index.ts';
import { checkCredential } from './credential.ts';
import { mountField, roleField } from './names.ts';
import { accounts, kinds, trials } from './records.ts';
import { requireOnlyOne } from './same-account.ts';
import { checkNames } from './statements.ts';
import {
  endPreviousPassword,
  reachOf,
  requireTwoPasswords,
  rotationId,
  rotationOf,
  type StaticAccount,
  type StaticParts,
  trialOf,
} from './static-accounts.ts';
import {
  owners,
  requireFree,
  type StaticRole,
  staticFields,
  staticRoles,
} from './static-role-records.ts';

const CHECK_MS = 10_000;
const NONE: Promise<readonly string[]> = Promise.resolve([]);
const request = { mount: mountField, name: roleField } as const;

const ONE_ATTEMPT =
  'The previous password of the account still works. The vault tries once to end it: if the database is down now, change the password there';

export function staticRoleOperations(parts: StaticParts): readonly Operation[] {
  return [
    putStaticRole(parts),
    ...staticRoles.others({
      delete: 'Deletes a static role; the account keeps its last password',
      shown: async (role, c, name) => ({
        ...role,
        lastRotationAtMs: accounts.read(c, name)?.rotatedAtMs ?? 0,
        ...(await shownOrder(parts.order, c, { mount: c.mount, name })),
      }),
      deleteWarnings: async (c, name) => [
        ...(await leftBehind(parts.order, c, { mount: c.mount, name })),
        ...(accounts.read(c, name)?.former === undefined ? [] : [ONE_ATTEMPT]),
      ],
      dropped(c, name, role) {
        parts.order.forget(c.storage, { mount: c.mount, name });
        endPreviousPassword(parts, c, name, role);
        accounts.delete(c, name);
        trials.delete(c, name);
        for (const username of usernamesOf(role)) owners.delete(c, role.dbName, username);
      },
    }),
    staticLogin(parts),
    rotateRole(parts),
    takeBack(parts),
  ];
}

function usernamesOf({ username, otherUsername }: StaticRole): readonly string[] {
  return [username, otherUsername].filter((one) => one !== '');
}

/** Settings that are left out keep their values. The password of a new role is changed before the request succeeds. */
function putStaticRole(parts: StaticParts): Operation {
  return defineOperation({
    name: 'database.putStaticRole',
    summary: 'Lets the vault change the password of an account, now and on a schedule',
    pathTemplate: staticRoles.path,
    capability: 'create-or-update',
    engine: 'database',
    exists: (storage, mount, { name }) => staticRoles.read({ storage, mount }, name) !== undefined,
    request: {
      ...request,
      ...changeOf({ ...staticFields, ...afterField }),
      skipImportRotation: {
        type: 'bool',
        about:
          'Keep the password of a new role until the first scheduled change; then also give `password`',
      },
      ...currentPasswordField,
    },
    response: { revision, warnings: { type: { list: 'string' }, about: 'Warnings' } },
    run: {
      kind: 'procedure',
      async handle(c, asked) {
        const name = staticRoles.spelled(asked.name);
        const { mount } = c;
        const own = { mount, name };
        const { result: known } = await c.transact((storage) => ({
          before: staticRoles.read({ storage, mount }, name),
          isFollowing: parts.order.after(storage, own).length > 0,
        }));
        const { before } = known;
        const role = checkCredential(
          changedFields(staticFields, asked, beforeNewPlan(before, asked)),
        );
        const after = asked.after?.items;
        check(role, before, after === undefined ? known.isFollowing : after.length > 0);
        checkNames(role.rotationStatements);
        await checkPlan(planOf(role));
        checkCanary(role, invalidRequest);
        const { result: reached } = await c.transact((storage) =>
          reachOf({ storage, mount }, name, role),
        );
        await requireTwoPasswords(parts, { mount, role, ...reached });
        if (before === undefined)
          await c.transact(async (storage) => {
            const to = { storage, mount };
            requireOwn(to, name, role, reached.root.login.username);
            const { databases } = parts;
            await requireOnlyOne(databases, storage, c.namespace.uuid, role, reached.connection);
          });
        const isKept = asked.skipImportRotation || asked.password !== '';
        const { result: at } = await c.transact(async (storage) => {
          const to = { storage, mount };
          requireFree(to, 'static role', name);
          const reach = reachOf(to, name, role);
          requireOwn(to, name, role, reach.root.login.username);
          for (const username of usernamesOf(role))
            owners.write(to, [role.dbName, username], { role: name });
          staticRoles.write(to, name, role);
          await putAfter(parts.order, requesterIn(c, storage), own, after);
          const account = accounts.read(to, name) ?? firstAccount(role.username, asked.password);
          const rotation = rotationOf(parts, {
            namespace: c.namespace.uuid,
            mount,
            name,
            role,
            ...reach,
          });
          const dueAtMs = await rotation.plan(account.rotatedAtMs || c.nowMs);
          const planned = { ...account, dueAtMs };
          accounts.write(to, [name], planned, wakeOf(planned));
          return { namespace: c.namespace.uuid, mount, name, role, ...reach };
        });
        if (before !== undefined || isKept) return {};
        await rotateNew(c, parts.rotator, rotationOf(parts, at), name, (storage) => {
          const from = { storage, mount };
          storage.delete(mount.area(kinds.staticRole), [name]);
          accounts.delete(from, name);
          parts.order.forget(storage, own);
          for (const username of usernamesOf(role)) owners.delete(from, role.dbName, username);
        });
        return { warnings: await restartWarnings(parts, at) };
      },
    },
  });
}

/** Warns about a server that would lose the new password, because applications could not log in after a restart. */
async function restartWarnings(
  { databases }: StaticParts,
  { mount, role, connection, root }: StaticAccount,
): Promise<readonly string[]> {
  const at = { mount, name: role.dbName };
  return await databases
    .use(
      at,
      connection,
      root,
      (one) => one.restartWarnings?.(AbortSignal.timeout(CHECK_MS)) ?? NONE,
    )
    // The role exists even if this check fails.
    .catch(() => []);
}

/** @throws StrongroomError `request.invalid` */
function check(role: StaticRole, before: StaticRole | undefined, isFollowing: boolean): void {
  if (role.dbName === '') throw invalidRequest('database name is required');
  if (role.username === '')
    throw invalidRequest('username is a required field to create a static account');
  if (before !== undefined && before.username !== role.username)
    throw invalidRequest('cannot update static account username');
  if (before !== undefined && before.dbName !== role.dbName)
    throw invalidRequest(
      'the connection of a static role cannot change: delete the role, and create it again',
    );
  if (role.otherUsername === role.username)
    throw invalidRequest('other_username names another account');
  if (!isPlanned(role) && !isFollowing)
    throw invalidRequest(
      'one of rotation_schedule or rotation_period must be provided to create a static account',
    );
}

/** Two roles for one account would lock each other's readers out. @throws StrongroomError `request.invalid` */
function requireOwn(c: ReadsMount, name: string, role: StaticRole, root: string): void {
  for (const username of usernamesOf(role)) {
    if (username === root)
      throw invalidRequest(
        `${JSON.stringify(username)} is the vault's own login there: rotate-root changes its password`,
      );
    const owner = owners.read(c, role.dbName, username)?.role;
    if (owner !== undefined && owner !== name)
      throw invalidRequest(
        `the password of ${JSON.stringify(username)} is changed by static role ${JSON.stringify(owner)} already`,
      );
  }
}

function staticLogin(parts: StaticParts): Operation {
  return defineOperation({
    name: 'database.staticLogin',
    summary: 'Returns the login of a static role, and when its password changes',
    pathTemplate: '{mount}/static-creds/{name}',
    capability: 'read',
    engine: 'database',
    request,
    response: {
      revision,
      username: { type: 'string', about: 'The account' },
      password: { type: 'string', sensitive: true, about: 'Its password' },
      ...changeTimeFields,
    },
    run: {
      kind: 'read',
      handle(c, { name }) {
        const { role, account } = requireAccount(parts, c, name);
        // During a change, the database may already have a password that readers don't get yet.
        const isOnly = role.otherUsername === '' || account.login.password === '';
        if (account.next !== undefined && isOnly) return NEEDS_WRITE;
        return shownLogin({ role, account }, c.nowMs);
      },
      async procedure(c, { name }) {
        const { mount, consumer, nowMs } = c;
        await parts.rotator.settled(rotationId(mount, staticRoles.spelled(name)));
        const read = () =>
          c.transact((storage) => requireAccount(parts, { storage, mount, consumer, nowMs }, name));
        const { result: found } = await read();
        if (found.account.next === undefined) return shownLogin(found, c.nowMs);
        await finish(parts, c, name);
        const { result: after } = await read();
        if (after.account.login.password === '' && after.account.next !== undefined)
          throw serverUnreachable(
            `Cannot return the password of ${JSON.stringify(name)}`,
            'its first change has not ended yet',
          );
        return shownLogin(after, c.nowMs);
      },
    },
  });
}

/** Completes an interrupted change. If the database does not answer, the previous password stays in use. */
async function finish(parts: StaticParts, c: ProcedureContext, name: string): Promise<void> {
  const { mount } = c;
  const { result: at } = await c.transact((storage) => staticAt(c, { storage, mount }, name));
  await parts.rotator.rotateWhenDue(asDuty(c, c.mount), withTrial(trialOf(parts, at)));
}

/** The account as this consumer sees it. @throws StrongroomError `request.invalid` */
function requireAccount(
  { order }: StaticParts,
  c: Pick<ReadContext, 'storage' | 'mount' | 'consumer' | 'nowMs'>,
  name: string,
) {
  const role = staticRoles.read(c, name);
  const stored = accounts.read(c, name);
  if (role === undefined || stored === undefined) throw invalidRequest('unknown role');
  const own = { mount: c.mount, name: staticRoles.spelled(name) };
  const account = { ...stored, dueAtMs: order.likelyAtMs(c.storage, own, stored, c.nowMs) };
  return { role, account: accountFor(account, trials.read(c, name), role, c.consumer) };
}

function shownLogin(
  { role, account }: { readonly role: StaticRole; readonly account: RotatingAccount },
  nowMs: number,
): Payload {
  return { ...account.login, ...changeTimesOf(role, account, nowMs) };
}

function rotateRole(parts: StaticParts): Operation {
  return defineOperation({
    name: 'database.rotateRole',
    summary: 'Changes the password of a static role now',
    pathTemplate: '{mount}/rotate-role/{name}',
    capability: 'update',
    engine: 'database',
    request: {
      ...request,
      endsFormer: {
        type: 'bool',
        about:
          'The old password has leaked: end it now, even if it would normally keep working for a while',
      },
    },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, { name, endsFormer }) {
        const { mount } = c;
        const { result: at } = await c.transact((storage) => staticAt(c, { storage, mount }, name));
        const trial = trialOf(parts, at);
        await requireChangeable(c, parts.order, { mount, name }, trial, endsFormer, notYet);
        const wanted = endsFormer ? { ...trial.account, graceMs: 0 } : withTrial(trial);
        await parts.rotator.rotate(asDuty(c, c.mount), wanted);
        // The first rotation switched to the other account. The second one replaces the leaked password.
        if (endsFormer && at.role.otherUsername !== '')
          await parts.rotator.rotate(asDuty(c, c.mount), wanted);
        return {};
      },
    },
  });
}

function notYet(why: string): StrongroomError {
  return pluginError('database.rotation-under-way', why);
}

function takeBack(parts: StaticParts): Operation {
  return defineOperation({
    name: 'database.takeBackRole',
    summary:
      'Withdraws a new password that only some consumers have: everybody gets the old one again',
    pathTemplate: '{mount}/rotate-role/{name}',
    capability: 'delete',
    engine: 'database',
    request,
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount } = c;
        const { result: at } = await c.transact((storage) => staticAt(c, { storage, mount }, name));
        await takePasswordBack(c, parts.rotator, trialOf(parts, at), notYet);
        return {};
      },
    },
  });
}

/** Everything that the role's password change needs. @throws StrongroomError `request.invalid` */
function staticAt(c: ProcedureContext, from: ReadsMount, name: string): StaticAccount {
  const role = staticRoles.read(from, name);
  if (role === undefined) throw invalidRequest('no static role found for role name');
  const { mount, namespace } = c;
  return { namespace: namespace.uuid, mount, name, role, ...reachOf(from, name, role) };
}
