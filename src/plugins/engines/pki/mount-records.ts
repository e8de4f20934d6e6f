import {
  decodeRecord,
  encodeRecord,
  type MountRef,
  type StorageTransaction,
  type StorageView,
} from '../../../vault/index.ts';
import type * as acme from './acme/acme-records.ts';
import {
  type AuthorityRecord,
  type CertificateRecord,
  type IssuerRecord,
  type KeyRecord,
  kinds,
  type LatestRecord,
  type RevocationRecord,
} from './records.ts';

/** Access to the records of a mount. */
export interface In<Storage> {
  readonly storage: Storage;
  readonly mount: Pick<MountRef, 'area' | 'managedKey'>;
}
export type ReadIn = In<Pick<StorageView, 'get' | 'read'>>;
export type ListIn = In<StorageView>;
export type WriteIn = In<StorageTransaction>;

type Kind = keyof typeof kinds;

/** What each kind stores. Settings, and kinds that only one file uses, are declared where they are used. */
interface Records {
  key: KeyRecord;
  issuer: IssuerRecord;
  certificate: CertificateRecord;
  revocation: RevocationRecord;
  latest: LatestRecord;
  scepAuthority: AuthorityRecord;
  name: { readonly id: string };
  crlNews: Partial<RevocationRecord>;
  /** Of these three, only the existence or the deadline counts. */
  config: Record<string, never>;
  crlDue: object;
  tidy: object;
  acmeAccount: acme.AccountRecord;
  acmeAccountKey: acme.AccountKeyRecord;
  acmeOrder: acme.OrderRecord;
  acmeAuthorization: acme.AuthorizationRecord;
  acmeValidation: acme.ValidationRecord;
  acmeBinding: acme.BindingRecord;
}

export function readRecord<Name extends keyof Records>(
  { storage, mount }: ReadIn,
  kind: Name,
  path: readonly string[],
): Records[Name] | undefined {
  const bytes = storage.get(mount.area(kinds[kind]), path);
  return bytes === undefined ? undefined : decodeRecord<Records[Name]>(bytes);
}

export function writeRecord<Name extends keyof Records>(
  { storage, mount }: WriteIn,
  kind: Name,
  path: readonly string[],
  record: Records[Name],
  options?: { readonly expiresAtMs?: number },
): void {
  storage.put(mount.area(kinds[kind]), path, encodeRecord(record), options);
}

export function deleteRecord(
  { storage, mount }: WriteIn,
  kind: Kind,
  path: readonly string[],
): void {
  storage.delete(mount.area(kinds[kind]), path);
}

/** Lists all names in a folder of records. Use it only for small folders. */
export async function namesIn(
  { storage, mount }: ListIn,
  kind: Kind,
  folder: readonly string[] = [],
): Promise<readonly string[]> {
  const all: string[] = [];
  for (let after = ''; ; after = all.at(-1) ?? '') {
    const { names, more } = await storage.list(mount.area(kinds[kind]), folder, {
      after,
      limit: PAGE_NAMES,
    });
    all.push(...names);
    if (!more) return all;
  }
}

/**
 * Some of the names in a large folder, in stored order. Unlike a sorted page, this doesn't read the rest of the folder.
 * @param after the last name of the previous call.
 */
export async function someNames(
  { storage, mount }: ListIn,
  kind: Kind,
  folder: readonly string[],
  limit: number,
  after?: string,
): Promise<readonly string[]> {
  const names: string[] = [];
  const from = after === undefined ? undefined : [...folder, after];
  for await (const { path } of storage.walk(mount.area(kinds[kind]), folder, from)) {
    names.push(path.at(-1) ?? '');
    if (names.length === limit) break;
  }
  return names;
}

const PAGE_NAMES = 1000;
