import { asDuty } from '../../plugin/hooks/duty-context.ts';
import type { ProcedureContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { isForeignLease, requireNotHeld } from '../../records/hold.ts';
import { DAMAGED } from '../../storage/damaged.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { readSoundToken, replaceDamaged } from '../../tokens/damaged-token.ts';
import type { TokenLocation } from '../../tokens/token-store.ts';
import { putToken } from '../../tokens/token-uses.ts';
import { isAnyIn, markAll, notEnded, revokeAll } from '../end-many.ts';
import { findLease, rangesBelow } from '../find-leases.ts';
import type { LeaseDeps } from '../lease-deps.ts';
import * as messages from '../lease-messages.ts';
import { markEnding } from '../lease-store.ts';
import { forgetLost } from '../lost-leases.ts';
import { whyLeft } from '../stuck-leases.ts';

/** Operations that end leases early: a single lease, all below a path, or all whose server is gone for good. */
export function revokeOperations(deps: LeaseDeps): readonly Operation[] {
  return [
    defineOperation({
      name: 'lease.revoke',
      summary: 'Revokes a lease and the credentials that it issued',
      pathTemplate: 'sys/leases/revoke',
      alsoAt: ['sys/leases/revoke/{leaseId}', 'sys/revoke', 'sys/revoke/{leaseId}'],
      capability: 'update',
      onlyRemoves: true,
      // Revocations don't queue behind each other, because they share one path and a server that hangs would delay all
      // of them.
      makesNew: true,
      // The lease ended by itself in the meantime, which is the desired result.
      doneWhen: { code: 'lease.not-found', answer: {} },
      request: messages.revokeRequest,
      response: messages.changeResponse,
      run: { kind: 'procedure', handle: (c, request) => revoke(deps, c, request) },
    }),
    defineOperation({
      name: 'lease.revokePrefix',
      summary: 'Revokes all leases and tokens issued below a path',
      pathTemplate: 'sys/leases/revoke-prefix/{prefix}',
      alsoAt: ['sys/revoke-prefix/{prefix}'],
      capability: 'update',
      onlyRemoves: true,
      needsSudo: () => true,
      request: messages.revokePrefixRequest,
      response: messages.changeResponse,
      run: { kind: 'procedure', handle: (c, request) => revokeBelow(deps, c, request, 'now') },
    }),
    defineOperation({
      name: 'lease.revokeForce',
      summary:
        "Revokes all leases and tokens issued below a path, and drops leases that can't be revoked",
      pathTemplate: 'sys/leases/revoke-force/{prefix}',
      capability: 'update',
      onlyRemoves: true,
      http: { alsoAt: ['sys/revoke-force/{prefix}'] },
      needsSudo: () => true,
      request: messages.revokeForceRequest,
      response: messages.changeResponse,
      run: {
        kind: 'procedure',
        handle: (c, { prefix }) =>
          revokeBelow(deps, c, { prefix, inBackground: false }, 'by-force'),
      },
    }),
  ];
}

async function revoke(
  deps: LeaseDeps,
  c: ProcedureContext,
  request: { readonly leaseId: string; readonly inBackground: boolean },
) {
  const { result: found } = await c.transact(async (storage) => {
    const lease = await findLease(storage, c.namespace.uuid, request.leaseId);
    if (lease.kind === 'lease' && isForeignLease(storage, lease.record))
      requireNotHeld(storage, lease.at.mount);
    if (lease.kind === 'token') revokeToken(storage, lease.location);
    else if (lease.kind === 'lease') markEnding(storage, lease.at, lease.record);
    return lease;
  });
  if (found.kind === 'token' || (found.kind === 'lease' && request.inBackground)) {
    deps.wake();
    return {};
  }
  const { mount, path } = found.at;
  const ended = await deps.ender.end(asDuty(c, mount), path, 'now');
  if (ended === 'lost') throw notEnded({ failed: 0, lost: 1 });
  if (ended === 'ended') return {};
  using view = deps.storage.view();
  throw notEnded({ failed: 1, lost: 0, why: whyLeft(view, found.at) });
}

async function revokeBelow(
  deps: LeaseDeps,
  c: ProcedureContext,
  request: { readonly prefix: string; readonly inBackground: boolean },
  how: 'now' | 'by-force',
) {
  const { result: ranges } = await c.transact(async (storage) => {
    const found = await rangesBelow(storage, c.namespace.uuid, request.prefix);
    // Refused before any lease is marked as ending, which the cut-over would then revoke.
    for (const { mount } of how === 'now' ? found : [])
      if (mount !== undefined) requireNotHeld(storage, mount);
    return found;
  });
  let isAny = await isAnyIn(deps.storage, ranges);
  const context = asDuty(c, undefined);
  if (request.inBackground) {
    let lost = 0;
    for (const range of ranges) lost += await markAll(context, deps.storage, range);
    deps.wake();
    if (lost > 0) throw notEnded({ failed: 0, lost });
  } else await revokeAll(context, deps, ranges, how);
  if (how === 'by-force') {
    const forget = await c.transact((tx) => forgetLost(tx, c.namespace.uuid, request.prefix));
    isAny ||= forget.result;
  }
  // A lease that only this node lacks was not listed. The wait comes last, so that it delays no revocation.
  await deps.backend.whenChecked?.(c.signal);
  if (isAny) return {};
  // Someone who revokes a person's access must learn that the prefix matched nothing.
  const warning = `Nothing was revoked: no lease and no token was issued below ${request.prefix}`;
  return { warnings: [warning] };
}

function revokeToken(storage: StorageTransaction, location: TokenLocation): void {
  const record = readSoundToken(storage, location);
  if (record === DAMAGED) replaceDamaged(storage, location);
  else if (record !== undefined)
    putToken(storage, location.namespace, location.hash, { ...record, revoked: 'with-children' });
}
