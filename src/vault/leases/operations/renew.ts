import { StrongroomError } from '../../../lib/index.ts';
import { lifeTimesOf } from '../../mounts/life-times.ts';
import { inSeconds } from '../../mounts/tuning.ts';
import { asDuty } from '../../plugin/hooks/duty-context.ts';
import { type LeaseKind, type RenewedLease } from '../../plugin/hooks/lease-kind.ts';
import type { ProcedureContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { LeaseRecord } from '../../records/lease-record.ts';
import { TOKEN_TTL_MAX_MS } from '../../records/token-record.ts';
import { type StorageTransaction } from '../../storage/storage.ts';
import { latestExpiryOf } from '../../tokens/new-token.ts';
import { endOfLease } from '../describe-lease.ts';
import { notEnded } from '../end-many.ts';
import { findLease, leaseNotFound, type MountedLease } from '../find-leases.ts';
import { isHolderOf } from '../issue-lease.ts';
import type { LeaseDeps } from '../lease-deps.ts';
import * as messages from '../lease-messages.ts';
import { idOf, putLease, readLease } from '../lease-store.ts';

/** Renews the lease in the engine first, so that the vault never reports a lease as valid after it has ended there. */
export function renewOperation(deps: LeaseDeps): Operation {
  return defineOperation({
    name: 'lease.renew',
    summary: 'Renews a lease',
    pathTemplate: 'sys/leases/renew',
    alsoAt: ['sys/leases/renew/{leaseId}', 'sys/renew', 'sys/renew/{leaseId}'],
    capability: 'update',
    // Renewals don't queue behind each other, because they share one path and a server that hangs would delay all of
    // them.
    makesNew: true,
    request: messages.renewRequest,
    response: messages.renewResponse,
    run: { kind: 'procedure', handle: (c, request) => renew(deps, c, request) },
  });
}

async function renew(
  deps: LeaseDeps,
  c: ProcedureContext,
  { leaseId, incrementMs }: { readonly leaseId: string; readonly incrementMs: number },
) {
  const { result: plan } = await c.transact(async (storage) => {
    const found = await findLease(storage, c.namespace.uuid, leaseId);
    if (found.kind === 'token')
      throw notRenewable('it belongs to a token; renew the token instead');
    if (found.kind === 'lost') throw notEnded({ failed: 0, lost: 1 });
    requireRenewable(found.record, c.nowMs);
    const kind = deps.ender.kindOf(found.at.mount.type, found.record.kind);
    const tokenEndsAtMs = Math.max(
      c.nowMs,
      endOfLease(storage, { endOf: latestExpiryOf }, { ...found.record, endsAtMs: Infinity }),
    );
    const opened = { ...found.at, mount: deps.egress.open(found.at.mount) };
    return {
      at: opened,
      engine: kind,
      record: withCurrentLimits(
        storage,
        kind,
        { ...found, at: opened },
        c.namespace.profile?.maxTtlMs,
      ),
      tokenEndsAtMs,
    };
  });
  const { at, engine, record } = plan;
  const endsAtMs = renewedUntil(record, incrementMs, c.nowMs);
  const lease = {
    id: idOf(at),
    data: record.data,
    endsAtMs,
    deferralMsMax: c.leaseDeferralMsMax(at.mount),
  };
  const changed: Omit<RenewedLease, 'data'> & Pick<LeaseRecord, 'data'> =
    (await engine.renew?.(asDuty(c, at.mount), lease, incrementMs)) ?? lease;
  const wantedMs = incrementMs || Math.min(record.ttlMs, changed.ttlMs || record.ttlMs);
  // An operator who renews a program's lease from another region doesn't move it there.
  const isHolder = isHolderOf(c.caller, record);
  const granted = {
    region: isHolder ? c.region : record.region,
    data: changed.data,
    endsAtMs: Math.min(changed.endsAtMs, endsAtMs, c.nowMs + wantedMs),
  };
  if (granted.endsAtMs <= c.nowMs) throw notRenewable('it is past the max TTL');
  const grantedMs = granted.endsAtMs - c.nowMs;
  const response = {
    leaseId,
    // The token's current expiry doesn't count, because clients take a shorter TTL for the maximum, and replace the lease.
    leaseTtlMs: Math.min(grantedMs, plan.tokenEndsAtMs - c.nowMs),
    leaseOwnTtlMs: grantedMs,
    leaseRenewable: true,
    ...(changed.responseJson ? { data: changed.responseJson } : {}),
    warnings:
      grantedMs < wantedMs
        ? [
            `The TTL of the lease was capped from ${inSeconds(wantedMs)} to the maximum of ${inSeconds(grantedMs)}`,
          ]
        : [],
  };
  await c.transact(
    (storage) => lengthen(storage, at, granted, c.nowMs),
    changed.isLong === true ? undefined : { answer: () => response },
  );
  return response;
}

function lengthen(
  storage: StorageTransaction,
  at: MountedLease,
  granted: Pick<LeaseRecord, 'data' | 'endsAtMs' | 'region'>,
  nowMs: number,
): void {
  const stored = readLease(storage, at);
  if (stored?.state !== 'live') throw leaseNotFound();
  putLease(storage, at, { ...stored, ...granted, renewedAtMs: nowMs }, granted.endsAtMs);
}

function requireRenewable(record: LeaseRecord, nowMs: number): void {
  // Only the deadline matters, not whether the worker has already ended the lease.
  if (record.state !== 'live' || record.endsAtMs <= nowMs) throw leaseNotFound();
  if (!record.renewable) throw notRenewable('it was issued as non-renewable');
}

/** Applies the limits that a lease's role, mount and tenant have now. They can only shorten it. */
function withCurrentLimits(
  storage: StorageTransaction,
  kind: LeaseKind,
  { at: { mount, path }, record }: { readonly at: MountedLease; readonly record: LeaseRecord },
  ceilingMs: number | undefined,
): LeaseRecord {
  if (kind.currentLimits === undefined) throw notRenewable('its engine does not renew such leases');
  const limits = kind.currentLimits({ storage, mount }, path.slice(0, -1));
  if (limits === undefined)
    throw notRenewable('its role was deleted, or no longer issues such credentials');
  const { maxMs } = lifeTimesOf(storage, mount);
  // An imported lease retains the time that the previous vault has granted, whose mount may have allowed more.
  const promisedMs = Math.max(
    record.endsAtMs - record.issuedAtMs,
    maxMs === TOKEN_TTL_MAX_MS ? record.maxTtlMs : 0,
  );
  const mountMaxMs = record.isImported === true ? Math.max(maxMs, promisedMs) : maxMs;
  return {
    ...record,
    ttlMs: Math.min(record.ttlMs, limits.ttlMs || record.ttlMs),
    maxTtlMs: Math.min(
      record.maxTtlMs,
      limits.maxTtlMs || mountMaxMs,
      mountMaxMs,
      ceilingMs || Infinity,
    ),
  };
}

function renewedUntil(record: LeaseRecord, incrementMs: number, nowMs: number): number {
  const until = Math.min(
    nowMs + (incrementMs || record.ttlMs),
    record.issuedAtMs + record.maxTtlMs,
  );
  if (until > nowMs) return until;
  throw notRenewable('it is past the max TTL');
}

function notRenewable(why: string): StrongroomError {
  return new StrongroomError('lease.not-renewable', `lease is not renewable: ${why}`);
}
