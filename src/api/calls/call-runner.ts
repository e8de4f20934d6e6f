import type { OutgoingHttpHeaders } from 'node:http2';
import {
  afterWrite,
  type Clock,
  invalidRequest,
  type Payload,
  type Random,
  StrongroomError,
} from '../../lib/index.ts';
import {
  type Gauge,
  type Logger,
  type Metrics,
  RequestMetrics,
} from '../../lib/telemetry/index.ts';
import {
  type AnyMethod,
  decodeStrictly,
  encodeMessage,
  type HandlerResponseOf,
  type KnownName,
  type MessageType,
  methods,
  type RequestOf,
  WireFormatError,
} from '../../lib/wire/index.ts';
import type { Vault, VaultRequest, VaultResponse } from '../../vault/index.ts';
import type { ClientAddresses } from '../port/client-addresses.ts';
import type { ClientCertificates } from '../port/client-certificates.ts';
import { asFailure } from './as-failure.ts';
import type { ApiBounds } from './bounds.ts';
import { type CallHeaders, callHeadersFrom, decodedHeader } from './call-headers.ts';
import { CallLimits } from './call-limits.ts';
import { CallDeadlines, type CallScope } from './call-scope.ts';
import { UnfinishedMessages } from './unfinished-messages.ts';
import { fromOutside, tokenIn, wrappable } from './wrappable.ts';

export type ForwardTo = (node: number, request: VaultRequest) => Promise<VaultResponse>;

export interface ApiDeps {
  readonly vault: Vault;
  /** Finds the addresses of clients behind a proxy. */
  readonly addresses?: Pick<ClientAddresses, 'of'>;
  /** The certificates of clients. */
  readonly certificates?: Pick<ClientCertificates, 'of'>;
  /** Has another node answer a client's request for itself. */
  readonly forwardTo?: ForwardTo | undefined;
  readonly bounds: ApiBounds;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

interface DecodedMethod<Shape> {
  readonly operation: string;
  readonly request: MessageType<Shape>;
}

type AuditedCaller = Pick<CallHeaders, 'token' | 'namespace' | 'correlationId' | 'remoteAddress'>;
/** The caller that is recorded for requests whose headers can't be read. */
const NOBODY = { token: undefined, namespace: '', correlationId: '' };

/**
 * Runs calls from gRPC and HTTP: applies the limits, decodes the request, passes it to the vault and encodes the
 * answer.
 */
export class CallRunner {
  readonly parts: ApiDeps;
  readonly limits: CallLimits;
  readonly unfinished: UnfinishedMessages;
  /** One shared timer for calls with the default time limit. */
  readonly deadlines: CallDeadlines;
  readonly #requests: RequestMetrics;
  readonly #streams: Gauge;
  #stopping = false;

  constructor(deps: ApiDeps) {
    const { metrics } = deps;
    this.parts = deps;
    this.limits = new CallLimits(deps.bounds, deps.clock);
    this.unfinished = new UnfinishedMessages(deps.bounds.unfinishedBytesMax);
    this.deadlines = new CallDeadlines(deps.clock);
    this.#requests = new RequestMetrics(metrics);
    this.#streams = metrics.gauge({
      name: 'strongroom_api_open_streams',
      help: 'Open pipelines, watches and snapshot transfers.',
    });
    const limit = metrics.gauge({
      name: 'strongroom_api_limit',
      help: 'The concurrency limits of this node, by limit.',
      labels: ['of'],
    });
    limit.set(deps.bounds.nodeInFlightMax, { of: 'in-flight calls' });
    limit.set(deps.bounds.openStreamsMax, { of: 'open streams' });
  }

  get stopping(): boolean {
    return this.#stopping;
  }

  stop(): void {
    this.#stopping = true;
  }

  /**
   * Runs an encoded gRPC request.
   * @param request the operation's encoded request message.
   * @returns the encoded response, or that of `wrapping.wrap` if the caller wants it wrapped.
   * @throws StrongroomError and nothing else.
   */
  async run(
    method: AnyMethod,
    request: Uint8Array,
    caller: CallHeaders,
    scope: CallScope,
  ): Promise<Uint8Array> {
    const { log, bounds } = this.parts;
    try {
      const read = () => fromOutside(method.operation, this.decode(method, request, caller));
      const { payload } = await this.#begin(method.operation, read, caller, scope);
      const response =
        caller.wrapMs === undefined
          ? encodeMessage(method.response, payload)
          : await this.#wrapped(method, payload, caller, scope);
      if (response.length > bounds.messageBytesMax) throw answerTooLarge(response.length, bounds);
      this.limits.requireRoom(caller.remoteAddress, response.length);
      return response;
    } catch (error) {
      throw asFailure(error, log, caller.correlationId);
    }
  }

  /** Runs a request that is already decoded. @throws StrongroomError and nothing else. */
  async invoke<Name extends string>(
    operation: Name & KnownName<Name>,
    payload: RequestOf<Name>,
    caller: CallHeaders,
    scope: CallScope,
  ): Promise<HandlerResponseOf<Name>> {
    try {
      const response = await this.#begin(operation, () => payload, caller, scope);
      return response.payload as HandlerResponseOf<Name>;
    } catch (error) {
      throw asFailure(error, this.parts.log, caller.correlationId);
    }
  }

  /** Like `invoke`, but another node authorises, records and answers the request. */
  async invokeAt(
    node: number,
    operation: string,
    payload: Payload,
    caller: CallHeaders,
    scope: CallScope,
  ): Promise<Payload> {
    const { forwardTo, log } = this.parts;
    try {
      if (forwardTo === undefined) throw invalidRequest('This node cannot call other nodes');
      const request = this.#requestOf(caller, operation, payload, scope);
      return (await scope.until(forwardTo(node, request))).payload;
    } catch (error) {
      throw asFailure(error, log, caller.correlationId);
    }
  }

  async #wrapped(
    { operation, repeat }: AnyMethod,
    answer: Payload,
    caller: CallHeaders,
    scope: CallScope,
  ): Promise<Uint8Array> {
    const { vault } = this.parts;
    const path = vault.operations.get(operation)?.pathTemplate ?? operation;
    const payload = wrappable(answer, { path, ttlMs: caller.wrapMs ?? 0 });
    // After a login, the only token is the one in the response.
    const token = caller.token ?? tokenIn(answer);
    const wrapping = { ...caller, token, requestId: undefined };
    const request = this.#requestOf(wrapping, 'wrapping.wrap', payload, scope);
    const response = await scope.until(vault.handle(request)).catch((error: unknown) => {
      throw repeat === 'always' ? error : afterWrite(error);
    });
    return encodeMessage(methods['wrapping.wrap'].response, response.payload);
  }

  /** Applies the limits and passes the call to the vault. */
  #begin(
    operation: string,
    read: () => Payload,
    caller: CallHeaders,
    scope: CallScope,
  ): Promise<VaultResponse> {
    const { vault } = this.parts;
    let leave: (() => void) | undefined;
    let request: VaultRequest;
    try {
      this.refuseWhenStopping();
      if (!vault.operations.has(operation)) throw unknownOperation(operation);
      leave = this.limits.enter(caller.remoteAddress);
      request = this.#requestOf(caller, operation, read(), scope);
      scope.signal.throwIfAborted();
    } catch (error) {
      leave?.();
      this.#requests.refused(operation, error);
      throw error;
    }
    // The call counts until the vault has finished, even if the client has disconnected.
    return scope.until(vault.handle(request), leave);
  }

  /**
   * Reads the caller from a call's headers.
   * @throws StrongroomError `request.invalid`, after recording it in the audit log.
   */
  callerOf(headers: OutgoingHttpHeaders, peer: string, operation: string): CallHeaders {
    // `cluster.locate` comes from members that have lost each other, never through a proxy. Their address doesn't
    // matter.
    const { bounds, random } = this.parts;
    const deps = operation === 'cluster.locate' ? { bounds, random } : this.parts;
    try {
      const caller = callHeadersFrom(headers, peer, deps);
      const auditedHeaders = this.auditedHeaders(headers);
      return auditedHeaders === undefined ? caller : { ...caller, auditedHeaders };
    } catch (error) {
      this.recordRefusal(operation, { ...NOBODY, remoteAddress: peer }, error);
      throw error;
    }
  }

  /** The headers that are recorded in the audit log. */
  auditedHeaders(headers: OutgoingHttpHeaders): VaultRequest['auditedHeaders'] {
    return this.parts.vault.auditedHeaders((name) => {
      const value = headers[name];
      return decodedHeader(Array.isArray(value) ? value.join(', ') : value?.toString());
    });
  }

  /** Decodes a request. @throws StrongroomError `request.invalid`, after recording it in the audit log. */
  decode<Shape>(method: DecodedMethod<Shape>, bytes: Uint8Array, caller: AuditedCaller): Shape {
    try {
      return decodeRequest(method, bytes);
    } catch (error) {
      this.recordRefusal(method.operation, caller, error);
      throw error;
    }
  }

  /** Records a refused request. Nobody waits for that, because the request is refused anyway. */
  recordRefusal(operation: string, caller: AuditedCaller, error: unknown): void {
    if (!(error instanceof StrongroomError)) return;
    const { vault, log } = this.parts;
    const { token, namespace, correlationId, remoteAddress } = caller;
    vault
      .refused({ operation, token, namespace, correlationId, remoteAddress }, error)
      .catch((failure: unknown) => {
        log.warn({ error: String(failure) }, 'A malformed request is not in the audit log');
      });
  }

  /** Builds the vault's request field by field, because an object spread needs twenty times the memory. */
  #requestOf(
    caller: CallHeaders,
    operation: string,
    payload: Payload,
    scope: CallScope,
  ): VaultRequest {
    return {
      operation,
      payload,
      signal: scope.signal,
      notes: scope.addNotes(),
      token: caller.token,
      namespace: caller.namespace,
      consistency: caller.consistency,
      requestId: caller.requestId,
      requestAgeMs: caller.requestAgeMs,
      wrapMs: caller.wrapMs,
      correlationId: caller.correlationId,
      traceparent: caller.traceparent,
      consumer: caller.consumer,
      remoteAddress: caller.remoteAddress,
      clientCertificates: this.parts.certificates?.of(caller.connection),
      auditedHeaders: caller.auditedHeaders,
      askedPath: caller.askedPath,
    };
  }

  /** @throws StrongroomError `node.stopping` */
  refuseWhenStopping(): void {
    if (this.#stopping) throw stopping();
  }

  /**
   * Counts an open stream, and a call by `peer` for opening it.
   *
   * @returns a function to call when it is closed; calling it again does no harm.
   * @throws StrongroomError `node.stopping`, `request.overloaded`, `request.rate-limited`
   */
  openStream(peer: string): () => void {
    this.refuseWhenStopping();
    const close = this.limits.openStream(peer);
    this.#streams.set(this.limits.openStreams);
    return () => {
      close();
      this.#streams.set(this.limits.openStreams);
    };
  }
}

/** @throws StrongroomError `request.invalid` */
export function decodeRequest<Shape>(method: DecodedMethod<Shape>, bytes: Uint8Array): Shape {
  try {
    return decodeStrictly(method.request, bytes);
  } catch (error) {
    if (!(error instanceof WireFormatError)) throw error;
    throw invalidRequest(
      `The request message of "${method.operation}" cannot be read: ${error.message}`,
      { cause: error },
    );
  }
}

export function stopping(): StrongroomError {
  return new StrongroomError('node.stopping', 'This node is shutting down; retry on another node');
}

export function unknownOperation(operation: string): StrongroomError {
  const name = /^[\w.-]{1,64}$/.test(operation) ? `"${operation}"` : 'of that name';
  return new StrongroomError(
    'request.unknown-operation',
    `This node has no operation ${name}; client and server may be of different versions`,
  );
}

function answerTooLarge(bytes: number, bounds: ApiBounds): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `The response has ${bytes} bytes, more than the ${bounds.messageBytesMax} allowed in one message; request less data`,
    { details: { bytes, max: bounds.messageBytesMax } },
  );
}
