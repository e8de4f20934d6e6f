import { eachEntry, type Item, msOfTime } from '../converter.ts';
import type { OldStorage } from '../reader/old-storage.ts';

interface OldAccount {
  readonly status: string;
  readonly contact: readonly string[] | null;
  /** JSON in base64. */
  readonly jwk: string;
  readonly 'acme-directory': string;
  readonly 'account-created-date': string;
  readonly eab?: { readonly 'key-id'?: string } | null;
}

type OldBinding = Readonly<Record<'private-bytes' | 'acme-directory' | 'created-on', string>>;

/** Accounts, and external accounts that are not used yet. Orders stay behind, because clients place a new one. */
export function* acmeItems(storage: OldStorage): Generator<Item> {
  const what = 'ACME accounts';
  yield* eachEntry(storage, 'acme/accounts/', what, ({ name, json }) => {
    if (name.includes('/')) return undefined;
    const old = json<OldAccount>();
    const value = {
      jwk: JSON.parse(Buffer.from(old.jwk, 'base64').toString()),
      directory: directoryOf(old['acme-directory']),
      status: old.status === 'valid' ? 'valid' : 'deactivated',
      contacts: old.contact ?? [],
      createdAtMs: msOfTime(old['account-created-date']),
      bindingId: old.eab ? old.eab['key-id'] || name : undefined,
    };
    return { kind: 'record', what, importer: 'pki.acmeAccount', name, value };
  });
  yield* eachEntry(storage, 'acme/eab/', what, ({ name, json }) => {
    const old = json<OldBinding>();
    const value = {
      key: Buffer.from(old['private-bytes'], 'base64').toString('base64url'),
      directory: directoryOf(old['acme-directory']),
      createdAtMs: msOfTime(old['created-on']),
    };
    return { kind: 'record', what, importer: 'pki.acmeBinding', name, value };
  });
}

function directoryOf(path: string) {
  const [found, issuerRef = '', role = ''] =
    /^(?:issuer\/([^/]+)\/)?(?:roles\/([^/]+)\/)?acme\/?$/.exec(path) ?? [];
  if (found === undefined) throw new RangeError('The kind of directory is unknown');
  return { issuerRef, role };
}
