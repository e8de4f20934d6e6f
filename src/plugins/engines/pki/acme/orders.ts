import { noAltNames } from '../../../../formats/x509/index.ts';
import { newUuid, StrongroomError } from '../../../../lib/index.ts';
import { allowNames, type Requester } from '../allowed-names.ts';
import {
  deleteRecord,
  type ListIn,
  type ReadIn,
  readRecord,
  type WriteIn,
  writeRecord,
} from '../mount-records.ts';
import { kinds } from '../records.ts';
import type { Role } from '../role-fields.ts';
import type { AuthorizationRecord, Identifier, OrderRecord } from './acme-records.ts';
import type { Directory } from './directory.ts';
import { identifiersIn } from './identifiers.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { accountOf, accountUrl } from './sender.ts';
import type { AcmeReadRequest, AcmeReply, AcmeRequest } from './serve.ts';

const ORDER_MS = 86_400_000;
const fromOneAccount = { atOnce: 1_000, perHour: 1_000 };
/** The rate limit for orders without a certificate, which are deleted after a day. Completed orders don't count. */
export const openOrders = { atOnce: 5_000, perHour: 5_000 / 24 };
export const openOrdersOf = (accountId: string): string => `open orders ${accountId}`;

/** The requester for ACME orders. It has no identity, so a role's templates that depend on one allow no names. */
export const nobody: Requester = { displayName: '', identity: undefined };

/** The holder that is stored with an ACME account's certificates. Only it may revoke them without their key. */
export const holderOf = (accountId: string): string => `ACME account ${accountId}`;

/** Creates an order (RFC 8555 7.4). */
export async function newOrder(r: AcmeRequest): Promise<AcmeReply> {
  const { directory, nowMs, random } = r;
  const { id: accountId } = accountOf(r.sender);
  const fields = r.sender.fields ?? {};
  if (fields['notBefore'] !== undefined || fields['notAfter'] !== undefined)
    throw malformed(
      'An order cannot choose notBefore or notAfter: its role says how long it lasts',
    );
  const wanted = identifiersIn(fields['identifiers']);
  requireAllowed(directory.role, wanted);
  const { replaces } = fields;
  if (replaces !== undefined && (typeof replaces !== 'string' || replaces.length > 256))
    throw malformed('"replaces" does not identify a certificate');
  r.allowances.take(`order ${accountId}`, fromOneAccount, nowMs);
  r.allowances.take(openOrdersOf(accountId), openOrders, nowMs);
  const id = newUuid(random);
  const endsAtMs = nowMs + ORDER_MS;
  const authorizations = wanted.map((identifier) => {
    const isWildcard = identifier.value.startsWith('*.');
    const record: AuthorizationRecord = {
      identifier: { ...identifier, value: identifier.value.replace(/^\*\./, '') },
      isWildcard,
      status: 'pending',
      endsAtMs,
      token: Buffer.from(random.bytes(32)).toString('base64url'),
    };
    return { id: newUuid(random), record };
  });
  const order: OrderRecord = {
    identifiers: wanted,
    authorizations: authorizations.map((authorization) => authorization.id),
    endsAtMs,
    ...(replaces === undefined ? {} : { replaces }),
  };
  return await r.transact((at) => {
    for (const authorization of authorizations)
      writeRecord(at, 'acmeAuthorization', [accountId, authorization.id], authorization.record);
    writeOrder(at, accountId, id, order);
    return { ...orderReply(at, directory, { accountId, id, order, nowMs }), status: 201 };
  });
}

/** Checks the names of an order against the role. @throws AcmeProblem naming each name that the role does not allow. */
function requireAllowed(rules: Role, identifiers: readonly Identifier[]): void {
  // No common name is required yet, because it only comes later with the signing request.
  const role = { ...rules, requireCn: false };
  const problems = identifiers.flatMap((identifier) => {
    const names = { dns: [] as string[], ips: [] as string[] };
    names[identifier.type === 'dns' ? 'dns' : 'ips'].push(identifier.value);
    const altNames = { ...noAltNames, ...names };
    try {
      allowNames(role, { commonName: '', isCommonNameAlt: false, altNames }, nobody);
      return [];
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      return [{ ...new AcmeProblem('rejectedIdentifier', error.message).document, identifier }];
    }
  });
  const [first] = problems;
  if (first === undefined) return;
  const members = problems.length > 1 ? { subproblems: problems } : {};
  throw new AcmeProblem('rejectedIdentifier', first.detail, { members });
}

export function writeOrder(at: WriteIn, accountId: string, id: string, order: OrderRecord): void {
  writeRecord(at, 'acmeOrder', [accountId, id], order, { expiresAtMs: order.endsAtMs });
}

/** Deletes an order with its authorizations. */
export function deleteOrder(at: WriteIn, accountId: string, id: string, order: OrderRecord): void {
  for (const authorization of order.authorizations)
    deleteRecord(at, 'acmeAuthorization', [accountId, authorization]);
  deleteRecord(at, 'acmeOrder', [accountId, id]);
}

export interface KnownOrder {
  readonly accountId: string;
  readonly id: string;
  readonly order: OrderRecord;
}

const ID = /^[0-9a-f-]{36}$/;

/** Reads an order of an account. @throws AcmeProblem also for an order of another account. */
export function requireOrder(at: ReadIn, accountId: string, id: string): KnownOrder {
  const order = ID.test(id) ? readRecord(at, 'acmeOrder', [accountId, id]) : undefined;
  if (order === undefined)
    throw new AcmeProblem('malformed', 'There is no such order', { status: 404 });
  return { accountId, id, order };
}

export type OrderStatus = 'pending' | 'ready' | 'valid' | 'invalid';

/** Derives an order's status from those of its authorizations (RFC 8555 7.1.6). */
export function statusOf(at: ReadIn, { accountId, order }: KnownOrder, nowMs: number): OrderStatus {
  if (order.serial !== undefined) return 'valid';
  if (order.endsAtMs <= nowMs) return 'invalid';
  const states = order.authorizations.map(
    (id) => readRecord(at, 'acmeAuthorization', [accountId, id])?.status,
  );
  if (states.every((state) => state === 'valid')) return 'ready';
  return states.every((state) => state === 'valid' || state === 'pending') ? 'pending' : 'invalid';
}

export function orderReply(
  at: ReadIn,
  { base }: Directory,
  known: KnownOrder & { readonly nowMs: number },
): AcmeReply {
  const { id, order, nowMs } = known;
  const url = `${base}order/${id}`;
  const status = statusOf(at, known, nowMs);
  return {
    headers: { location: url },
    json: {
      status,
      expires: new Date(order.endsAtMs).toISOString(),
      identifiers: order.identifiers,
      authorizations: order.authorizations.map(
        (authorization) => `${base}authorization/${authorization}`,
      ),
      finalize: `${url}/finalize`,
      ...(status === 'valid' ? { certificate: `${url}/cert` } : {}),
      ...(order.replaces === undefined ? {} : { replaces: order.replaces }),
    },
  };
}

export function getOrder({ at, directory, sender, id, nowMs }: AcmeReadRequest): AcmeReply {
  return orderReply(at, directory, { ...requireOrder(at, accountOf(sender).id, id), nowMs });
}

const PAGE_ORDERS = 100;

/** Lists the orders of an account (RFC 8555 7.1.2.1). */
export async function listOrders(q: AcmeReadRequest): Promise<AcmeReply> {
  const { at, directory, sender, id, part } = q;
  const own = accountOf(sender);
  if (own.id !== id)
    throw new AcmeProblem('unauthorized', 'The message is signed by another account');
  const ids = await ordersOf(at, id, PAGE_ORDERS, part);
  const next = `<${accountUrl(directory, id)}/orders/${ids.at(-1) ?? ''}>;rel="next"`;
  return {
    json: { orders: ids.map((authorizationId) => `${directory.base}order/${authorizationId}`) },
    ...(ids.length === PAGE_ORDERS ? { headers: { link: next } } : {}),
  };
}

async function ordersOf(at: ListIn, accountId: string, limit: number, after = '') {
  const area = at.mount.area(kinds.acmeOrder);
  return (await at.storage.list(area, [accountId], { after, limit })).names;
}
