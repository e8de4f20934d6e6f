import type { NamespaceRef } from '../records/namespace-record.ts';
import { unlessDamaged } from '../storage/damaged.ts';
import type { ListedPage, Listing } from '../storage/storage.ts';
import type { Authenticator } from './authenticator.ts';

/** The most tokens checked in one turn of the event loop, because each may have to be read from disk. */
const SCANNED_MAX = 32;

/** Whether a token is valid. Damaged tokens are included, so that people can see them until they are gone. */
export function isLiving(
  authenticator: Authenticator,
  namespace: NamespaceRef,
  hash: string,
  nowMs: number,
): boolean {
  return unlessDamaged(() => authenticator.validRecord(hash, namespace, nowMs)) !== undefined;
}

/**
 * A page of names without tokens that have ended, whose records may stay for a while. It is as full as any other page,
 * so that several lists can be combined and continue at the same name.
 */
export async function livingPage(
  list: (page: ListedPage) => Promise<Listing>,
  request: ListedPage,
  isShown: (name: string) => boolean,
): Promise<Listing> {
  const found: string[] = [];
  for (let page = request; ; ) {
    const { names, more } = await list(page);
    for (const [at, name] of names.entries()) {
      if (at % SCANNED_MAX === SCANNED_MAX - 1)
        await new Promise((resolve) => setImmediate(resolve));
      if (isShown(name)) found.push(name);
    }
    const last = names.at(-1);
    if (found.length > request.limit) return { names: found.slice(0, request.limit), more: true };
    if (!more || last === undefined || found.length === request.limit)
      return { names: found, more };
    page = { ...page, after: last };
  }
}
