import { createHash } from 'node:crypto';
import type { Uuid } from '../../barrier/index.ts';
import { equalBytes } from '../../lib/index.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { decodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import { namespaceOfToken } from './token-name.ts';

/** A response that is stored for the holder of its token. */
export interface WrappedResponse {
  readonly body: string;
  readonly path: string;
  readonly createdAtMs: number;
  readonly ttlMs: number;
}

/** Wrapped responses, by the accessors of their tokens. */
export function wrappedArea(namespace: Uuid): RecordArea {
  return systemArea(namespace, systemKind.wrapped);
}

/** The accessor of a wrapped response: a plain hash of its token, which reveals nothing because the token is random. */
export function accessorOfWrapped(token: string): string {
  return createHash('sha256').update(token).digest('base64url');
}

export function readWrapped(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
  accessor: string,
  nowMs: number,
): WrappedResponse | undefined {
  const bytes = storage.get(wrappedArea(namespace), [accessor]);
  const found = bytes === undefined ? undefined : decodeRecord<WrappedResponse>(bytes);
  return found === undefined || found.createdAtMs + found.ttlMs <= nowMs ? undefined : found;
}

/** Finds the wrapped response that a request names by its token or accessor, if it belongs to this namespace. */
export function findWrapped(
  { storage, namespace, nowMs }: Pick<ReadContext, 'storage' | 'namespace' | 'nowMs'>,
  named: { readonly token: string; readonly accessor: string },
): { readonly accessor: string; readonly answer: WrappedResponse } | undefined {
  const home = named.token === '' ? namespace.uuid : namespaceOfToken(named.token);
  if (home === undefined || !equalBytes(home, namespace.uuid)) return undefined;
  const accessor = named.token === '' ? named.accessor : accessorOfWrapped(named.token);
  if (!isWrappedAccessor(accessor)) return undefined;
  const answer = readWrapped(storage, home, accessor, nowMs);
  return answer && { accessor, answer };
}

/** The accessors of wrapping tokens are hashes, which are longer than those of other tokens. */
export function isWrappedAccessor(accessor: string): boolean {
  return /^[\w-]{43}$/.test(accessor);
}
