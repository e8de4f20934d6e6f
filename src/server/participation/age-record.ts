import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { Barrier } from '../../barrier/index.ts';
import type { LogIndex } from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import { writeAtomically } from '../certificates/index.ts';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import type { Participation } from './participation.ts';

interface RecordingNode {
  readonly config: { readonly dataDir: string };
  readonly identity: { readonly clusterId: string; readonly node: number };
  readonly store: Pick<Store, 'revision' | 'persist'>;
  readonly clock: Pick<ClusterClock, 'machineMs' | 'monotonicMs'>;
  readonly participation: Pick<Participation, 'stateAge' | 'age'>;
}

type Keys = Pick<Barrier, 'deriveSecret'>;

const WRITE_MS = 5_000;
/** How far the clock may be before the record's time, because time services correct it at a start. */
const EARLY_MS_MAX = 1_000;

const schema = z.object({
  revision: z.number(),
  atMs: z.number(),
  ageMs: z.number(),
  mac: z.string(),
});

/**
 * Stores the age of a replica's state, so that a restart neither resets nor loses it. The record says that the state at
 * `revision` was `ageMs` old at the machine's time `atMs`. That stays true on a copied disk and for every later state.
 * Without a valid record the age is unknown, and nothing is served in an outage.
 */
export class AgeRecord {
  readonly #node: RecordingNode;
  readonly #file: string;
  #isLoaded = false;
  #written: { readonly atMs: number; readonly outageMs: number } | undefined;

  constructor(node: RecordingNode) {
    this.#node = node;
    this.#file = join(node.config.dataDir, 'state-age.json');
  }

  /** Continues with the recorded age. Call it when the node is unsealed, before it serves. */
  load(keys: Keys): void {
    if (this.#isLoaded) return;
    this.#isLoaded = true;
    const { store, clock, participation } = this.#node;
    const record = this.#read();
    if (record === undefined || record.mac !== this.#mac(keys, record)) return;
    const downMs = clock.machineMs() - record.atMs;
    if (store.revision >= record.revision && downMs >= -EARLY_MS_MAX)
      participation.age.resume(record.ageMs + Math.max(0, downMs));
  }

  /** Writes the record if it is due, or removes it. @param outageMs the greatest outage limit. */
  async update(keys: Keys, outageMs: number): Promise<void> {
    const { store, clock, participation } = this.#node;
    const nowMs = clock.monotonicMs();
    const { ageMs, inOutage } = participation.stateAge();
    // A node that has just started doesn't use the loaded age yet.
    if (!Number.isFinite(ageMs) && !inOutage) return;
    const wantedMs = Number.isFinite(ageMs) ? outageMs : 0;
    const last = this.#written;
    if (last?.outageMs === wantedMs && (wantedMs === 0 || nowMs - last.atMs < WRITE_MS)) return;
    if (wantedMs === 0) await rm(this.#file, { force: true });
    else {
      const record = { revision: store.revision, atMs: clock.machineMs(), ageMs: Math.ceil(ageMs) };
      const text = JSON.stringify({ ...record, mac: this.#mac(keys, record) });
      await store.persist(record.revision as number as LogIndex);
      await writeAtomically(this.#file, text, 0o600);
    }
    this.#written = { atMs: nowMs, outageMs: wantedMs };
  }

  #read(): z.infer<typeof schema> | undefined {
    try {
      return schema.parse(JSON.parse(readFileSync(this.#file, 'utf8')));
    } catch {
      return undefined;
    }
  }

  #mac(keys: Keys, { revision, atMs, ageMs }: Omit<z.infer<typeof schema>, 'mac'>): string {
    const { clusterId, node } = this.#node.identity;
    using key = keys.deriveSecret('state age');
    const text = JSON.stringify([clusterId, node, revision, atMs, ageMs]);
    return createHmac('sha256', key.reveal()).update(text).digest('base64');
  }
}
