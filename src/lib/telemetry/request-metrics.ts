import { StrongroomError } from '../index.ts';
import type { Metrics } from './metrics.ts';

const SECONDS = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.2, 0.25, 0.5, 1, 2.5, 5, 10, 30,
];

/** The operations with which programs read secrets and passwords, which the service level objectives cover. */
const FETCHES: ReadonlySet<string> = new Set([
  'kv.get',
  'kv1.get',
  'database.staticLogin',
  'directory.staticLogin',
]);

/** Errors of callers who lack permission. */
const REFUSALS: ReadonlySet<string> = new Set([
  'auth.permission-denied',
  'auth.bad-token',
  'auth.wrong-credentials',
]);

type FetchOutcome = 'ok' | 'refused' | 'failed';
const OUTCOMES: readonly FetchOutcome[] = ['ok', 'refused', 'failed'];
const FETCHED = { outcome: 'ok' } as const;

export interface OperationMetrics {
  /** Counts a request that has ended. @param error undefined if it has succeeded. */
  finished(seconds: number, error: unknown): void;
}

/** The number, outcomes and duration of all requests on a node, by operation and whatever their protocol. */
export class RequestMetrics {
  readonly #requests;
  readonly #seconds;
  readonly #inFlight;
  readonly #fetches;
  readonly #fetchSeconds;
  readonly #unauthorised;

  constructor(metrics: Metrics) {
    this.#requests = metrics.counter({
      name: 'strongroom_vault_requests_total',
      help: 'Requests served on this node, by operation and outcome',
      labels: ['operation', 'outcome'],
    });
    this.#seconds = metrics.histogram({
      name: 'strongroom_vault_request_seconds',
      help: 'Time from the decoded request to the response, by operation',
      labels: ['operation'],
      buckets: SECONDS,
    });
    const help =
      'Requests in progress on this node, including those that other nodes have forwarded';
    // The dashboards use the first name, and the manual's page on limits the second.
    this.#inFlight = [
      metrics.gauge({ name: 'strongroom_vault_requests_in_flight', help }),
      metrics.gauge({ name: 'strongroom_api_in_flight_calls', help }),
    ];
    this.#fetches = metrics.counter({
      name: 'strongroom_fetches_total',
      help: 'Reads of stored secrets and passwords: "ok", "refused" because of the client, or "failed"',
      labels: ['outcome'],
    });
    // The series are created at the start, so that the first failure after a restart is an increase.
    for (const outcome of OUTCOMES) this.#fetches.add(0, { outcome });
    this.#fetchSeconds = metrics.histogram({
      name: 'strongroom_fetch_seconds',
      help: 'Duration of successful reads of stored secrets and passwords',
      buckets: SECONDS,
    });
    this.#unauthorised = metrics.counter({
      name: 'strongroom_unauthorised_total',
      help: 'Requests and logins that were denied for lack of permissions, by error code',
      labels: ['code'],
    });
    for (const code of REFUSALS) this.#unauthorised.add(0, { code });
  }

  /** The metrics of one operation. Their labels are created once, so that a request finds its series quickly. */
  of(operation: string): OperationMetrics {
    const [named, succeeded] = [{ operation }, { operation, outcome: 'ok' }];
    const isFetch = FETCHES.has(operation);
    return {
      finished: (seconds, error) => {
        this.#seconds.observe(seconds, named);
        if (error !== undefined) {
          this.refused(operation, error);
          const code = outcomeOf(error);
          if (REFUSALS.has(code)) this.#unauthorised.add(1, { code });
          return;
        }
        this.#requests.add(1, succeeded);
        if (!isFetch) return;
        this.#fetches.add(1, FETCHED);
        this.#fetchSeconds.observe(seconds);
      },
    };
  }

  /** Counts a request that failed, or was rejected before it was processed. */
  refused(operation: string, error: unknown): void {
    this.#requests.add(1, { operation, outcome: outcomeOf(error) });
    if (FETCHES.has(operation)) this.#fetches.add(1, { outcome: fetchOutcomeOf(error) });
  }

  inFlight(count: number): void {
    for (const gauge of this.#inFlight) gauge.set(count);
  }
}

/** Errors with an HTTP status of 500 or more are the vault's fault. */
function fetchOutcomeOf(error: unknown): FetchOutcome {
  return error instanceof StrongroomError && error.traits.http < 500 ? 'refused' : 'failed';
}

function outcomeOf(error: unknown): string {
  return error instanceof StrongroomError ? error.code : 'node.internal';
}
