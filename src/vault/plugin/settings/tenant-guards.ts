/** Decides what the settings of a namespace below the root may use of the node: its machine, and its identity. */

import { isDeepStrictEqual } from 'node:util';
import { equalBytes, invalidRequest } from '../../../lib/index.ts';
import { namesOwnMachine } from '../../../outbound/egress/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { ROOT_NAMESPACE } from '../../records/record-areas.ts';
import type { WriteContext } from '../operations/contexts.ts';

type Fields<Name extends string> = { readonly [Field in NoInfer<Name>]?: unknown };

interface AddressChange<Address extends string, Bound extends string> {
  /** The fields that decide where the node connects. */
  readonly addresses: readonly Address[];
  /** Other fields that an exception is bound to, such as the user, because servers may trust any local client. */
  readonly boundTo?: readonly Bound[];
  /** Whether the addresses need an exception, if the fields are not URLs. */
  readonly isLocal?: (() => boolean) | undefined;
  readonly request: Fields<Address>;
  readonly before:
    | (Fields<Address | Bound> & { readonly isOutsideOnly?: boolean | undefined })
    | undefined;
  readonly after: Fields<Address | Bound>;
}

/**
 * Whether changed settings must not lead to the node's own machine. That is the rule below the root namespace. A caller
 * of the root namespace grants an exception by sending addresses that need one, and it lasts until a tenant changes one.
 * Changes of other fields neither grant nor end it.
 */
export function isOutsideOnlyAfter<Address extends string, Bound extends string = never>(
  { namespace, caller }: Pick<WriteContext, 'namespace' | 'caller'>,
  { addresses, boundTo = [], isLocal, request, before, after }: AddressChange<Address, Bound>,
): boolean {
  if (namespace.path === '') return false;
  const isSame = (name: Address | Bound) => isDeepStrictEqual(before?.[name], after[name]);
  const inUse = addresses.filter((name) => Boolean(after[name]));
  const needsException =
    isLocal ?? (() => inUse.flatMap((name) => urlsIn(after[name])).some(namesOwnMachine));
  if (caller.namespace.path !== '') {
    if (before?.isOutsideOnly !== false) return true;
    return ![...addresses, ...boundTo].every(isSame) || !needsException();
  }
  const wasGuarded = before?.isOutsideOnly === true;
  // Earlier releases granted exceptions for any name, and DNS may rightly lead it to this machine.
  if (before !== undefined && !wasGuarded && addresses.every(isSame)) return false;
  const sent = inUse.filter((name) => Boolean(request[name]));
  // A tenant may have chosen the addresses that were not sent.
  if (sent.length === 0 || (wasGuarded && sent.length < inUse.length)) return true;
  return !needsException();
}

/** Only LDAP's settings have several URLs in one text. */
function urlsIn(value: unknown): readonly string[] {
  const texts = [value].flat().map(String);
  return texts.flatMap((text) => (/^\s*ldap/i.test(text) ? text.split(',') : text));
}

/** Whether a mount may act as the node in its cloud or Kubernetes cluster, whoever has configured it. */
export function mayUseNodeIdentity(mount: Pick<MountRef, 'area'>): boolean {
  return equalBytes(mount.area(0).namespace, ROOT_NAMESPACE);
}

/**
 * Checks that a mount may act as the node. Call it at each use, too, because earlier releases stored such settings.
 * @param credentials the settings that the mount needs otherwise.
 * @throws StrongroomError `request.invalid`
 */
export function requireNodeIdentity(mount: Pick<MountRef, 'area'>, credentials: string): void {
  if (mayUseNodeIdentity(mount)) return;
  throw invalidRequest(
    `Set ${credentials}: only the root namespace may use the identity of the node`,
  );
}
