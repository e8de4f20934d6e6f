import {
  type Clock,
  hasCode,
  type Payload,
  type Random,
  rethrowUnless,
  sleep,
} from '../../../lib/index.ts';
import type { KubernetesApi } from './kubernetes-api.ts';

export interface LeaseName {
  readonly namespace: string;
  readonly name: string;
  /** Name of the candidate, such as that of its pod. */
  readonly holder: string;
}

interface LockDeps {
  readonly api: Pick<KubernetesApi, 'request'>;
  readonly clock: Clock;
  readonly random: Random;
}

interface Lease {
  readonly metadata: { readonly resourceVersion?: string };
  readonly spec?: {
    readonly holderIdentity?: string | null;
    readonly renewTime?: string | null;
    readonly leaseTransitions?: number | null;
  };
}

const LEASE_SECONDS = 15;
const RENEW_MS = 3_000;
const API_FAILURES = ['kubeapi.conflict', 'kubeapi.refused', 'kubeapi.unreachable'] as const;
/** A holder that can't renew the lease stops after this time, before another candidate may take over. */
const GIVE_UP_MS = 10_000;

/**
 * Elects one of several candidates with a Lease of the cluster. The holder works, and the others wait. Clocks are not
 * compared, because a candidate only takes over after it has seen the lease unchanged for its whole duration.
 */
export class LeaseLock {
  readonly #lease: LeaseName;
  readonly #deps: LockDeps;
  #seen = { renewTime: '', atMs: 0 };

  constructor(lease: LeaseName, deps: LockDeps) {
    this.#lease = lease;
    this.#deps = deps;
  }

  /** Runs `work` whenever it holds the lease. The signal of `work` fires when the lease is lost. */
  async run(signal: AbortSignal, work: (held: AbortSignal) => Promise<void>): Promise<void> {
    const { clock, random } = this.#deps;
    while (!signal.aborted) {
      if (await this.#take(signal)) await this.#hold(signal, work);
      else await sleep(clock, RENEW_MS - random.below(RENEW_MS / 2), signal);
    }
  }

  async #hold(signal: AbortSignal, work: (held: AbortSignal) => Promise<void>): Promise<void> {
    const { clock } = this.#deps;
    const lost = new AbortController();
    const held = AbortSignal.any([signal, lost.signal]);
    const done = work(held).finally(() => lost.abort());
    let renewedAtMs = clock.monotonicMs();
    while (!held.aborted) {
      await sleep(clock, RENEW_MS, held);
      if (held.aborted) break;
      if (await this.#take(held)) renewedAtMs = clock.monotonicMs();
      else if (clock.monotonicMs() - renewedAtMs > GIVE_UP_MS) lost.abort();
    }
    await done;
    if (signal.aborted) await this.#release();
  }

  /** @returns whether it holds the lease now. */
  async #take(signal: AbortSignal): Promise<boolean> {
    try {
      const found = await this.#read(signal);
      if (found !== undefined && !this.#isFree(found)) return false;
      await this.#write(found, this.#lease.holder, signal);
      return true;
    } catch (error) {
      // Another candidate was faster, or the server did not answer. The next attempt will show.
      rethrowUnless(error, API_FAILURES);
      return false;
    }
  }

  #isFree({ spec = {} }: Lease): boolean {
    const { holderIdentity, renewTime } = spec;
    if (!holderIdentity || holderIdentity === this.#lease.holder) return true;
    const nowMs = this.#deps.clock.monotonicMs();
    if (renewTime !== this.#seen.renewTime)
      this.#seen = { renewTime: renewTime ?? '', atMs: nowMs };
    return nowMs - this.#seen.atMs > LEASE_SECONDS * 1_000;
  }

  async #read(signal: AbortSignal): Promise<Lease | undefined> {
    try {
      const path = this.#path(true);
      const found = await this.#deps.api.request('Cannot read the lease', {
        method: 'GET',
        path,
        signal,
      });
      return found as unknown as Lease;
    } catch (error) {
      if (hasCode(error, 'kubeapi.refused') && error.details['status'] === 404) return undefined;
      throw error;
    }
  }

  async #write(found: Lease | undefined, holder: string, signal?: AbortSignal): Promise<void> {
    const { namespace, name } = this.#lease;
    const now = `${new Date(this.#deps.clock.wallMs()).toISOString().slice(0, -1)}000Z`;
    const isTaken = found?.spec?.holderIdentity !== holder;
    const body: Payload = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      // Includes the version that was read, so that only one of two simultaneous writes succeeds.
      metadata: { namespace, name, ...versionOf(found) },
      spec: {
        ...found?.spec,
        holderIdentity: holder,
        leaseDurationSeconds: LEASE_SECONDS,
        renewTime: now,
        ...(isTaken
          ? { acquireTime: now, leaseTransitions: (found?.spec?.leaseTransitions ?? -1) + 1 }
          : {}),
      },
    };
    const method = found === undefined ? 'POST' : 'PUT';
    const path = this.#path(found !== undefined);
    await this.#deps.api.request('Cannot acquire the lease', { method, path, body, signal });
  }

  /** Releases the lease, so that the next candidate need not wait. */
  async #release(): Promise<void> {
    try {
      const found = await this.#read(AbortSignal.timeout(RENEW_MS));
      if (found?.spec?.holderIdentity === this.#lease.holder) await this.#write(found, '');
    } catch (error) {
      rethrowUnless(error, API_FAILURES);
    }
  }

  #path(isNamed: boolean): string {
    const { namespace, name } = this.#lease;
    const list = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;
    return isNamed ? `${list}/${name}` : list;
  }
}

function versionOf(found: Lease | undefined): Payload {
  const resourceVersion = found?.metadata.resourceVersion;
  return resourceVersion === undefined ? {} : { resourceVersion };
}
