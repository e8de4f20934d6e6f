import type { Ending } from '../plugin/hooks/inventoried.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { StorageView } from '../storage/storage.ts';
import { latestExpiryOf } from './new-token.ts';

/** The path that creates tokens directly. People who log in get a new token by themselves. */
const BY_HAND = ['auth', 'token'];
/** Tolerance, because deadlines are rounded. */
const SLACK_MS = 1000;

/** Tokens that someone created for a program and that end soon, even if they are renewed. */
export async function* endingTokens(
  storage: StorageView,
  { uuid }: Pick<NamespaceRef, 'uuid'>,
  nowMs: number,
  untilMs: number,
): AsyncIterable<Ending> {
  for await (const { path } of storage.walk(systemArea(uuid, systemKind.tokenAtPath), BY_HAND)) {
    const hash = path.at(-1)?.slice(1) ?? '';
    const bytes = storage.get(systemArea(uuid, systemKind.token), [hash]);
    if (bytes === undefined) continue;
    const record = decodeRecord<TokenRecord>(bytes);
    const { createdAtMs, expiresAtMs, displayName, accessor, revoked } = record;
    const isDue = expiresAtMs > nowMs && expiresAtMs <= untilMs && revoked === undefined;
    if (!isDue || expiresAtMs + SLACK_MS < latestExpiryOf(record)) continue;
    yield {
      kind: 'token',
      path: 'auth/token/accessors',
      seenBy: { path: 'auth/token/accessors', capability: 'list', sudo: true },
      name: `${displayName}, accessor ${accessor}`,
      owner: record.meta['owner'] ?? '',
      createdAtMs,
      endsAtMs: expiresAtMs,
    };
  }
}
