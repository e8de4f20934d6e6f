import type { Leases } from './leases.ts';

/** A part of a node that a script can change. In a pod, each has its own container. */
export type Scope = 'process' | 'network';

/** A change to one node, as scripts for `sh -e`. Every value in them is quoted with `shellWord`. */
export interface Action {
  /** What it does, as it would follow "cannot". */
  readonly what: string;
  readonly scope: Scope;
  readonly inject: string;
  /** The essence of a long `inject`, for a dry run. */
  readonly shown?: string;
  /** Runs on the node many times a second while the action lasts. */
  readonly repeat?: string;
  /** Runs whenever the lease is renewed. */
  readonly renew?: string;
  /** Must be safe to repeat, and to run without `inject`. */
  readonly undo: string;
}

/** A shell on a node. */
export interface RemoteShell {
  /** Reads a script from its standard input. */
  readonly command: readonly [string, ...string[]];
  /** A folder for leases, in which no less privileged user can write. */
  readonly folder: string;
  /** Runs the script in the file `$guard` in the background, so that it outlives the connection. */
  readonly detach: string;
  /** A pattern for errors that mean that the shell's container has ended, and its actions with it. */
  readonly gone?: string;
}

export interface Check {
  readonly what: string;
  /** Rejects with the reason. Changes nothing. */
  readonly run: () => Promise<unknown>;
}

export type Ending = 'kill' | 'stop';

/** A kind of installation whose faults need no hooks. */
export interface Platform extends Disposable {
  /** A pattern for `/proc/PID/cgroup` that excludes the processes of other programs. */
  readonly cgroup: string;
  shell(node: string, scope: Scope): RemoteShell;
  /** Returns the API addresses by node, if the runner cannot use those that the nodes advertise. */
  tunnels?(): Promise<ReadonlyMap<string, string>>;
  /** @param firewall tries rules without applying them; undefined if no fault of the run has any. */
  checks(node: string, firewall: string | undefined): readonly Check[];
  /** Makes the scope `network` available. */
  prepare?(node: string, leases: Leases): Promise<void>;
  /** Ends a node's process, if `down` only keeps the node out of service. */
  readonly container?: {
    script(ending: Ending): string;
    end(node: string, ending: Ending): Promise<void>;
    untilRunning(node: string): Promise<void>;
  };
  down(ending: Ending): Action;
  readonly pause?: Action;
}
