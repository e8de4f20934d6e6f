import {
  type Clock,
  type Random,
  StrongroomError,
  sleep,
  spreadBackoffMs,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { StaleCopy } from '../../index.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import { type Condition, GROUP, type SyncedSecret } from './synced-secret.ts';

interface StatusPorts {
  readonly api: Pick<KubernetesApi, 'request'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

const PAUSE = { minMs: 1_000, maxMs: 60_000 };
const MESSAGE_MAX = 1_024;

/** Shows in `kubectl get` whether a Secret is up to date, and if not, why. */
export class SyncStatus {
  readonly #object: SyncedSecret;
  readonly #ports: StatusPorts;
  #reported: Condition | undefined;
  #next: Condition | undefined;
  #isWriting = false;
  /** Whether the Secret has the last data that was read. */
  #isWritten = false;
  #stale: StaleCopy | undefined;

  constructor(object: SyncedSecret, ports: StatusPorts) {
    this.#object = object;
    this.#ports = ports;
    const isOfThis = object.status?.observedGeneration === object.metadata.generation;
    this.#reported = isOfThis ? object.status?.conditions?.[0] : undefined;
  }

  /** Since when the Secret may be out of date, and why. Undefined while it is ready. */
  get notReady(): Omit<StaleCopy, 'name'> | undefined {
    const last = this.#next ?? this.#reported;
    if (last?.status !== 'False') return undefined;
    const confirmedAtMs = Date.parse(last.lastTransitionTime);
    return this.#stale ?? { confirmedAtMs, reason: last.message };
  }

  well(): void {
    this.#isWritten = true;
    this.stale(this.#stale);
  }

  /** @param copy the oldest of its secrets that may be out of date, if there is one. */
  stale(copy: StaleCopy | undefined): void {
    this.#stale = copy;
    if (!this.#isWritten) return;
    if (copy === undefined)
      return this.#report('True', 'UpToDate', 'The Secret is in sync with the vault');
    // A time instead of an age, so that the status is written once for each outage.
    const message = `The Secret may be out of date since ${timeOf(copy.confirmedAtMs)}: ${copy.reason}`;
    this.#report('False', 'Stale', message.slice(0, MESSAGE_MAX));
  }

  failed(reason: 'Invalid' | 'NotLetIn' | 'NotRead' | 'NotWritten', message: string): void {
    this.#isWritten = false;
    this.#report('False', reason, message.slice(0, MESSAGE_MAX));
  }

  #report(status: Condition['status'], reason: string, message: string): void {
    const last = this.#next ?? this.#reported;
    if (last?.status === status && last.reason === reason && last.message === message) return;
    const now = timeOf(this.#ports.clock.wallMs());
    const lastTransitionTime = last?.status === status ? last.lastTransitionTime : now;
    this.#next = { type: 'Ready', status, reason, message, lastTransitionTime };
    if (!this.#isWriting) void this.#write();
  }

  async #write(): Promise<void> {
    const { api, clock, random, log, signal } = this.#ports;
    const { name, namespace, generation } = this.#object.metadata;
    this.#isWriting = true;
    for (let failures = 0; this.#next !== undefined && !signal.aborted; ) {
      const condition = this.#next;
      try {
        await api.request('Cannot write the status', {
          method: 'PATCH',
          patch: 'merge',
          path: `/apis/${GROUP}/v1/namespaces/${namespace}/syncedsecrets/${name}/status`,
          body: { status: { observedGeneration: generation, conditions: [condition] } },
          signal,
        });
        this.#reported = condition;
        if (this.#next === condition) this.#next = undefined;
      } catch (error) {
        if (signal.aborted) break;
        if (!(error instanceof StrongroomError)) throw error;
        log.warn({ name, error: error.message }, 'Cannot write the status');
        await sleep(clock, spreadBackoffMs(PAUSE, ++failures, random), signal);
      }
    }
    this.#isWriting = false;
  }
}

function timeOf(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/\.\d+Z$/, 'Z');
}
