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
