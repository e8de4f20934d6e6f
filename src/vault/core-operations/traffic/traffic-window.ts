/** The client behind a request, as far as it is known. */
export interface Requester {
  readonly entityId: string;
  readonly accessor: string;
  readonly name: string;
}

/** A group of similar requests, and their number. */
export interface TrafficRow {
  readonly who: Requester;
  readonly address: string;
  readonly namespace: string;
  readonly mount: string;
  readonly operation: string;
  requests: number;
  failures: number;
  bytes: number;
}

type Counts = Pick<TrafficRow, 'requests' | 'failures' | 'bytes'>;

export interface CountedRequest {
  /** The token as it was sent; "" without one. */
  readonly token: string;
  /** The client's address and port. */
  readonly peer: string;
  readonly namespace: string;
  readonly mount: string;
  readonly operation: string;
  readonly isFailure: boolean;
  readonly bytes: number;
}

/** Replaces a value in a row that combines several clients. */
export const MANY = '*';
const CROWD: Requester = { entityId: MANY, accessor: MANY, name: MANY };
const ROWS_MAX = 2_000;
/** Number of rows that stay separate when there are too many. They are those with the most requests. */
const ROWS_RETAINED = ROWS_MAX / 4;

/**
 * Counts requests by client and operation, in bounded memory and without losing any. When there are too many rows,
 * those with the fewest requests are combined, first by address, and then without it. So a client that uses a new token
 * or a new port for each request is still visible.
 */
export class TrafficWindow {
  #rows = new Map<string, TrafficRow>();
  /** The last request of each connection, so that similar ones are counted without building a key. */
  readonly #latest = new Map<string, { readonly one: CountedRequest; readonly row: TrafficRow }>();

  get rows(): Iterable<TrafficRow> {
    return this.#rows.values();
  }

  /** Counts a request. @param whoIs looks up a token. Called only for a new row. */
  add(one: CountedRequest, whoIs: (token: string) => Requester): void {
    const latest = this.#latest.get(one.peer);
    let row: TrafficRow;
    if (latest !== undefined && isAlike(latest.one, one)) row = latest.row;
    else {
      row = this.#rowOf(one, whoIs);
      if (this.#latest.size >= ROWS_MAX) this.#latest.clear();
      this.#latest.set(one.peer, { one, row });
    }
    row.requests++;
    row.bytes += one.bytes;
    if (one.isFailure) row.failures++;
  }

  /** Adds what another process of this node has counted. */
  join(other: TrafficRow): void {
    const { operation, mount, namespace, address, who } = other;
    const key = `${operation}\n${mount}\n${namespace}\n${address}\n/${who.accessor}`;
    addTo(this.#rows.get(key) ?? this.#begin(key, other), other);
  }

  #rowOf(request: CountedRequest, whoIs: (token: string) => Requester): TrafficRow {
    const { peer, namespace, mount, operation } = request;
    const colon = peer.lastIndexOf(':');
    const address = colon < 0 ? peer : peer.slice(0, colon);
    const what = `${operation}\n${mount}\n${namespace}`;
    return (
      this.#rows.get(`${what}\n${address}\n${request.token}`) ??
      this.#rows.get(`${what}\n${address}\n${MANY}`) ??
      this.#rows.get(`${what}\n${MANY}\n${MANY}`) ??
      this.#begin(`${what}\n${address}\n${request.token}`, {
        who: whoIs(request.token),
        address,
        namespace,
        mount,
        operation,
      })
    );
  }

  #begin(key: string, named: Omit<TrafficRow, keyof Counts>): TrafficRow {
    if (this.#rows.size >= ROWS_MAX) this.#join();
    const row = { ...named, requests: 0, failures: 0, bytes: 0 };
    this.#rows.set(key, row);
    return row;
  }

  #join(): void {
    // From here on, their rows may be combined with others.
    this.#latest.clear();
    const byCount = [...this.#rows].sort(([, a], [, b]) => b.requests - a.requests);
    this.#rows = new Map(byCount.slice(0, ROWS_RETAINED));
    for (const [, row] of byCount.slice(ROWS_RETAINED)) {
      const address = this.#rows.size < 2 * ROWS_RETAINED ? row.address : MANY;
      const key = `${row.operation}\n${row.mount}\n${row.namespace}\n${address}\n${MANY}`;
      const crowd = this.#rows.get(key);
      if (crowd === undefined) this.#rows.set(key, { ...row, who: CROWD, address });
      else addTo(crowd, row);
    }
  }
}

function isAlike(a: CountedRequest, b: CountedRequest): boolean {
  return (
    a.operation === b.operation &&
    a.mount === b.mount &&
    a.namespace === b.namespace &&
    a.token === b.token
  );
}

export function addTo(sum: TrafficRow, row: Counts): void {
  sum.requests += row.requests;
  sum.failures += row.failures;
  sum.bytes += row.bytes;
}
