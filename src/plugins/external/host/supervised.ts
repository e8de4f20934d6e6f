import { backoffMs, type Clock, deferred, StrongroomError } from '../../../lib/index.ts';
import type { PluginId, Registered } from '../catalogue.ts';
import { isOfPlugin, isOutage } from '../plugin-failure.ts';
import { type PluginProcess, unavailable } from './plugin-process.ts';
import { PluginFault } from './program.ts';

/** The pause before a restart. The first failure has none. */
const PAUSE = { minMs: 250, maxMs: 10_000 };
/** A process that ran for this long has ended the series of failures. */
const STABLE_MS = 60_000;

/** The time during which this node leads with the same barrier, so that nobody else changes what a plug-in has cached. */
export interface Term {
  isOver(): boolean;
}

/** What a supervised plug-in needs from the host. */
export interface Supervisor {
  readonly clock: Clock;
  /** @throws StrongroomError if this node is sealed, stops or doesn't lead. */
  term(): Term;
  registered(id: PluginId): Registered | undefined;
  /** @throws PluginFault */
  spawn(plugin: Registered, job: Job<unknown>): Promise<PluginProcess>;
  report(job: Job<unknown>, why: string): void;
}

/** The mount or connection that a process serves. */
export interface Job<Instance> {
  /** Whether a tenant decides where the plug-in connects. */
  readonly isOfTenant: boolean;
  /** Names the mount or connection for operators. */
  usedBy(): string;
  plugin(): PluginId;
  /** Changes with the settings that `setUp` uses. */
  settings(): string;
  setUp(process: PluginProcess, term: Term): Promise<Instance>;
  /** Lets the plug-in close its own connections. */
  readonly closeMethod: (process: PluginProcess) => Promise<unknown>;
}

/** One process from its start to its end. */
interface Run<Instance> {
  readonly signature: string;
  readonly term: Term;
  readonly ready: Promise<{ readonly process: PluginProcess; readonly instance: Instance }>;
  /** Resolves when the run was replaced and has no users. */
  readonly idle: ReturnType<typeof deferred<void>>;
  users: number;
}

type Fail = (why: string, how?: { readonly isQuiet: boolean }) => void;

/** Runs the plug-in of one mount or connection, and replaces its process when that has failed or is outdated. */
export class Supervised<Instance> {
  readonly job: Job<Instance>;
  readonly #host: Supervisor;
  #run: Run<Instance> | undefined;
  /** Resolves when all earlier processes have ended. Two at once would each miss the other's writes. */
  #previous: Promise<unknown> = Promise.resolve();
  #failure: { readonly count: number; readonly untilMs: number; readonly why: string } | undefined;
  /** The signature of the run that failed last. Other settings are tried without a pause. */
  #failedSignature = '';

  constructor(host: Supervisor, job: Job<Instance>) {
    this.#host = host;
    this.job = job;
  }

  /** Runs `work` with the plug-in, which is started if necessary. @throws StrongroomError `plugin.unavailable` */
  async use<T>(work: (instance: Instance) => Promise<T>): Promise<T> {
    const run = this.#current();
    run.users++;
    try {
      return await work((await run.ready).instance);
    } finally {
      if (--run.users === 0 && this.#run !== run) run.idle.resolve();
    }
  }

  /** Ends the process once its requests are answered. The next request starts another. */
  retire(): Promise<unknown> {
    const run = this.#run;
    this.#run = undefined;
    this.#failure = undefined;
    if (run === undefined) return this.#previous;
    if (run.users === 0) run.idle.resolve();
    const end = async () => {
      const { process } = await run.ready;
      await run.idle.promise;
      await this.job.closeMethod(process).catch(() => {});
      process.kill(RETIRED);
    };
    this.#previous = end().catch(() => {});
    return this.#previous;
  }

  /** Ends the process if it is no longer what the catalogue and the settings describe. */
  retireIfOutdated(): void {
    const signature = this.#signature(this.#host.registered(this.job.plugin()));
    if (this.#run !== undefined && this.#run.signature !== signature) void this.retire();
  }

  #signature(plugin: Registered | undefined): string {
    return JSON.stringify(plugin) + this.job.settings();
  }

  #current(): Run<Instance> {
    const term = this.#host.term();
    const plugin = this.#host.registered(this.job.plugin());
    const signature = this.#signature(plugin);
    if (this.#run?.signature === signature && this.#run.term === term) return this.#run;
    if (this.#run !== undefined || signature !== this.#failedSignature) void this.retire();
    const failure = this.#failure;
    if (failure !== undefined && failure.untilMs > this.#host.clock.monotonicMs())
      throw unavailable(this.job.plugin(), failure.why);
    const fail: Fail = (why, how) => this.#failed(run, why, { startedMs, ...how });
    const startedMs = this.#host.clock.monotonicMs();
    const ready = this.#start(plugin, term, fail);
    const run: Run<Instance> = { signature, term, ready, idle: deferred(), users: 0 };
    this.#run = run;
    return run;
  }

  async #start(plugin: Registered | undefined, term: Term, fail: Fail) {
    await this.#previous;
    let process: PluginProcess | undefined;
    try {
      if (plugin === undefined) throw new PluginFault('it is not in the catalogue');
      process = await this.#host.spawn(plugin, this.job);
      const instance = await this.job.setUp(process, term);
      void process.ended.then(fail);
      return { process, instance };
    } catch (error) {
      process?.kill(RETIRED);
      const why = reasonOf(error);
      // Settings that a database plug-in refuses are a mistake in a request, and no failure of the plug-in.
      fail(why, { isQuiet: plugin?.kind === 'database' && isOfPlugin(error) });
      // The caller may see what the plug-in has refused, and has to know if the leader has changed.
      const isOwn = error instanceof StrongroomError && !isOutage(error);
      throw isOwn ? error : unavailable(this.job.plugin(), why);
    }
  }

  #failed(
    run: Run<Instance>,
    why: string,
    { startedMs, isQuiet }: { readonly startedMs: number; readonly isQuiet?: boolean },
  ): void {
    if (this.#run !== run) return;
    const nowMs = this.#host.clock.monotonicMs();
    const before = nowMs - startedMs > STABLE_MS ? 0 : (this.#failure?.count ?? 0);
    const untilMs = before === 0 ? 0 : nowMs + backoffMs(PAUSE, before);
    this.#run = undefined;
    this.#failure = { count: before + 1, untilMs, why };
    this.#failedSignature = run.signature;
    if (isQuiet !== true && !run.term.isOver()) this.#host.report(this.job, why);
  }
}

const RETIRED = 'it was stopped';

/** Says why a start failed, without any text of the plug-in. */
function reasonOf(error: unknown): string {
  if (error instanceof PluginFault) return error.message;
  if (!(error instanceof StrongroomError))
    return `it could not be started (${(error as NodeJS.ErrnoException).code ?? 'error'})`;
  return String(error.details['outage'] ?? 'it refused its set-up');
}
