import type { Timer } from '../../lib/index.ts';
import type { LeftTokens } from '../mounts/unmount.ts';
import type { DutyContext, EndedContext } from '../plugin/hooks/duty-context.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { Duty, Plugin } from '../plugin/plugin.ts';
import { isForeignLease } from '../records/hold.ts';
import { type LeaseRecord, mountedKind } from '../records/lease-record.ts';
import { issuerId } from '../records/mount-record.ts';
import { decodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { overdueIn } from '../records/stored-folders.ts';
import { isOfDeletedUser, storedUsers } from '../tokens/login-users.ts';
import { markAll, notEnded, type TokenFilter } from './end-many.ts';
import type { LeaseDeps } from './lease-deps.ts';
import { leaseRule, leftMountRule } from './lease-in-restore.ts';
import * as messages from './lease-messages.ts';
import { findLost } from './lost-leases.ts';
import { lookupOperations } from './operations/lookup.ts';
import { renewOperation } from './operations/renew.ts';
import { revokeOperations } from './operations/revoke.ts';
import { tidyLeftMount } from './tidy-left-mount.ts';
import { tryServer } from './try-server.ts';

const OVERDUE_EVERY_MS = 10_000;
/** Without an update for this long, the gauge is reset, because the node no longer leads. */
const OVERDUE_HOLDS_MS = 30_000;

/** The plug-in `lease.*`, for everything that engines issue for a limited time. */
export function leasePlugin(deps: LeaseDeps): Plugin {
  return {
    kind: 'system',
    type: 'lease',
    about:
      'Leases of credentials that engines issue for a limited time: look them up, renew and revoke them.',
    actions: ['renew', 'revoke', 'revokePrefix', 'revokeForce', 'tidy'],
    operations: [
      ...lookupOperations(deps),
      renewOperation(deps),
      ...revokeOperations(deps),
      tidy(deps),
    ],
    duties: [overdueLeases(deps)],
    records: {
      lease: {
        number: mountedKind.lease,
        inRestore: { mirror: leaseRule },
        changesOutside: (value, storage) =>
          isForeignLease(storage, decodeRecord<LeaseRecord>(value)),
        ended: async (c, path) => void (await deps.ender.end(c, path)),
        endedDamaged: async (c, path) => void (await deps.ender.end(c, path)),
      },
      awayServer: {
        number: mountedKind.awayServer,
        inRestore: { partOf: mountedKind.lease },
        // All servers are tried in parallel, so that a slow one doesn't delay the others.
        atOnce: { all: 32, inFolder: 32 },
        ended: (c, [server = '']) => tryServer(deps, c, server),
      },
      leftMount: {
        number: systemKind.leftMount,
        inRestore: { mirror: leftMountRule },
        ended: (c, [uuid = '']) => tidyLeftMount(deps, c, uuid),
      },
      lostLease: {
        number: systemKind.lostLease,
        inRestore: { partOf: mountedKind.lease },
        ended: (c, note) => recheck(deps, c, note),
      },
      leftTokens: {
        number: systemKind.leftTokens,
        inRestore: { partOf: systemKind.token },
        ended: (c, [uuid = ''], note) =>
          endLeftTokens(deps, c, uuid, decodeRecord<LeftTokens>(note)),
      },
    },
  };
}

/** Tries again to read a lost lease, because the current leader may have an intact record. */
async function recheck(
  { ender }: LeaseDeps,
  c: DutyContext,
  note: readonly string[],
): Promise<void> {
  const lost = await c.transact((storage) => findLost(storage, c.namespace, note));
  if (lost === undefined) return;
  const { mount, path } = lost;
  const ended = mount === undefined ? 'lost' : await ender.end({ ...c, mount }, path, 'now');
  if (ended === 'lost') throw notEnded({ failed: 0, lost: 1 });
  await c.transact(async (tx) => {
    // If the lease was dropped with its engine in the meantime, the note stays, because nothing else is left of it.
    const stored = await findLost(tx, c.namespace, note);
    if (stored?.mount !== undefined) tx.delete(systemArea(c.namespace, systemKind.lostLease), note);
  });
}

/** Revokes the tokens of deleted users, or of an auth method that has left their path, with all that belongs to them. */
async function endLeftTokens(
  { storage, wake }: LeaseDeps,
  c: EndedContext,
  uuid: string,
  { path, ofDeletedUsersIn: mount }: LeftTokens,
): Promise<void> {
  const area = systemArea(c.namespace, systemKind.tokenAtPath);
  const isMeant: TokenFilter = (record, tx) => {
    const { issuer } = record;
    if (issuer === undefined) return false;
    if (mount === undefined) return issuerId(issuer.mount, issuer.incarnation) === uuid;
    return issuer.mount === mount && isOfDeletedUser(record, storedUsers(tx, c.namespace, mount));
  };
  await markAll(c, storage, { area, folder: path.split('/'), mount: undefined }, isMeant);
  // If another user was deleted meanwhile, the note stays.
  await c.settle((tx) => tx.delete(systemArea(c.namespace, systemKind.leftTokens), [uuid]));
  wake();
}

function tidy({ wake }: LeaseDeps): Operation {
  return defineOperation({
    name: 'lease.tidy',
    summary: 'Removes expired leases now; this also happens automatically',
    pathTemplate: 'sys/leases/tidy',
    capability: 'update',
    onlyRemoves: true,
    http: { responseForm: 'begun' },
    request: messages.tidyRequest,
    response: messages.changeResponse,
    run: {
      kind: 'write',
      handle(c) {
        c.afterCommit(wake);
        return {};
      },
    },
  });
}

/** Reports on the leader how many leases are overdue, as counted by the store. */
function overdueLeases(deps: LeaseDeps): Duty {
  let nextAtMs = 0;
  let end: Timer | undefined;
  return {
    name: 'overdue-leases',
    run() {
      const { clock, storage, overdue } = deps;
      if (clock.monotonicMs() < nextAtMs) return Promise.resolve();
      nextAtMs = clock.monotonicMs() + OVERDUE_EVERY_MS;
      overdue.set(overdueIn(storage.countedFolders()));
      end?.cancel();
      end = clock.after(OVERDUE_HOLDS_MS, () => overdue.set(0));
      return Promise.resolve();
    },
  };
}
