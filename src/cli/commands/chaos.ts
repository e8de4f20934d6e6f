import { caText, programVersion } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { type ChaosConsole, type LiveOptions, loadChaos } from '../load-chaos.ts';
import { resolveTarget } from '../requests/target.ts';

const scenarioArg = { '<scenario>': 'name in the library, or a file' };
const dryRunFlag = {
  '--dry-run': flag.switch('with --target: only show each action and check the permissions'),
};
const folderArg = { '<folder>': 'the folder of the run' };

/** `strongroom chaos`: runs fault scenarios against clusters that may break. */
export const chaosCommands: CommandTable = {
  chaos: {
    about: 'run fault scenarios and check that nothing is lost',
    isLocal: true,
  },
  'chaos list': {
    about: 'list scenarios, faults, workloads, checks and environments',
    run: async (cli) => (await loadChaos()).list(consoleOf(cli)),
  },
  'chaos target': {
    about: "write a target file and a token for game days, from the cluster's members",
    args: { '<file>': 'such as staging.yaml; an existing one keeps its settings' },
    flags: {
      '--ssh <user>': "for the packages: the user on the nodes; default: SSH's configuration",
      '--context <name>': "for the Helm chart: kubectl's context; default: the current one",
      '--hsm <host:port>': flag.list('a network HSM or key service to block in an outage'),
    },
    run: async (cli, file: string) => {
      const { io, options } = cli;
      const { ca, insecurePlaintext } = resolveTarget(io, options);
      const request = {
        file,
        cli: cli.at(''),
        caPem: ca && caText(ca),
        insecurePlaintext,
        ssh: options.text('ssh'),
        context: options.text('context'),
        hsm: options.list('hsm'),
      };
      return (await loadChaos()).target(request, consoleOf(cli));
    },
  },
  'chaos day': {
    about: 'hold the standard game day and write its report; exit status 3 if it fails',
    flags: {
      '--target <file>': 'the running cluster; default: a throw-away cluster on this machine',
      '--yes <name>': 'the name of that cluster, instead of typing it',
      ...dryRunFlag,
      '--out <folder>': 'folder for the report and the record',
      '--compare <folder>': "an earlier day; default: the cluster's latest in chaos-runs",
      '--prometheus <url>': 'check the alerts of this Prometheus; faults then last longer',
      '--prometheus-cluster <label>': 'the label "cluster", if Prometheus watches several',
      '--prometheus-token-file <file>': 'a file with a bearer token for Prometheus',
    },
    run: async (cli) => {
      const { options } = cli;
      const url = options.text('prometheus');
      const cluster = options.text('prometheus-cluster');
      const tokenFile = options.text('prometheus-token-file');
      if (url === undefined && (cluster ?? tokenFile) !== undefined)
        throw usageError('Give the address of Prometheus with --prometheus');
      const request = {
        out: options.text('out'),
        compare: options.text('compare'),
        prometheus: url === undefined ? undefined : { url, cluster, tokenFile },
        live: liveOf(cli),
      };
      return (await loadChaos()).day(request, consoleOf(cli));
    },
  },
  'chaos run': {
    about: 'run a scenario; exit status 3 if its verdict is "failed"',
    args: scenarioArg,
    flags: {
      '--on <ground>': flag.text('simulation, processes, containers or live', {
        preset: 'processes',
      }),
      '--seed <number>': flag.count('seed for everything random; printed with the verdict'),
      '--workers <count>': flag.count('workers per node; by default, odd seeds have one', {
        range: [0, 63],
      }),
      '--out <folder>': 'folder for the record',
      '--target <file>': 'with --on live: the running cluster, and what may be done to it',
      '--yes <name>': 'with --on live: the name of the cluster, instead of typing it',
      ...dryRunFlag,
    },
    run: async (cli, scenario: string) => {
      const { options } = cli;
      const request = {
        scenario,
        ground: options.text('on') ?? '',
        seed: options.number('seed'),
        workers: options.number('workers'),
        out: options.text('out'),
        live: liveOf(cli),
      };
      return (await loadChaos()).run(request, consoleOf(cli));
    },
  },
  'chaos simulate': {
    about: 'run a scenario in the deterministic simulation, for many seeds',
    args: scenarioArg,
    flags: {
      '--seeds <count>': flag.count('number of seeds', { preset: '100' }),
      '--from <seed>': flag.count('the first seed', { preset: '1' }),
    },
    run: async (cli, scenario: string) => {
      const { options } = cli;
      const request = {
        scenario,
        seeds: options.number('seeds') ?? 1,
        from: options.number('from') ?? 1,
      };
      return (await loadChaos()).simulate(request, consoleOf(cli));
    },
  },
  'chaos replay': {
    about: 'repeat a recorded run',
    args: folderArg,
    flags: {
      '--target <file>': 'for a run on a live cluster: its target file',
      '--yes <name>': 'the name of that cluster, instead of typing it',
    },
    run: async (cli, folder: string) =>
      (await loadChaos()).replay(folder, liveOf(cli), consoleOf(cli)),
  },
  'chaos report': {
    about: 'show the verdict of a run, and write its HTML report again',
    args: folderArg,
    flags: {
      '--html <file>': 'where the report is written; default: report.html in the folder',
      '--compare <folder>': 'for a standard day: an earlier one to compare it with',
    },
    run: async (cli, folder: string) => {
      const request = {
        folder,
        html: cli.options.text('html'),
        compare: cli.options.text('compare'),
      };
      return (await loadChaos()).report(request, consoleOf(cli));
    },
  },
  'chaos stop': {
    about: 'stop a run from another terminal and undo its faults',
    args: folderArg,
    run: async (cli, folder: string) => (await loadChaos()).stop(folder, consoleOf(cli)),
  },
  'chaos heal': {
    about: 'undo the faults of a run that was killed',
    args: folderArg,
    run: async (cli, folder: string) => (await loadChaos()).heal(folder, consoleOf(cli)),
  },
};

const liveOf = ({ options }: Cli): LiveOptions => ({
  target: options.text('target'),
  yes: options.text('yes'),
  dryRun: options.flag('dry-run'),
});

function consoleOf(cli: Cli): ChaosConsole {
  const { io, format } = cli;
  return {
    format,
    print: (view) => cli.print(view),
    columns: io.isTerminal ? io.columns() : Number.POSITIVE_INFINITY,
    say: (line) => io.err(`${line}\n`),
    isTerminal: io.isTerminal,
    ask: (question) => io.ask(question),
    signal: io.signal,
    programVersion: programVersion(),
  };
}
