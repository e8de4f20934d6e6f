import { DAY_MS } from '../../../lib/index.ts';
import type { RecordKind } from '../../plugin/plugin.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { ApprovableRequest } from './approvable-request.ts';

/** Events in the life of a request that needs approval. `to-review` repeats each day until someone has reviewed it. */
export type Step = (typeof allSteps)[number];
export const allSteps = [
  'requested',
  'approved',
  'refused',
  'expired',
  'used',
  'ended',
  'to-review',
  'reviewed',
] as const;

/** A notification about a step. It contains names and the reason, but no credentials. */
export interface StepEvent {
  readonly event: Step;
  readonly id: string;
  readonly reason: string;
  readonly askedBy: string;
  readonly approvedBy: readonly string[];
  readonly atMs: number;
}

/** The receivers of notifications in this node's configuration. */
export interface StepListener {
  readonly count: (event: Step) => void;
  /** Names of the receivers. */
  readonly receivers: readonly string[];
  /** Delivers a notification. If it rejects, the notification is sent again. */
  readonly send: (receiver: string, events: StepEvent) => Promise<void>;
}

export const nobodyListens: StepListener = {
  count() {},
  receivers: [],
  send: () => Promise.resolve(),
};

type RecordsOwner = Pick<MountRef, 'area'>;
type Duty = Parameters<NonNullable<RecordKind['ended']>>[0];

/** How long a notification is retried. A receiver that is down for longer misses it. */
const RETENTION_MS = 7 * DAY_MS;

/** Sends notifications about the steps of one kind of request. */
export class StepNotifier<Event extends StepEvent> {
  readonly #kinds: { readonly step: number; readonly notice: number };
  readonly #isToReview: (storage: StorageView, mount: RecordsOwner, id: string) => boolean;

  /** @param kinds the numbers of the record kinds in which it stores steps and notifications. */
  constructor(
    kinds: { readonly step: number; readonly notice: number },
    isToReview: (storage: StorageView, mount: RecordsOwner, id: string) => boolean,
  ) {
    this.#kinds = kinds;
    this.#isToReview = isToReview;
  }

  /**
   * Records a step in the transaction that makes it, so the notification is sent even if this node fails. Requests
   * don't wait for receivers, so they also work while a receiver is down.
   */
  note(
    { storage, mount }: { readonly storage: StorageTransaction; readonly mount: RecordsOwner },
    event: Step,
    { reason, asked, approved }: ApprovableRequest,
    details: Omit<Event, Exclude<keyof StepEvent, 'id' | 'atMs'>>,
  ): void {
    const approvedBy = approved.map(({ name }) => name);
    const events = { event, reason, askedBy: asked.name, approvedBy, ...details };
    const path = [`${details.id}-${event}-${approvedBy.length}`];
    storage.put(mount.area(this.#kinds.step), path, encodeRecord(events), {
      expiresAtMs: details.atMs,
    });
  }

  records(outlet: StepListener): { readonly step: RecordKind; readonly notice: RecordKind } {
    return { step: this.#steps(outlet), notice: this.#notices(outlet) };
  }

  /** Counts each step and creates a notification for each receiver. */
  #steps({ count, receivers }: StepListener): RecordKind {
    return {
      number: this.#kinds.step,
      inRestore: 'data',
      inMerge: 'never',
      ended: async (c, path, value) => {
        const events = decodeRecord<StepEvent>(value);
        // Only the node that commits this counts the step. A node that loses its leadership meanwhile doesn't.
        const isNotified = await c.settle((storage) => {
          const area = c.mount.area(this.#kinds.step);
          if (events.event === 'to-review') {
            if (!this.#isToReview(storage, c.mount, events.id)) {
              storage.delete(area, path);
              return false;
            }
            const expiresAtMs = c.nowMs + DAY_MS;
            storage.put(area, path, encodeRecord({ ...events, atMs: expiresAtMs }), {
              expiresAtMs,
            });
          } else storage.delete(area, path);
          const record = encodeRecord({ ...events, atMs: c.nowMs });
          const notices = c.mount.area(this.#kinds.notice);
          for (const receiver of receivers)
            storage.put(notices, [receiver, ...path], record, { expiresAtMs: c.nowMs });
          return true;
        });
        if (isNotified === true) count(events.event);
      },
    };
  }

  /** The record kind of pending notifications. Failed ones are retried with backoff, also by the next leader. */
  #notices({ receivers, send }: StepListener): RecordKind {
    return {
      number: this.#kinds.notice,
      inRestore: 'data',
      inMerge: 'never',
      ended: async (c, path, value) => {
        const [receiver = ''] = path;
        const events = decodeRecord<StepEvent>(value);
        if (c.nowMs < events.atMs + RETENTION_MS) {
          if (!receivers.includes(receiver))
            throw new Error(`This node has no receiver "${receiver}" for emergencies`);
          await send(receiver, events);
        }
        await this.#forget(c, path);
      },
    };
  }

  async #forget(c: Duty, path: readonly string[]): Promise<void> {
    await c.transact((storage) => storage.delete(c.mount.area(this.#kinds.notice), path));
  }
}
