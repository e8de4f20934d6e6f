import { once } from 'node:events';
import { tmpdir } from 'node:os';
import {
  hasCode,
  InvariantError,
  type Payload,
  StrongroomError,
  systemClock,
} from '../lib/index.ts';
import type { NodeConfig, NodeConfigInput } from '../server/config/index.ts';
import { type DevFlags, devNode } from './commands/dev-server.ts';
import type { CliIo } from './io.ts';

const STOP_MS_MAX = 20_000;
const FAILED = 1;

/** Runs a development server. @param added settings in addition to the usual ones. */
export async function runDevServer(
  io: CliIo,
  flags: DevFlags,
  added: Pick<NodeConfigInput, 'lifeTimes' | 'log'> = {},
): Promise<number> {
  const { parseNodeConfig } = await import('../server/index.ts');
  using node = devNode(io, flags);
  const config = parseNodeConfig(JSON.stringify({ ...added, ...node.config }), 'for development');
  return await runServer(() => config, io, node);
}

/**
 * Runs a node from its file, or from `STRONGROOM_FALLBACK_CONFIG` if it cannot start with that file. Kubernetes replaces
 * a pod only after those before it are ready, so several pods with a wrong file would never get the corrected one.
 */
export async function runConfigured(file: string, io: CliIo): Promise<number> {
  const { readNodeConfig } = await import('../server/index.ts');
  const fallback = io.env['STRONGROOM_FALLBACK_CONFIG'];
  try {
    return await runServer(() => readNodeConfig(file), io);
  } catch (error) {
    if (!fallback || !hasCode(error, 'config.invalid', 'config.unreadable')) throw error;
    io.err(`${error.message}\nTrying ${fallback} instead.\n`);
    return await runServer(() => readNodeConfig(fallback), io);
  }
}

/** Optional behaviour of a node that is not part of its configuration. */
interface Purpose {
  readonly firstRootToken?: string | undefined;
  /** Prefix of the temporary folders of such servers, if they store nothing permanently. */
  readonly foldersBegin?: string;
  /** Prepares the vault before clients can connect, through a temporary address that only this callback learns. */
  readonly setUp?: (address: string) => Promise<void>;
  /** Called when the node serves requests. */
  greet(): Promise<void>;
}

/**
 * Runs a node until it is stopped.
 *
 * @param read returns the configuration. It is called again at SIGHUP.
 * @returns the exit code: 0 after SIGTERM or SIGINT, 70 after a broken invariant, 1 otherwise.
 */
export async function runServer(
  read: () => NodeConfig,
  io: CliIo,
  purpose?: Purpose,
): Promise<number> {
  const stopSignal = io.signal;
  // The server's code is imported here, so that every other command starts without loading a whole node.
  const {
    shouldRestart,
    RetainedRoot,
    PlannedRestart,
    MemoryKeeper,
    LiveConfig,
    removeAbandoned,
    startNode,
    surviveLostConnections,
  } = await import('../server/index.ts');
  const { pinoLogger, promMetrics } = await import('../lib/telemetry/index.ts');
  const live = new LiveConfig(read);
  const config = live.current;
  const log = pinoLogger({
    level: config.log.level,
    name: config.name,
    destination: config.log.file ?? 'stdout',
  });
  using _survival = surviveLostConnections(log);
  // This timer keeps the process alive while the node waits to join, because nothing else does.
  const alive = setInterval(() => {}, 2 ** 30);
  const signalName = () => String((stopSignal.reason as Error).message);
  const limitStop = () => setTimeout(() => process.exit(FAILED), STOP_MS_MAX).unref();
  let stopLimit: NodeJS.Timeout | undefined;
  const stopping = new Promise<'requested'>((resolve) => {
    const stop = () => {
      log.info({ signal: signalName() }, 'Stopping');
      resolve('requested');
      stopLimit = limitStop();
    };
    stopSignal.addEventListener('abort', stop, { once: true });
    // The stop signal may have fired while the node was still being loaded.
    if (stopSignal.aborted) stop();
  });
  using _memory = new MemoryKeeper(config);
  using retainedRoot = new RetainedRoot(systemClock);
  try {
    if (purpose?.foldersBegin !== undefined) await removeAbandoned(tmpdir(), purpose.foldersBegin);
    const metrics = promMetrics();
    for (;;) {
      if (stopSignal.aborted) return 0;
      const node = await startNode(live, {
        log,
        metrics,
        signal: stopSignal,
        retainedRoot,
        askPin: (question) => askPin(io, question),
        isTemporary: purpose?.foldersBegin !== undefined,
        firstRootToken: purpose?.firstRootToken,
        setUp: purpose?.setUp,
      });
      await purpose?.greet();
      let ended = await Promise.race([stopping, node.stopped]);
      // Orchestrators send SIGTERM. A person who presses Ctrl-C does not want to wait.
      if (ended === 'requested' && signalName().includes('SIGTERM')) {
        clearTimeout(stopLimit);
        const waited = Promise.race([node.waitForTurn(), once(process, 'SIGINT')]);
        ended = await Promise.race([waited.then(() => stopping), node.stopped]);
        limitStop();
      }
      if (ended === 'requested') {
        await node.stop();
        return 0;
      }
      if (ended.because instanceof PlannedRestart)
        log.info({ because: ended.because.message }, 'Restarting the node');
      else log.error({ error: describe(ended.because) }, 'The node has stopped unexpectedly');
      // The restart with empty state is recorded first, because a crash from here on must not restore the old state.
      const isRestarting = await shouldRestart(config.dataDir, ended.because, systemClock);
      await node.stop(isRestarting ? 'begin-again' : undefined);
      if (!isRestarting) return exitCodeOf(ended.because);
    }
  } catch (error) {
    log.error({ error: describe(error) }, 'The node cannot start');
    if (stopSignal.aborted) return 0;
    throw error;
  } finally {
    clearInterval(alive);
    await log.flush();
  }
}

/** Asks for a PIN at the terminal until the node is stopped. */
async function askPin(io: CliIo, question: string): Promise<string | undefined> {
  const typed = io.askHidden(question).catch((error: unknown) => {
    // After Ctrl-D nobody will type the PIN, so the node is stopped. After Ctrl-C it is stopping already, and a second
    // signal would kill it.
    if (!io.signal.aborted) process.kill(process.pid, 'SIGINT');
    throw error;
  });
  const ended = new Promise<undefined>((resolve) => {
    io.signal.addEventListener('abort', () => resolve(undefined), { once: true });
  });
  return await Promise.race([typed, ended]);
}

function exitCodeOf(error: unknown): number {
  return error instanceof InvariantError ? InvariantError.EXIT_STATUS : FAILED;
}

function describe(error: unknown): Payload {
  if (error instanceof StrongroomError) return { code: error.code, message: error.message };
  if (error instanceof InvariantError) {
    return { code: 'invariant', message: error.message, facts: error.facts };
  }
  return { message: error instanceof Error ? (error.stack ?? error.message) : String(error) };
}
