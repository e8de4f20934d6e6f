import { hasCode, invalidRequest } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import { JsonText } from '../fields/json.ts';
import { seconds, timeText } from '../fields/vault-time.ts';
import { onlyWarnings } from '../fields/warnings.ts';
import { aliasRoute, type Reply, type Route, type RouteCall, route } from '../route.ts';

/** Routes that look up, renew and revoke leases. */
export const leaseRoutes: readonly Route[] = [
  route('write', 'sys/leases/lookup', async (c) =>
    lookup(await c.invoke('lease.lookup', named(c))),
  ),
  route('read', 'sys/leases/count', async (c) => {
    const { leases, mounts } = await c.invoke('lease.count', { stuck: isOfStuck(c) });
    const counts = (mounts ?? []).map((mount): [string, number] => [
      `${String(mount.mount)}/`,
      mount.leases ?? 0,
    ]);
    return { data: { lease_count: leases, counts: Object.fromEntries(counts) } };
  }),
  route('read', 'sys/leases', async (c) => {
    const { leases } = await c.invoke('lease.listStuck', { limit: c.fields.count('limit') ?? 0 });
    const found = (leases ?? []).map((lease) => ({
      lease_id: lease.leaseId,
      error: lease.why,
    }));
    return { data: { lease_count: found.length, leases: found } };
  }),
  // The older paths without "leases/" run the same operations, so the same policy rules apply.
  ...['sys/leases', 'sys'].flatMap((base) => [
    aliasRoute('lease.renew', 'write', `${base}/renew`, renew),
    aliasRoute('lease.renew', 'write', `${base}/renew/{id}`, renew),
    aliasRoute('lease.revoke', 'write', `${base}/revoke`, revoke),
    aliasRoute('lease.revoke', 'write', `${base}/revoke/{id}`, revoke),
    aliasRoute('lease.revokePrefix', 'write', `${base}/revoke-prefix/{prefix}`, async (c) => {
      const inBackground = isInBackground(c);
      const response = await c.invoke('lease.revokePrefix', { ...below(c), inBackground });
      return warned(response) ?? revoked(inBackground);
    }),
  ]),
];

async function renew(c: RouteCall): Promise<Reply> {
  const incrementMs = c.fields.duration('increment') ?? 0;
  const renewed = await c
    .invoke('lease.renew', { ...named(c), incrementMs })
    .catch((error: unknown) => {
      if (!hasCode(error, 'lease.not-found')) throw error;
      throw invalidRequest('lease not found');
    });
  return {
    leaseId: renewed.leaseId ?? '',
    isRenewable: renewed.leaseRenewable === true,
    // Vault's clients renew a new lease at once, and request another if that reports much less than the first response.
    leaseSeconds: seconds(renewed.leaseOwnTtlMs),
    warnings: renewed.warnings ?? [],
    ...(renewed.data ? { data: new JsonText(renewed.data) } : {}),
  };
}

async function revoke(c: RouteCall): Promise<Reply | undefined> {
  const inBackground = isInBackground(c);
  await c.invoke('lease.revoke', { ...named(c), inBackground });
  return revoked(inBackground);
}

/** Whether a lease is revoked in the background. By default, clients wait until the revocation has finished. */
function isInBackground(c: RouteCall): boolean {
  return c.fields.flag('sync') === false;
}

function revoked(inBackground: boolean): Reply | undefined {
  return inBackground ? { status: 202 } : undefined;
}

function warned({ warnings }: HandlerResponseOf<'lease.revokePrefix'>): Reply | undefined {
  return onlyWarnings('lease.revokePrefix', warnings);
}

function named(c: RouteCall) {
  const id = c.path['id'] ?? c.fields.text('lease_id') ?? c.fields.text('url_lease_id') ?? '';
  if (id === '') throw invalidRequest('lease_id must be specified');
  return { leaseId: id.replace(/^\/|\/$/g, '') };
}

function below(c: RouteCall) {
  return { prefix: c.path['prefix'] ?? '' };
}

function isOfStuck(c: RouteCall): boolean {
  return c.fields.text('type') === 'irrevocable';
}

function lookup(response: HandlerResponseOf<'lease.lookup'>): Reply {
  const { leaseId, issuedAtMs, expiresAtMs, lastRenewalAtMs, renewable, ttlMs } = response;
  return {
    data: {
      id: leaseId,
      // The path that issued the lease.
      path: String(leaseId).replace(/\/[^/]*$/, ''),
      issue_time: timeText(issuedAtMs),
      expire_time: expiresAtMs === 0 ? null : timeText(expiresAtMs),
      last_renewal: lastRenewalAtMs === 0 ? null : timeText(lastRenewalAtMs),
      renewable: renewable === true,
      ttl: seconds(ttlMs),
    },
  };
}
