import {
  asFailure,
  consistencyMessage,
  consistencyOf,
  handleNode,
  type RequestingNode,
  type StreamingCall,
} from '../../../api/index.ts';
import type { PipelineProtocol } from '../../../client/index.ts';
import {
  CancelSource,
  formatConsistency,
  parseConsistency,
  type ReportedFailure,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  decodeMessage,
  type Input,
  internal,
  type MessageType,
  type messages,
} from '../../../lib/wire/index.ts';

// The protocol that nodes of the first releases use among themselves, instead of the clients' protocol. It allows
// updates from those releases node by node, in both directions. Once such updates are not supported any more, delete
// this file, the code that imports it, `forward_request.proto`, and all of `forwarding.proto` that the feed does not
// use.

const { ForwardRequest, ForwardResponse, ForwardedRequest, ForwardedAnswer } = internal.internal.v1;
type Hello = internal.internal.v1.Hello.$Properties;

interface LegacyRequest {
  readonly hello?: Hello;
  readonly calls: readonly { readonly id: number; readonly request: Uint8Array }[];
  readonly cancelled: readonly number[];
}

interface Answered {
  readonly replies: readonly {
    readonly id: number;
    readonly answer: Uint8Array;
    readonly failure?: ReportedFailure;
  }[];
}

interface LegacyForward {
  readonly operation: string;
  readonly namespace: string;
  readonly token?: string;
  readonly payload: Uint8Array;
  readonly requestId?: Uint8Array;
  readonly requestAgeMs: number;
  readonly consistency: string;
  readonly correlationId: string;
  readonly remoteAddress: string;
  readonly clientCertificates: readonly Uint8Array[];
}

const read = <Shape>(type: unknown, bytes: Uint8Array): Shape =>
  decodeMessage(type as MessageType<Shape>, bytes);

type LegacyCall = Omit<Input<messages.PipelineCall>, 'id'> & { readonly operation: string };

export const LEGACY_PATH = '/strongroom.internal.v1.ForwardService/Forward';

/** First byte of a request: from a client, or from the node itself. */
const OF_CLIENT = 1;
const OF_NODE = 2;
/** First byte of a response to a request of the node itself. */
const OK = 1;
const FAILED = 2;

/** Encodes calls for a node that knows only this protocol. */
export function legacyProtocol(hello: Hello): PipelineProtocol {
  /** The ids of this node's own calls. */
  const own = new Set<number>();
  return {
    path: LEGACY_PATH,
    greeting: ForwardRequest.encode({ hello }).finish(),
    hasAge: true,
    encode({ calls, cancel }) {
      for (const { id, behalf } of calls) if (behalf === undefined) own.add(id);
      const written = calls.map((call) => ({ id: call.id, request: writeRequest(call) }));
      return ForwardRequest.encode({ calls: written, cancelled: [...cancel] }).finish();
    },
    decode(bytes) {
      const { replies } = read<Answered>(ForwardResponse, bytes);
      return replies.map(({ id, answer, failure }) => {
        const isOwn = own.delete(id);
        if (failure !== undefined) return { id, response: answer, error: failure };
        return { id, ...(isOwn ? readOwnResponse(answer) : readResponse(answer)) };
      });
    },
  };
}

/**
 * Answers a node that knows only this protocol.
 *
 * @param accept admits a node by its greeting, or throws.
 * @param refuse ends a call with an invalid greeting or message.
 */
export function handleLegacyNode(
  call: StreamingCall,
  accept: (hello: Hello | undefined) => RequestingNode,
  refuse: (error: unknown) => void,
  log: Logger,
): void {
  const working = new Map<number, CancelSource>();
  let caller: RequestingNode | undefined;
  const cancelled = new StrongroomError('request.cancelled', 'The node cancelled it');
  const messages = call.messages();
  messages.on('data', (bytes: Buffer) => {
    try {
      const message = read<LegacyRequest>(ForwardRequest, bytes);
      if (caller === undefined) {
        caller = accept(message.hello);
        call.send(ForwardResponse.encode({ accepted: true }).finish());
      }
      caller.requireMember();
      for (const id of message.cancelled) working.get(id)?.abort(cancelled);
      for (const { id, request } of message.calls) void answer(caller, id, request);
    } catch (error) {
      refuse(error);
    }
  });
  messages.on('end', () => call.end());
  call.onClose(() => {
    for (const work of working.values()) work.abort(cancelled);
  });
  const answer = async (from: RequestingNode, id: number, request: Uint8Array) => {
    const work = new CancelSource();
    working.set(id, work);
    const reply = await handleRequest(from, request, work, log);
    working.delete(id);
    call.send(ForwardResponse.encode({ replies: [{ id, answer: reply }] }).finish());
  };
}

async function handleRequest(
  from: RequestingNode,
  request: Uint8Array,
  signal: CancelSource,
  log: Logger,
): Promise<Uint8Array> {
  const isOwn = request[0] === OF_NODE;
  try {
    const response = await handleNode(from, readRequest(request), signal);
    return isOwn ? tagged(OK, response) : ForwardedAnswer.encode({ response }).finish();
  } catch (error) {
    const { code, message, details } = asFailure(error, log, '');
    if (isOwn) return tagged(FAILED, utf8Bytes(JSON.stringify({ code, message })));
    const entries = Object.entries(details).map(([key, value]) => [key, { text: String(value) }]);
    return ForwardedAnswer.encode({
      error: { code, message, details: Object.fromEntries(entries) },
    }).finish();
  }
}

function writeRequest(call: LegacyCall): Uint8Array {
  const { behalf, request = new Uint8Array(), consistency, requestId, token } = call;
  if (behalf === undefined) return tagged(OF_NODE, request);
  const level = consistency === undefined ? undefined : consistencyOf(consistency);
  const written = ForwardedRequest.encode({
    operation: call.operation,
    namespace: call.namespace ?? '',
    payload: request,
    consistency: level === undefined ? '' : formatConsistency(level),
    correlationId: call.correlationId ?? '',
    remoteAddress: behalf.remoteAddress ?? '',
    requestAgeMs: call.requestAgeMs ?? 0,
    clientCertificates: [...(behalf.clientCertificates ?? [])],
    ...(token === undefined || token === '' ? {} : { token }),
    ...(requestId === undefined ? {} : { requestId }),
  });
  return tagged(OF_CLIENT, written.finish());
}

function readRequest(bytes: Uint8Array): messages.PipelineCall {
  const body = bytes.subarray(1);
  const nothing = {
    id: 0,
    requestId: new Uint8Array(),
    requestAgeMs: 0,
    deadlineMs: 0,
    wrapTtlMs: 0,
    // This protocol has no proof that the sender is unsealed.
    keyProof: new Uint8Array(),
    traceparent: '',
  };
  if (bytes[0] === OF_NODE) return { ...nothing, operation: '', request: body, correlationId: '' };
  const request = read<LegacyForward>(ForwardedRequest, body);
  const { remoteAddress, clientCertificates, consistency } = request;
  return {
    ...nothing,
    operation: request.operation,
    request: request.payload,
    token: request.token,
    namespace: request.namespace,
    requestId: request.requestId ?? nothing.requestId,
    requestAgeMs: request.requestAgeMs,
    correlationId: request.correlationId,
    consistency: consistency === '' ? undefined : consistencyMessage(parseConsistency(consistency)),
    behalf: {
      remoteAddress,
      clientCertificates,
      auditedHeaders: {},
      wrapTtlMs: 0,
      needsWrite: false,
      isCounted: false,
      askedPath: '',
      consumer: '',
      region: '',
    },
  };
}

function readResponse(bytes: Uint8Array) {
  const { response, error } = ForwardedAnswer.decode(bytes);
  return {
    response: response ?? new Uint8Array(),
    error: error == null ? undefined : errorFrom(error),
  };
}

function errorFrom({ code, message, details }: internal.internal.v1.ForwardedError.$Properties) {
  const facts = Object.entries(details ?? {}).map(
    ([key, { text, number, truth }]) => [key, text ?? number ?? truth ?? ''] as const,
  );
  return { code, message, details: Object.fromEntries(facts) };
}

function readOwnResponse(bytes: Uint8Array) {
  const response = bytes.subarray(1);
  if (bytes[0] === OK) return { response };
  return { response, error: JSON.parse(utf8Text(response)) as ReportedFailure };
}

function tagged(tag: number, bytes: Uint8Array): Uint8Array {
  const out = new Uint8Array(1 + bytes.length);
  out[0] = tag;
  out.set(bytes, 1);
  return out;
}
