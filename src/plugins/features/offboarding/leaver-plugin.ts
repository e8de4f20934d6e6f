import { type EntityRecord, foldedName, putEntity } from '../../../vault/identity/index.ts';
import {
  asDuty,
  CallerRights,
  type Capability,
  decodeRecord,
  defineOperation,
  encodeRecord,
  type MessageSpec,
  type NamespaceRef,
  type Plugin,
  type ProcedureContext,
  pluginError,
  revision,
} from '../../../vault/index.ts';
import type { LeaseRecord } from '../../../vault/records/index.ts';
import {
  DAMAGED,
  type StorageAccess,
  type StorageTransaction,
  type StorageView,
  unlessDamaged,
} from '../../../vault/storage/index.ts';
import {
  type Authenticator,
  putToken,
  readToken,
  type TokenLocation,
} from '../../../vault/tokens/index.ts';
import { findPerson, namesakesWithin } from './find-person.ts';
import { groupsBelow } from './groups-below.ts';
import { accessOf, type PersonalAccess, type PersonalRecord } from './personal-access.ts';
import { describeOutlets, type FoundOutlet, outletFields, outletsOf } from './personal-outlets.ts';

/** The policy path below which each name of a person has its own path. */
const LEAVERS = 'sys/leavers';

const PATH = `${LEAVERS}/{name}`;
const AT_ONCE = 128;
/** How long the response waits until databases and other systems have revoked the leases. This continues afterwards. */
const WAIT_MS = 15_000;
const LOOK_MS = 50;

const request = {
  name: {
    type: 'string',
    max: 512,
    about: 'Name or id of the entity, or the name that the user logs in with',
  },
} as const satisfies MessageSpec;

const found = {
  entityId: { type: 'string', about: 'Id of the entity' },
  mergedIds: {
    type: { list: 'string' },
    about: 'Ids of the entities that were merged into it, which older audit records have',
  },
  entityName: { type: 'string', about: 'The name of the entity' },
  tokens: { type: 'uint32', about: 'Tokens, including those that were created with them' },
  leases: { type: 'uint32', about: 'Leases of these tokens, such as database credentials' },
  requests: { type: 'uint32', about: "The user's requests that await approval" },
  secretIds: {
    type: 'uint32',
    about:
      'Secret ids, ACME accounts and their external accounts that the user has created for programs',
  },
  factors: { type: 'uint32', about: 'Second factors' },
  ...outletFields,
  namesakes: {
    type: { list: 'string' },
    about:
      'Namespaces inside this one where the same name can still log in: repeat the request there if it is the same user',
  },
  groupsBelow: {
    type: { list: 'string' },
    about:
      'The first 100 groups of namespaces inside this one that contain the user, each after its namespace. Offboarding ends these rights, too',
  },
  warnings: {
    type: { list: 'string' },
    about: 'What could undo a part of the offboarding, such as an undelete',
  },
} as const satisfies MessageSpec;

interface LeaverDeps {
  readonly storage: StorageAccess;
  readonly authenticator: Pick<Authenticator, 'guests'>;
  readonly plugins: () => readonly Plugin[];
  /** Wakes the expiry of leases, because some have just become due. */
  readonly wake: () => void;
}

/** `leaver.*`: ends everything that a person holds. */
export function leaverPlugin(deps: LeaverDeps, others: readonly Plugin[]): Plugin {
  const below = async (storage: StorageView, namespace: NamespaceRef, person: EntityRecord) => ({
    ...(await namesakesWithin(storage, namespace, person)),
    groupsBelow: await groupsBelow(deps.authenticator, storage, namespace, person),
  });
  const findAccess = async (c: Pick<ProcedureContext, 'namespace'>, name: string) => {
    using view = deps.storage.view();
    const person = await findPerson(view, c.namespace.uuid, name);
    const held = await accessOf(view, others, c.namespace, person);
    const outlets = await outletsOf(view, deps.plugins(), c.namespace, person);
    return { person, held, outlets, inside: await below(view, c.namespace, person) };
  };
  return {
    kind: 'system',
    type: 'leaver',
    about: 'Offboarding: revokes everything that a departing user holds.',
    actions: ['end'],
    errors: {
      'leaver.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'leaver.is-caller': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
    },
    operations: [
      defineOperation({
        name: 'leaver.get',
        summary: 'Shows what offboarding a user would revoke, without changing anything',
        pathTemplate: PATH,
        capability: 'read',
        request,
        response: { revision, ...found, disabled: { type: 'bool', about: 'Now disabled' } },
        run: {
          kind: 'read',
          async handle(c, { name }) {
            const person = await findPerson(c.storage, c.namespace.uuid, name);
            refuseForbidden(c, person, 'read');
            const held = await accessOf(c.storage, others, c.namespace, person);
            const inside = await below(c.storage, c.namespace, person);
            const outlets = await outletsOf(c.storage, deps.plugins(), c.namespace, person);
            const described = { ...describeAccess(person, held), ...describeOutlets(c, outlets) };
            return { ...described, ...inside, disabled: person.disabled };
          },
        },
      }),
      defineOperation({
        name: 'leaver.end',
        summary:
          'Offboards a user: disables the entity, revokes its tokens, leases, open requests, secret ids and second factors, and pauses its syncs and rotation hooks',
        pathTemplate: PATH,
        capability: 'update',
        onlyRemoves: true,
        request,
        response: {
          revision,
          ...found,
          shutOutMs: { type: 'uint32', about: 'Time until none of the tokens was accepted' },
          tookMs: {
            type: 'uint32',
            about: 'Time until everything was revoked, or until this response',
          },
          leasesLeft: {
            type: 'uint32',
            about:
              "Number of leases that couldn't be revoked yet; revocation is retried until it succeeds",
          },
        },
        run: {
          kind: 'procedure',
          async handle(c, { name }) {
            const beganMs = performance.now();
            await disable(c, name);
            const shutOutMs = Math.round(performance.now() - beganMs);
            const { person, held, outlets, inside } = await findAccess(c, name);
            const paused = await pauseAll(c, outlets.own);
            await endTokens(c, held.tokens);
            await endLeases(c, held.leases);
            await dropAll(c, held);
            deps.wake();
            const leasesLeft = await leftOf(deps.storage, held.leases, c.signal);
            const tookMs = Math.round(performance.now() - beganMs);
            return {
              ...describeAccess(person, held),
              ...describeOutlets(c, { ...outlets, own: paused }),
              ...inside,
              warnings: inside.warnings,
              shutOutMs,
              tookMs,
              leasesLeft,
            };
          },
        },
      }),
    ],
  };
}

function describeAccess({ id, name, mergedIds }: EntityRecord, held: PersonalAccess) {
  return {
    entityId: id,
    mergedIds,
    entityName: name,
    tokens: held.allTokens.length,
    leases: held.leases.length,
    requests: held.requests.length,
    secretIds: held.secretIds.length,
    factors: held.factors.length,
  };
}

/** Disables the person's entity, so nothing is done in their name any more, even if a later step fails. */
async function disable(c: ProcedureContext, name: string): Promise<void> {
  await c.transact(async (storage) => {
    const person = await findPerson(storage, c.namespace.uuid, name);
    refuseForbidden(c, person, 'update');
    if (person.id === c.caller.identity?.id)
      throw pluginError('leaver.is-caller', 'Cannot offboard yourself: ask another administrator');
    if (person.disabled) return;
    putEntity(
      storage,
      c.namespace.uuid,
      { ...person, disabled: true, updatedAtMs: c.nowMs },
      person,
    );
  });
}

async function pauseAll(
  c: ProcedureContext,
  outlets: readonly FoundOutlet[],
): Promise<readonly FoundOutlet[]> {
  await inParts(c, outlets, (storage, outlet) => outlet.pause(storage));
  return outlets.map((outlet) => ({ ...outlet, isPaused: true }));
}

async function endTokens(c: ProcedureContext, tokens: readonly TokenLocation[]): Promise<void> {
  await inParts(c, tokens, (storage, location) => {
    const record = readToken(storage, location);
    if (record !== undefined && record.revoked === undefined)
      putToken(storage, location.namespace, location.hash, { ...record, revoked: 'with-children' });
  });
}

async function dropAll(c: ProcedureContext, held: PersonalAccess): Promise<void> {
  await inParts(c, [...held.factors, ...held.requests], (storage, { area, path }) =>
    storage.delete(area, path),
  );
  await inParts(c, held.secretIds, async (storage, { area, path, mount, kind, isWaiting }) => {
    const value = storage.get(area, path);
    if (value === undefined) return;
    // The secret id expires now, so its auth method revokes it.
    if (!isWaiting) return storage.put(area, path, value, { expiresAtMs: 1 });
    // That job would run only after an undelete, when the secret id already works again.
    const transact = async <T>(run: (tx: StorageTransaction) => T | Promise<T>) =>
      await run(storage);
    const duty = { ...asDuty(c, mount), namespace: area.namespace, earliestMs: c.nowMs };
    await kind.ended?.({ ...duty, transact, settle: transact }, path, value);
  });
}

/** Most leases end with their tokens. This ends the leases of batch tokens, because these tokens aren't stored. */
async function endLeases(c: ProcedureContext, leases: readonly PersonalRecord[]): Promise<void> {
  await inParts(c, leases, (storage, { area, path }) => {
    const bytes = storage.get(area, path);
    const lease = bytes && unlessDamaged(() => decodeRecord<LeaseRecord>(bytes));
    if (lease === undefined || lease === DAMAGED || lease.entityId === undefined) return;
    storage.put(area, path, encodeRecord({ ...lease, state: 'ending' }), { expiresAtMs: 1 });
  });
}

async function inParts<Item>(
  c: ProcedureContext,
  items: readonly Item[],
  work: (storage: StorageTransaction, item: Item) => void | Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += AT_ONCE) {
    const some = items.slice(at, at + AT_ONCE);
    await c.transact(async (storage) => {
      for (const item of some) await work(storage, item);
    });
  }
}

/** Waits until all leases are revoked, up to a limit. @returns how many are left. */
async function leftOf(
  storage: StorageAccess,
  leases: readonly PersonalRecord[],
  signal: ProcedureContext['signal'],
): Promise<number> {
  const untilMs = performance.now() + WAIT_MS;
  for (let left = leases; ; ) {
    {
      using view = storage.view();
      left = left.filter(({ area, path }) => view.has(area, path));
    }
    if (left.length === 0 || performance.now() >= untilMs || signal.aborted) return left.length;
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/**
 * A person has an id and several names, in upper or lower case, and each has its own path in policies. A caller who is
 * denied one of these paths can't reach the person by another.
 * @throws StrongroomError `auth.permission-denied`
 */
function refuseForbidden(
  c: ConstructorParameters<typeof CallerRights>[0],
  { id, name, aliases }: EntityRecord,
  capability: Capability,
): void {
  const rights = new CallerRights(c);
  const names = [name, ...aliases.map((alias) => alias.name)];
  for (const one of new Set([id, ...names, ...names.map(foldedName)])) {
    const path = `${LEAVERS}/${one}`;
    if (rights.forbids(path, capability)) rights.demand(path, capability);
  }
}
