import type { VaultHttp } from '../../../client/vault-http/index.ts';
import { hasCode, type Payload, sha256, utf8Bytes } from '../../../lib/index.ts';
import type { CallOperation } from '../../../lib/wire/index.ts';
import { eachAtOnce } from '../each-at-once.ts';
import { isItemFailure } from '../item-failure.ts';
import { differingFields, sameFields, textOfSettings } from '../settings/same-settings.ts';
import { TargetVault } from '../target-vault.ts';
import { type Item, type RecordItem, type WriteItem, whyUnreadable } from './converter.ts';
import { isZero } from './converters/stored-setting.ts';
import type { Count, SnapshotReport } from './snapshot-report.ts';

/** A batch is one transaction, which must stay well below the size of a Raft entry. */
const BATCH = { itemsMax: 256, bytesMax: 1024 * 1024 };
/** An item must fit into a request of 2 MiB, because a refused request ends the whole import. */
const ITEM_BYTES_MAX = 2 * 1024 * 1024 - 16 * 1024;
const WRITES_AT_ONCE = 8;
/** The value of a note for a write that may have happened. It makes the next run repeat the write. */
const BEGUN = {};

export interface SnapshotRun {
  readonly call: CallOperation<[options?: { namespace?: string; signal?: AbortSignal }]>;
  readonly http: Pick<VaultHttp, 'send'>;
  readonly report: SnapshotReport;
  /** The number that the cluster has given to this run. */
  readonly number: number;
  readonly overwrites: boolean;
  readonly withoutSealWrap: boolean;
  readonly signal: AbortSignal;
}

export interface Destination {
  readonly namespace: string;
  /** The mount's path, such as "auth/approle" or "sys". */
  readonly at: string;
  /** The mount may have items that didn't come from the old vault. */
  readonly isShared: boolean;
}

type Sent = RecordItem | WriteItem;
/** "new", "changed", "same", "removed", or "!" and the reason for a refusal. */
type Outcome = string;

/** Brings the items of one mount into the cluster in batches, and removes those that the old vault no longer has. */
export class MountImport {
  /** Whether an item that protects logins is missing here. */
  lacksGuard = false;
  readonly #run: SnapshotRun;
  readonly #to: Destination;
  readonly #target: TargetVault;
  /** Nothing is removed unless all items were seen. */
  #isComplete = true;

  constructor(run: SnapshotRun, to: Destination) {
    this.#run = run;
    this.#to = to;
    this.#target = new TargetVault(run.http, to.namespace, run.signal);
  }

  /** Sends items in order. The next batch is converted while the cluster stores the previous one. */
  async send(
    items: () => Iterable<Item> | AsyncIterable<Item>,
    onOutcome?: (item: Sent, outcome: Outcome) => void,
  ): Promise<void> {
    let [batch, texts, bytes]: [Sent[], string[], number] = [[], [], 0];
    let pending = Promise.resolve();
    const flush = async () => {
      await pending;
      pending = this.#store(batch, texts, onOutcome);
      pending.catch(() => undefined);
      [batch, texts, bytes] = [[], [], 0];
      // The request leaves only when the event loop gets a turn.
      await new Promise(setImmediate);
    };
    for await (const item of this.#guarded(items)) {
      if (item.kind === 'left') {
        this.#leave(item, item.path, item.why);
        continue;
      }
      const text = textOf(item);
      const size = Buffer.byteLength(text);
      const [first] = batch;
      const isFull = batch.length === BATCH.itemsMax || bytes + size > BATCH.bytesMax;
      const isOther =
        first?.kind !== item.kind || (item.kind === 'write' && first.what !== item.what);
      if (first !== undefined && (isFull || isOther)) await flush();
      if (size > ITEM_BYTES_MAX) this.#leave(item, nameOf(item), 'it is too large');
      else {
        batch.push(item);
        texts.push(text);
        bytes += size;
      }
    }
    if (batch.length > 0) await flush();
    await pending;
  }

  /**
   * Removes what earlier runs have stored and this one hasn't seen. Call it after all items were sent.
   * @returns the items that could not be removed.
   */
  async removeMissed(): Promise<readonly Missed[]> {
    const { call, number: run, report, signal } = this.#run;
    const { namespace, at: mount } = this.#to;
    if (!this.#isComplete || run === 1) return [];
    const count = () => report.count(`deleted in ${this.#pathOf('')}`);
    let failed: Missed[] = [];
    let after = '';
    do {
      const page = await call('import.missed', { mount, run, after }, { namespace, signal });
      failed.push(...(await this.#remove(page.items, count)));
      after = page.after;
    } while (after !== '');
    // Some items can only be removed after others that refer to them.
    for (let before = Number.POSITIVE_INFINITY; failed.length < before && failed.length > 0; ) {
      before = failed.length;
      const earlier = failed;
      failed = [];
      while (earlier.length > 0)
        failed.push(...(await this.#remove(earlier.splice(0, BATCH.itemsMax), count)));
    }
    for (const item of failed)
      report.remark({
        path: this.#pathOf(shownName(item)),
        why: `it was not removed: ${item.why}`,
        isFault: true,
      });
    return failed;
  }

  /** Turns the failure of a converter into an item that is left out. */
  async *#guarded(items: () => Iterable<Item> | AsyncIterable<Item>): AsyncGenerator<Item> {
    try {
      yield* items();
    } catch (error) {
      this.#isComplete = false;
      const why = `not all of it was read: ${whyUnreadable(error)}`;
      yield { kind: 'left', what: 'entries', path: '', why, guardsLogins: true };
    }
  }

  async #store(
    items: readonly Sent[],
    texts: readonly string[],
    onOutcome: ((item: Sent, outcome: Outcome) => void) | undefined,
  ): Promise<void> {
    const writes = items.filter((item) => item.kind === 'write');
    const outcomes = await (writes.length > 0 ? this.#write(writes, texts) : this.#call(texts));
    for (const [at, item] of items.entries()) {
      const outcome = outcomes[at] ?? '!the cluster has not answered for it';
      onOutcome?.(item, outcome);
      if (outcome.startsWith('!')) this.#leave(item, nameOf(item), outcome.slice(1));
      else if (item.what !== '') this.#count(item)[outcome as keyof Count]++;
    }
  }

  /** Sends ordinary writes. Each is noted before and after, so that an interrupted run knows what is its own. */
  async #write(items: readonly WriteItem[], texts: readonly string[]): Promise<readonly Outcome[]> {
    const outcomes = [...(await this.#call(texts, 0))];
    const due = new Set<number>();
    const each = (
      indexes: Iterable<number>,
      work: (item: WriteItem, at: number) => Promise<void>,
    ) =>
      eachAtOnce(indexes, WRITES_AT_ONCE, async (at) => {
        const item = items[at];
        try {
          if (item !== undefined) await work(item, at);
        } catch (error) {
          if (!isItemFailure(error)) throw error;
          outcomes[at] = `!${error.message.replace(/^Cannot write \S+: /, '')}`;
        }
      });
    const news = outcomes.map((outcome) => outcome === 'new');
    await each(items.keys(), async (item, at) => {
      const why = news[at] ? await this.#whyTaken(item) : undefined;
      if (why !== undefined) outcomes[at] = `!${why}`;
      else if (outcomes[at] !== 'same' || this.#run.overwrites) due.add(at);
    });
    const note = (at: number, value: object | null) => noteText(items[at], value);
    await this.#call([...due].map((at) => note(at, BEGUN)));
    await each(due, async ({ path, body, grantsAccess }, at) => {
      const ignored = await this.#target.writeAll(this.#at(path), body);
      const names = ignored.filter((name) => !isZero(body[name])).join(', ');
      if (names === '' || grantsAccess === undefined) return;
      outcomes[at] = grantsAccess
        ? `!its unknown settings may restrict it: ${names}`
        : `!it was imported without its unknown settings: ${names}`;
    });
    await each(due, async ({ path, grantsAccess }, at) => {
      if (grantsAccess && outcomes[at]?.startsWith('!')) await this.#target.delete(this.#at(path));
    });
    await this.#call(
      texts.map((text, at) =>
        outcomes[at]?.startsWith('!') ? note(at, news[at] ? null : BEGUN) : text,
      ),
    );
    return outcomes;
  }

  /** Why a write would replace something that didn't come from the old vault. */
  async #whyTaken({ path, body, isUntouched }: WriteItem): Promise<string | undefined> {
    if (!this.#to.isShared || this.#run.overwrites) return undefined;
    const here = await this.#target.read(this.#at(path)).catch((error: unknown) => {
      // Some paths have status 400 for what doesn't exist.
      if (hasCode(error, 'request.invalid')) return undefined;
      throw error;
    });
    if (here === undefined || isUntouched?.(here) === true) return undefined;
    const differing = differingFields(body, here);
    const isBlank = textOfSettings(sameFields(body, here)) === textOfSettings({});
    if (differing.length === 0 || isBlank) return undefined;
    return `it was here before the import and is different (${differing.join(', ')}); --overwrite replaces it`;
  }

  /** @returns the items that could not be removed. */
  async #remove(items: readonly Missed[], count: () => Count): Promise<readonly Missed[]> {
    const [failed, gone]: [Missed[], Missed[]] = [[], []];
    for (const item of items) {
      try {
        if (item.importer === '' && !item.name.endsWith(STAYS))
          await this.#target.delete(this.#at(item.name));
        gone.push(item);
      } catch (error) {
        if (!isItemFailure(error)) throw error;
        failed.push({ ...item, why: error.message });
      }
    }
    const texts = gone.map(({ importer, name }) => JSON.stringify({ importer, name, value: null }));
    for (const [at, outcome] of (await this.#call(texts)).entries()) {
      const item = gone[at];
      if (item !== undefined && outcome.startsWith('!'))
        failed.push({ ...item, why: outcome.slice(1) });
      else count().removed++;
    }
    return failed;
  }

  async #call(texts: readonly string[], run = this.#run.number): Promise<readonly Outcome[]> {
    const { call, overwrites: overwrite, signal } = this.#run;
    const { namespace, at: mount } = this.#to;
    signal.throwIfAborted();
    if (texts.length === 0) return [];
    const items = utf8Bytes(`{"items":[${texts.join(',')}]}`);
    const response = await call(
      'import.store',
      { mount, run, overwrite, items },
      { namespace, signal },
    );
    for (const why of response.warnings) this.#run.report.remark({ path: this.#pathOf(''), why });
    return JSON.parse(response.outcomes) as readonly Outcome[];
  }

  #leave(item: Item, path: string, why: string): void {
    this.lacksGuard ||= item.guardsLogins === true || item.guardsLogins?.() === true;
    const { next, isExpected = false, count = 1 } = item.kind === 'left' ? item : {};
    if (item.what !== '') this.#count(item).left += count;
    const advice = next === undefined ? {} : { next };
    this.#run.report.remark({ path: this.#pathOf(path), why, ...advice, isFault: !isExpected });
  }

  #count({ what }: Item): Count {
    return this.#run.report.count(`${what} in ${this.#pathOf('')}`);
  }

  #at(path: string): string {
    return `${this.#to.at}/${path}`;
  }

  #pathOf(path: string): string {
    const { namespace } = this.#to;
    return `${namespace === '' ? '' : `${namespace}/`}${this.#at(path)}`;
  }
}

interface Missed {
  readonly importer: string;
  readonly name: string;
  readonly why?: string;
}

/** Ends the name in the note of a write that can't be deleted. */
const STAYS = '\n';

function nameOf(item: Sent): string {
  return item.kind === 'write' ? item.path : shownName(item);
}

function shownName({ importer, name }: Missed): string {
  const folder = { 'import.mount': 'mounts/', 'import.namespace': 'namespaces/' }[importer] ?? '';
  return folder + name;
}

/** The form in which the cluster receives an item. For a write, it only needs to notice changes. */
function textOf(item: Sent): string {
  if (item.kind === 'record')
    return JSON.stringify({ importer: item.importer, name: item.name, value: item.value });
  const digest = sha256(utf8Bytes(JSON.stringify(item.body)));
  return noteText(item, { digest: Buffer.from(digest).toString('base64') });
}

function noteText(item: WriteItem | undefined, value: Payload | object | null): string {
  return JSON.stringify({ importer: '', name: `${item?.path}${item?.stays ? STAYS : ''}`, value });
}
