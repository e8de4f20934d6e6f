import { type Clock, StrongroomError } from '../../../src/lib/index.ts';
import type { Cluster, Environment, VaultClient } from '../../environments/environment.ts';
import type { FaultControls } from '../../environments/fault-controls.ts';
import { observationOf } from '../../environments/observation.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';

/** A clock that jumps to the next timer as soon as nothing else is left to do. */
export class JumpingClock implements Clock {
  #nowMs = 0;
  readonly #timers: { readonly atMs: number; readonly callback: () => void }[] = [];
  #isJumping = false;

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, callback: () => void) {
    const timer = { atMs: this.#nowMs + delayMs, callback };
    this.#timers.push(timer);
    this.#jump();
    return {
      cancel: () => {
        const at = this.#timers.indexOf(timer);
        if (at !== -1) this.#timers.splice(at, 1);
      },
    };
  }

  #jump(): void {
    if (this.#isJumping) return;
    this.#isJumping = true;
    setImmediate(() => {
      this.#isJumping = false;
      const next = this.#timers.sort((a, b) => a.atMs - b.atMs).shift();
      if (next === undefined) return;
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.callback();
      if (this.#timers.length > 0) this.#jump();
    });
  }
}

export interface FakeBehaviour {
  /** Time from the loss of a leader to the next election. */
  readonly electionMs?: number;
  /** Whether a new leader has lost the last write. */
  readonly forgets?: boolean;
  readonly neverLeads?: boolean;
  /** Time until the first leader is elected. */
  readonly leadsAfterMs?: number;
  readonly startFails?: boolean;
  /** After everything is healed, each request fails after this time. */
  readonly staysAwayMs?: number;
  /** Start time of a node that was killed. */
  readonly startMs?: number;
  /** Whether the audit logs are inaccessible. */
  readonly isClosed?: boolean;
  /** Returns the version that a node reports. `observations` counts the observations. */
  readonly versionOf?: (node: string, observations: number) => string;
  /** An undo step that stays in the heal plan at the end. */
  readonly leaves?: string;
}

/** A cluster without a network or disks, which is enough to test the runner. */
export class FakeCluster implements Cluster {
  readonly clock = new JumpingClock();
  readonly nodes: ClusterShape['nodes'];
  readonly controls: FaultControls;
  readonly done: string[] = [];
  readonly auditFiles?: () => Promise<undefined>;
  readonly #behaviour: FakeBehaviour;
  readonly #down = new Set<string>();
  readonly #versions = new Map<string, { value: unknown; version: number; revision: number }[]>();
  #leader: string | undefined;
  #term = 1;
  #revision = 0;
  #observations = 0;

  constructor(shape: ClusterShape, behaviour: FakeBehaviour) {
    this.nodes = shape.nodes;
    this.#behaviour = behaviour;
    if (behaviour.isClosed === true) this.auditFiles = () => Promise.resolve(undefined);
    const { neverLeads, leadsAfterMs } = behaviour;
    if (leadsAfterMs !== undefined) this.clock.after(leadsAfterMs, () => this.#elect());
    else if (neverLeads !== true) this.#leader = shape.nodes[0]?.name;
    this.controls = {
      process: {
        kill: (node) => this.#kill(node),
        start: (node) => this.#start(node),
        pause: () => Promise.resolve(),
        resume: () => Promise.resolve(),
      },
    };
  }

  client(): Promise<VaultClient> {
    const call = (operation: string, request: object) => this.#call(operation, request);
    return Promise.resolve({ call, close: () => Promise.resolve() } as unknown as VaultClient);
  }

  observe() {
    const { versionOf } = this.#behaviour;
    this.#observations += 1;
    const nodes = this.nodes.map(({ name }) => ({
      name,
      up: !this.#down.has(name),
      role: name === this.#leader ? 'leader' : 'follower',
      term: this.#term,
      commit: this.#revision,
      applied: this.#revision,
      lagMs: 0,
      lagEntries: 0,
      seal: 'unsealed',
      ...(versionOf === undefined ? {} : { version: versionOf(name, this.#observations) }),
    }));
    return Promise.resolve(observationOf(nodes));
  }

  heal(): Promise<void> {
    this.done.push('heal all');
    this.#down.clear();
    return Promise.resolve();
  }

  collect(): Promise<void> {
    this.done.push('collect');
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.done.push('dispose');
    return Promise.resolve();
  }

  #kill(node: string): Promise<void> {
    this.done.push(`kill ${node}`);
    this.#down.add(node);
    if (node === this.#leader) {
      this.#leader = undefined;
      this.clock.after(this.#behaviour.electionMs ?? 1_000, () => this.#elect());
    }
    return Promise.resolve();
  }

  async #start(node: string): Promise<void> {
    const { startFails, startMs = 0 } = this.#behaviour;
    if (startMs > 0) await new Promise<void>((resolve) => this.clock.after(startMs, resolve));
    this.done.push(`start ${node}`);
    if (startFails === true) throw new Error('no such disk');
    this.#down.delete(node);
  }

  #elect(): void {
    this.#term += 1;
    this.#leader = this.nodes.find(({ name }) => !this.#down.has(name))?.name;
    if (this.#behaviour.forgets === true)
      for (const versions of this.#versions.values()) versions.pop();
  }

  /** Waits for a leader, as the product's client does. */
  async #call(operation: string, request: object): Promise<object> {
    const { path, data, cas } = request as { path: string; data?: Uint8Array; cas?: number };
    const { staysAwayMs } = this.#behaviour;
    if (staysAwayMs !== undefined && this.done.includes('heal all')) {
      await new Promise<void>((resolve) => this.clock.after(staysAwayMs, resolve));
      throw new StrongroomError('client.unreachable', 'Nobody answers');
    }
    await new Promise<void>((resolve) => this.clock.after(5, resolve));
    for (let waited = 0; this.#leader === undefined; waited += 50) {
      if (waited > 5_000) throw new StrongroomError('raft.no-leader', 'No leader');
      await new Promise<void>((resolve) => this.clock.after(50, resolve));
    }
    const versions = this.#versions.get(path) ?? [];
    const last = versions.at(-1);
    if (operation === 'kv.get') {
      if (last === undefined) throw new StrongroomError('kv.not-found', 'Nothing there');
      return { data: last.value, version: { version: last.version }, revision: this.#revision };
    }
    if (cas !== undefined && cas !== (last?.version ?? 0))
      throw new StrongroomError('kv.check-and-set-mismatch', 'Another version');
    const next = { value: data, version: (last?.version ?? 0) + 1, revision: ++this.#revision };
    this.#versions.set(path, [...versions, next]);
    return { version: { version: next.version }, revision: next.revision };
  }
}

/** An environment that keeps its clusters, so that tests can inspect what was done to them. */
export function fakeEnvironment(behaviour: FakeBehaviour = {}) {
  const clusters: FakeCluster[] = [];
  const environment: Environment = {
    name: 'processes',
    capabilities: new Set([
      'process.kill',
      'process.pause',
      'process.stop',
      'process.build',
    ] as const),
    unavailable: () => Promise.resolve(undefined),
    start: (shape, { healPlan }) => {
      const cluster = new FakeCluster(shape, behaviour);
      const { leaves: what } = behaviour;
      if (what !== undefined)
        healPlan.add({ id: 'left', what, kind: 'command', command: ['true'] });
      clusters.push(cluster);
      return Promise.resolve(cluster);
    },
  };
  return { ground: environment, clusters };
}
