import { type Clock, NumberMap, type Payload } from '../../../lib/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import type { Authenticator } from '../../tokens/authenticator.ts';
import { ownName } from '../../tokens/known-name.ts';
import { addTo, type Requester, type TrafficRow, TrafficWindow } from './traffic-window.ts';

/** The statistics cover the last one or two windows of this length. */
const WINDOW_MS = 5_000;
const NOBODY: Requester = { entityId: '', accessor: '', name: '' };

/** A window without requests, so that a single request after a pause doesn't show a high rate. */
const quiet = () => ({ window: new TrafficWindow(), ms: WINDOW_MS });

/** A request in progress on this node. */
export interface Visit {
  readonly id: number;
  readonly request: VaultRequest;
  readonly sinceMs: number;
}

/** The requests to this node: those in progress, and statistics about the latest ones. */
export class Traffic {
  readonly #clock: Clock;
  readonly #authenticator: Pick<Authenticator, 'find'>;
  #previous = quiet();
  #present = new TrafficWindow();
  #sinceMs: number;
  /** The requests in progress by number, and so in the order of arrival. A node limits how many it accepts at once. */
  readonly #inFlight = new NumberMap<Visit>();
  #latestId = 0;

  constructor(clock: Clock, authenticator: Pick<Authenticator, 'find'>) {
    this.#clock = clock;
    this.#authenticator = authenticator;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Registers a request that has arrived. */
  begin(request: VaultRequest): Visit {
    const visit = { id: ++this.#latestId, request, sinceMs: this.#clock.monotonicMs() };
    this.#inFlight.set(visit.id, visit);
    return visit;
  }

  /** The number of requests that have arrived so far. */
  get total(): number {
    return this.#latestId;
  }

  get count(): number {
    return this.#inFlight.size;
  }

  inFlight(nowMs: number, limit: number) {
    const monotonicMs = this.#clock.monotonicMs();
    return this.#inFlight
      .values()
      .slice(0, limit)
      .map(({ request, sinceMs }) => {
        const ageMs = Math.round(monotonicMs - sinceMs);
        return {
          correlationId: request.correlationId,
          operation: request.operation,
          accessor: this.#whoIs(request.token ?? '').accessor,
          address: request.remoteAddress,
          startedAtMs: nowMs - ageMs,
          ageMs,
        };
      });
  }

  /** Counts a request that has ended. @param response undefined if the request failed. @returns how long it took. */
  end({ id, request, sinceMs }: Visit, response: Payload | undefined): number {
    const nowMs = this.#clock.monotonicMs();
    this.#inFlight.delete(id);
    this.#advanceWindow(nowMs);
    const { payload } = request;
    const { mount } = payload;
    this.#present.add(
      {
        token: request.token ?? '',
        peer: request.remoteAddress,
        namespace: request.namespace,
        mount: typeof mount === 'string' ? mount : '',
        operation: request.operation,
        isFailure: response === undefined,
        bytes: bytesOf(payload) + (response === undefined ? 0 : bytesOf(response)),
      },
      this.#whoIs,
    );
    return nowMs - sinceMs;
  }

  /** Forgets a request that another process answers and counts. */
  passOn({ id }: Visit): void {
    this.#inFlight.delete(id);
  }

  /** Returns the rows by identity, so that several tokens of one client are combined, and the time that they cover. */
  now(): { readonly rows: readonly TrafficRow[]; readonly ms: number } {
    const nowMs = this.#clock.monotonicMs();
    this.#advanceWindow(nowMs);
    const ms = this.#previous.ms + nowMs - this.#sinceMs;
    const sums = new Map<string, TrafficRow>();
    for (const window of [this.#previous.window, this.#present]) {
      for (const row of window.rows) {
        const { who, address, namespace, mount, operation } = row;
        const key = [who.entityId || who.accessor, address, namespace, mount, operation].join('\n');
        const sum = sums.get(key);
        if (sum === undefined) sums.set(key, { ...row });
        else addTo(sum, row);
      }
    }
    return { rows: [...sums.values()], ms };
  }

  /** Removes and returns what was counted since the last call, for the process that reports for the whole node. */
  take(): readonly TrafficRow[] {
    const rows = [...this.#present.rows];
    this.#present = new TrafficWindow();
    return rows;
  }

  /** Adds what `take` returned in another process of this node. */
  join(rows: readonly TrafficRow[]): void {
    this.#advanceWindow(this.#clock.monotonicMs());
    for (const row of rows) this.#present.join(row);
  }

  #advanceWindow(nowMs: number): void {
    const ms = nowMs - this.#sinceMs;
    if (ms < WINDOW_MS) return;
    // If no request has ended the window in time, its contents are too old.
    this.#previous = ms < 2 * WINDOW_MS ? { window: this.#present, ms } : quiet();
    this.#present = new TrafficWindow();
    this.#sinceMs = nowMs;
  }

  readonly #whoIs = (token: string): Requester => {
    if (token === '') return NOBODY;
    try {
      const caller = this.#authenticator.find(token, this.#clock.wallMs());
      if (caller === undefined) return NOBODY;
      const { entityId = '', accessor } = caller.record;
      return { entityId, accessor, name: ownName(caller) };
    } catch {
      // A sealed node can't look up tokens.
      return NOBODY;
    }
  };
}

/** The context of the traffic operations, which the request pipeline provides. */
export interface TrafficContext extends CallContext {
  readonly traffic: Traffic;
}

/** Estimates the size of a message from its texts and bytes, because the rest is small. */
function bytesOf(message: Payload): number {
  let bytes = 0;
  for (const name in message) {
    const value = message[name];
    if (typeof value === 'string' || value instanceof Uint8Array) bytes += value.length;
  }
  return bytes;
}
