import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../src/client/index.ts';
import type { Sample } from './report.ts';
import { loadAllKeys } from './run-load.ts';

const RUNS_MAX = 10;
/** The writes of a node's own jobs during one run. */
const BACKGROUND_WRITES_MAX = 5;
const POLL_MS = 250;
const RECORDED_MS_MAX = 300_000;

interface ReadNodes {
  /** The nodes that the load reads from. */
  readonly urls: readonly string[];
  /** The number of secrets that the load reads. */
  readonly keys?: number;
  readonly token: string;
  readonly caFile?: string | undefined;
}

/**
 * Repeats a load of reads until it causes no more writes. A node records which program has which version, so the first
 * read of each secret is followed by a write.
 */
export async function untilOnlyReads(
  read: (seconds: number) => Promise<Sample>,
  nodes: ReadNodes,
): Promise<void> {
  let before = await untilRecorded(nodes);
  for (let run = 0; run < RUNS_MAX; run++) {
    await loadAllKeys(read, nodes.keys);
    const after = await untilRecorded(nodes);
    if (after - before <= BACKGROUND_WRITES_MAX + 2 * nodes.urls.length) return;
    before = after;
  }
}

/**
 * Waits until the nodes have recorded all reads so far, which takes two writes for each node. A pause without writes
 * would prove nothing, because a busy node rests for many seconds between two reports.
 * @returns the revision afterwards.
 */
async function untilRecorded({ urls, token, caFile }: ReadNodes): Promise<number> {
  const trust = caFile === undefined ? {} : { ca: await readFile(caFile, 'utf8') };
  let revision = 0;
  for (const address of urls) {
    await using client = await connect({ addresses: [address], token, ...trust });
    // Reads are recorded in order.
    const last = { mount: 'secret', path: `last/${randomUUID()}` };
    await client.call('kv.put', { ...last, data: Buffer.from('{"a":"b"}') });
    await client.call('kv.get', last, { address });
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const drift = await client.call('drift.get', { path: `${last.mount}/${last.path}` });
      revision = drift.revision;
      if (drift.holdings.length > 0) break;
      if (waitedMs > RECORDED_MS_MAX) throw new Error(`${address} does not record its reads`);
      await sleep(POLL_MS);
    }
  }
  return revision;
}
