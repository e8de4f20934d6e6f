import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { Barrier } from '../../barrier/index.ts';
import { writeAtomically } from '../../lib/index.ts';
import type { LogIndex } from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import { type ClusterClock, skippedBy } from '../cluster/clock/cluster-clock.ts';
import { type Boot, readBoot } from '../cluster/clock/read-boot.ts';
import type { Participation } from '../cluster/consensus/participation.ts';

interface RecordingNode {
  readonly config: { readonly dataDir: string };
  readonly identity: { readonly clusterId: string; readonly node: number };
  readonly store: Pick<Store, 'revision' | 'persist'>;
  readonly clock: Pick<
    ClusterClock,
    'machineMs' | 'monotonicMs' | 'wallMs' | 'unjudgedMs' | 'resume'
  >;
  readonly participation: Pick<Participation, 'stateAge' | 'age'>;
}

type Keys = Pick<Barrier, 'deriveSecret'>;

const WRITE_MS = 5_000;
/** Smaller differences between clocks are no step. */
const STEP_MS_MIN = 1_000;

const schema = z.object({
  revision: z.number(),
  atMs: z.number(),
  ageMs: z.number(),
  mac: z.string(),
  /** The node's time and the machine's uptime at `atMs`. Earlier releases lack them, so they have their own MAC. */
  clocks: z
    .object({
      wallMs: z.number(),
      unjudgedMs: z.number(),
      bootId: z.string(),
      uptimeMs: z.number(),
      mac: z.string(),
    })
    .optional(),
});

type StoredAge = z.infer<typeof schema>;

interface Downtime {
  readonly certainMs: number;
  /** How much more may have passed, according to the machine's clock. */
  readonly skippedMs: number;
}

/**
 * Stores the age of the state of a node without a vote, so that a restart neither resets nor loses it. The record says
 * that the state at `revision` was `ageMs` old at the machine's time `atMs`. That stays true on a copied disk and for
 * every later state. Without a valid record the age is unknown, and nothing is served in an outage.
 */
export class AgeRecord {
  readonly #node: RecordingNode;
  readonly #boot: () => Boot;
  readonly #file: string;
  readonly #startedAtMs: number;
  /** The record of an earlier process, until it is used or replaced. */
  #previous: StoredAge | undefined;
  #written:
    | { readonly atMs: number; readonly leadMs: number; readonly outageMs: number }
    | undefined;

  constructor(node: RecordingNode, boot = readBoot) {
    this.#node = node;
    this.#boot = boot;
    this.#file = join(node.config.dataDir, 'state-age.json');
    this.#startedAtMs = node.clock.monotonicMs();
    this.#previous = this.#read();
  }

  /** Continues with the recorded age and time. Call it when the node is unsealed, before it serves. */
  load(keys: Keys): void {
    const record = this.#previous;
    if (record === undefined) return;
    const { clock, participation } = this.#node;
    if (this.#isValid(keys, record)) {
      const since = this.#timeSince(record, clock.monotonicMs() - this.#startedAtMs);
      // The record waits until the clock is corrected.
      if (since === undefined) return;
      const downMs = since.certainMs + since.skippedMs;
      clock.resume(timeOf(record) + downMs, (record.clocks?.unjudgedMs ?? 0) + since.skippedMs);
      participation.age.resume(record.ageMs + downMs);
    }
    this.#previous = undefined;
  }

  /** Writes the record if it is due, or removes it. @param outageMs the greatest outage limit. */
  async update(keys: Keys, outageMs: number): Promise<void> {
    const { clock, participation } = this.#node;
    if (outageMs > 0) this.load(keys);
    const atMs = clock.monotonicMs();
    const leadMs = clock.machineMs() - atMs;
    const { ageMs, inOutage } = participation.stateAge();
    // A node that has just started doesn't use the recorded age yet.
    if (!Number.isFinite(ageMs) && (!inOutage || this.#previous !== undefined)) return;
    this.#previous = undefined;
    const wantedMs = Number.isFinite(ageMs) ? outageMs : 0;
    const last = this.#written;
    if (last?.outageMs === wantedMs) {
      const isDue = atMs - last.atMs >= WRITE_MS || Math.abs(leadMs - last.leadMs) >= STEP_MS_MIN;
      if (wantedMs === 0 || !isDue) return;
    }
    if (wantedMs === 0) await rm(this.#file, { force: true });
    else await this.#write(keys, Math.ceil(ageMs));
    this.#written = { atMs, leadMs, outageMs: wantedMs };
  }

  /** Why a restart would not know the age, according to the file as it is now. */
  obstacle(keys: Keys): string | undefined {
    const record = this.#read();
    if (record === undefined || !this.#isValid(keys, record))
      return "it has no valid record of its state's age";
    return this.#timeSince(record, 0) === undefined
      ? "its clock is behind the record of its state's age"
      : undefined;
  }

  /** When the state last had every write. It is only for display, because a sealed node cannot check the MAC. */
  completeAtMs(): number | undefined {
    const record = this.#read();
    if (record === undefined || this.#node.store.revision < record.revision) return undefined;
    return Math.max(0, Math.floor(timeOf(record) - record.ageMs));
  }

  /** @returns undefined if only the machine's clock can say, and it shows less than `certainMs`. */
  #timeSince(record: StoredAge, certainMs: number): Downtime | undefined {
    const { atMs, clocks } = record;
    const machineMs = this.#node.clock.machineMs();
    const { id, uptimeMs } = this.#boot();
    if (id !== '' && id === clocks?.bootId && uptimeMs >= clocks.uptimeMs) {
      const ranMs = uptimeMs - clocks.uptimeMs;
      // The uptime misses the pause of a virtual machine.
      const skippedMs = skippedBy(atMs + ranMs, machineMs, clocks.wallMs + ranMs);
      return { certainMs: ranMs, skippedMs };
    }
    // The reboot may have kept the clock's error, corrected it, or undone steps that the record already counts.
    const earliestMs = Math.min(atMs, timeOf(record) - (clocks?.unjudgedMs ?? 0));
    if (machineMs - earliestMs < certainMs - STEP_MS_MIN) return undefined;
    const shownMs = machineMs - Math.min(atMs, timeOf(record));
    return { certainMs, skippedMs: Math.max(0, shownMs - certainMs) };
  }

  async #write(keys: Keys, ageMs: number): Promise<void> {
    const { store, clock } = this.#node;
    const { revision } = store;
    const atMs = clock.machineMs();
    const wallMs = clock.wallMs();
    const { unjudgedMs } = clock;
    const { id: bootId, uptimeMs } = this.#boot();
    const mac = this.#mac(keys, revision, atMs, ageMs);
    const clocks = {
      wallMs,
      unjudgedMs,
      bootId,
      uptimeMs,
      mac: this.#mac(keys, mac, wallMs, unjudgedMs, bootId, uptimeMs),
    };
    const record: StoredAge = { revision, atMs, ageMs, mac, clocks };
    await store.persist(revision as number as LogIndex);
    await writeAtomically(this.#file, JSON.stringify(record), 0o600);
  }

  #read(): StoredAge | undefined {
    try {
      return schema.parse(JSON.parse(readFileSync(this.#file, 'utf8')));
    } catch {
      return undefined;
    }
  }

  #isValid(keys: Keys, { revision, atMs, ageMs, mac, clocks }: StoredAge): boolean {
    if (this.#node.store.revision < revision) return false;
    if (mac !== this.#mac(keys, revision, atMs, ageMs)) return false;
    if (clocks === undefined) return true;
    const { wallMs, unjudgedMs, bootId, uptimeMs } = clocks;
    return clocks.mac === this.#mac(keys, mac, wallMs, unjudgedMs, bootId, uptimeMs);
  }

  #mac(keys: Keys, ...fields: readonly (number | string)[]): string {
    const { clusterId, node } = this.#node.identity;
    using key = keys.deriveSecret('state age');
    const text = JSON.stringify([clusterId, node, ...fields]);
    return createHmac('sha256', key.reveal()).update(text).digest('base64');
  }
}

function timeOf({ clocks, atMs }: StoredAge): number {
  return clocks?.wallMs ?? atMs;
}
