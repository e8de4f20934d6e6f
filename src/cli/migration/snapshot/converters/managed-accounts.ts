/** Accounts whose credential a request to the API would replace, so they come as records with the present one. */
import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import { eachEntry, type Item, msOfNs, msOfTime, type OldMount } from '../converter.ts';
import type { LeaseEntry } from './core/leases.ts';
import { findToken } from './core/old-tokens.ts';

interface OldLibrary {
  readonly service_account_names: readonly string[];
  readonly ttl: number;
  readonly max_ttl: number;
  readonly disable_check_in_enforcement: boolean;
}

export function libraryItems(mount: OldMount): Iterable<Item> {
  const what = 'libraries';
  return eachEntry(mount.storage, 'library/', what, ({ name, json }) => {
    const old = json<OldLibrary>();
    const value = {
      ttlMs: msOfNs(old.ttl),
      maxTtlMs: msOfNs(old.max_ttl),
      disableCheckInEnforcement: old.disable_check_in_enforcement,
      members: old.service_account_names.map((username) => ({
        username,
        password: mount.storage.json<string>(`password/${username}`) ?? '',
        checkOut: checkOutOf(mount, name, username),
      })),
    };
    return { kind: 'record', what, importer: 'directory.library', name, value };
  });
}

/** A check-out doesn't name its lease. It is the account's latest, because earlier ones outlive their check-ins. */
function checkOutOf({ at, storage, namespace }: OldMount, library: string, username: string) {
  const old = storage.json<{ is_available: boolean; borrower_entity_id: string }>(
    `checkout/${username}`,
  );
  if (old === undefined || old.is_available) return undefined;
  const [lease] = [
    ...namespace.storage.entries(`sys/expire/id/${at}/library/${library}/check-out/`),
  ]
    .map(({ name, json }) => ({ name, ...json<LeaseEntry>() }))
    // A renewal replaces a lease's `data`, so only the internal data still names the account.
    .filter(({ secret }) => secret?.internal_data.service_account_name === username)
    .sort((a, b) => msOfTime(b.issue_time) - msOfTime(a.issue_time));
  const token = lease && findToken(namespace, lease.client_token);
  return {
    lease: lease?.name ?? '',
    entityId: old.borrower_entity_id,
    token: token && { namespace: token.namespace.path, accessor: token.entry.accessor },
  };
}

export function staticKeyItems({ storage }: OldMount): Iterable<Item> {
  const what = 'static roles';
  return eachEntry(storage, 'static-roles/', what, ({ name, json }) => {
    const role = json<{ username: string; rotation_period: number; assume_role_arn?: string }>();
    const key = storage.json<{ access_key: string; secret_key: string; expiration?: string }>(
      `static-creds/${name}`,
    );
    if (role.assume_role_arn) throw invalidRequest('its setting assume_role_arn is not supported');
    if (key === undefined) throw invalidRequest('it has no access key');
    if (!storage.json<Payload>('config/root')?.['access_key'])
      throw invalidRequest('config/root has no access_key, so the account of its user is unknown');
    const value = {
      username: role.username,
      rotationPeriodMs: msOfNs(role.rotation_period),
      key: { id: key.access_key, secret: key.secret_key },
      dueAtMs: msOfTime(key.expiration),
    };
    return { kind: 'record', what, importer: 'awscredentials.staticRole', name, value };
  });
}
