import assert from 'node:assert/strict';
import type { StrongroomClient } from '../../src/client/index.ts';
import { eventually } from '../harness/cluster.ts';
import { Throttle } from '../harness/throttle.ts';

const WRITERS_PER_CLIENT = 2;
/** Writes of each writer that every mixture of builds has to acknowledge. */
const WRITES_PER_STAGE = 5;
const READS_AT_ONCE = 200;

interface Writer {
  readonly client: StrongroomClient;
  readonly folder: string;
  acknowledged: number;
}

/** Clients that write one secret after another and read each. A counter shows whether a write is applied twice. */
export class Load {
  readonly throttle = new Throttle();
  readonly #writers: readonly Writer[];
  readonly #failures: unknown[] = [];

  constructor(clients: readonly StrongroomClient[]) {
    this.#writers = clients
      .flatMap((client) => Array.from({ length: WRITERS_PER_CLIENT }, () => client))
      .map((client, at) => ({ client, folder: `busy/${at}`, acknowledged: 0 }));
  }

  /** Writes for as long as `work` takes, and expects that no request fails. */
  async during(work: () => Promise<void>): Promise<void> {
    const stop = new AbortController();
    const running = this.#writers.map((writer) =>
      write(writer, this.throttle, stop.signal).catch((error: unknown) =>
        this.#failures.push(error),
      ),
    );
    try {
      await work();
      await this.untilWritten();
    } finally {
      stop.abort();
      await Promise.all(running);
    }
    assert.deepEqual(this.#failures, []);
  }

  async untilWritten(): Promise<void> {
    const goals = this.#writers.map(({ acknowledged }) => acknowledged + WRITES_PER_STAGE);
    const isDone = async () =>
      this.#failures.length > 0 ||
      this.#writers.every(({ acknowledged }, at) => acknowledged >= (goals[at] ?? 0));
    await eventually(isDone, 'all writers go on');
  }

  /** Expects every acknowledged write at this node. */
  async expectAllAt({ kv }: StrongroomClient, address: string): Promise<void> {
    for (const { folder, acknowledged } of this.#writers) {
      for (let first = 0; first < acknowledged; first += READS_AT_ONCE) {
        const length = Math.min(READS_AT_ONCE, acknowledged - first);
        const counts = Array.from({ length }, (_, at) => ({ count: first + at }));
        const read = await Promise.all(
          counts.map(({ count }) => kv.get(`${folder}/${count}`, { address })),
        );
        assert.deepEqual(
          read.map(({ data }) => data),
          counts,
        );
      }
      assert.equal((await kv.get(`${folder}/counter`, { address })).version, acknowledged);
    }
  }
}

async function write(writer: Writer, throttle: Throttle, stop: AbortSignal): Promise<void> {
  const { client, folder } = writer;
  while (!stop.aborted) {
    const count = writer.acknowledged;
    await client.kv.put(`${folder}/${count}`, { count });
    assert.deepEqual((await client.kv.get(`${folder}/${count}`)).data, { count });
    assert.equal((await client.kv.put(`${folder}/counter`, { count })).version, count + 1);
    writer.acknowledged += 1;
    await throttle.pass();
  }
}
