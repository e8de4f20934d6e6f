import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import { TemplateError } from '../../../formats/go-template/index.ts';
import {
  type Clock,
  hasCode,
  type Payload,
  type Random,
  StrongroomError,
  sleep,
  spreadBackoffMs,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  BARE_LINE_BREAK,
  oldestCopy,
  Rendering,
  type SharedReads,
  STALE_CHECK_MS,
  type StaleCopy,
  type StaleMonitor,
} from '../../index.ts';
import type { AccountSessions, UsedSession } from '../accounts/account-sessions.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import type { KubernetesObject } from '../api/kubernetes-object.ts';
import { type SecretData, secretData } from './secret-data.ts';
import { SyncStatus } from './sync-status.ts';
import { GROUP, type ReadSpec, readSpec, type SyncedSecret } from './synced-secret.ts';
import type { Workloads } from './workloads.ts';

export interface ClusterSecret extends KubernetesObject {
  readonly data?: SecretData;
  readonly type?: string;
}

export interface SyncPorts {
  readonly api: Pick<KubernetesApi, 'request'>;
  readonly vault: VaultHttpOptions;
  readonly sessions: AccountSessions;
  readonly workloads: Workloads;
  /** The current state of a Secret that this controller manages. */
  readonly targetAt: (namespace: string, name: string) => ClusterSecret | undefined;
  readonly stale: StaleMonitor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** This label marks the Secrets of the controller. It watches no others. */
export const OURS = { 'app.kubernetes.io/managed-by': 'strongroom' } as const;
/** Annotation whose text changes with the data. */
const CHANGE = `${GROUP}/change`;
const PAUSE = { minMs: 1_000, maxMs: 300_000 };

/** Keeps one Secret in sync with the vault, with the rights of a service account in its namespace. */
export class SecretSync {
  readonly #object: SyncedSecret;
  readonly #ports: SyncPorts;
  readonly #end = new AbortController();
  readonly #status: SyncStatus;
  readonly #used: UsedSession | undefined;
  readonly #rendering: Rendering | undefined;
  readonly #read: ReadSpec | undefined;
  #data: SecretData | undefined;
  #isApplying = false;
  #isDirty = false;

  constructor(object: SyncedSecret, ports: SyncPorts) {
    this.#object = object;
    this.#ports = ports;
    this.#status = new SyncStatus(object, { ...ports, signal: this.#end.signal });
    ports.stale.add(() => this.#staleCopies(), this.#end.signal);
    try {
      this.#read = readSpec(object);
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      this.#status.failed('Invalid', error.message);
      return;
    }
    const { role, authMount, serviceAccountName, vaultNamespace } = this.#read.spec;
    this.#used = ports.sessions.use({
      connection: { ...ports.vault, namespace: vaultNamespace, consumer: this.#consumer },
      authMount,
      role,
      namespace: this.#namespace,
      serviceAccount: serviceAccountName,
    });
    const reads = this.#used.session.reads(this.#end.signal);
    void this.#reportStaleness(reads);
    const rendering = this.#follow(this.#read, reads);
    this.#rendering = rendering;
    this.#used.session.onceReady(
      {
        ready: () => rendering.start(),
        failed: ({ message }) => this.#status.failed('NotLetIn', message),
      },
      this.#end.signal,
    );
  }

  get target(): string {
    return `${this.#namespace}/${this.#name}`;
  }

  /** Whether an updated object still has the same spec. */
  isFor({ metadata: { uid, generation } }: SyncedSecret): boolean {
    const { metadata } = this.#object;
    return metadata.uid === uid && metadata.generation === generation;
  }

  /** Called after somebody has changed or removed the Secret. */
  check(): void {
    void this.#apply();
  }

  close(): void {
    this.#end.abort();
    this.#rendering?.close();
    this.#used?.[Symbol.dispose]();
  }

  get #namespace(): string {
    return this.#object.metadata.namespace ?? 'default';
  }

  get #name(): string {
    return this.#read?.spec.target.name ?? this.#object.metadata.name;
  }

  /** The name under which the vault shows this Secret when people look up who has which version. */
  get #consumer(): string {
    return `${this.#namespace}/${this.#object.metadata.name}`.slice(0, 128);
  }

  async #reportStaleness(reads: SharedReads): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      this.#status.stale(oldestCopy(reads.staleCopies()));
      await sleep(this.#ports.clock, STALE_CHECK_MS, signal);
    }
  }

  /** Pods keep using a Secret that is not ready, whatever the reason is. */
  #staleCopies(): readonly StaleCopy[] {
    const { notReady } = this.#status;
    const exists = this.#ports.targetAt(this.#namespace, this.#name) !== undefined;
    return exists && notReady !== undefined ? [{ ...notReady, name: this.target }] : [];
  }

  #follow(read: ReadSpec, reads: SharedReads): Rendering {
    const { clock, random, log } = this.#ports;
    const name = this.target;
    return new Rendering({
      name,
      template: {
        render(known) {
          const found = rendered(() => secretData(read, known));
          if ('missing' in found) return found;
          for (const key of found.broken) log.warn({ secret: name, key }, BARE_LINE_BREAK);
          return { bytes: Buffer.from(JSON.stringify(found.data)), used: found.used, files: [] };
        },
      },
      reads,
      wait: { minMs: 0, maxMs: 0 },
      clock,
      random,
      log,
      failed: (why) => this.#status.failed('NotRead', why),
      take: async ({ bytes }) => {
        this.#data = JSON.parse(bytes.toString('utf8')) as SecretData;
        void this.#apply();
      },
    });
  }

  /** Retries until the Secret is written. Changes in the meantime are written afterwards. */
  async #apply(): Promise<void> {
    this.#isDirty = true;
    if (this.#isApplying) return;
    this.#isApplying = true;
    const { clock, random } = this.#ports;
    const { signal } = this.#end;
    let failures = 0;
    while (this.#isDirty && !signal.aborted) {
      this.#isDirty = false;
      try {
        await this.#write();
        failures = 0;
      } catch (error) {
        if (signal.aborted) break;
        if (!(error instanceof StrongroomError)) throw error;
        this.#status.failed('NotWritten', error.message);
        this.#isDirty = true;
        await sleep(clock, spreadBackoffMs(PAUSE, ++failures, random), signal);
      }
    }
    this.#isApplying = false;
  }

  async #write(): Promise<void> {
    const data = this.#data;
    const read = this.#read;
    if (data === undefined || read === undefined) return;
    const before = this.#ports.targetAt(this.#namespace, this.#name) ?? (await this.#found());
    const { type } = read.spec.target;
    if (before?.type !== undefined && before.type !== type) throw ofOtherType(before.type, type);
    const isSame = before !== undefined && isEqual(before.data, data);
    const previous = before?.metadata.annotations?.[CHANGE] ?? '';
    // Programs that start with a new Secret need no restart.
    const change =
      isSame || before === undefined
        ? previous
        : new Date(this.#ports.clock.wallMs()).toISOString();
    if (!isSame) await this.#put(data, type, change);
    if (change !== '')
      for (const workload of read.spec.restart)
        this.#ports.workloads.restart(this.#namespace, workload, this.#name, change);
    this.#status.well();
  }

  /**
   * @throws StrongroomError if there is a Secret that the controller does not manage, because it must not be replaced.
   */
  async #found(): Promise<ClusterSecret | undefined> {
    const path = `/api/v1/namespaces/${this.#namespace}/secrets/${this.#name}`;
    const { signal } = this.#end;
    try {
      const found = (await this.#ports.api.request('Cannot look up the Secret', {
        method: 'GET',
        path,
        signal,
      })) as unknown as ClusterSecret;
      const label = 'app.kubernetes.io/managed-by';
      // The Secret has just been written, and the watch has not reported it yet.
      if (found.metadata.labels?.[label] === OURS[label]) return found;
    } catch (error) {
      if (hasCode(error, 'kubeapi.refused') && error.details['status'] === 404) return undefined;
      throw error;
    }
    throw new StrongroomError(
      'kubeapi.refused',
      `The Secret "${this.#name}" already exists, and was created by somebody else: remove it, or set another name in spec.target.name`,
    );
  }

  async #put(data: SecretData, type: string, change: string): Promise<void> {
    const { name, uid } = this.#object.metadata;
    const body: Payload = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: {
        name: this.#name,
        namespace: this.#namespace,
        labels: OURS,
        annotations: { [CHANGE]: change },
        // Kubernetes deletes the Secret together with its SyncedSecret.
        ownerReferences: [
          { apiVersion: `${GROUP}/v1`, kind: 'SyncedSecret', name, uid, controller: true },
        ],
      },
      type,
      data,
    };
    const request = {
      method: 'PATCH',
      path: `/api/v1/namespaces/${this.#namespace}/secrets/${this.#name}`,
      signal: this.#end.signal,
    } as const;
    const made = (await this.#ports.api.request('Cannot write the Secret', {
      ...request,
      patch: 'apply',
      query: { fieldManager: 'strongroom', force: 'true' },
      body,
    })) as unknown as ClusterSecret;
    // Applying our keys does not remove keys that others have added, so these are removed separately.
    const others = Object.keys(made.data ?? {}).filter((key) => data[key] === undefined);
    if (others.length > 0)
      await this.#ports.api.request('Cannot clear the Secret', {
        ...request,
        patch: 'merge',
        body: { data: Object.fromEntries(others.map((key) => [key, null])) },
      });
    this.#ports.log.info({ secret: this.target }, 'Wrote the Secret');
  }
}

function ofOtherType(is: string, wanted: string): StrongroomError {
  return new StrongroomError(
    'kubeapi.refused',
    `The Secret has the type "${is}", which Kubernetes never changes: remove it, and it is created again as "${wanted}"`,
  );
}

/** Reports errors in a template to its author. */
function rendered<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    throw new StrongroomError('request.invalid', `spec.data: ${error.message}`);
  }
}

function isEqual(a: SecretData = {}, b: SecretData): boolean {
  const names = Object.keys(b);
  return names.length === Object.keys(a).length && names.every((name) => a[name] === b[name]);
}
