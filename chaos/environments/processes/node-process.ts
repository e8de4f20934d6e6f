import { readFile } from 'node:fs/promises';
import {
  type Launch,
  type Launched,
  launchHere,
  launchNode,
  type NodeFiles,
  nodeFiles,
  nodeProgram,
  type Ready,
  untilServing,
  writeNodeConfig,
} from '../../../src/cli/local-cluster/index.ts';
import { InvariantError } from '../../../src/lib/index.ts';
import type { NodeConfigInput } from '../../../src/server/config/index.ts';
import { strongroomProgram } from '../../heal/program-files.ts';
import { executableOf } from './other-build.ts';
import { isStopped } from './system-signs.ts';

/** Timeout for a node's start. It is long, because ten nodes may start at once on a busy machine. */
const READY_MS = 180_000;
/** How long an exiting node may take to complete its requests, or to rebuild its state and serve again. */
const ENDING_MS = 20_000;
const LOG_TAIL = 3_000;
const METRICS_MS = 5_000;

export interface NodeStart {
  /** The node's main module. The default is that of this build. */
  readonly program?: string | undefined;
  /** Starts the node's program. The default is a process on this machine. */
  readonly launch?: Launch | undefined;
}

/** A real node: a process with its own data directory and log file, which can be stopped and started at any time. */
export class NodeProcess implements NodeFiles {
  readonly name: string;
  readonly dataDir: string;
  readonly configFile: string;
  readonly logFile: string;
  readonly tokenFile: string;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #own: string;
  readonly #launch: Launch;
  #config: NodeConfigInput;
  #program: string;
  #launched: Launched | undefined;
  #ready: Ready | undefined;
  #starting: Promise<Ready> | undefined;
  /** The last process that this object stopped. */
  #stopped: Launched | undefined;
  /** Pending launch, because a node may have to stop while it is still being launched. */
  #launching: Promise<unknown> = Promise.resolve();
  #restartsOnExit = false;
  /** Whether one of its processes has exited because of a failed invariant. */
  hasBrokenInvariant = false;

  /** @param folder for files whose path is not in the configuration. */
  constructor(
    folder: string,
    config: NodeConfigInput,
    environment: Readonly<Record<string, string>> = {},
    { program = strongroomProgram, launch = launchHere }: NodeStart = {},
  ) {
    const { configFile, logFile, tokenFile } = nodeFiles(folder);
    this.name = config.name;
    this.dataDir = config.dataDir;
    this.configFile = configFile;
    this.logFile = logFile;
    this.tokenFile = tokenFile;
    this.#environment = environment;
    this.#own = program;
    this.#program = program;
    this.#launch = launch;
    this.#config = config;
    this.configure(config);
  }

  /** The configuration for the next start. */
  get config(): NodeConfigInput {
    return this.#config;
  }

  configure(config: NodeConfigInput): void {
    writeNodeConfig(this, config);
    this.#config = config;
  }

  get ready(): Ready {
    if (this.#ready === undefined) throw new Error(`Node ${this.name} was never ready`);
    return this.#ready;
  }

  get wasReady(): boolean {
    return this.#ready !== undefined;
  }

  get pid(): number {
    const pid = this.#launched?.pid;
    if (pid === undefined) throw new Error(`Node ${this.name} is not running`);
    return pid;
  }

  get running(): boolean {
    return this.#launched?.running ?? false;
  }

  /** False if the system does not say, as for a container. */
  async isPaused(): Promise<boolean> {
    const pid = this.#launched?.pid;
    return pid !== undefined && (await isStopped(pid));
  }

  /**
   * Makes sure that the node runs and serves, whatever its current state. Waits for a start that is in progress. If the
   * node is exiting, waits for that and starts it again. From then on the node is restarted whenever it exits, as a
   * service manager would, because the effects of a fault may end it a moment later. A call to `stop` ends this. If
   * that happens during the call, it resolves, because the caller of `stop` decides what comes next.
   * @throws Error with the end of the node's log.
   */
  async ensureStarted(): Promise<void> {
    this.#restartsOnExit = true;
    try {
      const underWay = this.#starting;
      if (underWay === undefined) await this.#decided();
      // A start that began earlier may fail because of a fault that has been healed since.
      else if (await this.#isOver(underWay)) return;
      await (this.#starting ?? (this.running ? undefined : this.start()));
    } catch (error) {
      if (this.#stopped !== this.#launched) throw error;
    }
  }

  /** Whether no other start is needed, because the node serves or was stopped on purpose. */
  #isOver(start: Promise<Ready>): Promise<boolean> {
    return start.then(
      () => true,
      () => this.#stopped !== undefined && this.#stopped === this.#launched,
    );
  }

  /** Resolves when the node has exited or serves. Kills it if neither happens in time. */
  async #decided(): Promise<void> {
    const launched = this.#launched;
    if (launched?.running !== true) return;
    try {
      await untilServing(this, launched, { readyMs: ENDING_MS });
    } catch {
      await launched.signal('SIGKILL');
      await launched.ended;
    }
  }

  /**
   * Starts the node and waits until it serves (sealed or not).
   * @throws Error with the end of its log.
   */
  start(): Promise<Ready> {
    const starting = this.#start().finally(() => {
      if (this.#starting === starting) this.#starting = undefined;
    });
    this.#starting = starting;
    return starting;
  }

  async #start(): Promise<Ready> {
    const launching = launchNode(this, {
      // The program is compiled, so it does not need the loader of this process.
      program: nodeProgram(this.#program, []),
      launch: (program) => this.#launch({ ...program, runtime: executableOf(this.#program) }),
      environment: this.#environment,
    });
    this.#launching = launching.catch(() => undefined);
    const launched = await launching;
    this.#launched = launched;
    const ended = launched.ended.then((status) => {
      if (status === InvariantError.EXIT_STATUS) this.hasBrokenInvariant = true;
    });
    this.#ready = await untilServing(this, launched, { readyMs: READY_MS, logTail: LOG_TAIL });
    // A node that never served is not restarted. The caller of this method gets the error.
    void ended.then(() => this.#endedAfterServing(launched));
    return this.#ready;
  }

  #endedAfterServing(launched: Launched): void {
    if (!this.#restartsOnExit || launched !== this.#launched || launched === this.#stopped) return;
    this.ensureStarted().catch(() => undefined);
  }

  /** Sets the main module for the next start. Undefined selects the original one. */
  useProgram(main: string | undefined): void {
    this.#program = main ?? this.#own;
  }

  /** Resolves when the signal was sent. Does nothing if the process has exited. */
  async signal(name: NodeJS.Signals): Promise<void> {
    await this.#launched?.signal(name);
  }

  /**
   * Stops the node with this signal and waits until it has exited.
   * @returns its exit code, or null after a kill.
   */
  async stop(name: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.#restartsOnExit = false;
    await this.#launching;
    const launched = this.#launched;
    if (launched === undefined) return null;
    if (this.running) this.#stopped = launched;
    await launched.signal(name);
    return launched.ended;
  }

  /** Whether a worker has begun to serve clients since the node's start, and none has ended since. */
  async hasServingWorker(): Promise<boolean> {
    const lines = (await this.log()).split('\n');
    const own = lines.filter((line) => line.includes(`"pid":${this.pid},`));
    const latest = own.findLast((line) => /A worker (?:serves clients|has ended)/.test(line));
    return latest?.includes('serves clients') === true;
  }

  /** The reads that workers have answered themselves since the node's start. @throws Error if it does not answer. */
  async workerReads(): Promise<number> {
    const signal = AbortSignal.timeout(METRICS_MS);
    const metrics = await fetch(`http://${this.ready.metricsAddress}/metrics`, { signal });
    return Number(/^strongroom_worker_reads_total (\d+)$/m.exec(await metrics.text())?.[1] ?? 0);
  }

  log(): Promise<string> {
    return readFile(this.logFile, 'utf8');
  }
}
