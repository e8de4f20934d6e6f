/** The checks of a tenant's settings when they are written. `Egress` decides about each use. */

import { isDeepStrictEqual } from 'node:util';
import { isPayload, type Payload } from '../../../lib/index.ts';
import { namesOwnMachine } from '../../../outbound/reach/index.ts';
import type { Egress, OutsideOnly } from '../../egress/egress.ts';
import { isOperator } from '../../records/caller.ts';
import type { WriteContext } from '../operations/contexts.ts';
import type { MessageSpec } from '../operations/operation.ts';

type Fields<Name extends string> = { readonly [Field in NoInfer<Name>]?: unknown };

interface AddressChange<Address extends string, Bound extends string> {
  /** The fields that decide where the node connects. */
  readonly addresses: readonly Address[];
  /** Other fields that an exception is bound to, such as the user, because servers may trust any local client. */
  readonly boundTo?: readonly Bound[];
  /** Whether the addresses need an exception, if the fields are not URLs. */
  readonly isLocal?: (() => boolean) | undefined;
  readonly request: Fields<Address>;
  readonly before: (Fields<Address | Bound> & { readonly isOutsideOnly?: OutsideOnly }) | undefined;
  readonly after: Fields<Address | Bound>;
}

/**
 * Whether changed settings must not lead to the node's own machine. That is the rule below the root namespace. A caller
 * of the root namespace grants an exception by sending addresses that need one, and it lasts until a tenant changes one.
 * Changes of other fields neither grant nor end it.
 */
export function isOutsideOnlyAfter<Address extends string, Bound extends string = never>(
  c: Pick<WriteContext, 'namespace' | 'caller' | 'nowMs'>,
  change: AddressChange<Address, Bound>,
): OutsideOnly {
  if (!lacksException(c, change)) return false;
  const { addresses, before, after } = change;
  if (before && addresses.every((name) => isDeepStrictEqual(before[name], after[name])))
    return before.isOutsideOnly || true;
  const networks = c.namespace.profile?.networks ?? [];
  return networks.length === 0 || { networks, atMs: c.nowMs };
}

function lacksException<Address extends string, Bound extends string>(
  { namespace, caller }: Pick<WriteContext, 'namespace' | 'caller'>,
  { addresses, boundTo = [], isLocal, request, before, after }: AddressChange<Address, Bound>,
): boolean {
  if (namespace.path === '') return false;
  const isSame = (name: Address | Bound) => isDeepStrictEqual(before?.[name], after[name]);
  const inUse = addresses.filter((name) => Boolean(after[name]));
  const needsException =
    isLocal ?? (() => inUse.flatMap((name) => textsIn(after[name])).some(namesOwnMachine));
  if (!isOperator(caller)) {
    if (before?.isOutsideOnly !== false) return true;
    return ![...addresses, ...boundTo].every(isSame) || !needsException();
  }
  const wasGuarded = before !== undefined && before.isOutsideOnly !== false;
  // Earlier releases granted exceptions for any name, and DNS may rightly lead it to this machine.
  if (before !== undefined && !wasGuarded && addresses.every(isSame)) return false;
  const sent = inUse.filter((name) => Boolean(request[name]));
  // A tenant may have chosen the addresses that were not sent.
  if (sent.length === 0 || (wasGuarded && sent.length < inUse.length)) return true;
  return !needsException();
}

/** Checks the declared addresses, HSM keys and programs in the write of a setting. @throws StrongroomError */
export function admitFields(egress: Egress, fields: MessageSpec, request: Payload): void {
  for (const [name, { address, listedIn }] of Object.entries(fields)) {
    if (address === 'url') egress.admit(textsIn(request[name]));
    if (listedIn === undefined) continue;
    for (const text of textsIn(request[name])) egress.requireListed(listedIn, text);
  }
}

/** The texts in the value of a field. Only LDAP's settings have several URLs in one text. */
function textsIn(value: unknown): readonly string[] {
  if (isPayload(value) || Array.isArray(value)) return Object.values(value).flatMap(textsIn);
  const texts = typeof value === 'string' && value !== '' ? [value] : [];
  return texts.flatMap((text) => (/^\s*ldap/i.test(text) ? text.split(',') : text));
}
