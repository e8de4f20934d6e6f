import type { SeededRandom } from '../../src/lib/index.ts';
import {
  type Logger,
  type Metrics,
  quietLogger,
  quietMetrics,
} from '../../src/lib/telemetry/index.ts';
import type { TraceEvent } from '../../src/raft/core/index.ts';
import {
  type Entry,
  type Membership,
  type NodeId,
  nextIncarnation,
  type RaftNode,
  type RaftTuning,
  startRaftNode,
  type Transport,
} from '../../src/raft/index.ts';
import { DigestMachine, type DigestState, DigestStorage } from './digest-machine.ts';
import { ProcessTime, type Scheduler } from './scheduler.ts';
import { type DiskOutcome, type DiskOutcomes, SimulatedDisk } from './simulated-disk.ts';

export const CLUSTER_ID = '5e'.repeat(16);

export interface NodeWorld {
  readonly scheduler: Scheduler;
  readonly random: SeededRandom;
  readonly tuning: Partial<RaftTuning>;
  readonly transportOf: (node: NodeId, time: ProcessTime, incarnation: number) => Transport;
  readonly diskFate: (operation: Parameters<DiskOutcomes['next']>[0], node: NodeId) => DiskOutcome;
  /** Time to install a snapshot. */
  readonly installMs?: number;
  /** How long the state machine waits for its disk before it applies these entries. */
  readonly applyMs?: (entries: readonly Entry[]) => number;
  readonly skewPercent: number;
  readonly onApply: (node: NodeId, entry: Entry, digest: number) => void;
  readonly onStarted: (node: SimulatedNode) => void;
  readonly onStatus: (node: SimulatedNode) => void;
  readonly onEnded: (node: SimulatedNode, because: unknown) => void;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
  readonly trace?: (event: TraceEvent) => void;
}

/** The contents of a node's disks at one moment. */
export interface DataImage {
  readonly log: SimulatedDisk;
  readonly sidecar: SimulatedDisk;
  readonly state: DigestState;
}

interface StoredMark {
  readonly writes: number;
  readonly lastIndex: number;
  readonly recovering: boolean | 'forgetful';
}

/** One machine. Its disks outlive its processes, and it runs at most one process at a time. */
export class SimulatedNode {
  readonly id: NodeId;
  readonly #world: NodeWorld;
  logDisk = new SimulatedDisk();
  sidecarDisk = new SimulatedDisk();
  #state = new DigestStorage();
  #time: ProcessTime | undefined;
  raft: RaftNode | undefined;
  machine: DigestMachine | undefined;
  phase: 'down' | 'starting' | 'up' = 'down';
  isRemoved = false;
  hasLostData = false;
  /** The founding members. Only set until the node has founded the cluster and recorded that next to its identity. */
  #bootstrap: Membership | undefined;
  #starts = 0;
  /** The clock drift that faults add to the random skew of each start. */
  drift = 0;
  wallOffsetMs = 0;

  constructor(id: NodeId, world: NodeWorld, bootstrap: Membership | undefined) {
    this.id = id;
    this.#world = world;
    this.#bootstrap = bootstrap;
  }

  start(): void {
    if (this.phase !== 'down') return;
    const { scheduler, random, skewPercent, trace, logger } = this.#world;
    const rate = 1 + (random.below(2 * skewPercent + 1) - skewPercent) / 100;
    const time = new ProcessTime(scheduler, rate);
    if (this.drift !== 0 || this.wallOffsetMs !== 0) {
      time.runAt(rate * (1 + this.drift), this.wallOffsetMs);
    }
    this.#time = time;
    this.#starts += 1;
    const start = this.#starts;
    this.phase = 'starting';
    const pause = (ms: number) => new Promise<void>((resolve) => time.after(ms, resolve));
    const machine = new DigestMachine({
      storage: this.#state,
      onApply: (entry, digest) => this.#world.onApply(this.id, entry, digest),
      snapshotDelay: () => pause(random.below(20)),
      installDelay: () => pause(this.#world.installMs ?? 0),
      preload: (entries) => {
        const delayMs = this.#world.applyMs?.(entries) ?? 0;
        return delayMs === 0 ? undefined : pause(delayMs);
      },
    });
    // Alternates between idle and busy. A busy leader batches more entries and sends fewer messages.
    const load = (this.id + start) % 2;
    const fates: DiskOutcomes = {
      next: (operation) => this.#world.diskFate(operation, this.id),
      after: (delayMs, then) => time.after(delayMs, then),
    };
    const group = { clusterId: CLUSTER_ID, groupId: 1 };
    const [disk, sidecarDisk] = [this.logDisk.attach(fates), this.sidecarDisk.attach(fates)];
    const run = async () => {
      const identity = { ...group, node: this.id };
      const incarnation = await nextIncarnation(this.sidecarDisk.attach(), identity, time.clock);
      return await startRaftNode({
        id: this.id,
        ...group,
        incarnation,
        disk,
        sidecarDisk,
        clock: time.clock,
        random,
        transport: this.#world.transportOf(this.id, time, incarnation),
        stateMachine: machine,
        log: logger?.child({ node: this.id }) ?? quietLogger,
        metrics: this.#world.metrics ?? quietMetrics,
        soon: time.soon,
        loopLoad: () => load,
        tuning: this.#world.tuning,
        ...(this.#bootstrap === undefined ? {} : { bootstrap: this.#bootstrap }),
        ...(trace === undefined ? {} : { trace }),
      });
    };
    run().then(
      (raft) => {
        if (start === this.#starts && this.phase === 'starting') this.#started(raft, machine);
      },
      (error: unknown) => {
        if (start !== this.#starts || this.phase !== 'starting') return;
        this.#down();
        this.#world.onEnded(this, error);
      },
    );
  }

  #started(raft: RaftNode, machine: DigestMachine): void {
    this.raft = raft;
    this.machine = machine;
    this.phase = 'up';
    this.#bootstrap = undefined;
    this.#world.onStarted(this);
    raft.onStatusChange(() => {
      if (this.raft === raft) this.#world.onStatus(this);
    });
    void raft.stopped.then(({ because }) => {
      if (this.raft !== raft) return;
      // The operating system outlives the process and completes its writes.
      this.#down();
      this.#killDisks();
      this.#world.onEnded(this, because);
    });
  }

  kill(): void {
    this.#down();
    this.#killDisks();
  }

  powerCut(): void {
    const { random } = this.#world;
    this.#down();
    this.logDisk.crash(random);
    this.sidecarDisk.crash(random);
    this.#state.crash((bound) => random.below(bound));
  }

  /** Simulates SIGSTOP. `thaw` simulates SIGCONT. */
  freeze(): void {
    this.#time?.freeze();
  }

  thaw(): void {
    this.#time?.thaw();
  }

  /** Whether the node is running and not frozen. */
  get answers(): boolean {
    return this.phase === 'up' && this.#time?.isFrozen === false;
  }

  monotonicMs(): number {
    return this.#time?.clock.monotonicMs() ?? 0;
  }

  wallMs(): number {
    return this.#time?.clock.wallMs() ?? 0;
  }

  /** Runs `callback` in this process. It never runs if the process has ended, and waits if the process is paused. */
  whenRunning(delayMs: number, callback: () => void): void {
    this.#time?.after(delayMs, callback);
  }

  /** Changes the speed of both clocks by this share, and sets the error of the wall clock. */
  setClock(drift: number, wallOffsetMs: number): void {
    this.drift = drift;
    this.wallOffsetMs = wallOffsetMs;
    this.#time?.runAt(1 + drift, wallOffsetMs);
  }

  /** Deletes the log and the state. The high-water mark is on another disk. */
  wipe(): void {
    this.logDisk.wipe();
    this.#state = new DigestStorage();
  }

  /**
   * Flips a bit of the log, and makes the state durable. A start skips what the state contains, so a later power cut
   * could otherwise bring the damage to light while another disk is lost.
   */
  flipLogBit(): void {
    this.logDisk.flipAnyBit('.log', this.#world.random);
    this.#state.persisted(this.#state.latest.index);
  }

  image(): DataImage {
    const [log, sidecar] = [this.logDisk.image(), this.sidecarDisk.image()];
    return { log, sidecar, state: this.#state.latest };
  }

  /** Rolls the log and the state back, as a virtual machine's snapshot does. */
  rollBack({ log, state }: DataImage): void {
    this.logDisk = log;
    this.#state = new DigestStorage(state);
  }

  /** Restores everything, including the high-water mark, so nothing on this machine reveals the rollback. */
  setBack(image: DataImage): void {
    this.rollBack(image);
    this.sidecarDisk = image.sidecar;
  }

  /** Deletes the log and the high-water mark, and optionally the state. The identity remains. */
  empty(keepsState: boolean): void {
    this.logDisk.wipe();
    this.sidecarDisk.wipe();
    if (!keepsState) this.#state = new DigestStorage();
  }

  /** Returns the stored high-water mark. The node notices if entries up to its last index are missing. */
  mark(): StoredMark {
    let newest: StoredMark = { writes: -1, lastIndex: 0, recovering: false };
    for (const name of this.sidecarDisk.names()) {
      const line = this.sidecarDisk.contentOf(name).toString('latin1');
      // A power cut may have torn one of the two copies. An intact one ends with a closing brace.
      if (!line.trimEnd().endsWith('}')) continue;
      const mark = JSON.parse(line.slice(9)) as StoredMark;
      if (mark.writes > newest.writes) newest = mark;
    }
    return newest;
  }

  #killDisks(): void {
    this.logDisk.killProcess();
    this.sidecarDisk.killProcess();
  }

  #down(): void {
    this.#time?.end();
    this.#time = undefined;
    this.raft = undefined;
    this.machine = undefined;
    this.phase = 'down';
  }
}
