import {
  afterWrite,
  type Cancellation,
  hasCode,
  nextSlice,
  type Payload,
} from '../../lib/index.ts';
import type { HandlerResponseOf, KnownName, RequestOf } from '../../lib/wire/index.ts';
import { type OperationFace, type Vault } from '../../vault/index.ts';
import type { CallHeaders } from '../calls/call-headers.ts';
import type { CallRunner } from '../calls/call-runner.ts';
import { CallScope } from '../calls/call-scope.ts';
import { isHarmlessToRepeat } from '../calls/retry-advice.ts';
import type { Fields } from './fields/fields.ts';
import { unusedWarning } from './fields/unused-settings.ts';
import { basicOf, codesSentWith } from './headers.ts';
import type { HttpRequest, HttpResponse } from './message.ts';
import { isOpen } from './open-paths.ts';
import type { RequestContent } from './request.ts';
import type { Route, RouteCall } from './route.ts';

/** Parsing a longer body takes a slice of time, or more. */
const SHORT_BODY_BYTES_MAX = 128 * 1024;

/** A route that answers by itself: a page for browsers, or a stream. */
export interface DirectRoute
  extends Pick<Route, 'verb' | 'template' | 'type' | 'isOpen' | 'aliasOf'> {
  /** Whether the route streams: it has no time limit, and reads the body while it arrives. */
  readonly isStream?: boolean;
  /**
   * Whether the route waits for events. It ends when its client closes the sending side, because without anything to
   * send it would never notice that the client has left.
   */
  readonly awaitsEvents?: boolean;
  /** Followers redirect the client to the leader, because a stream can't be forwarded. */
  readonly isOfLeader?: boolean;
  /** Whether the route wraps its response on request. Otherwise such a request is refused. */
  readonly wraps?: boolean;
  respond(call: HttpCall): Promise<HttpResponse>;
}

/** An operation that a route has requested. */
export interface OperationCall {
  readonly operation: string;
  readonly payload: Payload;
}

export interface HttpCallDeps {
  readonly request: HttpRequest;
  readonly requestId: string;
  readonly content: RequestContent;
  readonly isFolder: boolean;
  /** The namespace and mount of the request's path, as far as this node knows. */
  readonly location: ReturnType<Vault['locationOf']>;
  readonly route:
    | Pick<Route, 'isOpen' | 'aliasOf' | 'timeoutMs' | 'template' | 'type' | 'verb'>
    | undefined;
  readonly caller: CallHeaders;
  readonly runner: CallRunner;
  /** Set for streams: all open ones, so that a stopping node can end them. */
  readonly streams: Set<CallScope> | undefined;
  /** Fires when the client has disconnected. */
  readonly gone: Cancellation;
}

/** A request that was parsed, until it is answered. */
export class HttpCall implements RouteCall {
  readonly parts: HttpCallDeps;
  path: RouteCall['path'] = {};
  /** The revision at which the response was made. */
  revision = 0;
  /** Whether the vault has checked the caller's permissions. */
  isAccessChecked = false;
  /** An operation that needs the approval of others before it can run. */
  unapproved: OperationCall | undefined;
  /** Refuses the fields that the route has not read. It is called before the first operation that may change something. */
  checkFields: (() => void) | undefined;
  /** The warning about settings that were stored but have no effect. */
  unusedWarning: string | undefined;
  readonly scope: CallScope;
  readonly #closeStream: (() => void) | undefined;
  #operationCount = 0;
  #isSending = false;
  /** How far the operations have got that must not run twice. */
  #writes: 'none' | 'started' | 'executed' = 'none';

  /** @throws StrongroomError if the call is a stream and too many are open. */
  constructor(deps: HttpCallDeps) {
    const { runner, streams, gone, caller } = deps;
    this.parts = deps;
    this.#closeStream = streams && runner.openStream(caller.connection);
    const limitMs = deps.route?.timeoutMs ?? runner.parts.bounds.callMsDefault;
    const timeoutMs = streams === undefined ? limitMs : undefined;
    this.scope = new CallScope(runner.deadlines, timeoutMs);
    streams?.add(this.scope);
    if (gone.aborted) this.#cancel();
    else gone.addEventListener('abort', this.#cancel, { once: true });
  }

  get fields(): Fields {
    return this.parts.content.fields;
  }

  get hasLongBody(): boolean {
    return this.parts.request.body.length > SHORT_BODY_BYTES_MAX;
  }

  /** Waits for a slice of the token's tenant, because anybody can name another tenant's namespace. */
  nextSlice(): Promise<void> {
    const tenant = this.parts.runner.parts.vault.tenantOfToken(this.token ?? '');
    return nextSlice(tenant === undefined ? {} : { tenant });
  }

  get query(): Fields {
    return this.parts.content.query;
  }

  get method(): string {
    return this.parts.request.method;
  }

  body(type: string | undefined): Uint8Array {
    return this.parts.content.bodyOf(type);
  }

  /** Whether the route needs no token. */
  get isOpen(): boolean {
    const { route, location } = this.parts;
    return (
      route?.isOpen === true || location.mounted?.external?.isOpen === true || isOpen(location.path)
    );
  }

  get mounted(): RouteCall['mounted'] {
    return this.parts.location.mounted;
  }

  get token(): string | undefined {
    return this.parts.caller.token;
  }

  get basic(): RouteCall['basic'] {
    return basicOf(this.parts.request);
  }

  get accept(): string {
    return this.parts.request.headers.get('accept')?.[0] ?? '';
  }

  get isFromGoLibrary(): boolean {
    const { headers } = this.parts.request;
    const agent = headers.get('user-agent')?.[0] ?? '';
    return headers.get('x-vault-request') !== undefined && agent.startsWith('Go-http-client/');
  }

  get wrapMs(): number | undefined {
    return this.parts.caller.wrapMs;
  }

  get signal(): Cancellation {
    return this.scope.signal;
  }

  get isHarmlessToRepeat(): boolean {
    const { route } = this.parts;
    // A route that responds by itself may write without `invoke`.
    return route !== undefined && !('respond' in route) && this.#writes === 'none';
  }

  invoke<Name extends string>(
    operation: Name & KnownName<Name>,
    payload?: RequestOf<Name>,
    by?: CallHeaders,
  ): Promise<HandlerResponseOf<Name>>;
  async invoke(operation: string, payload: Payload = {}, by = this.parts.caller): Promise<Payload> {
    const { runner, request, route, location } = this.parts;
    const caller = route?.aliasOf === operation ? { ...by, askedPath: location.path } : by;
    if (this.checkFields !== undefined && !isLookup(runner.parts.vault.operations.get(operation)))
      this.finishFields();
    // Parsing such a body has used up this turn of the event loop.
    if (this.hasLongBody) await this.nextSlice();
    this.#operationCount++;
    const isWrite = !isHarmlessToRepeat(operation, runner.parts.vault.operations);
    if (isWrite && this.#writes === 'none') this.#writes = 'started';
    try {
      let response = await runner.invoke(operation, payload, caller, this.scope);
      if (isWrite) this.#writes = 'executed';
      const requestId = response['mfaRequestId'];
      if (typeof requestId === 'string' && requestId !== '') {
        const codes = codesSentWith(request);
        if (codes !== undefined) {
          // A code works once, so a retry would count as a wrong one.
          if (this.#writes === 'none') this.#writes = 'started';
          response = await runner.invoke('mfa.validate', { requestId, codes }, by, this.scope);
          this.#writes = 'executed';
        }
      }
      if (typeof response['revision'] === 'number') this.revision = response['revision'];
      this.isAccessChecked = true;
      this.unusedWarning ??= unusedWarning(operation, payload, runner.parts.vault.operations);
      return response;
    } catch (error) {
      // Only a route's first operation can wait for approval, because earlier operations must not run twice.
      if (this.#operationCount === 1 && hasCode(error, 'auth.approval-needed'))
        this.unapproved = { operation, payload };
      // An error for a malformed request doesn't prove that the caller has access, because it precedes the token check.
      this.isAccessChecked ||=
        !hasCode(error, 'request.invalid') || runner.parts.vault.knows(this.token ?? '');
      throw this.#writes === 'executed' ? afterWrite(error) : error;
    }
  }

  get withoutToken(): Pick<RouteCall, 'invoke'> {
    const by = { ...this.parts.caller, token: undefined };
    return { invoke: (operation, payload) => this.invoke(operation, payload, by) };
  }

  /** Checks the fields unless that was done already. @throws StrongroomError `request.invalid` */
  finishFields(): void {
    const check = this.checkFields;
    this.checkFields = undefined;
    check?.();
  }

  /** Keeps the call open until a streamed body has been sent. */
  sending(response: HttpResponse): HttpResponse {
    // If the client has disconnected, nobody will read the body.
    if (response.pieces === undefined || this.signal.aborted) return response;
    this.#isSending = true;
    return { ...response, pieces: this.#sent(response.pieces) };
  }

  async *#sent(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* pieces;
    } finally {
      this.#close();
    }
  }

  /** Called when the request was answered. */
  end(): void {
    if (!this.#isSending) this.#close();
  }

  readonly #cancel = (): void => {
    this.scope.cancel();
    if (this.#isSending) this.#close();
  };

  #close(): void {
    const { gone, streams } = this.parts;
    gone.removeEventListener('abort', this.#cancel);
    streams?.delete(this.scope);
    this.#closeStream?.();
    this.scope[Symbol.dispose]();
  }
}

/** Whether an operation only looks something up, as routes do before they know which fields to read. */
function isLookup(operation: OperationFace | undefined): boolean {
  return operation?.effect === 'read' && LOOKUPS.has(operation.capability);
}

const LOOKUPS: ReadonlySet<string> = new Set(['read', 'list', 'scan', 'none']);
