import {
  forOthers,
  MANY,
  type OtherNodes,
  type TrafficContext,
  type TrafficRow,
} from '../../../vault/core-operations/index.ts';
import {
  defineOperation,
  type MessageOf,
  type MessageSpec,
  message,
  type Operation,
  type Plugin,
  revision,
} from '../../../vault/index.ts';

const ROWS_DEFAULT = 50;
const ROWS_RETURNED_MAX = 1_000;

const row = message('TrafficRow', {
  entityId: { type: 'string', about: 'Entity of the client; "*": several' },
  accessor: { type: 'string', about: 'Accessor of the token, if it has no entity' },
  name: { type: 'string', about: 'Display name of the token' },
  address: { type: 'string', about: 'Address of the client; "*": several' },
  namespace: { type: 'string', about: 'The namespace' },
  mount: { type: 'string', about: 'The engine or auth method' },
  operation: { type: 'string', about: 'The operation' },
  requestsPerSecond: { type: 'string', about: 'A number such as "12.5"' },
  failuresPerSecond: { type: 'string', about: 'Failed requests among them' },
  bytesPerSecond: { type: 'uint64', about: 'Approximate number of bytes sent and received' },
});

export const trafficRequest = {
  limit: { type: 'uint32', about: `Maximum number of rows; 0: ${ROWS_DEFAULT}` },
  by: {
    type: 'string',
    max: 32,
    about: 'Group by "identity", "address", "mount" or "operation"; "": no grouping',
  },
  here: { type: 'bool', about: 'Only count on the node that responds' },
} as const satisfies MessageSpec;
export const trafficResponse = {
  revision,
  rows: { type: { list: { message: row } }, about: 'The clients with the most requests first' },
  silentNodes: { type: { list: 'uint64' }, about: "Nodes that didn't respond, so are missing" },
} as const satisfies MessageSpec;

type Request = MessageOf<typeof trafficRequest>;

/** Shows which clients send how many requests, and what they request. */
export function trafficPlugin(others: () => OtherNodes): Plugin {
  return {
    kind: 'system',
    type: 'cluster',
    about: 'Shows who sends the most requests.',
    operations: [topOperation(others), inFlightOperation()],
  };
}

function topOperation(others: () => OtherNodes): Operation {
  return defineOperation({
    name: 'cluster.top',
    summary: 'Shows who sends the most requests now, by identity, address, mount and operation',
    pathTemplate: 'sys/top',
    capability: 'read',
    needsSudo: () => true,
    rootNamespaceOnly: true,
    request: trafficRequest,
    response: trafficResponse,
    run: {
      kind: 'node',
      at: 'here',
      async handle(context, request) {
        const { rows, ms } = (context as TrafficContext).traffic.now();
        const own = rows.map((traffic) => ratesOf(traffic, ms));
        const query = { by: request.by, here: true, limit: ROWS_RETURNED_MAX };
        const responses = request.here
          ? []
          : [...(await others().query(forOthers(context, 'cluster.top', query)))];
        const theirs = responses.flatMap(([, response]) =>
          rowsIn(response?.payload).map(fromResponse),
        );
        return {
          rows: summedUp([...own, ...theirs], request),
          silentNodes: responses.flatMap(([node, response]) =>
            response === undefined ? [node] : [],
          ),
        };
      },
    },
  });
}

interface Rates extends Omit<TrafficRow, 'requests' | 'failures' | 'bytes'> {
  requests: number;
  failures: number;
  bytes: number;
}

type ResponseRow = MessageOf<typeof row>;

function ratesOf(traffic: TrafficRow, ms: number): Rates {
  const perSecond = (count: number) => (count * 1000) / ms;
  return {
    ...traffic,
    requests: perSecond(traffic.requests),
    failures: perSecond(traffic.failures),
    bytes: perSecond(traffic.bytes),
  };
}

function rowsIn(response: Partial<MessageOf<typeof trafficResponse>> = {}): readonly ResponseRow[] {
  return response.rows ?? [];
}

function fromResponse(response: ResponseRow): Rates {
  const { entityId, accessor, name, address, namespace, mount, operation } = response;
  return {
    who: { entityId, accessor, name },
    address,
    namespace,
    mount,
    operation,
    requests: Number(response.requestsPerSecond),
    failures: Number(response.failuresPerSecond),
    bytes: response.bytesPerSecond,
  };
}

/** A row that combines several values of a field has "*" there. */
function summedUp(rows: readonly Rates[], { by, limit }: Request): readonly ResponseRow[] {
  const keyOf = ({ who, address, namespace, mount, operation }: Rates): string => {
    const identity = who.entityId || who.accessor;
    if (by === 'identity') return identity;
    if (by === 'address') return address;
    if (by === 'mount') return `${namespace}/${mount}`;
    if (by === 'operation') return operation;
    return [identity, address, namespace, mount, operation].join('\n');
  };
  const sums = new Map<string, Rates>();
  for (const one of rows) {
    const sum = sums.get(keyOf(one));
    sums.set(keyOf(one), sum === undefined ? one : joined(sum, one));
  }
  return [...sums.values()]
    .sort((a, b) => b.requests - a.requests)
    .slice(0, Math.min(limit || ROWS_DEFAULT, ROWS_RETURNED_MAX))
    .map(toResponse);
}

function joined(a: Rates, b: Rates): Rates {
  const common = (one: string, other: string) => (one === other ? one : MANY);
  const isSame = (a.who.entityId || a.who.accessor) === (b.who.entityId || b.who.accessor);
  return {
    who: isSame ? a.who : { entityId: MANY, accessor: MANY, name: MANY },
    address: common(a.address, b.address),
    namespace: common(a.namespace, b.namespace),
    mount: common(a.mount, b.mount),
    operation: common(a.operation, b.operation),
    requests: a.requests + b.requests,
    failures: a.failures + b.failures,
    bytes: a.bytes + b.bytes,
  };
}

function toResponse(rates: Rates): ResponseRow {
  const { who, address, namespace, mount, operation, requests, failures, bytes } = rates;
  return {
    ...who,
    address,
    namespace,
    mount,
    operation,
    requestsPerSecond: requests.toFixed(2),
    failuresPerSecond: failures.toFixed(2),
    bytesPerSecond: Math.round(bytes),
  };
}

const inFlightRequest = message('RequestInFlight', {
  correlationId: { type: 'string', about: 'Correlation id, as in the audit log' },
  operation: { type: 'string', about: 'The operation' },
  accessor: { type: 'string', about: 'Accessor of the token' },
  address: { type: 'string', about: 'Address of the client' },
  startedAtMs: { type: 'uint64', about: 'When it arrived' },
  ageMs: { type: 'uint64', about: 'How long it has been running' },
});
const inFlightResponse = {
  revision,
  requests: { type: { list: { message: inFlightRequest } }, about: 'The oldest first' },
} as const satisfies MessageSpec;

function inFlightOperation(): Operation {
  return defineOperation({
    name: 'cluster.inFlight',
    summary: 'Lists the requests that the node is working on',
    pathTemplate: 'sys/in-flight-req',
    capability: 'read',
    needsSudo: () => true,
    rootNamespaceOnly: true,
    request: {},
    response: inFlightResponse,
    run: {
      kind: 'node',
      at: 'here',
      handle: (context) => ({
        requests: (context as TrafficContext).traffic.inFlight(context.nowMs, ROWS_RETURNED_MAX),
      }),
    },
  });
}
