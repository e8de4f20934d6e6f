import {
  type AnyMethod,
  anyMethods,
  decodeMessage,
  encodeMessage,
  type Input,
  type messages,
  WireFormatError,
} from '../../lib/wire/index.ts';
import type { VaultRequest, VaultResponse } from '../../vault/index.ts';
import { decodeRequest, unknownOperation } from '../calls/call-runner.ts';
import { consistencyMessage, consistencyOf } from '../calls/consistency.ts';
import { invalid } from './pipeline.ts';

const UINT32_MAX = 2 ** 32 - 1;

/** A request that is forwarded to another node. It has no abort signal, because that node creates its own. */
export type RequestOnBehalf = Omit<VaultRequest, 'signal'>;

/** A call of a pipeline, without the id that it has there. */
export type NodeCall = Omit<Input<messages.PipelineCall>, 'id'> & {
  readonly operation: string;
  readonly request: Uint8Array;
};

/**
 * Encodes a client's request for another node that can answer it.
 * @throws StrongroomError `request.unknown-operation`
 */
export function callOnBehalf(request: RequestOnBehalf): NodeCall {
  const { operation, consistency, remoteAddress, clientCertificates = [] } = request;
  const { auditedHeaders = {}, wrapMs = 0, needsWrite = false, askedPath = '' } = request;
  const { consumer = '', region = '' } = request;
  const isLong = wrapMs > UINT32_MAX;
  return {
    operation,
    request: encodeMessage(unaryMethod(operation).request, request.payload),
    // A request without a token is forwarded with "", because undefined would select the stream's default token.
    token: request.token ?? '',
    namespace: request.namespace,
    consistency:
      consistency === undefined || consistency.isDefault === true
        ? undefined
        : consistencyMessage(consistency),
    requestId: request.requestId,
    requestAgeMs: request.requestAgeMs,
    wrapTtlMs: isLong ? 0 : wrapMs,
    correlationId: request.correlationId,
    traceparent: request.traceparent ?? '',
    behalf: {
      remoteAddress,
      clientCertificates,
      auditedHeaders,
      wrapTtlMs: isLong ? wrapMs : 0,
      needsWrite,
      askedPath,
      consumer,
      region,
    },
  };
}

/**
 * Decodes a client's request that another node has forwarded.
 * @throws StrongroomError `request.invalid`, `request.unknown-operation`
 */
export function requestOnBehalf(
  call: messages.PipelineCall,
  behalf: messages.Behalf,
): RequestOnBehalf {
  const { operation, token = '', requestId, consistency } = call;
  const { remoteAddress, clientCertificates, auditedHeaders, needsWrite, askedPath } = behalf;
  const { consumer, region } = behalf;
  return {
    operation,
    payload: decodeRequest(unaryMethod(operation), call.request),
    token: token === '' ? undefined : token,
    namespace: call.namespace ?? '',
    consistency: consistency === undefined ? undefined : consistencyOf(consistency),
    requestId: requestId.length === 0 ? undefined : requestId,
    requestAgeMs: call.requestAgeMs,
    wrapMs: behalf.wrapTtlMs || call.wrapTtlMs || undefined,
    correlationId: call.correlationId,
    remoteAddress,
    ...(needsWrite ? { needsWrite } : {}),
    ...(behalf.isCounted ? { isCounted: true } : {}),
    ...(askedPath === '' ? {} : { askedPath }),
    ...(region === '' ? {} : { region }),
    ...(consumer === '' ? {} : { consumer }),
    ...(call.traceparent === '' ? {} : { traceparent: call.traceparent, isTracedByNode: true }),
    ...(clientCertificates.length === 0 ? {} : { clientCertificates }),
    ...(Object.keys(auditedHeaders).length === 0 ? {} : { auditedHeaders }),
  };
}

/** @throws StrongroomError `request.unknown-operation` */
export function encodeResponse(operation: string, { payload }: VaultResponse): Uint8Array {
  return encodeMessage(unaryMethod(operation).response, payload);
}

/**
 * Decodes the response to a forwarded request.
 * @throws StrongroomError `request.invalid` if the nodes' protocols differ.
 */
export function decodeResponse(operation: string, bytes: Uint8Array): VaultResponse {
  try {
    return { payload: decodeMessage(unaryMethod(operation).response, bytes) };
  } catch (error) {
    if (!(error instanceof WireFormatError)) throw error;
    throw invalid(`The response of another node cannot be read: ${error.message}`, error);
  }
}

function unaryMethod(operation: string): AnyMethod {
  const method = anyMethods.get(operation);
  if (method?.kind !== 'unary') throw unknownOperation(operation);
  return method;
}
