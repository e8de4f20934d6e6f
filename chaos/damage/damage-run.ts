import { Readable } from 'node:stream';
import type { CallOptions, StrongroomClient } from '../../src/client/index.ts';
import type { BackupStore } from '../environments/processes/backup-store.ts';
import type { LocalCluster } from '../environments/processes/local-cluster.ts';
import type { NodeProcess } from '../environments/processes/node-process.ts';
import type { Call } from '../operators/record-kinds.ts';
import { callOf, type Repeating } from '../operators/search-run.ts';
import type { Clients } from './clients.ts';
import type { Damage, FileDamage } from './file-damage.ts';
import { type Copy, type RecordDamage, readCopy } from './record-damage.ts';
import type { Supervisor } from './supervisor.ts';

const STREAM_MS = 30_000;

/** The damages and events of all seeds of a search. */
export interface Tally {
  readonly damages: Damage[];
  /** Rounds, stops, completed moves and exits, by name. */
  readonly events: string[];
  /** For each wrong record, the time from the node's start until it reported the damage. */
  readonly foundAfterMs: number[];
}

/** What the rounds of one seed share. */
export interface DamageRun extends Repeating {
  readonly local: LocalCluster;
  readonly supervisor: Supervisor;
  readonly clients: Clients;
  readonly files: ReadonlyMap<NodeProcess, FileDamage>;
  readonly records: RecordDamage;
  readonly backups: BackupStore;
  readonly checkedBackups: Set<string>;
  readonly tally: Tally;
}

/** Calls one node, or any. The client is new, because an older one pauses before it connects to a restarted node. */
export async function calling<T>(
  run: DamageRun,
  node: NodeProcess | undefined,
  use: (call: Call, client: StrongroomClient) => Promise<T>,
): Promise<T> {
  const address = node?.ready.apiAddress;
  await using client = await run.local.client(
    address === undefined ? {} : { addresses: [address] },
  );
  const only: CallOptions = address === undefined ? {} : { address, attemptsMax: 1 };
  return await use(callOf(run, client, { ...only, consistency: { kind: 'linearizable' } }), client);
}

export function saveSnapshot(run: DamageRun, node: NodeProcess): Promise<Copy> {
  return calling(run, node, async (_, client) => {
    const signal = AbortSignal.any([run.signal, AbortSignal.timeout(STREAM_MS)]);
    // A snapshot counts only if it has arrived to its end.
    const chunks = await Readable.from(client.saveSnapshot({ signal })).toArray();
    return await readCopy(`a snapshot from ${node.name}`, Readable.from(chunks));
  });
}
