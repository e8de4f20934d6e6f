import { hex } from '../../lib/index.ts';
import { lifeTimesOf } from '../mounts/life-times.ts';
import type { ImportContext, Importer } from '../plugin/hooks/importer.ts';
import type { IssuedLease, LeaseKind } from '../plugin/hooks/lease-kind.ts';
import type { LeaseRecord } from '../records/lease-record.ts';
import { pathSegments } from '../storage/paths.ts';
import { importedToken, isRevokedHere, type TokenName } from '../tokens/token-importer.ts';
import { dropLease, enterUnderToken, idOf, putLease, readLease } from './lease-store.ts';

/** A lease of another vault. Its name is its id without the mount's path. */
interface ImportedLease<Old>
  extends Pick<LeaseRecord, 'issuedAtMs' | 'endsAtMs' | 'ttlMs' | 'renewable' | 'renewedAtMs'> {
  /** The limit of the lease's role; 0: that of the mount. */
  readonly maxTtlMs: number;
  readonly token?: TokenName;
  /** What the engine's converter has found out about the credentials. */
  readonly data: Old;
}

/**
 * Builds the importer for one kind of an engine's leases. Removing a lease revokes nothing, because the old vault has
 * done that.
 * @param kindName the key of `kind` in the engine's `leases`.
 * @param dataOf returns the data for `revoke` and `renew`, and writes what the engine notes about a lease. It throws if
 *   the lease could not be revoked here.
 */
export function leaseImporter<Old>(
  kindName: string,
  kind: Pick<LeaseKind, 'forgotten'>,
  dataOf: (c: ImportContext, old: Old, id: string) => object,
): Importer<ImportedLease<Old>> {
  const locationOf = ({ mount }: ImportContext, name: string) => ({
    mount,
    path: pathSegments(name, 'lease'),
  });
  const remove = async (c: ImportContext, name: string) => {
    const at = locationOf(c, name);
    const record = readLease(c.storage, at);
    if (record === undefined) return;
    dropLease(c.storage, at, record);
    const lease: IssuedLease = { id: idOf(at), data: record.data, endsAtMs: record.endsAtMs };
    await kind.forgotten?.(c.storage, c.mount, lease);
  };
  return {
    // The lease may have been marked as ending here, together with a token that the old vault has renewed.
    isAlwaysStored: true,
    async put(c, name, { token: tokenName, data, maxTtlMs, ...times }) {
      await remove(c, name);
      const { storage, mount } = c;
      const at = locationOf(c, name);
      const holder = tokenName && importedToken(storage, tokenName);
      const token = holder && { namespace: hex(holder.namespace), hash: holder.hash };
      const { maxMs } = lifeTimesOf(storage, mount);
      // The cut-over revokes the leases of a token that was revoked here.
      const isEnding = tokenName !== undefined && isRevokedHere(storage, tokenName);
      const record: LeaseRecord = {
        ...times,
        kind: kindName,
        data: dataOf(c, data, idOf(at)),
        state: isEnding ? 'ending' : 'live',
        // A renewal never ends a lease earlier than the old vault has promised.
        maxTtlMs: Math.max(Math.min(maxTtlMs || maxMs, maxMs), times.endsAtMs - times.issuedAtMs),
        isImported: true,
        networks: mount.egress.networks,
        ...(token && { token }),
      };
      putLease(storage, at, record, !isEnding && record.endsAtMs > c.nowMs ? record.endsAtMs : 1);
      if (token !== undefined) enterUnderToken(storage, at, token);
    },
    remove,
  };
}
