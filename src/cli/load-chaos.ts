import { listProgramFolder, packageFolder } from '../lib/index.ts';
import type { Cli } from './cli.ts';
import { usageError } from './errors/usage.ts';
import type { Format, View } from './output/document.ts';

/** The terminal, as the chaos commands use it. */
export interface ChaosConsole {
  readonly format: Format;
  print(view: View): void;
  /** Prints progress and remarks to standard error. */
  say(line: string): void;
  /** Whether standard error is a terminal. */
  readonly isTerminal: boolean;
  /** Maximum width of tables. Unlimited if standard output is not a terminal. */
  readonly columns: number;
  /** Asks a question at the terminal. Undefined if there is no terminal. */
  ask(question: string): Promise<string | undefined>;
  /** Fires at Ctrl-C. The run then heals all faults and ends. */
  readonly signal: AbortSignal;
  readonly programVersion: string;
}

export interface ChaosRunOptions {
  /** The name of a built-in scenario, or a scenario file. */
  readonly scenario: string;
  readonly ground: string;
  readonly seed: number | undefined;
  /** The number of workers of each node. Default: the seed decides. */
  readonly workers: number | undefined;
  /** Folder of the run. Default: a new one below `chaos-runs`. */
  readonly out: string | undefined;
  readonly live: LiveOptions;
}

/** Options of `--on live`. */
export interface LiveOptions {
  /** The file that names the running cluster and the faults that its operator allows. */
  readonly target: string | undefined;
  /** The cluster's name, which confirms the run without a question. */
  readonly yes: string | undefined;
  /** Only shows the actions and checks the permissions. */
  readonly dryRun?: boolean;
}

export interface TargetOptions {
  readonly file: string;
  /** Calls the cluster as the user, in the root namespace. */
  readonly cli: Pick<Cli, 'call'>;
  readonly caPem: string | undefined;
  readonly insecurePlaintext: boolean;
  /** The user for SSH. */
  readonly ssh: string | undefined;
  /** The context of kubectl. */
  readonly context: string | undefined;
  /** Addresses of the HSM or key service. */
  readonly hsm: readonly string[];
}

export interface DayOptions extends Pick<ChaosRunOptions, 'out' | 'live'> {
  /** An earlier day. Default: the cluster's latest one below `chaos-runs`. */
  readonly compare: string | undefined;
  readonly prometheus: PrometheusOptions | undefined;
}

export interface PrometheusOptions {
  readonly url: string;
  /** A file with a bearer token. */
  readonly tokenFile?: string | undefined;
  /** The value of the label `cluster`, if the server watches several clusters. */
  readonly cluster?: string | undefined;
}

export interface SimulateOptions {
  readonly scenario: string;
  readonly from: number;
  readonly seeds: number;
}

export interface ReportOptions {
  /** Folder of the run. */
  readonly folder: string;
  /** Where the HTML page is written. Default: the run's folder. */
  readonly html: string | undefined;
  /** Another standard day to compare this one with. */
  readonly compare?: string | undefined;
}

/**
 * The only interface from the command line to `chaos/`. A node's code is built without that folder, so nothing else
 * in `src/` may import it. Each method returns the exit status.
 */
export interface ChaosCommands {
  list(console: ChaosConsole): Promise<number>;
  target(options: TargetOptions, console: ChaosConsole): Promise<number>;
  run(options: ChaosRunOptions, console: ChaosConsole): Promise<number>;
  day(options: DayOptions, console: ChaosConsole): Promise<number>;
  simulate(options: SimulateOptions, console: ChaosConsole): Promise<number>;
  /** Repeats a recorded run with the same scenario, environment and seed. */
  replay(folder: string, live: LiveOptions, console: ChaosConsole): Promise<number>;
  report(options: ReportOptions, console: ChaosConsole): Promise<number>;
  heal(folder: string, console: ChaosConsole): Promise<number>;
  /** Ends a run from another terminal. The run heals its faults. If its process has died, this command heals them. */
  stop(folder: string, console: ChaosConsole): Promise<number>;
}

/** Loads the chaos commands. @throws StrongroomError `cli.usage` in a build without them. */
export async function loadChaos(): Promise<ChaosCommands> {
  const isSource = import.meta.url.endsWith('.ts');
  const url = new URL(isSource ? 'chaos/cli/commands.ts' : 'dist-chaos/chaos.js', packageFolder);
  if (listProgramFolder(new URL('.', url)).length === 0) {
    throw usageError(
      'This build of strongroom does not include the chaos tools: use a release for Linux, or run npm run build in a clone',
    );
  }
  const module = (await import(url.href)) as { readonly chaosCommands: ChaosCommands };
  return module.chaosCommands;
}
