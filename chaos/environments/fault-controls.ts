import type { Random } from '../../src/lib/index.ts';

/**
 * Controls through which faults act on an environment, one for each kind of fault. Each method is idempotent and
 * records how to undo its change before it acts (see `HealPlan`).
 */
export interface FaultControls {
  readonly process?: ProcessControl;
  readonly network?: NetworkControl;
  readonly clock?: ClockControl;
  readonly disk?: DiskControl;
  readonly hsm?: HsmControl;
  readonly audit?: AuditControl;
  readonly membership?: MembershipControl;
  readonly backups?: BackupControl;
  readonly database?: DatabaseControl;
  readonly agent?: AgentControl;
  readonly plugins?: PluginControl;
}

export interface ProcessControl {
  /** Kills the node with SIGKILL or an equivalent, and resolves when it is gone. */
  kill(node: string): Promise<void>;
  /** Starts a node with its existing data and resolves when it listens. */
  start(node: string): Promise<void>;
  /** Requires `process.power`. Kills the node and discards everything that was not synced to its disk. */
  cutPower?(node: string): Promise<void>;
  /** Pauses the node with SIGSTOP or an equivalent. */
  pause(node: string): Promise<void>;
  resume(node: string): Promise<void>;
  /** Requires `process.stop`. Asks the node to exit (SIGTERM or an equivalent) and waits until it has. */
  stop?(node: string): Promise<void>;
  /** Requires `process.build`. Selects the build for the node's next start. */
  useBuild?(node: string, build: 'own' | 'other'): Promise<void>;
}

/** Effects on the traffic of one direction of a link. */
export interface LinkShape {
  /** `drop`: packets disappear silently. `refuse`: connections are reset. */
  readonly blocked?: 'drop' | 'refuse';
  readonly delayMs?: number;
  /** Largest random deviation from the delay, in either direction (uniform). */
  readonly jitterMs?: number;
  readonly lossRatio?: number;
  readonly duplicateRatio?: number;
  readonly reorderRatio?: number;
  readonly corruptRatio?: number;
  readonly bytesPerSecond?: number;
}

export interface LinkChange {
  readonly from: string;
  readonly to: string;
  readonly shape: LinkShape;
}

/**
 * Links between nodes, with separate control of each direction. Faults add layers, and all layers of a link apply
 * together, so removing one does not affect the others.
 */
export interface NetworkControl {
  /** Adds a layer, or replaces the layer with this name. */
  addLayer(layer: string, changes: readonly LinkChange[]): Promise<void>;
  /** Removes a layer. Does nothing if it does not exist. */
  removeLayer(layer: string): Promise<void>;
}

/** Difference between a node's clock and the real time. */
export interface ClockChange {
  /** Added to the wall clock. */
  readonly offsetMs?: number;
  /** Relative speed change of both clocks: 0.1 counts eleven seconds for ten, and -0.5 runs at half speed. */
  readonly drift?: number;
}

/** Works in layers like the network. The changes of several faults are added. */
export interface ClockControl {
  addLayer(layer: string, nodes: readonly string[], change: ClockChange): Promise<void>;
  /** Corrects the wall clock. The monotonic clock keeps its gain and then runs at normal speed. */
  removeLayer(layer: string): Promise<void>;
  /** Requires `clock.passing`. Advances both clocks of all nodes for good, by one day in all at most. */
  pass?(ms: number): Promise<void>;
}

/** Effect on fsync. */
export interface SyncChange {
  readonly fails?: boolean;
  readonly delayMs?: number;
}

/** The part of a node's files: its Raft log, or the applied state. */
export type DataPart = 'log' | 'state';

export interface DiskControl {
  /** Requires `disk.full`. Leaves this much free space. The smallest limit of all layers applies. */
  limit(layer: string, nodes: readonly string[], freeBytes: number): Promise<void>;
  unlimit(layer: string): Promise<void>;
  /** Requires `disk.sync`. */
  addSyncLayer(layer: string, nodes: readonly string[], change: SyncChange): Promise<void>;
  removeSyncLayer(layer: string): Promise<void>;
  /** Copies the disk's contents. This and all methods below require `disk.bytes` and a stopped node. */
  copyDisk(node: string, copy: string): Promise<void>;
  /** Restores the disk from a copy. Does nothing if the copy does not exist. */
  restoreDisk(node: string, copy: string): Promise<void>;
  forget(node: string, copy: string): Promise<void>;
  /**
   * Flips random bits in the newest file of this part that the node reads again.
   * @returns a description of the changed bytes.
   */
  flipBits(node: string, part: DataPart, bits: number, random: Random): Promise<string>;
  /**
   * Truncates the end of the same file.
   * @returns a description of the removed bytes.
   */
  cutTail(node: string, part: DataPart, bytes: number): Promise<string>;
  /** Gives the node an empty disk and lets it join again under its name, replacing the previous member. */
  replace(node: string): Promise<void>;
}

/** The connection of each node to its HSM. */
export interface HsmLinkChange {
  readonly blocked?: 'drop' | 'refuse';
  readonly delayMs?: number;
}

export interface HsmControl {
  addLayer(layer: string, nodes: readonly string[], change: HsmLinkChange): Promise<void>;
  removeLayer(layer: string): Promise<void>;
  /**
   * Closes open sessions; nodes may open new ones. This and all methods below require `hsm.token`.
   * @returns the number of closed connections.
   */
  endSessions(nodes: readonly string[]): Promise<number>;
  removeToken(): Promise<void>;
  returnToken(): Promise<void>;
  /** Sets a wrong PIN and ends the sessions, so the node has to use it. */
  wrongPin(node: string, clusterId: string): Promise<void>;
  rightPin(node: string): Promise<void>;
}

/** Effect on writes to a node's audit log. */
export interface AuditChange {
  /** `full`: writes fail because the disk is full. `hanging`: writes block until the fault is lifted. */
  readonly writes: 'full' | 'hanging';
}

export interface AuditControl {
  addLayer(layer: string, nodes: readonly string[], change: AuditChange): Promise<void>;
  removeLayer(layer: string): Promise<void>;
}

/** The directory or store that contains a cluster's backups. */
export interface BackupControl {
  takeAway(): Promise<void>;
  bringBack(): Promise<void>;
  /** Changes a byte of each new backup. */
  corrupt(): Promise<void>;
  spare(): Promise<void>;
  /** Returns the names of the stored backups. */
  list(): Promise<readonly string[]>;
  /** Returns the names of those that were called verified. */
  listVerified(): Promise<readonly string[]>;
  /** Returns the backup with this name, or the one that a restore would use. */
  find(
    name?: string,
  ): Promise<{ readonly name: string; readonly bytes: AsyncIterable<Uint8Array> }>;
  /**
   * Reads that backup completely.
   * @returns its name.
   * @throws StrongroomError if it is damaged.
   */
  inspect(): Promise<string>;
}

export interface MembershipControl {
  /**
   * Starts a new member and waits until it serves.
   * @returns its name.
   */
  add(kind: 'voter' | 'replica', region: string): Promise<string>;
  /** Removes the member from the cluster and stops it. Does nothing if it does not exist. */
  remove(name: string): Promise<void>;
  /** Requires `membership.recover`. Lets the remaining nodes continue without these, which are lost for good. */
  recover?(gone: readonly string[]): Promise<void>;
}

export interface DatabaseLogin {
  readonly username: string;
  readonly password: string;
}

/** The mount whose plug-in the faults disturb. The workload `plugins` creates it. */
export const TROUBLED_MOUNT = 'chaos-plugin';

/** An external plug-in on each node, and the server at which it creates accounts. */
export interface PluginControl {
  /** The name of its file. */
  readonly command: string;
  readonly sha256: string;
  /** The address of the server, and the plug-in's login there. */
  readonly settings: DatabaseLogin & { readonly url: string };
  /** The names of the accounts at the server. */
  readonly accounts: () => readonly string[];
  install(node: string): Promise<void>;
  remove(node: string): Promise<void>;
}

/** A PostgreSQL server on this machine for which the vault creates logins. */
export interface DatabaseControl {
  /** The port that the nodes use. */
  readonly port: number;
  /** The login that the vault uses at first. */
  readonly admin: DatabaseLogin;
  /** Runs one query on a new connection, as an administrator unless a login is given. */
  query(
    text: string,
    values?: readonly unknown[],
    login?: DatabaseLogin,
  ): Promise<readonly Readonly<Record<string, unknown>>[]>;
  /** Kills the server, as in a crash. */
  kill(): Promise<void>;
  /** Starts the server with its existing data. */
  start(): Promise<void>;
  /** Blocks all traffic between the server and the nodes. Other clients still reach it. */
  cutOff(): Promise<void>;
  connect(): Promise<void>;
}

/** AppRole credentials. */
export interface AgentLogin {
  /** Path of the auth method. */
  readonly mount: string;
  readonly roleId: string;
  readonly secretId: string;
}

export interface AgentFile {
  readonly name: string;
  /** A template in the agent's format. */
  readonly contents: string;
}

/** An agent that writes secrets to files for programs on this machine. */
export interface AgentControl {
  /** Returns the path where a program finds its file. */
  pathOf(name: string): string;
  /** Configures the agent's files and starts it. Called once. */
  supply(login: AgentLogin, files: readonly AgentFile[]): Promise<void>;
  /** Kills the agent, as in a crash. */
  kill(): Promise<void>;
  start(): Promise<void>;
  /** Drops all traffic between the agent and the nodes silently. */
  cutOff(): Promise<void>;
  connect(): Promise<void>;
  /** Leaves no space for the agent's files. */
  fill(): Promise<void>;
  free(): Promise<void>;
}
