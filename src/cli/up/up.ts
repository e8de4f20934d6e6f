import { resolve } from 'node:path';
import { homePath, StrongroomError } from '../../lib/index.ts';
import { openBackup } from '../backups/open-backup.ts';
import { formatOf } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { Options } from '../input/options.ts';
import type { CliIo } from '../io.ts';
import {
  clientOf,
  discardCluster,
  isFounded,
  type LocalCluster,
  type LocalOptions,
  MemberReader,
  missingForToken,
  nodeProgram,
  pidOf,
  readLocalCluster,
  readyOf,
  removeLocalPostgres,
  type StartedCluster,
  startCluster,
  stopCluster,
  stopLocalPostgres,
} from '../local-cluster/index.ts';
import { rendererOf } from '../output/document.ts';
import { missingCommandFolder } from './command-folder.ts';
import { type FlagOptions, mergeOptions } from './flag-options.ts';
import { showLiveTable } from './live-table.ts';
import { nextSteps } from './next-steps.ts';
import { withPostgres } from './with-postgres.ts';

const BASE_PORT = 8200;
const NODES_MAX = 20;

export interface UpFlags {
  readonly voters?: number;
  readonly replica?: readonly string[] | false;
  readonly replicas?: boolean;
  readonly basePort?: number;
  readonly kmipPort?: number;
  readonly data: string;
  readonly seal?: string;
  readonly detach: boolean;
  readonly insecurePlaintext?: boolean;
  readonly tickMs?: number;
  readonly restore?: string;
  readonly rehearsal?: boolean;
  readonly sharesFrom?: readonly string[];
  readonly with?: 'postgres';
}

/** Starts the cluster, or its missing nodes, and shows it until the command is stopped. */
export async function up(io: CliIo, flags: UpFlags): Promise<void> {
  const notify = (text: string) => io.err(`${text}\n`);
  if (flags.rehearsal === true && flags.restore === undefined)
    throw usageError('--rehearsal needs --restore');
  const options = localOptions(flags, notify);
  if (flags.restore !== undefined && foundedCluster(options.data) !== undefined) {
    throw usageError(
      `Cannot restore into ${options.data}: it already contains a cluster; choose another folder with --data`,
    );
  }
  // The path by which this program was called.
  const script = process.argv[1] ?? '';
  const stop = stopSignal(io);
  const parts = { program: nodeProgram(script), say: notify, signal: stop };
  const started = await startCluster(options, parts);
  const { cluster, document, unsettled } = started;
  const tried = await equip(io, started, flags, notify);
  const format = formatOf(io, new Options({ ...flags }));
  if (format !== 'table') {
    const render = await rendererOf(format);
    io.out(render({ document, table: () => '' }));
  }
  notify(`\n${stateInWords(started)}`);
  notify(nextSteps(started, missingCommandFolder(script, io.env['PATH'] ?? '')));
  if (tried !== '') notify(tried);
  if (flags.detach) {
    if (unsettled === '') return;
    throw new StrongroomError(
      'cluster.start-failed',
      `The nodes are running, but the cluster is unhealthy: ${unsettled}; see "strongroom status", or the nodes' logs in ${options.data}`,
    );
  }
  const isAnyLeft = () => isAnyRunning(cluster);
  {
    await using client = await clientOf(cluster);
    using reader = new MemberReader(client, cluster);
    // With JSON or YAML output, the table goes to standard error, so that standard output has only the document.
    const out = format === 'table' ? process.stdout : process.stderr;
    // The process ids are read each time, because a restarted node has a new one.
    const processes = {
      pidOf(name: string) {
        const node = cluster.nodes.find((candidate) => candidate.name === name);
        return node === undefined ? undefined : readyOf(node)?.pid;
      },
      isAnyLeft,
    };
    await showLiveTable(reader.read, out, processes, stop);
  }
  if (!stop.aborted) {
    notify('\nAll nodes were stopped from outside; the data is kept for the next start');
    await stopLocalPostgres(options.data, 'fast', isAnyLeft);
    return;
  }
  notify('\nStopping the nodes; the data is kept for the next start');
  await Promise.all([stopCluster(cluster.nodes), stopLocalPostgres(options.data)]);
}

/** Stops a local cluster. @throws StrongroomError `cli.usage` if there is none in the folder. */
export async function down(io: CliIo, folder: string): Promise<void> {
  const data = resolve(homePath(folder));
  const cluster = readLocalCluster(data);
  if (cluster === undefined) throw usageError(`There is no local cluster in ${data}`);
  const [stopped] = await Promise.all([stopCluster(cluster.nodes), stopLocalPostgres(data)]);
  io.err(
    stopped === 0
      ? 'No node was running\n'
      : `Stopped ${stopped} ${stopped === 1 ? 'node' : 'nodes'}; the data is kept\n`,
  );
}

/** Fires at Ctrl-C, SIGTERM, or when the terminal is closed. */
function stopSignal(io: CliIo): AbortSignal {
  const stop = new AbortController();
  process.once('SIGHUP', () => stop.abort(new Error('SIGHUP')));
  io.signal.addEventListener('abort', () => stop.abort(io.signal.reason), { once: true });
  if (io.signal.aborted) stop.abort(io.signal.reason);
  return stop.signal;
}

/**
 * Sets up a started cluster as the flags request. If that fails, the nodes that were started are stopped, and a cluster
 * that was created for a snapshot is removed.
 *
 * @returns instructions to try it.
 */
async function equip(
  io: CliIo,
  { cluster, undo }: StartedCluster,
  flags: UpFlags,
  notify: (text: string) => void,
): Promise<string> {
  const { data } = cluster.options;
  try {
    if (flags.restore !== undefined) {
      notify(`Restoring ${flags.restore}`);
      await openBackup(io, cluster, flags.restore, flags);
    }
    return await withPostgres(cluster, flags.with === 'postgres', notify);
  } catch (error) {
    await undo();
    if (flags.restore !== undefined) {
      await removeLocalPostgres(data);
      await discardCluster(cluster);
    } else await stopLocalPostgres(data, 'fast', () => isAnyRunning(cluster));
    throw error;
  }
}

function isAnyRunning({ nodes }: LocalCluster): boolean {
  return nodes.some((node) => pidOf(node) !== undefined);
}

function stateInWords({ cluster, document: { nodes }, unsettled }: StartedCluster): string {
  if (unsettled !== '') return `The nodes are running, but the cluster is unhealthy: ${unsettled}.`;
  const count = `${nodes.length} node${nodes.length === 1 ? '' : 's'}`;
  return `The cluster is up: ${count}, sealed by ${sealInWords(cluster.options.seal)}.`;
}

function sealInWords(seal: LocalOptions['seal']): string {
  switch (seal) {
    case 'pkcs11':
      return 'a SoftHSM token';
    case 'shamir':
      return 'Shamir shares (stored beside the data; for development only)';
    case 'dev':
      return 'the development seal, which protects nothing';
  }
}

/** Returns the cluster in a folder, unless its first start was interrupted before anybody could use it. */
function foundedCluster(data: string): LocalCluster | undefined {
  const cluster = readLocalCluster(data);
  return cluster !== undefined && isFounded(cluster) ? cluster : undefined;
}

function localOptions(flags: UpFlags, notify: (text: string) => void): LocalOptions {
  const data = resolve(homePath(flags.data));
  const requested = optionsOfFlags(flags);
  const before = readLocalCluster(data);
  const options: LocalOptions =
    before === undefined
      ? {
          voters: requested.voters ?? 3,
          replicas: requested.replicas ?? ['eu-west', 'us-east'],
          basePort: requested.basePort ?? BASE_PORT,
          kmipPort: requested.kmipPort,
          data,
          seal: requested.seal ?? defaultSeal(notify),
          insecurePlaintext: requested.insecurePlaintext ?? false,
          tickMs: requested.tickMs,
        }
      : isFounded(before)
        ? mergeOptions({ ...before.options, data }, requested)
        : // The cluster is still empty, so every flag can be applied.
          { ...before.options, data, ...requested };
  if (options.voters + options.replicas.length > NODES_MAX)
    throw usageError(`A local cluster has at most ${NODES_MAX} nodes`);
  return options;
}

function optionsOfFlags(flags: UpFlags): FlagOptions {
  const { voters, replica, replicas, basePort, kmipPort, seal, insecurePlaintext, tickMs } = flags;
  const regions = replica === false || replicas === false ? [] : (replica ?? []).flatMap(regionsOf);
  const wantsReplica = replica !== undefined || replicas === false;
  return {
    ...(voters === undefined ? {} : { voters }),
    ...(wantsReplica ? { replicas: regions } : {}),
    ...(basePort === undefined ? {} : { basePort }),
    ...(kmipPort === undefined ? {} : { kmipPort }),
    ...(seal === undefined ? {} : { seal: sealOf(seal) }),
    ...(insecurePlaintext === undefined ? {} : { insecurePlaintext }),
    ...(tickMs === undefined ? {} : { tickMs }),
  };
}

function defaultSeal(notify: (text: string) => void): LocalOptions['seal'] {
  const missing = missingForToken();
  if (missing === undefined) return 'pkcs11';
  notify(`The development seal is used, which protects NOTHING: ${missing.why}.`);
  notify(`For a real seal, ${missing.remedy}, and start with another folder (--data).`);
  return 'dev';
}

function sealOf(typed: string): LocalOptions['seal'] {
  if (typed === 'pkcs11' || typed === 'shamir' || typed === 'dev') return typed;
  throw usageError(`Unknown seal "${typed}": choose pkcs11, shamir or dev`);
}

/** Parses the regions of replicas. "eu-west=2" returns that region twice. */
function regionsOf(text: string): readonly string[] {
  const [, region = '', number = ''] = /^([a-z0-9][a-z0-9.-]{0,31})=(\d{1,2})$/.exec(text) ?? [];
  if (region === '')
    throw usageError(`Invalid --replica ${text}: write REGION=COUNT, such as eu-west=1`);
  return Array.from({ length: Number(number) }, () => region);
}
