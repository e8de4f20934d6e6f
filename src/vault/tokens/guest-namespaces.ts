import { setImmediate as nextTurn } from 'node:timers/promises';
import type { OuterMember } from '../identity/outer-members.ts';
import { namespacesWithin } from '../namespaces/namespaces-within.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import type { StorageView } from '../storage/storage.ts';
import type { GuestIdentity, GuestRights } from './guest-rights.ts';

/** Namespaces that are looked at in one turn of the event loop. Each may have to load its key. */
const NAMESPACES_A_TURN = 16;

/**
 * The namespaces inside `outer` whose groups contain a member of `home`. It reads a record of each namespace, because
 * nothing about these memberships is stored above.
 */
export async function* guestNamespaces(
  guests: GuestRights,
  storage: StorageView,
  { home, member }: { readonly home: NamespaceRef; readonly member: OuterMember },
  outer: NamespaceRef,
): AsyncIterable<GuestIdentity> {
  let count = 0;
  for await (const namespace of namespacesWithin(storage, outer)) {
    if (++count % NAMESPACES_A_TURN === 0) await nextTurn();
    const guest = guests.identitiesOf(home, member, namespace).at(-1);
    if (guest?.namespace.path === namespace.path) yield guest;
  }
}
