import { eachEntry, type Item, msOfNs, msOfTime, type OldMount } from '../../converter.ts';
import { fateOf, findToken } from './old-tokens.ts';

const what = 'leases';

interface LeaseEntry<Internal> {
  readonly client_token: string;
  readonly secret: {
    readonly lease: number;
    readonly max_ttl?: number;
    readonly renewable: boolean;
    readonly internal_data: Internal;
  };
  readonly issue_time: string;
  readonly expire_time: string;
  readonly last_renewal_time: string;
}

/**
 * Converts the leases of an engine, also the expired ones, which are then revoked at the cut-over.
 * @param dataOf converts what the engine has stored in a lease, for its `leaseImporter`.
 */
export function leaseItems<Internal>(
  { at, namespace }: OldMount,
  importer: string,
  dataOf: (internal: Internal) => object,
): Iterable<Item> {
  const nowMs = Date.now();
  return eachEntry(namespace.storage.within(`sys/expire/id/${at}/`), '', what, (entry) => {
    const { secret, ...lease } = entry.json<LeaseEntry<Internal>>();
    const token = findToken(namespace, lease.client_token);
    const fate = token && fateOf(token, nowMs).kind;
    const issuedAtMs = msOfTime(lease.issue_time);
    // Without its token, a lease must still end when that token would have ended.
    const tokenEndMs = fate === 'ended' ? issuedAtMs : fate === 'comes' ? 0 : token?.endsAtMs;
    const value = {
      issuedAtMs,
      endsAtMs: Math.min(msOfTime(lease.expire_time), tokenEndMs || Number.POSITIVE_INFINITY),
      ttlMs: msOfNs(secret.lease),
      maxTtlMs: msOfNs(secret.max_ttl),
      renewable: secret.renewable,
      renewedAtMs: msOfTime(lease.last_renewal_time),
      token:
        fate === 'comes'
          ? { namespace: token?.namespace.path, accessor: token?.entry.accessor }
          : undefined,
      data: dataOf(secret.internal_data),
    };
    return { kind: 'record', what, importer, name: entry.name, value };
  });
}

/** Reports the leases of an engine whose converter doesn't bring them. */
export function* leftLeases({ at, namespace }: OldMount): Generator<Item> {
  let count = 0;
  for (const _ of namespace.storage.entries(`sys/expire/id/${at}/`)) count++;
  if (count === 0) return;
  const why = `${count} cannot be imported, so they can't be renewed or revoked here`;
  const next = `when their clients have new credentials, revoke the prefix ${at}/ in the old vault`;
  yield { kind: 'left', what, path: 'leases', why, next, count };
}
