import { isUtf8 } from 'node:buffer';
import { type Payload, StrongroomError, utf8Text } from '../../lib/index.ts';
import { messageJson, messageOfJson, requestText, type Vault } from '../../vault/index.ts';
import { JsonText } from './fields/json.ts';
import type { DirectRoute, HttpCall, OperationCall } from './http-call.ts';
import { type HttpRequest, onlyHeader } from './message.ts';
import { RequestContent, readTarget } from './request.ts';
import type { ApprovedResponse, Reply, Route, RouteCall, RouteTable, Verb } from './route.ts';
import { wrapInfoOf } from './vault-api/wrapping.ts';

type Routes = RouteTable<Route | DirectRoute>;

/**
 * An HTTP request that waits for approval. It is stored with its operation, because the form of the response depends on
 * it.
 */
interface Form {
  readonly method: string;
  readonly target: string;
  readonly type: string | undefined;
  readonly body: string;
  readonly namespace: string;
}

/**
 * Stores a request in the vault until others approve it. As in Vault, the client gets a token that opens the
 * answer later, and an accessor for the approvers.
 */
export async function requestApproval(
  call: HttpCall,
  { operation, payload }: OperationCall,
): Promise<Reply> {
  const { request, caller } = call.parts;
  const form: Form = {
    method: request.method,
    target: request.target,
    type: onlyHeader(request, 'content-type'),
    body: utf8Text(request.body),
    namespace: caller.namespace,
  };
  const pending = await call.invoke('approval.ask', {
    operation,
    request: JSON.stringify(messageJson(payload)),
    reason: reasonOf(request),
    form: JSON.stringify(form),
  });
  return { wrapInfo: wrapInfoOf(pending), warnings: pending.warnings ?? [] };
}

/**
 * Reads the reason for an approval from its header. Clients send letters beyond Latin-1 percent-encoded or as raw
 * UTF-8.
 */
function reasonOf(request: HttpRequest): string {
  const header = onlyHeader(request, 'x-strongroom-reason') ?? '';
  const bytes = Buffer.from(header, 'latin1');
  const text = isUtf8(bytes) && !/[^\0-\xff]/.test(header) ? bytes.toString() : header;
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * The response to an approved request, in the form that it would have had without the approval. The vault runs
 * nothing for this: the route gets the stored answer if it requests exactly the approved operation. Anything
 * else is refused, because the client that opens the response didn't send the request.
 */
export async function approvedReply(
  ran: ApprovedResponse,
  { vault, routes }: { readonly vault: Vault; readonly routes: Routes },
): Promise<{ readonly reply: Reply | undefined; readonly verb: Verb }> {
  const operation = vault.operations.get(ran.operation);
  let isUsed = false;
  const invoke = (name: string, payload: Payload = {}): Promise<Payload> => {
    const isSame =
      operation?.name === name && requestText(operation.request, payload) === ran.request;
    if (!isSame || isUsed) return Promise.reject(notApproved(name));
    isUsed = true;
    const { data } = JSON.parse(ran.answer) as { readonly data: unknown };
    const response = messageOfJson(operation.response, data);
    // An approved list has no further pages, because only the stored response may be returned.
    return Promise.resolve(
      response['more'] === undefined ? response : { ...response, more: false },
    );
  };
  try {
    const requested = requestedRoute(ran.form, vault, routes);
    const reply = await requested?.route.handle({
      method: requested.method,
      path: requested.path,
      fields: requested.content.fields,
      query: requested.content.query,
      body: (type) => requested.content.bodyOf(type),
      token: undefined,
      accept: '',
      wrapMs: undefined,
      invoke: invoke as RouteCall['invoke'],
    });
    if (requested !== undefined && isUsed) return { reply, verb: requested.route.verb };
  } catch (error) {
    if (isUsed) throw error;
  }
  // The stored HTTP request doesn't match the approved operation, so the response has the same form as over gRPC.
  return { reply: { bare: new JsonText(ran.answer) }, verb: 'read' };
}

function notApproved(operation: string): StrongroomError {
  return new StrongroomError(
    'auth.permission-denied',
    `Cannot run ${operation}: it differs from the approved request`,
    { details: { because: 'no-rule' } },
  );
}

/** Finds the route of the stored request. If there is none, it returns undefined or throws. */
function requestedRoute(text: string, vault: Vault, routes: Routes) {
  const form = formIn(text);
  if (form === undefined) return undefined;
  const target = readTarget(form.target);
  const headers = new Map(form.type === undefined ? [] : [['content-type', [form.type]]]);
  const body = Buffer.from(form.body);
  const content = new RequestContent({ ...form, headers, body }, target.query);
  const { verb } = content;
  if (verb === 'help' || verb === 'options' || !target.isOfApi) return undefined;
  const location = vault.locationOf(form.namespace, target.path);
  const found = routes.find(verb, location.path, location.mounted);
  if (found === undefined || 'respond' in found.route) return undefined;
  return { method: form.method, route: found.route, path: found.path, content };
}

function formIn(text: string): Form | undefined {
  if (text === '') return undefined;
  const form = JSON.parse(text) as Partial<Record<keyof Form, unknown>> | null;
  const texts = [form?.method, form?.target, form?.body, form?.namespace, form?.type ?? ''];
  return texts.every((item) => typeof item === 'string') ? (form as Form) : undefined;
}
