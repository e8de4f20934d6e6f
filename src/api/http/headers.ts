import type { OutgoingHttpHeaders } from 'node:http2';
import { durationMs } from '../../lib/index.ts';
import type { Consistency, Vault } from '../../vault/index.ts';
import {
  type CallHeaderDeps,
  type CallHeaders,
  callHeadersFrom,
  decodedHeader,
} from '../calls/call-headers.ts';
import { readForm } from './fields/form.ts';
import { HttpFault, type HttpRequest, onlyHeader } from './message.ts';

/** Our own headers, and their names in Vault's API. */
const ALIASES = [
  ['x-strongroom-namespace', 'x-vault-namespace'],
  ['x-strongroom-token', 'x-vault-token'],
] as const;
const OWN = [
  'x-strongroom-consistency',
  'x-strongroom-consumer',
  'x-strongroom-correlation-id',
  'x-strongroom-request-id',
  'x-strongroom-request-age-ms',
  'x-correlation-id',
  'traceparent',
];

/** Headers that keep a caller from being cached, because they differ or must be checked for each request. */
const CHANGING = [
  'x-strongroom-correlation-id',
  'x-correlation-id',
  'x-vault-index',
  'traceparent',
];

/** The parsed callers by their headers object, which requests on one connection share if their headers are equal. */
const known = new WeakMap<HttpRequest['headers'], CallHeaders>();

interface CallerDeps extends CallHeaderDeps {
  readonly vault: Pick<Vault, 'markOf' | 'auditedHeaders'>;
}

/**
 * Reads who sends the request, and how fresh the response must be.
 *
 * @param requestId used in the audit log if the caller sends no correlation id.
 * @throws HttpFault, StrongroomError `request.invalid`
 */
export function callerOf(
  request: HttpRequest,
  peer: string,
  requestId: string,
  deps: CallerDeps,
): CallHeaders {
  const caller = knownCaller(request, peer, requestId, deps);
  const auditedHeaders = deps.vault.auditedHeaders((name) =>
    decodedHeader(request.headers.get(name)?.join(', ')),
  );
  return auditedHeaders === undefined ? caller : { ...caller, auditedHeaders };
}

function knownCaller(
  request: HttpRequest,
  peer: string,
  requestId: string,
  deps: CallerDeps,
): CallHeaders {
  const { headers, hasSameHeaders } = request;
  const cached = hasSameHeaders === true ? known.get(headers) : undefined;
  if (cached !== undefined) return withCorrelationId(cached, requestId);
  const caller = readCaller(request, peer, requestId, deps);
  if (hasSameHeaders === true && !CHANGING.some((name) => headers.has(name)))
    known.set(headers, caller);
  return caller;
}

/** Copies a caller field by field, because an object spread would be the largest cost of a cached caller. */
function withCorrelationId(caller: CallHeaders, correlationId: string): CallHeaders {
  return {
    token: caller.token,
    namespace: caller.namespace,
    consistency: caller.consistency,
    requestId: caller.requestId,
    requestAgeMs: caller.requestAgeMs,
    wrapMs: caller.wrapMs,
    correlationId,
    consumer: caller.consumer,
    remoteAddress: caller.remoteAddress,
    connection: caller.connection,
    auditedHeaders: caller.auditedHeaders,
  };
}

function readCaller(
  request: HttpRequest,
  peer: string,
  requestId: string,
  deps: CallerDeps,
): CallHeaders {
  const headers: OutgoingHttpHeaders = {};
  for (const name of OWN) headers[name] = onlyHeader(request, name);
  headers['x-strongroom-correlation-id'] ??= headers['x-correlation-id'] ?? requestId;
  for (const [own, alias] of ALIASES)
    headers[own] = onlyHeader(request, alias) ?? onlyHeader(request, own);
  // `Authorization` counts only if no token header is present, because a proxy may put its own credentials there.
  const authorization = onlyHeader(request, 'authorization');
  if (headers['x-strongroom-token'] === undefined && /^bearer /i.test(authorization ?? ''))
    headers['authorization'] = authorization;
  headers['x-forwarded-for'] = request.headers.get('x-forwarded-for')?.join();
  const wrapMs = wrapMsOf(request);
  if (wrapMs !== undefined) headers['x-strongroom-wrap-ttl-ms'] = String(wrapMs);
  const revision = wantedRevision(request.headers.get('x-vault-index') ?? [], deps.vault);
  if (revision !== undefined) headers['x-strongroom-consistency'] ??= `revision:${revision}`;
  const caller = callHeadersFrom(headers, peer, deps);
  const toLeader = leaderWanted(request);
  if (toLeader === undefined) return caller;
  const unnamed =
    toLeader === 'always' ? LINEARIZABLE : ({ ...LINEARIZABLE, isDefault: true } as const);
  return { ...caller, consistency: { ...(caller.consistency ?? unnamed), toLeader } };
}

/** The name and password of basic authentication. @throws HttpFault */
export function basicOf(request: HttpRequest): readonly [string, string] | undefined {
  if (!request.headers.has('authorization')) return undefined;
  const [, encoded] = /^basic ([\w+/=]+)$/i.exec(onlyHeader(request, 'authorization') ?? '') ?? [];
  const text = Buffer.from(encoded ?? '', 'base64').toString('utf8');
  const at = text.indexOf(':');
  if (at < 0) return undefined;
  // OAuth client id and secret are form-encoded before they are joined (RFC 6749 2.3.1).
  const form = readForm(`name=${text.slice(0, at)}&password=${text.slice(at + 1)}`);
  return [form.get('name') ?? '', form.get('password') ?? ''];
}

const LINEARIZABLE = { kind: 'linearizable' } as const;
const ACTIVE = 'active-node';

/** Whether the client wants the leader to answer: always, or if this node is behind. */
function leaderWanted({ headers }: HttpRequest): Consistency['toLeader'] {
  if (headers.get('x-vault-forward')?.includes(ACTIVE) === true) return 'always';
  const inconsistent = headers.get('x-vault-inconsistent');
  return inconsistent?.some((value) =>
    value.split(',').some((way) => way.trim() === `forward-${ACTIVE}`),
  )
    ? 'when-behind'
    : undefined;
}

/** How long the response should stay wrapped; undefined: it isn't wrapped. @throws HttpFault */
function wrapMsOf(request: HttpRequest): number | undefined {
  const wanted = onlyHeader(request, 'x-vault-wrap-ttl') ?? '';
  if (wanted === '') return undefined;
  const ms = durationMs(wanted);
  if (ms === undefined)
    throw new HttpFault(400, 'error parsing X-Vault-Wrap-TTL header: invalid duration');
  return ms === 0 ? undefined : ms;
}

/**
 * The codes sent with a login, as "X-Vault-MFA: METHOD:CODE" with the name or id of each method. Undefined without
 * the header: the response then says which codes are needed.
 */
export function codesSentWith({
  headers,
}: HttpRequest): Readonly<Record<string, string>> | undefined {
  const values = decodedHeader(headers.get('x-vault-mfa')?.join());
  if (values === undefined) return undefined;
  const factors = values.split(',').map((value) => value.trim());
  return Object.fromEntries(
    factors.map((factor) => {
      const [method = '', ...code] = factor.split(':');
      return [method, code.join(':').replace(/^passcode=/, '')];
    }),
  );
}

type Marking = Pick<Vault, 'markOf'>;

/** Maximum number of `X-Vault-Index` headers in a request. Clients send the newest two that they have seen. */
const STATES_MAX = 2;

/** The latest `X-Vault-Index` header, cached because all reads between two writes have the same one. */
const latest = { vault: undefined as Marking | undefined, revision: -1, header: '' };

/**
 * `X-Vault-Index`: a revision that includes everything in the response, in the form that clients compare and
 * send back (`v1:CLUSTER:LOCAL:REPLICATED:HMAC` in base 64), so that a replica never answers from an older
 * state.
 */
export function stateHeader(clusterId: string, revision: number, vault: Marking): string {
  if (latest.revision !== revision || latest.vault !== vault) {
    const state = `v1:${clusterId}:${revision}:${revision}`;
    const header = Buffer.from(`${state}:${vault.markOf(state) ?? ''}`).toString('base64');
    Object.assign(latest, { vault, revision, header });
  }
  return latest.header;
}

/** Returns the namespace header exactly as it was sent, because clients compare it with their own. */
export function namespaceHeader({ headers }: HttpRequest): Record<string, string> {
  const [namespace = ''] = headers.get('x-vault-namespace') ?? [];
  return /^[\w./-]+$/.test(namespace) ? { 'x-vault-namespace': namespace } : {};
}

/** The revision that a response must have seen. @throws HttpFault */
export function wantedRevision(states: readonly string[], vault: Marking): number | undefined {
  const values = states.flatMap((state) => state.split(',')).map((value) => value.trim());
  if (values.length === 0) return undefined;
  if (values.length > STATES_MAX)
    throw new HttpFault(400, 'there are too many X-Vault-Index headers');
  const revisions = values.map((value) => {
    const text = Buffer.from(value, 'base64').toString();
    const [, state = '', local, mark] = /^(v1:[^:]*:(\d{1,15}):\d{1,15}):([^:]*)$/.exec(text) ?? [];
    if (local === undefined) throw new HttpFault(400, 'X-Vault-Index is malformed');
    // The signature makes sure that the node only waits for states that this cluster has really had.
    const own = vault.markOf(state);
    if (own !== undefined && own !== mark)
      throw new HttpFault(412, 'required index state not present');
    return Number(local);
  });
  return Math.max(...revisions);
}
