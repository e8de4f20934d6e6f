import {
  type Clock,
  KeyedMutex,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import type { Revision } from '../../../store/index.ts';
import type { CommittedHead } from '../../cluster/peers/peer-request.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { faultOfHead } from './head-check.ts';
import {
  encodeStoredHead,
  HEADS_A_SINK_MAX,
  headKeyRecord,
  headsOfSink,
  isOfSame,
  parseStoredHead,
  recordNamesOf,
  type StoredHead,
} from './head-records.ts';

const WRITE_MS = 15_000;

/**
 * On the leader: checks the heads of the nodes' audit chains and commits them. A wrong head is rejected, and the
 * committed ones stay.
 */
export class HeadKeeper {
  readonly #records: SystemRecords;
  readonly #clusterId: string;
  readonly #clock: Clock;
  readonly #oneByOne = new KeyedMutex();

  constructor(options: {
    readonly records: SystemRecords;
    readonly clusterId: string;
    readonly clock: Clock;
  }) {
    this.#records = options.records;
    this.#clusterId = options.clusterId;
    this.#clock = options.clock;
  }

  /**
   * @param from the node that sent it, as its certificate proves.
   * @throws StrongroomError `audit.head-refused`
   */
  async accept(from: number, head: CommittedHead): Promise<void> {
    // A node may only submit heads of its own audit chains.
    if (head.node !== from) throw refused(head, `node ${from} sent it`);
    await this.#oneByOne.run(String(head.node), () => this.#accept(head));
  }

  async #accept(head: CommittedHead): Promise<void> {
    const found = await this.#records.list(headsOfSink(head.node, head.sink), HEADS_A_SINK_MAX);
    const stored = found.flatMap(({ value }) => parseStoredHead(value) ?? []);
    const newest = newestOf(stored);
    const key = this.#records.get(headKeyRecord(head.node));
    const publicKey = key === undefined ? undefined : utf8Text(key.value);
    const why = faultOfHead(head, this.#clusterId, { publicKey, newest: newest?.head });
    if (why !== undefined) throw refused(head, why);
    if (newest?.head.sequence === head.sequence) return;
    const nowMs = this.#clock.wallMs();
    const count = (newest?.count ?? -1) + 1;
    const recordNames = recordNamesOf(head, nowMs, count);
    const bytes = encodeStoredHead({ head, keptAtMs: nowMs, count });
    const changes = new Map([[recordNames.recent, bytes]]);
    if (key === undefined) changes.set(headKeyRecord(head.node), utf8Bytes(head.publicKey));
    for (const span of ['hour', 'day'] as const) {
      const before = this.#records.get(recordNames[span]);
      const storedBefore = before === undefined ? undefined : parseStoredHead(before.value);
      if (storedBefore !== undefined && isOfSame(span, storedBefore.keptAtMs, nowMs)) continue;
      changes.set(recordNames[span], bytes);
    }
    const expected = new Map([[headKeyRecord(head.node), key?.revision ?? (0 as Revision)]]);
    const limit = AbortSignal.timeout(WRITE_MS);
    if (await this.#records.write(changes, expected, limit)) return;
    throw new StrongroomError(
      'store.conflict',
      `Cannot commit an audit head of node ${head.node}: its key was changed meanwhile`,
    );
  }
}

export function newestOf(stored: readonly StoredHead[]): StoredHead | undefined {
  return stored.reduce<StoredHead | undefined>(
    (best, head) => (best === undefined || head.count > best.count ? head : best),
    undefined,
  );
}

function refused(head: CommittedHead, why: string): StrongroomError {
  return new StrongroomError(
    'audit.head-refused',
    `Cannot commit the head of audit chain "${head.sink}" of node ${head.node}: ${why}. Verify that node's audit files`,
    { details: { node: head.node, sequence: head.sequence } },
  );
}
