import { hasCode, StrongroomError } from '../../lib/index.ts';

/** The exit status of the process, for scripts. */
export const exitStatus = {
  ok: 0,
  /** An error in the command line or on this machine, such as in a file or the configuration. */
  local: 1,
  /** The cluster refused or failed. For `status`: the node is sealed, or does not serve. */
  server: 2,
  /**
   * The command ran, but its check failed: `audit verify`, `ceremony verify`, `policy test`, `policy fmt --check`,
   * `scan`, `doctor`, `kv diff`, `config diff`, `operator scrub`, `operator salvage`, `operator check-machine`, `setup`. With `--reason`: the write waits for approval.
   */
  failedCheck: 3,
  /** No node could be reached in time. */
  unreachable: 4,
  /** Stopped by Ctrl-C. */
  interrupted: 130,
} as const;

/** The exit status for a failure that ended a command. */
export function exitStatusOf(error: unknown): number {
  if (!(error instanceof StrongroomError)) return exitStatus.local;
  if (/^(?:cli|config|ceremony)\./.test(error.code)) return exitStatus.local;
  if (hasCode(error, 'client.unreachable')) return exitStatus.unreachable;
  return exitStatus.server;
}
