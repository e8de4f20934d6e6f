import type { StrongroomClient } from '../../src/client/index.ts';
import type { Clock } from '../../src/lib/index.ts';
import type { HealPlan } from '../heal/heal-plan.ts';
import type { ClusterShape, EnvironmentName, PlannedNode } from '../scenario/scenario.ts';
import type { Capability } from './capabilities.ts';
import type { FaultControls } from './fault-controls.ts';
import type { Instruments } from './instruments.ts';
import type { Observation } from './observation.ts';

/** The part of the product's client that workloads and faults use. The simulation has its own implementation. */
export type VaultClient = Pick<StrongroomClient, 'call' | 'watch' | 'close'> &
  /** Requires `cluster.snapshot`. */
  Partial<Pick<StrongroomClient, 'saveSnapshot' | 'restoreSnapshot'>>;

export interface VaultClientOptions {
  /** The node that gets the first request. */
  readonly prefer?: string;
  /** Calls go to a node in this region, unless they ask for linearizable state. */
  readonly region?: string;
  /** The client's token. The default is one that may do everything that the workloads do. */
  readonly token?: string;
}

/** A running cluster in any environment. */
export interface Cluster extends AsyncDisposable {
  readonly nodes: readonly PlannedNode[];
  /** All timers of a run use this clock. In the simulation it is simulated. */
  readonly clock: Clock;
  readonly controls: FaultControls;
  /** A fault whose evidence needs a missing instrument fails the run. */
  readonly instruments?: Instruments;
  /** Returns a client, which is closed with the cluster. */
  client(options?: VaultClientOptions): Promise<VaultClient>;
  /** Returns the CAs that clients trust, as PEM. */
  trusted?(): Promise<string>;
  /** Lets later clients and joining nodes trust these CAs, too. */
  trust?(pem: string): Promise<void>;
  /**
   * Queries every node, with a timeout. A node that does not respond counts as down and never causes an error.
   * @param only the nodes of interest. The others may be left out, which saves the wait for them.
   */
  observe(only?: readonly string[]): Promise<Observation>;
  /**
   * Returns the files of a node's audit log on this machine, oldest first. Absent if the environment cannot access
   * them. Returns undefined if the cluster's operator does not give access, which the verdict mentions.
   */
  auditFiles?(node: string): Promise<readonly string[] | undefined>;
  /**
   * Returns a node's log output since a mark, which is the `length` of an earlier result. Absent if the environment has
   * no logs.
   */
  logSince?(
    node: string,
    mark: number,
  ): Promise<{ readonly text: string; readonly length: number }>;
  /** Counts the reads that workers have answered. A node that has ended keeps its count from the previous call. */
  workerReads?(): Promise<number>;
  /** Members that were added during the run, including removed ones, because they also answered clients. */
  visitors?(): readonly string[];
  /**
   * For faults that use the API on a cluster that outlives the run. Writes the `strongroom` command that undoes a
   * change to disk before the change. Absent if the cluster is deleted after the run.
   */
  readonly aftermath?: UndoCommands;
  /** Starts another cluster of the same shape on other disks. It can reach the same HSM. */
  startSecond?(): Promise<SecondCluster>;
  /** Lifts, resumes and starts everything that faults have left. Safe at any time, and safe to repeat. */
  heal(): Promise<void>;
  /** Returns a violated guarantee that the environment itself has detected, if it checks for that. */
  broken?(): string | undefined;
  /** Copies logs that explain a failure into `folder`. Never copies secrets. */
  collect(folder: string): Promise<void>;
}

export interface UndoCommands {
  /** Records the command that undoes a change. `unless` is the error code that means that there is nothing to undo. */
  plan(
    id: string,
    what: string,
    command: { readonly args: readonly string[]; readonly unless?: string },
  ): void;
  done(id: string): void;
}

/** An empty cluster next to the run's cluster. */
export interface SecondCluster extends AsyncDisposable {
  /**
   * Restores a snapshot of the first cluster.
   * @returns a client with the first cluster's token.
   */
  restore(snapshot: AsyncIterable<Uint8Array>): Promise<VaultClient>;
}

export interface StartOptions {
  /** Undo steps are written here before any change. */
  readonly healPlan: HealPlan;
  readonly seed: number;
  /** The number of workers of each node, if the environment `hasWorkers`. By default, the nodes decide. */
  readonly workers?: number;
  /** Capabilities that the scenario's faults need. Nothing else is prepared. */
  readonly needs: ReadonlySet<Capability>;
  readonly signal: AbortSignal;
  /** Reports steps that take noticeably long. */
  readonly say?: (line: string) => void;
}

/** An environment in which scenarios can run. */
export interface Environment {
  readonly name: EnvironmentName;
  readonly capabilities: ReadonlySet<Capability>;
  /** Whether its nodes can be started with workers. */
  readonly hasWorkers?: boolean;
  /** The workloads that can run there. Absent if all can. */
  readonly workloads?: ReadonlySet<string>;
  /**
   * Returns a message for the operator if this machine cannot run a cluster of this shape with these capabilities,
   * otherwise undefined. Called before the scenario begins.
   */
  unavailable(shape: ClusterShape, needs: ReadonlySet<Capability>): Promise<string | undefined>;
  /** @throws StrongroomError `cluster.start-failed` if the cluster does not start. */
  start(shape: ClusterShape, options: StartOptions): Promise<Cluster>;
}
