import { isInMount, kindOfKey } from '../../../barrier/index.ts';
import type { Cancellation, Clock, Payload } from '../../../lib/index.ts';
import {
  type Delivering,
  SYSTEM_MOUNT,
  systemKind,
  type VaultBackend,
} from '../../../vault/index.ts';
import type {
  AnsweredRequest,
  DeliveredVersion,
  DeliveryListener,
  Recipient,
} from '../../../vault/plugin/index.ts';
import { type StorageAccess, storageOf, TransactionRunner } from '../../../vault/storage/index.ts';
import type { DueNamespaces } from '../indexing/due-namespaces.ts';
import type { DueJob } from '../indexing/due-records.ts';
import { type Delivery, DeliveryNotes, USE } from './delivery-notes.ts';
import { laggingIn } from './lagging.ts';
import {
  byEngine,
  bySecret,
  DELIVERIES,
  forgetUnmounted,
  SECRETS_AT_ONCE,
  storeDeliveries,
} from './stored-deliveries.ts';

/** A program begins to lag only when a secret, a mount or a delivery changes. */
export const lagJob: DueJob = {
  name: 'lag',
  dependsOn: (key) =>
    !isInMount(key, SYSTEM_MOUNT) ||
    kindOfKey(key) === DELIVERIES ||
    kindOfKey(key) === systemKind.mount,
};

/** The number of programs with an outdated secret, for alerts. */
export interface Lag {
  readonly consumers: number;
  /** Age of the oldest change that one of them hasn't received; 0: none lags. */
  readonly oldestMs: number;
}

/** Tracks which program received which version. Each node notes its own deliveries, and the leader stores them. */
export class Deliveries implements DeliveryListener {
  readonly delivering: readonly Delivering[];
  readonly #notes = new DeliveryNotes();
  readonly #byEngine: ReadonlyMap<string, Delivering>;
  readonly #byOperation: ReadonlyMap<string, Delivering>;
  readonly #storage: StorageAccess;
  readonly #runner: TransactionRunner;
  readonly #clock: Clock;

  constructor(
    delivering: readonly Delivering[],
    backend: Pick<VaultBackend, 'store' | 'barrier' | 'commit'>,
    clock: Clock,
  ) {
    this.delivering = delivering;
    this.#byEngine = byEngine(delivering);
    this.#byOperation = new Map(delivering.map((engine) => [engine.operation, engine]));
    // Each delivery is stored once, so its names must not displace those that requests use.
    this.#storage = storageOf(backend).aside();
    this.#runner = new TransactionRunner(this.#storage, (tx, signal) => backend.commit(tx, signal));
    this.#clock = clock;
  }

  answered(answered: AnsweredRequest, response: Payload): void {
    // Most operations don't deliver a versioned secret.
    const engine = this.#byOperation.get(answered.operation.name);
    const { request, caller, mount, namespace, nowMs } = answered;
    if (engine === undefined || caller === undefined || mount === undefined) return;
    // A wrapped response is opened by someone else.
    if (request.wrapMs !== undefined) return;
    const delivered = engine.delivered(answered.payload, response);
    if (delivered === undefined) return;
    const { consumer } = request;
    this.#notes.note(delivered, { caller, consumer, namespace, mount, nowMs });
  }

  passedOn(delivered: DeliveredVersion, recipient: Recipient): void {
    this.#notes.note(delivered, recipient);
  }

  used(path: string, user: Omit<Recipient, 'consumer'>): void {
    if (this.#byEngine.has(user.mount.type))
      this.#notes.note({ path, version: USE.version }, { ...user, consumer: USE.consumer });
  }

  /** Removes and returns up to `max` deliveries that this node has noted. */
  take(max: number): readonly Delivery[] {
    return this.#notes.take(max);
  }

  /** Puts back deliveries that could not be stored, so they are reported again. */
  requeue(deliveries: readonly Delivery[]): void {
    this.#notes.requeue(deliveries);
  }

  /** Stores the deliveries of a node, on the leader. @throws StrongroomError */
  async store(deliveries: readonly Delivery[], signal: Cancellation): Promise<void> {
    const secrets = bySecret(deliveries);
    for (let at = 0; at < secrets.length; at += SECRETS_AT_ONCE) {
      const some = secrets.slice(at, at + SECRETS_AT_ONCE);
      const nowMs = this.#clock.wallMs();
      await this.#runner.run((tx) => storeDeliveries(tx, this.#byEngine, some, nowMs), { signal });
    }
  }

  /**
   * Counts the programs that lag behind, on the leader. Only programs with a name of their own count, because people
   * who have read a secret once don't lag. This also deletes the deliveries of removed mounts.
   * @param pause called between two secrets.
   */
  async lag(
    due: DueNamespaces,
    signal: Cancellation,
    pause?: () => Promise<void> | undefined,
  ): Promise<Lag> {
    const nowMs = this.#clock.wallMs();
    let [consumers, oldestMs] = [0, 0];
    await due.visit(lagJob, signal, async (view, namespace) => {
      if (!(await forgetUnmounted(view, this.#runner, namespace.uuid, signal))) return {};
      const before = consumers;
      const search = { onlyNamed: true, pause };
      for await (const drift of laggingIn(view, this.#byEngine, namespace, nowMs, search)) {
        signal.throwIfAborted();
        consumers += drift.holdings.length;
        oldestMs = Math.max(oldestMs, nowMs - drift.changedAtMs);
      }
      return { isDue: consumers > before };
    });
    return { consumers, oldestMs };
  }

  /** Clears what was read through the barrier, because none of it may remain when the node is sealed. */
  forget(): void {
    this.#notes.forget();
  }
}
