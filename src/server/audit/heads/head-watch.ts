import { utf8Text } from '../../../lib/index.ts';
import type { Counter, Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { CommittedHead } from '../../cluster/peers/peer-request.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { faultOfHead } from './head-check.ts';
import {
  HEADS_PREFIX,
  headKeyRecord,
  headsOfSink,
  parseStoredHead,
  recentRecordNames,
  type StoredHead,
} from './head-records.ts';

const HEADS_MAX = 100_000;

/**
 * On every node: checks each committed audit head, no matter which node proposed it. The state machine applies heads
 * without checking signatures, so this check detects a leader that commits a wrong head, or alters or deletes a good
 * one. Newer heads overwrite old ones, and none is ever deleted.
 */
export class HeadWatch implements Disposable {
  readonly #records: SystemRecords;
  readonly #clusterId: string;
  readonly #log: Logger;
  readonly #wrong: Counter;
  readonly #unsubscribe: () => void;
  readonly #newest = new Map<string, CommittedHead>();
  /** Names of the head records seen so far. */
  readonly #there = new Set<string>();
  #checking = Promise.resolve();

  private constructor(options: HeadWatchOptions) {
    this.#records = options.records;
    this.#clusterId = options.clusterId;
    this.#log = options.log;
    this.#wrong = options.metrics.counter({
      name: 'strongroom_audit_wrong_heads_total',
      help: 'Committed audit heads that have an invalid signature, go back in their chain, or were deleted',
    });
    this.#unsubscribe = options.records.onChange(HEADS_PREFIX, (names) => {
      for (const name of names) this.#checkRecord(name);
      // No names means that a whole range may have changed: a snapshot was installed, or somebody deleted the range.
      if (names.length === 0) this.#checking = this.#checking.then(() => this.#checkAll());
    });
  }

  /** Starts watching audit heads, and checks those that are committed already. */
  static async open(options: HeadWatchOptions): Promise<HeadWatch> {
    const watch = new HeadWatch(options);
    await watch.#checkAll();
    return watch;
  }

  async #checkAll(): Promise<void> {
    // A head that is committed during the listing is not in it, and has not been deleted.
    const before = [...this.#there];
    const found = await this.#records.list(HEADS_PREFIX, HEADS_MAX).catch(() => undefined);
    // The node is shutting down.
    if (found === undefined) return;
    const heads = found.flatMap(({ name, value }) => {
      const stored = parseStoredHead(value);
      return stored === undefined ? [] : [{ name, stored }];
    });
    heads.sort((a, b) => a.stored.count - b.stored.count);
    for (const { name, stored } of heads) this.#check(name, stored.head, { isOld: true });
    const names = new Set(found.map(({ name }) => name));
    for (const name of [...before.filter((one) => this.#there.has(one)), ...missingIn(heads)])
      if (!names.has(name)) this.#gone(name);
    for (const name of names) this.#there.add(name);
  }

  #checkRecord(name: string): void {
    const found = this.#records.get(name);
    if (found === undefined) return this.#gone(name);
    this.#there.add(name);
    const stored = parseStoredHead(found.value);
    if (stored === undefined) this.#reportWrongHead(name, 'it cannot be read');
    else this.#check(name, stored.head, { isOld: false });
  }

  /** Reports a deleted head, once for each record. */
  #gone(name: string): void {
    this.#there.delete(name);
    this.#reportWrongHead(name, 'it was deleted');
  }

  #check(name: string, head: CommittedHead, { isOld }: { readonly isOld: boolean }): void {
    const chain = headsOfSink(head.node, head.sink);
    if (!name.startsWith(chain))
      return this.#reportWrongHead(name, 'it is stored under another chain');
    const key = this.#records.get(headKeyRecord(head.node));
    const newest = this.#newest.get(chain);
    const isBehind = isOld && newest !== undefined && head.sequence < newest.sequence;
    const why = faultOfHead(head, this.#clusterId, {
      publicKey: key === undefined ? undefined : utf8Text(key.value),
      newest: isBehind ? undefined : newest,
    });
    if (why !== undefined) this.#reportWrongHead(name, why);
    else if (!isBehind) this.#newest.set(chain, head);
  }

  #reportWrongHead(name: string, why: string): void {
    this.#wrong.add();
    this.#log.error(
      { code: 'audit.head-refused', record: name, why },
      'A committed audit head is wrong: verify the audit files of that node',
    );
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
  }
}

/** Returns the missing records of a chain. Its newest heads form a ring, so the last count shows which must exist. */
function missingIn(heads: readonly { readonly stored: StoredHead }[]): readonly string[] {
  const newest = new Map<string, StoredHead>();
  for (const { stored } of heads)
    newest.set(headsOfSink(stored.head.node, stored.head.sink), stored);
  return [...newest.values()].flatMap(({ head, count }) => recentRecordNames(head, count));
}

interface HeadWatchOptions {
  readonly records: SystemRecords;
  readonly clusterId: string;
  readonly log: Logger;
  readonly metrics: Metrics;
}
