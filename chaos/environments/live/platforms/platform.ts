import type { Leases } from './leases.ts';
import type { Action, RemoteShell, Scope } from './remote-action.ts';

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
  /** Files that may list the node's processes, which saves a search among all processes of the machine. */
  readonly pidFiles?: readonly string[];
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
