import { programVersion, type StrongroomError, VERSION_HEADER } from '../../lib/index.ts';
import { anyMethods, decodeStrictly, type messages, methods } from '../../lib/wire/index.ts';
import { asFailure } from '../calls/as-failure.ts';
import {
  type CallHeaders,
  checkCorrelationId,
  checkNamespace,
  checkRequestId,
  checkToken,
} from '../calls/call-headers.ts';
import { type CallRunner, unknownOperation } from '../calls/call-runner.ts';
import type { CallScope } from '../calls/call-scope.ts';
import { consistencyOf } from '../calls/consistency.ts';
import { ACCEPTS, invalid, Pipeline, type PipelineCalls } from './pipeline.ts';
import type { StreamingCall } from './streaming-call.ts';

const open = methods['pipeline.open'];

/**
 * Handles a client's call of PipelineService/Open. `pipelines` holds the open ones, so that a stopping node can end
 * them.
 */
export function pipelineHandler(
  runner: CallRunner,
  pipelines: Set<Pipeline>,
): (call: StreamingCall) => void {
  const headers = { ...ACCEPTS, [VERSION_HEADER]: programVersion() };
  return (call) => {
    try {
      const defaults = runner.callerOf(call.headers, call.peer, open.operation);
      const close = runner.openStream(defaults.remoteAddress);
      call.begin(headers);
      const pipeline = new Pipeline(new ClientCalls(runner, defaults, call.headers), call, () => {
        pipelines.delete(pipeline);
        close();
      });
      pipelines.add(pipeline);
    } catch (error) {
      call.fail(asFailure(error, runner.parts.log, ''));
    }
  };
}

/** The calls of a client, with the defaults of its stream. */
class ClientCalls implements PipelineCalls {
  readonly clock;
  readonly bounds;
  readonly limits;
  readonly #runner: CallRunner;
  #defaults: CallHeaders;
  /** Headers of the stream. Which of them are recorded in the audit log may change while it is open. */
  readonly #headers: StreamingCall['headers'];
  /** Token of the latest call, which shows who keeps the stream open. */
  #token: string | undefined;

  constructor(runner: CallRunner, defaults: CallHeaders, headers: StreamingCall['headers']) {
    this.clock = runner.parts.clock;
    this.bounds = runner.parts.bounds;
    this.limits = runner.limits;
    this.#runner = runner;
    this.#defaults = defaults;
    this.#headers = headers;
    this.#token = defaults.token;
  }

  get stopping(): boolean {
    return this.#runner.stopping;
  }

  get isKnown(): boolean {
    return this.#token !== undefined && this.#runner.parts.vault.knows(this.#token);
  }

  decode(frame: Buffer): messages.PipelineFrame {
    return decodeStrictly(open.request, frame);
  }

  setDefaults({ token, namespace }: messages.PipelineDefaults): void {
    this.#defaults = {
      ...this.#defaults,
      token: checkToken(token, this.bounds),
      namespace: checkNamespace(namespace, this.bounds),
    };
  }

  isRead(operation: string): boolean {
    return this.#runner.parts.vault.operations.get(operation)?.effect === 'read';
  }

  /** Runs one call of the pipeline. An invalid call gets an error response, and the others continue. */
  run(call: messages.PipelineCall, scope: CallScope): Promise<Uint8Array> {
    try {
      const method = anyMethods.get(call.operation);
      if (method?.kind !== 'unary') throw unknownOperation(call.operation);
      const caller = this.#callerOf(call);
      this.#token = caller.token;
      return this.#runner.run(method, call.request, caller, scope);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  failureOf(error: unknown): StrongroomError {
    return asFailure(error, this.#runner.parts.log, this.#defaults.correlationId);
  }

  #callerOf(call: messages.PipelineCall): CallHeaders {
    const { bounds } = this;
    const defaults = this.#defaults;
    if (call.behalf !== undefined || call.keyProof.length > 0)
      throw invalid('Only a node can send a request on behalf of another client');
    return {
      token: call.token === undefined ? defaults.token : checkToken(call.token, bounds),
      namespace:
        call.namespace === undefined ? defaults.namespace : checkNamespace(call.namespace, bounds),
      consistency:
        call.consistency === undefined ? defaults.consistency : consistencyOf(call.consistency),
      requestId: call.requestId.length === 0 ? undefined : checkRequestId(call.requestId),
      requestAgeMs: call.requestAgeMs,
      wrapMs: call.wrapTtlMs === 0 ? defaults.wrapMs : call.wrapTtlMs,
      correlationId: checkCorrelationId(call.correlationId, bounds, this.#runner.parts.random),
      traceparent: call.traceparent === '' ? defaults.traceparent : call.traceparent,
      consumer: defaults.consumer,
      remoteAddress: defaults.remoteAddress,
      connection: defaults.connection,
      auditedHeaders: this.#runner.auditedHeaders(this.#headers),
    };
  }
}
