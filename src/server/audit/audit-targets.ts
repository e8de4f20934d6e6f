import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  type Clock,
  encodingFault,
  StrongroomError,
  savedText,
  writeAtomically,
} from '../../lib/index.ts';
import type { Logger, Metrics } from '../../lib/telemetry/index.ts';
import {
  type FileSink,
  httpReceiver,
  type Receiver,
  type ReceiverAddress,
  type SentMark,
  Shipper,
  type ShipperOptions,
  socketReceiver,
  stdoutReceiver,
  syslogReceiver,
} from '../../plugins/audit-sinks/index.ts';
import { type NodeConfig, readNamedCa } from '../config/index.ts';

type TargetConfig = NodeConfig['audit']['targets'][number];

const receivers = {
  socket: socketReceiver,
  syslog: syslogReceiver,
  http: httpReceiver,
  stdout: () => stdoutReceiver(),
} as const;

export interface TargetDeps {
  readonly config: Pick<NodeConfig, 'dataDir'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Opens the targets to which the node forwards the records of its audit files. */
export async function openTargets(
  deps: TargetDeps & { readonly config: NodeConfig; readonly sinks: readonly FileSink[] },
  onOpen?: (target: Shipper) => void,
): Promise<readonly Shipper[]> {
  const { config, sinks } = deps;
  const targets: Shipper[] = [];
  for (const one of config.audit.targets) {
    const sink = one.file === undefined ? sinks[0] : sinks.find(({ name }) => name === one.file);
    if (sink === undefined) {
      throw new StrongroomError(
        'config.invalid',
        `Cannot send audit records to "${one.name}": there is no audit file "${one.file}"`,
      );
    }
    const { name, recordBytesMax } = one;
    const receiver =
      one.kind === 'bucket'
        ? (await import('./audit-bucket.ts')).bucketReceiver(one, config.name, deps.clock)
        : await receiverOf(one.kind, one);
    // Clients know standard output as a file of that name.
    const [kind, target] = one.kind === 'stdout' ? ['file', 'stdout'] : [one.kind, one.to];
    const opened = await openTarget(deps, { name, kind, target, sink, receiver, recordBytesMax });
    onOpen?.(opened);
    targets.push(opened);
  }
  return targets;
}

export async function receiverOf(
  kind: keyof typeof receivers,
  target: TargetConfig,
): Promise<Receiver> {
  return receivers[kind](await addressOf(target));
}

export async function openTarget(
  { config, clock, log, metrics }: TargetDeps,
  target: Omit<ShipperOptions, 'mark' | 'clock' | 'log' | 'metrics'>,
): Promise<Shipper> {
  const path = markPath(config, target.name);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  const shipper = new Shipper({ ...target, mark: markIn(path), clock, log, metrics });
  await shipper.start();
  return shipper;
}

/** Deletes the position, so that a later target with the same name starts with new records. */
export async function forgetTarget({ config }: TargetDeps, name: string): Promise<void> {
  await rm(markPath(config, name), { force: true });
}

function markPath({ dataDir }: TargetDeps['config'], name: string): string {
  return join(dataDir, 'audit-targets', name);
}

export async function addressOf({
  to,
  caFile,
  tokenFile,
  tokenScheme = 'Bearer',
}: Pick<TargetConfig, 'to' | 'caFile' | 'tokenFile'> & {
  readonly tokenScheme?: string;
}): Promise<ReceiverAddress> {
  const ca = await readNamedCa(caFile, 'the CA');
  return {
    to,
    ...(ca === undefined ? {} : { ca }),
    ...(tokenFile === undefined
      ? {}
      : { authorization: async () => `${tokenScheme} ${(await textOf(tokenFile)).trim()}` }),
  };
}

async function textOf(path: string): Promise<string> {
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw new StrongroomError('config.unreadable', `Cannot read ${path}`, { cause });
  });
  const text = savedText(bytes);
  if (text !== undefined) return text;
  throw new StrongroomError('config.unreadable', `Cannot read ${path}: ${encodingFault(bytes)}`);
}

function markIn(path: string): SentMark {
  return {
    async read() {
      const text = await readFile(path, 'utf8').catch(() => '');
      return /^\d{1,16}$/.test(text) ? Number(text) : undefined;
    },
    write: (sequence) => writeAtomically(path, String(sequence), 0o600),
  };
}
