import {
  type Clock,
  deferred,
  hasCode,
  inSlices,
  nextSlice,
  type Payload,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import { type AuditRecord, type AuditSink, sinksThatCount } from '../../contract/audit-sink.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import { failedCheck } from '../../plugin/logins/wrong-credentials.ts';
import type { OperationFace } from '../../plugin/operations/operation.ts';
import { templateFor, templateParts } from '../../plugin/operations/path-template.ts';
import type { Caller } from '../../records/caller.ts';
import type { KnownAiAgent, KnownIdentity } from '../../records/known-identity.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../../records/namespace-record.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import { type AuditHasher, type FormattedFields, hasLongField, jsonText } from './audit-hash.ts';
import { MessageMembers } from './message-members.ts';
import type { NamespaceIds } from './namespace-ids.ts';
import type { TouchedSecrets } from './touched-secrets.ts';
import { UnauthenticatedRefusals } from './unauthenticated-refusals.ts';
import { hiddenWithoutMount } from './without-mount.ts';

/** Limits for texts that an unauthenticated client has sent. */
const NAME_CHARACTERS_MAX = 64;
const NAMESPACE_CHARACTERS_MAX = 128;

/** Once one sink has stored a record, the request waits this long for the others, so a hanging sink can't block it. */
const OTHER_SINKS_MS_MAX = 5;

/** The facts about a request that both of its audit records contain. */
export interface AuditedRequest {
  readonly operation: Pick<
    OperationFace,
    'name' | 'pathTemplate' | 'namedBy' | 'request' | 'response'
  >;
  readonly namespace: NamespaceRef;
  /** Replaces {@link Operation.pathTemplate} if the operation's own template doesn't give the path. */
  readonly pathTemplate?: string;
  readonly caller: Caller | undefined;
  readonly payload: Payload;
  readonly request: AuditedCall;
  readonly nowMs: number;
  /** Its tuning may exempt values from hashing. */
  readonly mount?: MountRef | undefined;
  readonly touched?: TouchedSecrets | undefined;
}

/** The path and role of a login that was refused. */
export interface RefusedLogin {
  /** The login's path. The user name in it is hashed, because people sometimes type their password there. */
  readonly path: string;
  readonly role: string;
}

export type AuditedCall = Pick<
  VaultRequest,
  'correlationId' | 'traceId' | 'remoteAddress' | 'token' | 'auditedHeaders' | 'notes'
>;

/** Returns the mount that contains a path, if one is known. */
type MountFinder = (namespace: string, path: string) => { readonly mount: string } | undefined;

/** Writes the audit records of requests. */
export class Auditor {
  readonly hash: AuditHasher;
  readonly messages: MessageMembers;
  readonly #sinks: readonly AuditSink[];
  readonly #trace: ((write: () => Promise<void>) => Promise<void>) | undefined;
  readonly #unauthenticated: UnauthenticatedRefusals;
  readonly #clock: Clock;
  readonly #mountOf: MountFinder | undefined;
  readonly #namespaceIds: NamespaceIds | undefined;
  /** Sinks that delayed a request and have written nothing since. Later requests don't wait for them. */
  readonly #hanging = new Set<AuditSink>();
  /** The cached JSON about each caller, by token record. A record that changes is a new object. */
  readonly #callers = new WeakMap<TokenRecord, ShownCaller>();
  /** The last formatted time. Many requests share a millisecond, and formatting a date costs as much as a hash. */
  #latestTime = { ms: Number.NaN, text: '' };

  constructor(
    sinks: readonly AuditSink[],
    hash: AuditHasher,
    deps: {
      readonly clock: Clock;
      readonly log: Logger;
      readonly metrics: Metrics;
      readonly mountOf?: MountFinder;
      readonly namespaceIds?: NamespaceIds;
      readonly trace?: (write: () => Promise<void>) => Promise<void>;
    },
  ) {
    this.#sinks = sinks;
    this.#trace = deps.trace;
    this.hash = hash;
    this.messages = new MessageMembers(hash);
    this.#clock = deps.clock;
    this.#mountOf = deps.mountOf;
    this.#namespaceIds = deps.namespaceIds;
    this.#unauthenticated = new UnauthenticatedRefusals((record) => this.append(record), deps);
  }

  /** Records the refusals that were only counted so far. */
  close(): Promise<void> {
    return this.#unauthenticated.close();
  }

  /** Returns the object that writes the audit records of one request. */
  of(about: AuditedRequest): RequestAudit {
    return new RequestAudit(this, about);
  }

  /**
   * Records a request that an unauthenticated client was refused. The records are short, because the client controls
   * what is in the request. If there are too many, they are only counted. The hash of the token helps to find the last
   * uses of a revoked one.
   * @throws StrongroomError `audit.sink-failed`
   */
  async refused(
    about: Omit<AuditedRequest, 'operation' | 'namespace' | 'caller' | 'payload'> & {
      readonly operation: string;
      readonly namespace: string;
      /** The path and role of a refused login, if its auth method exists. */
      readonly login?: RefusedLogin | undefined;
    },
    error: unknown,
  ): Promise<void> {
    const { operation, namespace, request, nowMs, login } = about;
    if (!this.#unauthenticated.admit(request.remoteAddress)) return;
    const who =
      `"time":"${this.#timeOf(nowMs)}"` +
      `,"correlationId":${JSON.stringify(request.correlationId)}` +
      traceMember(request) +
      `,"operation":${JSON.stringify(operation.slice(0, NAME_CHARACTERS_MAX))}` +
      (this.#namespaceIds?.ofPath(namespace) ?? '') +
      `,"remoteAddress":${JSON.stringify(request.remoteAddress)}` +
      (login === undefined ? '' : `,"path":${JSON.stringify(login.path)}`) +
      (login?.role === undefined || login.role === ''
        ? ''
        : `,"role":${JSON.stringify(login.role.slice(0, NAME_CHARACTERS_MAX))}`);
    const token = request.token === undefined ? '' : `,"token":"${this.hash(request.token)}"`;
    const what = `,"namespace":${JSON.stringify(namespace.slice(0, NAMESPACE_CHARACTERS_MAX))}`;
    const why = errorMember(error);
    await Promise.all([
      this.append({ type: 'request', members: [who, what, token, why] }),
      this.append({ type: 'response', members: [who, why + noteMembers(request)] }),
    ]);
  }

  /**
   * Succeeds if at least one of the {@link sinksThatCount} has stored the record.
   * @throws StrongroomError `audit.sink-failed` if none has, and the request is refused.
   */
  append(record: AuditRecord): Promise<void> {
    return this.#trace === undefined ? this.#write(record) : this.#trace(() => this.#write(record));
  }

  #write(record: AuditRecord): Promise<void> {
    const [only] = this.#sinks;
    if (only === undefined) return Promise.resolve();
    if (this.#sinks.length === 1) return only.append(record);
    return this.#appendToAll(record);
  }

  async #appendToAll(record: AuditRecord): Promise<void> {
    const awaited = new Set<AuditSink>();
    const ended = deferred<void>();
    const appendTo = async (sink: AuditSink) => {
      if (!this.#hanging.has(sink)) awaited.add(sink);
      try {
        await sink.append(record);
      } finally {
        this.#hanging.delete(sink);
        awaited.delete(sink);
        if (awaited.size === 0) ended.resolve();
      }
    };
    const appends = new Map(this.#sinks.map((sink) => [sink, appendTo(sink)]));
    // Some of them may never be awaited, so their errors are handled here.
    for (const append of appends.values()) append.catch(() => undefined);
    try {
      await Promise.any(sinksThatCount(this.#sinks).flatMap((sink) => appends.get(sink) ?? []));
    } catch (error) {
      throw error instanceof AggregateError ? error.errors[0] : error;
    }
    if (awaited.size === 0) return;
    const late = this.#clock.after(OTHER_SINKS_MS_MAX, () => {
      for (const sink of awaited) this.#hanging.add(sink);
      ended.resolve();
    });
    await ended.promise;
    late.cancel();
  }

  /** Like `sharedText`, for a request that never ran. Only such a request can name a mount that doesn't exist. */
  refusedText(about: AuditedRequest): string {
    const mountOf = (path: string) => this.#mountOf?.(about.namespace.path, path)?.mount;
    return this.sharedText(hiddenWithoutMount(about, mountOf, this.hash), undefined, true);
  }

  /** Returns the JSON members that both records of a request share. */
  sharedText(about: AuditedRequest, formatted?: FormattedFields, isRefused = false): string {
    const { caller, operation } = about;
    const hash = remembering(this.hash);
    const path = pathOf(about, hash);
    const request = this.messages.of('request', about, about.payload, formatted, hash, isRefused);
    const { auditedHeaders } = about.request;
    return (
      `"time":"${this.#timeOf(about.nowMs)}"` +
      `,"correlationId":${jsonText(about.request.correlationId)}` +
      traceMember(about.request) +
      `,"operation":"${operation.name}"` +
      `,"namespace":${jsonText(about.namespace.path)}` +
      (this.#namespaceIds?.of(about.namespace) ?? '') +
      `,"path":${jsonText(path)}` +
      `,"remoteAddress":${jsonText(about.request.remoteAddress)}` +
      (caller === undefined ? '' : this.#auth(caller, about.request.token)) +
      (caller?.guest === undefined ? '' : ',"asGuest":true') +
      (auditedHeaders === undefined ? '' : `,"headers":${JSON.stringify(auditedHeaders)}`) +
      request
    );
  }

  #timeOf(ms: number): string {
    if (this.#latestTime.ms !== ms) {
      this.#latestTime = { ms, text: new Date(ms).toISOString() };
    }
    return this.#latestTime.text;
  }

  /** The JSON about a caller. It is cached by token record, together with the token's hash. */
  #auth(caller: Caller, token: string | undefined): string {
    const { record, identity } = caller;
    const agent = caller.actor ?? identity;
    let shown = this.#callers.get(record);
    if (shown === undefined || shown.agent !== agent?.agent) {
      const text = `,"auth":${JSON.stringify({
        accessor: this.hash(record.accessor),
        ...(token === undefined ? {} : { token: this.hash(token) }),
        displayName: record.displayName,
        ...actorsOf(record),
        ...namedAgent(agent),
        policies: record.policies,
        namespace: caller.namespace.path,
      })}`;
      shown = { text, agent: agent?.agent };
      this.#callers.set(record, shown);
    }
    return shown.text;
  }
}

interface ShownCaller {
  readonly text: string;
  /** The agent registration that the cached text names, which can change while the token stays the same. */
  readonly agent: KnownAiAgent | undefined;
}

/** The agent that made a request, for itself or for somebody else. */
function namedAgent(identity: KnownIdentity | undefined) {
  if (identity?.agent === undefined) return {};
  const { id, displayName } = identity.agent;
  return { agent: { id, displayName, entityId: identity.id } };
}

/** Identifies the person behind a token: by its entity, or else by its metadata, as for an emergency token. */
function actorsOf({ entityId, meta }: TokenRecord) {
  if (entityId !== undefined) return { entityId };
  return Object.keys(meta).length === 0 ? {} : { meta };
}

/** Writes the two audit records of one request. Their shared members are formatted and hashed once. */
export class RequestAudit {
  readonly #auditor: Auditor;
  readonly #about: AuditedRequest;
  #shared: string | undefined;
  /** The long fields of the response, once they are formatted. */
  #formatted: FormattedFields | undefined;
  /** The id of the custodians' consent with which the request runs. The record of its response names it. */
  consent: string | undefined;

  constructor(auditor: Auditor, about: AuditedRequest) {
    this.#auditor = auditor;
    this.#about = about;
  }

  /**
   * The record of a request that is about to run, or was refused.
   * @throws StrongroomError `audit.sink-failed` when no sink took it: the request is refused.
   */
  request(error?: unknown): Promise<void> {
    if (this.#isLong()) return this.#formatLong().then(() => this.request(error));
    const members = [this.#sharedText(), errorMember(error)];
    return this.#auditor.append({ type: 'request', members });
  }

  /** The record of a response that is about to go out. @throws StrongroomError `audit.sink-failed` */
  response(response: Payload | undefined, error?: unknown): Promise<void> {
    if (this.#isLong(response))
      return this.#formatLong(response).then(() => this.response(response, error));
    const members = [this.#sharedText(), errorMember(error) + noteMembers(this.#about.request)];
    const consent = hasCode(error, 'seal.consent-needed') ? error.details['id'] : this.consent;
    if (consent !== undefined) members.push(`,"consent":${JSON.stringify(consent)}`);
    if (response !== undefined)
      members.push(this.#auditor.messages.of('response', this.#about, response, this.#formatted));
    const { touched } = this.#about;
    if (touched !== undefined) return this.#responseWith(touched, members, error);
    return this.#auditor.append({ type: 'response', members });
  }

  async #responseWith(touched: TouchedSecrets, members: readonly string[], error: unknown) {
    let last = '';
    for (const part of touched.members(this.#auditor.hash)) {
      if (last !== '') {
        const overflow = [this.#sharedText(), errorMember(error), last];
        await this.#auditor.append({ type: 'touched', members: overflow });
      }
      last = part;
    }
    await this.#auditor.append({ type: 'response', members: [...members, last] });
  }

  /** Writes both records for a request that never ran. @throws StrongroomError `audit.sink-failed` */
  async refused(error: unknown): Promise<void> {
    this.#shared = this.#auditor.refusedText(this.#about);
    await Promise.all([this.request(error), this.response(undefined, error)]);
  }

  /** Writes both records in one write. Only for reads, which run before they are recorded. */
  both(response: Payload | undefined, error?: unknown): Promise<unknown> {
    if (this.#isLong(response))
      return this.#formatLong(response).then(() => this.both(response, error));
    const requestRecord = this.request();
    const shown = this.response(response, error);
    // A sink that writes both together returns the same promise for them.
    return requestRecord === shown ? shown : Promise.all([requestRecord, shown]);
  }

  /** Whether a message that isn't formatted yet would take too long for one turn of the event loop. */
  #isLong(response?: Payload): boolean {
    if (this.#shared === undefined && hasLongField(this.#about.payload)) return true;
    return response !== undefined && this.#formatted === undefined && hasLongField(response);
  }

  /** Formats such messages in slices. It begins with a pause, because decoding or producing them took long, too. */
  async #formatLong(response?: Payload): Promise<void> {
    const about = this.#about;
    const { messages } = this.#auditor;
    // There is no signal, because a cancelled request is recorded, too.
    const requester = { tenant: tenantOf(about.namespace) };
    await nextSlice(requester);
    if (this.#shared === undefined) {
      const formatted = await inSlices(
        messages.formatLong('request', about, about.payload),
        requester,
      );
      this.#shared = this.#auditor.sharedText(about, formatted);
    }
    if (response !== undefined)
      this.#formatted = await inSlices(messages.formatLong('response', about, response), requester);
  }

  #sharedText(): string {
    this.#shared ??= this.#auditor.sharedText(this.#about);
    return this.#shared;
  }
}

/** The trace id needs no escapes, because this node has validated or generated its hex digits. */
function traceMember({ traceId }: AuditedCall): string {
  return traceId === undefined ? '' : `,"traceId":"${traceId}"`;
}

function noteMembers({ notes }: AuditedCall): string {
  if (notes === undefined) return '';
  const { stateAgeMs, outage, unconfirmedRegions: regions } = notes;
  return (
    (stateAgeMs === undefined ? '' : `,"stateAgeMs":${stateAgeMs}`) +
    (outage === true ? ',"outage":true' : '') +
    (regions === undefined ? '' : `,"unconfirmedRegions":${JSON.stringify(regions)}`)
  );
}

/** The JSON of an error. It includes the id of a refusal, which the caller also gets and can pass on to an operator. */
function errorMember(error: unknown): string {
  if (error === undefined) return '';
  const refusal = error instanceof StrongroomError ? error.details['refusal'] : undefined;
  const named = typeof refusal === 'string' ? `,"refusal":${JSON.stringify(refusal)}` : '';
  const check = failedCheck(error);
  const failed = check === '' ? '' : `,"check":${JSON.stringify(check)}`;
  return `,"error":"${codeOf(error)}"${named}${failed}`;
}

/** Returns the request's path, with a hash in place of each sensitive field. */
function pathOf({ operation, pathTemplate, payload }: AuditedRequest, hash: AuditHasher): string {
  const parts = templateParts(pathTemplate ?? templateFor(operation, payload));
  let path = '';
  for (let at = 0; at < parts.length; at++) {
    const part = parts[at] ?? '';
    path += at % 2 === 0 ? part : pathField(operation, part, payload[part], hash);
  }
  return path;
}

function pathField(
  operation: AuditedRequest['operation'],
  name: string,
  value: unknown,
  hash: AuditHasher,
): string {
  if (typeof value !== 'string' && typeof value !== 'number') return '';
  const shown = String(value);
  const admit = shown === '' || operation.request[name]?.sensitive !== true;
  return admit ? shown : hash(shown, true);
}

/** Caches the last hash, because a text in the path is also in the first sensitive field. */
function remembering(hash: AuditHasher): AuditHasher {
  let latest: string | undefined;
  let hashed = '';
  return (value, isName) => {
    if (typeof value !== 'string') return hash(value);
    if (value === latest) return hashed;
    hashed = hash(value, isName);
    latest = value;
    return hashed;
  };
}

function codeOf(error: unknown): string {
  return error instanceof StrongroomError ? error.code : 'node.internal';
}
