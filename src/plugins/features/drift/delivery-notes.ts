import type { Uuid } from '../../../barrier/index.ts';
import { hex, RecentCache } from '../../../lib/index.ts';
import { knownName } from '../../../vault/index.ts';
import type { DeliveredVersion, Recipient } from '../../../vault/plugin/index.ts';

/** A version that a program received, as a node reports it. */
export interface Delivery {
  /** The ids of the namespace and the mount, in hex. */
  readonly namespace: string;
  readonly mountId: string;
  /** Path of the mount at that time. */
  readonly mount: string;
  readonly path: string;
  readonly version: number;
  /** The name that the program gives itself, otherwise the owner of its token. */
  readonly consumer: string;
  readonly isNamed: boolean;
  /** The owner of the program's token. */
  readonly holder: string;
  readonly atMs: number;
}

/**
 * A use through a broker is reported as a delivery of no version to no program.
 */
export const USE = { version: 0, consumer: '' } as const;

export function isUse({ version, consumer }: Delivery): boolean {
  return version === USE.version && consumer === USE.consumer;
}

/** Maximum number of reported deliveries to remember. One that is dropped may be reported again. */
const REPORTED_MAX = 131_072;
const REPORTED_BYTES = 300;
/** Limit for unreported deliveries. Further ones are dropped, and recorded at the program's next read. */
const WAITING_MAX = 65_536;
/** How often to report that a program still reads the same version. */
const AGAIN_MS = 6 * 3_600_000;

/**
 * The deliveries of this node that the leader doesn't know yet. A read costs one lookup and no write, because only new
 * deliveries are reported, in batches.
 */
export class DeliveryNotes {
  readonly #ids = new WeakMap<Uuid, string>();
  readonly #reported = new RecentCache<string, Omit<DeliveredVersion, 'path'> & { atMs: number }>({
    sizeMax: REPORTED_MAX,
    budget: { part: 'other', entryBytes: REPORTED_BYTES },
  });
  readonly #waiting = new Map<string, Delivery>();

  note({ path, version, createdAtMs }: DeliveredVersion, recipient: Recipient): void {
    const { caller, namespace, mount, nowMs } = recipient;
    const mountId = this.#idOf(mount.uuid);
    const holder = knownName(caller);
    const { consumer = holder } = recipient;
    const key = `${mountId}${path}\n${consumer}\n${holder}`;
    const last = this.#reported.get(key);
    const isSame = last?.version === version && last.createdAtMs === createdAtMs;
    if (isSame && nowMs - last.atMs < AGAIN_MS) return;
    if (!this.#waiting.has(key) && this.#waiting.size >= WAITING_MAX) return;
    this.#reported.set(key, { version, createdAtMs, atMs: nowMs });
    this.#waiting.set(key, {
      namespace: this.#idOf(namespace.uuid),
      mountId,
      mount: mount.path,
      path,
      version,
      consumer,
      isNamed: recipient.consumer !== undefined && consumer !== USE.consumer,
      holder,
      atMs: nowMs,
    });
  }

  /** Removes and returns up to `max` waiting deliveries, the oldest first. */
  take(max: number): readonly Delivery[] {
    const taken: Delivery[] = [];
    for (const [key, delivery] of this.#waiting) {
      if (taken.length === max) break;
      taken.push(delivery);
      this.#waiting.delete(key);
    }
    return taken;
  }

  /** Puts back deliveries that could not be stored, except where a newer one waits. */
  requeue(deliveries: readonly Delivery[]): void {
    for (const delivery of deliveries) {
      const key = `${delivery.mountId}${delivery.path}\n${delivery.consumer}\n${delivery.holder}`;
      if (!this.#waiting.has(key) && this.#waiting.size < WAITING_MAX)
        this.#waiting.set(key, delivery);
    }
  }

  /** Clears what was read through the barrier, because none of it may remain when the node is sealed. */
  forget(): void {
    this.#reported.clear();
    this.#waiting.clear();
  }

  #idOf(uuid: Uuid): string {
    let id = this.#ids.get(uuid);
    if (id === undefined) {
      id = hex(uuid);
      this.#ids.set(uuid, id);
    }
    return id;
  }
}
