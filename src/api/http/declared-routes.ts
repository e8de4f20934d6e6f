import { type Payload, StrongroomError } from '../../lib/index.ts';
import {
  authResponse,
  defaultHttpName,
  httpNames,
  type OperationFace,
  withResetFields,
} from '../../vault/index.ts';
import { unsupported } from './failure.ts';
import { isNumber, requestReader } from './fields/declared-request.ts';
import { responseFormatter } from './fields/declared-response.ts';
import { fixedValues, refuserOfOthers } from './fields/fixed-settings.ts';
import type { Json, JsonObject } from './fields/json.ts';
import { seconds } from './fields/vault-time.ts';
import { onlyWarnings } from './fields/warnings.ts';
import { allItems, allSorted, pageIn } from './pages.ts';
import {
  type RawResponder,
  type Reply,
  type Route,
  type RouteCall,
  route,
  type Verb,
} from './route.ts';
import { auth, inVaultsWords } from './vault-api/tokens.ts';

const verbs: Readonly<Record<string, Verb | undefined>> = {
  read: 'read',
  write: 'write',
  list: 'list',
  scan: 'scan',
  delete: 'delete',
  patch: 'patch',
  create: 'write',
  update: 'write',
  'create-or-update': 'write',
};

/**
 * Creates a route for each operation from its declaration: at the path that policies use, with the fields in
 * the form that clients of this API know. So each new operation is available over HTTP at once. Routes with a
 * form of their own come before these.
 */
export function declaredRoutes(operations: Iterable<OperationFace>): readonly Route[] {
  return [...operations].flatMap((operation) => {
    const { capability, effect, pathTemplate, namedBy = {}, http } = operation;
    // An operation without a capability gets its verb from its effect.
    const own = verbs[capability === 'none' ? effect : capability];
    const verb = http?.isPosted === true ? 'write' : own;
    if (verb === undefined || http?.hasOwnRoute === true) return [];
    // Operations that list a folder also list the root, which has no name.
    const whole = isListing(verb) ? [pathTemplate.replace(/\/\{\w+\}$/, '')] : [];
    const paths = [pathTemplate, ...Object.values(namedBy), ...whole, ...(http?.alsoAt ?? [])];
    return [...new Set(paths)].map((path) => declaredRoute(operation, verb, path));
  });
}

function declaredRoute(operation: OperationFace, verb: Verb, path: string): Route {
  const { name, access, http = {} } = operation;
  // The handler is created at its first request, because those of all routes take 3 MB.
  let handle: Route['handle'] | undefined;
  const [type = ''] = name.split('.');
  const isAlias = http.alsoAt?.includes(path) === true;
  const alias = isAlias ? { aliasOf: name } : {};
  return {
    ...route(verb, path, (c) => {
      handle ??= handlerOf(operation, verb, path);
      return handle(c);
    }),
    type,
    isOpen: access === 'anonymous',
    timeoutMs: http.timeoutMs,
    ...alias,
  };
}

function handlerOf(operation: OperationFace, verb: Verb, path: string): Route['handle'] {
  const { request, pathTemplate, namedBy = {}, http = {} } = operation;
  const inPath = fieldsIn(path).filter((field) => field in request);
  const ways = Object.keys(namedBy);
  // The body must not override what the path names, neither by the same field nor by an alternative one.
  const isNamed = inPath.some((field) => ways.includes(field));
  const read = requestReader(
    request,
    new Set([
      ...inPath,
      ...fieldsIn(pathTemplate),
      ...(isNamed ? ways : []),
      ...(isListing(verb) ? PAGE : []),
    ]),
  );
  const { bodyField, bodyType, otherFields } = http;
  const payloadOf: (c: RouteCall) => Record<string, unknown> =
    bodyField === undefined ? (c) => read(c.fields) : (c) => ({ [bodyField]: c.body(bodyType) });
  const numbers = inPath.filter((field) => isNumber(request[field]?.type));
  const encoded = inPath.filter((field) => request[field]?.type === 'bytes');
  const answer = isListing(verb) ? lister(operation) : answerer(operation);
  // A request that creates something is refused with the rule for names, which helps more.
  const isLookup = operation.capability !== 'create-or-update' && !isListing(verb);
  const names = inPath.filter((field) => isLookup && request[field]?.isName === true);
  const defaults = Object.entries(http.defaultsAt?.[path] ?? {});
  return (c: RouteCall) => {
    const payload = payloadOf(c);
    for (const [field, value] of defaults) payload[field] ??= value;
    if (otherFields?.when(payload) === true) {
      const others = c.fields.unread.filter(
        (field) => ![...inPath, ...otherFields.except].includes(field.name),
      );
      payload[otherFields.into] = c.fields.objectOf(others.map((field) => field.name));
    }
    for (const field of inPath) payload[field] = c.path[field];
    for (const field of numbers) payload[field] = Number(payload[field]);
    for (const field of encoded)
      payload[field] = new Uint8Array(Buffer.from(String(payload[field]), 'base64'));
    const reply = answer(c, withResetFields(operation, payload));
    return names.every((field) => NAME.test(String(payload[field]))) ? reply : asNoPath(reply);
  };
}

/** The characters of all kinds of names together. */
const NAME = /^[\w.@+=,-]*$/;

/** The operation still runs, so that the caller is authorised and the request is in the audit log. */
async function asNoPath(reply: Promise<Reply | undefined>): Promise<Reply> {
  await reply.catch((error: unknown) => {
    if (!(error instanceof StrongroomError && [400, 404].includes(error.traits.http))) throw error;
  });
  return { status: 404, bare: { errors: [unsupported('path')] } };
}

function fieldsIn(template: string): readonly string[] {
  return [...template.matchAll(/\{(\w+)\}/g)].map(([, field = '']) => field);
}

type Responder = (c: RouteCall, payload: Payload) => Promise<Reply | undefined>;

const PAGE = ['after', 'limit', 'anyOrder'] as const;

function isListing(verb: Verb): boolean {
  return verb === 'list' || verb === 'scan';
}

/** Lists the names of items, with details of each if the response has them. */
function lister({ name, request, response, http }: OperationFace): Responder {
  const { keyedBy = '', isOneFolder = false } = http ?? {};
  const isPaged = 'after' in request;
  const lists = Object.entries(response).flatMap(([field, { type }]) =>
    typeof type === 'object' && 'list' in type ? [{ field, item: type.list }] : [],
  );
  const isOfMessages = ({ item }: (typeof lists)[number]) =>
    typeof item === 'object' && 'message' in item;
  const { field, item } = lists.find((list) => keyedBy === '' || isOfMessages(list)) ?? NO_LIST;
  const pageOf = (c: RouteCall, payload: Payload) =>
    isPaged ? { ...payload, ...pageIn(c.query) } : payload;
  const all = 'anyOrder' in request ? allSorted<string, string> : allItems<string, string>;
  if (typeof item !== 'object' || !('message' in item)) {
    return async (c, payload) => ({
      data: { keys: (await all(c, name, pageOf(c, payload), field)) as readonly string[] },
    });
  }
  const format = responseFormatter(item.message);
  const keyOf = (one: unknown) => String((one as Payload)[keyedBy]);
  return async (c, payload) => {
    const found = await all(c, name, pageOf(c, payload), field, keyOf);
    const items = found as readonly Payload[];
    if (keyedBy === '') return { data: { keys: items.map(format) } };
    const info = items.map((one): [string, JsonObject] => {
      const formatted = format(one);
      const keyValue = formatted[defaultHttpName(keyedBy)];
      const key = typeof keyValue === 'string' ? keyValue : keyOf(one);
      return [isOneFolder ? nameInFolder(key) : key, formatted];
    });
    return { data: { keys: info.map(([key]) => key), key_info: Object.fromEntries(info) } };
  };
}

const NO_LIST = { field: '', item: 'string' } as const;

/** Returns "b/" for "a/b/", because clients expect names relative to the folder. */
function nameInFolder(path: string): string {
  return /[^/]*\/?$/.exec(path)?.[0] ?? '';
}

function answerer(operation: OperationFace): Responder {
  const { name, http } = operation;
  const ifNotFound = http?.ifNotFound;
  const refuseOthers = refuserOfOthers(operation);
  const raw = http?.rawAnswer?.bind(http);
  const replyOf = raw === undefined ? replier(operation) : rawReplier(raw);
  return async (c, payload) => {
    refuseOthers(c.fields);
    try {
      const response = await c.invoke(name, payload);
      const reply = replyOf(response, c);
      const status = http?.statusOf?.(response, payload);
      return status === undefined ? reply : { ...reply, status };
    } catch (error) {
      const isAbsent = error instanceof StrongroomError && error.traits.http === 404;
      if (!isAbsent || ifNotFound === undefined) throw error;
      return ifNotFound === '' ? undefined : { status: 404, data: { error: ifNotFound } };
    }
  };
}

function rawReplier(rawAnswer: RawResponder) {
  return (response: Payload, { method }: RouteCall): Reply | undefined => {
    const raw = rawAnswer(response, { method });
    return raw && { raw };
  };
}

/** Chooses the form of a response by its fields. */
function replier({ name, response, http }: OperationFace): (answer: Payload) => Reply | undefined {
  // All logins have their token in the same place.
  if (response === authResponse) return (answer) => auth(answer);
  const isLeased = 'leaseTtlMs' in response;
  const around = isLeased ? AROUND_LEASED : AROUND;
  const isEmpty = Object.keys(response).every((field) => around.has(field));
  const { responseForm = isEmpty ? 'nothing' : 'data' } = http ?? {};
  const format = responseFormatter(response, around);
  const older = olderNames(response);
  const fixed = fixedValues(http?.fixed ?? {});
  const own = Object.entries(response).filter(([field]) => !around.has(field));
  const areLeftOut = own.every(([, { httpUnset }]) => httpUnset === 'left-out');
  return (answer) => {
    const warnings = ((answer['warnings'] ?? []) as readonly string[]).map(inVaultsWords);
    const warned = warnings.length === 0 ? undefined : { warnings };
    const alone = http?.warnsInBody === true ? warned : onlyWarnings(name, warnings);
    const lease = isLeased ? leaseIn(answer) : undefined;
    if (responseForm === 'begun') return { ...TIDIED, ...warned };
    if (responseForm === 'if-new' && answer['isNew'] !== true) return alone;
    if (responseForm === 'nothing') return lease === undefined ? alone : { ...lease, ...warned };
    if (!Object.keys(answer).some((field) => !around.has(field))) return alone;
    const formatted = format(answer);
    // A response from another process has default values in its unset fields, so it may turn out empty only here.
    if (Object.keys(formatted).length === 0 && areLeftOut) return alone;
    const data = { ...formatted, ...older(formatted), ...fixed };
    if (responseForm === 'bare') return { bare: data };
    return { data, isDoubled: responseForm === 'twice', ...lease, ...warned };
  };
}

/** The response to `tidy` requests, which delete expired items. */
const TIDIED: Reply = {
  status: 202,
  warnings: ['Expired entries are removed automatically; a check for them has been started'],
};

/** Fields of a response that belong in the envelope and not in its `data`. */
const AROUND: ReadonlySet<string> = new Set(['revision', 'warnings']);
const AROUND_LEASED: ReadonlySet<string> = new Set([
  ...AROUND,
  'leaseId',
  'leaseTtlMs',
  'leaseRenewable',
  'leaseLookupFree',
]);

function leaseIn({ leaseId, leaseTtlMs, leaseRenewable }: Payload): Reply {
  return {
    leaseId: leaseId as string,
    leaseSeconds: seconds(leaseTtlMs),
    isRenewable: leaseRenewable === true,
  };
}

const OLDER_NAMES: Readonly<Record<string, string>> = {
  token_policies: 'policies',
  token_ttl: 'ttl',
  token_max_ttl: 'max_ttl',
  token_explicit_max_ttl: 'explicit_max_ttl',
  token_period: 'period',
  token_num_uses: 'num_uses',
  token_bound_cidrs: 'bound_cidrs',
  secret_id_bound_cidrs: 'bound_cidr_list',
};

/** Clients that set a field of a user or role by its older name also read it by that name. */
function olderNames(response: OperationFace['response']): (data: JsonObject) => JsonObject {
  const names = new Set(
    Object.entries(response).flatMap(([field, spec]) => httpNames(field, spec)),
  );
  const older = Object.entries(OLDER_NAMES).filter(
    ([name, was]) => names.has(name) && !names.has(was),
  );
  const isSet = (value: Json) => (Array.isArray(value) ? value.length > 0 : Boolean(value));
  return (data) =>
    Object.fromEntries(
      older.flatMap(([name, was]) => (isSet(data[name]) ? [[was, data[name]]] : [])),
    );
}
