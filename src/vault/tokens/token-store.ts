import type { Uuid } from '../../barrier/index.ts';
import { fromHex, hex, StrongroomError } from '../../lib/index.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { Effect, StorageTransaction, StorageView } from '../storage/storage.ts';
import { putToken } from './token-uses.ts';

interface AccessorRecord {
  readonly hash: string;
}

/** The location of a token's record: its namespace and its keyed hash. */
export interface TokenLocation {
  readonly namespace: Uuid;
  readonly hash: string;
}

export function readToken(storage: StorageView, location: TokenLocation): TokenRecord | undefined {
  const bytes = storage.get(systemArea(location.namespace, systemKind.token), [location.hash]);
  return bytes === undefined ? undefined : decodeRecord<TokenRecord>(bytes);
}

/** Writes a new token with its accessor, and adds it to the lists of its parent and its path. */
export function addToken(
  storage: StorageTransaction,
  location: TokenLocation,
  record: TokenRecord,
): void {
  if (record.policies.includes(ROOT_POLICY_NAME)) storage.declare(rootTokenEffect(record));
  putToken(storage, location.namespace, location.hash, record);
  storage.put(
    systemArea(location.namespace, systemKind.accessor),
    [record.accessor],
    encodeRecord({ hash: location.hash } satisfies AccessorRecord),
  );
  enterAtPath(storage, location, record);
  const ofRole = ofCountedRole(location, record);
  if (ofRole !== undefined) storage.put(ofRole.area, ofRole.path, new Uint8Array(0));
  const { parent } = record;
  if (parent === undefined) return;
  storage.put(
    systemArea(fromHex(parent.namespace), systemKind.child),
    [parent.hash, childName(location)],
    new Uint8Array(0),
  );
}

/** What limits a new root token. A role that is changed after the consent cannot widen these. */
export function limitsOfRoot(record: TokenRecord) {
  const { creationTtlMs, explicitMaxTtlMs, periodMs, usesLeft, renewable, boundCidrs } = record;
  return {
    creationTtlMs,
    explicitMaxTtlMs,
    periodMs,
    usesLeft,
    renewable,
    boundCidrs,
    orphan: record.parent === undefined,
  };
}

export function rootTokenEffect(record: TokenRecord): Effect {
  return `root-token:${JSON.stringify([limitsOfRoot(record), record.maxTtlMs])}`;
}

/** Deletes a token's record, its accessor and its entries in lists. */
export function dropToken(
  storage: StorageTransaction,
  location: TokenLocation,
  record: TokenRecord,
): void {
  storage.delete(systemArea(location.namespace, systemKind.token), [location.hash]);
  storage.delete(systemArea(location.namespace, systemKind.accessor), [record.accessor]);
  storage.delete(systemArea(location.namespace, systemKind.tokenAtPath), atPath(location, record));
  const ofRole = ofCountedRole(location, record);
  if (ofRole !== undefined) storage.delete(ofRole.area, ofRole.path);
  const { parent } = record;
  if (parent === undefined) return;
  storage.delete(systemArea(fromHex(parent.namespace), systemKind.child), [
    parent.hash,
    childName(location),
  ]);
}

/** Adds a token to the list of its path, so that all tokens of an auth method can be found. */
export function enterAtPath(
  storage: StorageTransaction,
  location: TokenLocation,
  record: Pick<TokenRecord, 'path'>,
): void {
  const area = systemArea(location.namespace, systemKind.tokenAtPath);
  storage.put(area, atPath(location, record), new Uint8Array(0));
}

/** The path of a token's lease, as Vault names it: the issuing path, "/h" and a hash. */
function atPath({ hash }: TokenLocation, { path }: Pick<TokenRecord, 'path'>): readonly string[] {
  return [...path.split('/'), `h${hash}`];
}

/** The entry that counts a token by the role of its login; undefined if it isn't counted. */
function ofCountedRole({ namespace, hash }: TokenLocation, { path, countedRole }: TokenRecord) {
  if (countedRole === undefined) return undefined;
  const area = systemArea(namespace, systemKind.tokenOfRole);
  return { area, path: [...path.split('/'), countedRole, `h${hash}`] };
}

/** Up to `limit` children of a token. */
export async function childrenOf(
  storage: StorageView,
  location: TokenLocation,
  limit: number,
  after?: TokenLocation,
): Promise<readonly TokenLocation[]> {
  const area = systemArea(location.namespace, systemKind.child);
  const { names } = await storage.list(area, [location.hash], {
    limit,
    ...(after && { after: childName(after) }),
  });
  return names.map((name) => {
    const dot = name.indexOf('.');
    return { namespace: fromHex(name.slice(0, dot)), hash: name.slice(dot + 1) };
  });
}

/** Removes a child from its parent's list, which makes it an orphan. */
export function forgetChild(
  storage: StorageTransaction,
  parent: TokenLocation,
  child: TokenLocation,
): void {
  storage.delete(systemArea(parent.namespace, systemKind.child), [parent.hash, childName(child)]);
}

export function locationOfAccessor(
  storage: StorageView,
  namespace: NamespaceRef,
  accessor: string,
): TokenLocation {
  const bytes =
    accessor === '' || accessor.includes('/')
      ? undefined
      : storage.get(systemArea(namespace.uuid, systemKind.accessor), [accessor]);
  if (bytes === undefined) throw badToken();
  return { namespace: namespace.uuid, hash: decodeRecord<AccessorRecord>(bytes).hash };
}

export function badToken(): StrongroomError {
  return new StrongroomError(
    'auth.bad-token',
    'Cannot find the token: it does not exist, has expired or was revoked',
  );
}

function childName(location: TokenLocation): string {
  return `${hex(location.namespace)}.${location.hash}`;
}
