import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import {
  type Clock,
  type Deferred,
  deferred,
  StrongroomError,
  sleep,
  waitingClock,
} from '../../lib/index.ts';
import { OwnProcesses } from './own-processes.ts';

export interface ProgramOptions {
  /** A path, or a name to look up in `PATH` of `env`. */
  readonly command: string;
  readonly args?: readonly string[];
  /** The program's whole environment. Nothing is added. */
  readonly env: Readonly<Record<string, string>>;
  readonly cwd?: string | undefined;
  /** The program's standard streams, as for `spawn`; by default, those of this process. */
  readonly stdio?: StdioOptions;
  readonly stopSignal?: NodeJS.Signals;
  /** Time after `stopSignal` until the remaining processes are killed. */
  readonly killAfterMs?: number;
  /** Changes within this time after the first one cause a single restart. */
  readonly gatherMs?: number;
  /** Called for each new process, before it can print anything. */
  readonly onStart?: (child: ChildProcess) => void;
  /** Whether the program gets the keys of a terminal; by default, if this process has one. */
  readonly sharesTerminal?: boolean;
  readonly clock?: Clock;
}

/** How a program has ended: by an exit code or by a signal. The other field is null. */
export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

interface Run {
  readonly child: ChildProcess;
  readonly processes: OwnProcesses;
  /** Resolves when the program and everything that had to end with it are gone. */
  readonly gone: Promise<Ending>;
  wasSignalled: boolean;
}

const KILL_AFTER_MS = 10_000;
const GATHER_MS = 1_000;
/** Polling interval for the end of grandchildren, for which there is no event. */
const LOOK_MS = 20;
/** The status that shells report for a command that could not be started. */
const NOT_STARTED: Ending = { code: 127, signal: null };
const ends: ReadonlySet<string> = new Set(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']);

/**
 * A program and everything that it starts, as if it ran directly. Without a terminal, it has its own process group.
 * With one, it stays in the group of this process. Only there can it read from the terminal and receive Ctrl-C and
 * Ctrl-Z, and the shell notices if it is stopped.
 */
export class SupervisedProgram {
  /** Resolves when the program has ended and will not be restarted. */
  readonly ended: Promise<Ending>;
  /** Whether keys of the terminal reach the program without this process. */
  readonly sharesTerminal: boolean;
  readonly #options: ProgramOptions;
  readonly #clock: Clock;
  readonly #end: Deferred<Ending> = deferred();
  readonly #stopping = new AbortController();
  #env: Readonly<Record<string, string>>;
  #run: Run | undefined;
  /** A requested restart, until the next process runs. */
  #next: (Deferred<boolean> & { readonly gathered: Deferred<void> }) | undefined;

  constructor(options: ProgramOptions) {
    this.#options = options;
    this.#env = options.env;
    this.#clock = options.clock ?? waitingClock;
    this.sharesTerminal = options.sharesTerminal ?? hasTerminal();
    this.ended = this.#end.promise;
  }

  /** Id of the current process. */
  get pid(): number | undefined {
    return this.#run?.child.pid;
  }

  /** @throws StrongroomError `delivery.not-started` */
  async start(): Promise<void> {
    const run = await this.#launch();
    void this.#follow(run);
  }

  /**
   * Ends the program, and starts it with another environment. Further calls until then share this restart, and the last
   * environment is used. A program that has ended successfully by itself is not restarted.
   *
   * @param isUrgent whether to restart without waiting for further changes.
   * @returns true once it runs again, false if it never will.
   * @throws StrongroomError `delivery.not-started`
   */
  restart(
    env: Readonly<Record<string, string>> = this.#env,
    { isUrgent = false } = {},
  ): Promise<boolean> {
    this.#env = env;
    if (this.#next === undefined) {
      const gatherMs = this.#options.gatherMs ?? GATHER_MS;
      const gathered = deferred<void>();
      void sleep(this.#clock, gatherMs, this.#stopping.signal).then(() => gathered.resolve());
      this.#next = { ...deferred<boolean>(), gathered };
      void gathered.promise.then(() => this.#signalStop());
    }
    if (isUrgent) this.#next.gathered.resolve();
    return this.#next.promise;
  }

  /**
   * Signals only the program, because it knows best which of its processes need the signal.
   * @param isHeard whether the program has already received it from the terminal.
   */
  signal(name: NodeJS.Signals, { isHeard = false } = {}): void {
    // A user who ends the program does not want it to restart.
    if (ends.has(name) && (this.#next !== undefined || name === 'SIGTERM')) this.#stopping.abort();
    if (isHeard) return;
    if (ends.has(name)) this.#run?.processes.note();
    this.#run?.processes.signalProgram(name);
  }

  /** Ends the program without a restart. */
  stop(): Promise<Ending> {
    this.#stopping.abort();
    this.#signalStop();
    return this.ended;
  }

  async #launch(): Promise<Run> {
    const { command, args = [], cwd, stdio = 'inherit', onStart } = this.#options;
    const hasOwnGroup = !this.sharesTerminal;
    const child = spawn(command, args, {
      env: this.#env,
      stdio,
      detached: hasOwnGroup,
      ...(cwd === undefined ? {} : { cwd }),
    });
    const exited = new Promise<Ending>((resolve) => {
      child.once('exit', (code, signal) => resolve({ code, signal }));
    });
    const started = new Promise<void>((resolve, reject) => {
      child.once('spawn', resolve);
      child.on('error', (cause) => reject(notStarted(this.#options, cause)));
    });
    if (child.pid !== undefined) onStart?.(child);
    await started;
    const processes = new OwnProcesses(child.pid ?? 0, hasOwnGroup);
    const gone = exited.then(async (ending) => {
      await this.#endRest(processes);
      return ending;
    });
    this.#run = { child, processes, gone, wasSignalled: false };
    return this.#run;
  }

  async #follow(first: Run): Promise<void> {
    for (let run = first; ; ) {
      const ending = await run.gone;
      const next = this.#next;
      // The program may have failed because of the very change that causes the restart.
      const isWanted = run.wasSignalled || ending.code !== 0;
      if (next !== undefined && isWanted) await next.gathered.promise;
      if (next === undefined || !isWanted || this.#stopping.signal.aborted) {
        next?.resolve(false);
        return this.#end.resolve(ending);
      }
      // A failed program may have left processes that would disturb the next run.
      run.processes.note();
      await this.#endRest(run.processes);
      // Later changes need another restart.
      this.#next = undefined;
      try {
        run = await this.#launch();
        next.resolve(true);
      } catch (error) {
        next.reject(error);
        return this.#end.resolve(NOT_STARTED);
      }
    }
  }

  #signalStop(): void {
    const run = this.#run;
    if (run === undefined || run.wasSignalled) return;
    run.wasSignalled = true;
    const { stopSignal = 'SIGTERM', killAfterMs = KILL_AFTER_MS } = this.#options;
    run.processes.note();
    run.processes.signalProgram(stopSignal);
    // A stopped process handles no other signal.
    run.processes.signalProgram('SIGCONT');
    const timer = this.#clock.after(killAfterMs, () => run.processes.kill());
    void run.gone.then(() => timer.cancel());
  }

  async #endRest(processes: OwnProcesses): Promise<void> {
    if (processes.rest().length === 0) return;
    const { stopSignal = 'SIGTERM', killAfterMs = KILL_AFTER_MS } = this.#options;
    processes.signalRest(stopSignal);
    processes.signalRest('SIGCONT');
    const untilMs = this.#clock.monotonicMs() + killAfterMs;
    while (processes.rest().length > 0) {
      if (this.#clock.monotonicMs() >= untilMs) return processes.signalRest('SIGKILL');
      await sleep(this.#clock, LOOK_MS);
    }
  }
}

/** Whether there is a controlling terminal, even with redirected streams: programs ask for passwords on it. */
export function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r+'));
    return true;
  } catch {
    return false;
  }
}

function notStarted({ command, cwd }: ProgramOptions, cause: Error): StrongroomError {
  const code = 'code' in cause ? String(cause.code) : '';
  const orFolder = cwd === undefined ? '' : `, or no folder ${cwd}`;
  const why: Readonly<Record<string, string>> = {
    ENOENT: `there is no such program${orFolder}${/\s/.test(command) ? `; a line for the shell goes after "sh -c"` : ''}`,
    EACCES: 'it is not executable by this user',
    E2BIG: 'its arguments and variables are too long for this system',
  };
  return new StrongroomError(
    'delivery.not-started',
    `Cannot start ${JSON.stringify(command)}: ${why[code] ?? code}`,
    { details: { reason: code }, cause },
  );
}
