import { dirname, join, sep } from 'node:path';
import { type Clock, StrongroomError } from '../../lib/index.ts';
import type { Logger, Metrics } from '../../lib/telemetry/index.ts';
import { type FileSink, openFileSink } from '../../plugins/audit-sinks/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import { makeNamedFolder, type NodeConfig } from '../config/index.ts';
import type { Closers } from '../machine/process/closers.ts';
import { newestOf } from './heads/head-keeper.ts';
import { HEADS_A_SINK_MAX, headsOfSink, parseStoredHead } from './heads/head-records.ts';

export interface SinkDeps {
  readonly config: NodeConfig;
  readonly node: number;
  readonly records: SystemRecords;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * Opens the node's audit files. If none is configured, this is `audit.log` in the data directory, because nobody wants
 * a vault without an audit log.
 */
export async function openSinks(deps: SinkDeps, closers: Closers): Promise<FileSink[]> {
  const { config } = deps;
  const files =
    config.audit.files.length > 0
      ? config.audit.files
      : [{ name: 'file', path: join(config.dataDir, 'audit.log'), sync: false }];
  for (const { name, path, compress } of config.audit.files) {
    if (compress === true && !isRotated(config, { name, target: path }))
      throw new StrongroomError(
        'config.invalid',
        `Cannot compress the audit file "${name}": the node only compresses what it rotates. Set rotate: true, or remove compress`,
      );
  }
  const sinks: FileSink[] = [];
  for (const file of files) {
    const sink = await openSink(deps, file);
    closers.add('audit sink', () => sink.close());
    sinks.push(sink);
  }
  return sinks;
}

/** Whether the node rotates a configured file. Outside its data directory, another program may be doing that. */
export function isRotated(
  { audit, dataDir }: Pick<NodeConfig, 'audit' | 'dataDir'>,
  { name, target }: Pick<FileSink, 'name' | 'target'>,
): boolean {
  return audit.files.find((file) => file.name === name)?.rotate ?? target.startsWith(dataDir + sep);
}

export async function openSink(
  { node, records, clock, log, metrics }: SinkDeps,
  {
    name,
    path,
    sync,
    mode,
  }: NodeConfig['audit']['files'][number] & { readonly mode?: number | undefined },
): Promise<FileSink> {
  await makeNamedFolder(dirname(path), `the folder of audit file "${name}",`);
  const found = await records.list(headsOfSink(node, name), HEADS_A_SINK_MAX);
  const newest = newestOf(found.flatMap(({ value }) => parseStoredHead(value) ?? []))?.head;
  return await openFileSink({
    path,
    name,
    isSynced: sync,
    mode,
    clock,
    // Clients that set log levels look for a logger with this name.
    log: log.child({ part: 'audit' }),
    metrics,
    // If the file is gone, its successor continues where the cluster knows that it ended, so the loss is noticed.
    ...(newest === undefined
      ? {}
      : { startAfter: { sequence: newest.sequence, hash: newest.head } }),
  });
}
