import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { StrongroomError, sleep, waitingClock } from '../../lib/index.ts';
import { lastErrorOf } from './last-error.ts';
import type { Launch, Launched } from './launch.ts';
import type { NodeFiles } from './node-files.ts';

const LOOK_MS = 10;
const READY_MS = 60_000;
const LOG_TAIL = 600;
const LOG_READ = 100_000;

/** The state that a node writes to a file while it serves. */
export interface Ready {
  readonly node: number;
  readonly clusterId: string;
  readonly apiAddress: string;
  readonly peerAddress: string;
  readonly metricsAddress: string;
  readonly pid: number;
}

interface NamedNode extends NodeFiles {
  readonly name: string;
}

interface ServingOptions {
  readonly signal?: AbortSignal | undefined;
  readonly readyMs?: number;
  /** Bytes of the log's end to include in an error. By default it has only the reason that the node has logged. */
  readonly logTail?: number;
}

/**
 * Returns the arguments with which Node runs a node from `script`.
 * @param flags default: those of this process, because it may need a loader.
 */
export function nodeProgram(
  script: string,
  flags: readonly string[] = process.execArgv,
): readonly string[] {
  return [...flags, script];
}

const readyFile = ({ dataDir }: NodeFiles) => join(dataDir, 'ready.json');

/** Returns the last state that a process of the node has written, even if it has ended. Undefined if there is none. */
export function lastReady(node: NodeFiles): Ready | undefined {
  try {
    return JSON.parse(readFileSync(readyFile(node), 'utf8')) as Ready;
  } catch {
    // The file does not exist, or is being removed.
    return undefined;
  }
}

/** Starts a node's process. Resolves when the process runs, long before it serves. */
export function launchNode(
  node: NodeFiles,
  deps: {
    readonly program: readonly string[];
    readonly launch: Launch;
    readonly environment?: Readonly<Record<string, string>>;
  },
): Promise<Launched> {
  const { program, launch, environment = {} } = deps;
  // Removes the file of a process that was killed.
  rmSync(readyFile(node), { force: true });
  const args = [...program, 'server', '-c', node.configFile];
  return launch({ args, environment, logFile: node.logFile });
}

/**
 * Waits until a started process serves, sealed or not.
 *
 * @param readReady returns the state that the process has written so far.
 * @throws StrongroomError `cluster.start-failed` with the reason from its log, or the reason of `signal`.
 */
export async function untilServing(
  node: NamedNode,
  process: { readonly running: boolean; readonly pid?: number | undefined },
  { signal, readyMs = READY_MS, logTail }: ServingOptions = {},
  readReady: () => Ready | undefined = () => lastReady(node),
): Promise<Ready> {
  const deadline = performance.now() + readyMs;
  for (;;) {
    signal?.throwIfAborted();
    const ready = readReady();
    if (ready !== undefined) return ready;
    const isLate = performance.now() > deadline;
    if (isLate || !process.running) {
      const why = isLate ? `it was not ready within ${readyMs} ms` : 'its process exited';
      throw new StrongroomError(
        'cluster.start-failed',
        `Cannot start node ${node.name}: ${why}; ${fromLog(node, process.pid, logTail)}`,
      );
    }
    await sleep(waitingClock, LOOK_MS, signal);
  }
}

function fromLog(
  { logFile }: NodeFiles,
  pid: number | undefined,
  tail: number | undefined,
): string {
  const log = readFileSync(logFile, 'utf8');
  const reason =
    pid === undefined || tail !== undefined ? undefined : lastErrorOf(pid, log.slice(-LOG_READ));
  return reason === undefined
    ? `the end of ${logFile}:\n${log.slice(-(tail ?? LOG_TAIL))}`
    : `${reason}. Its log is ${logFile}`;
}
