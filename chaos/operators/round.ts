import { errorMessage, hasCode, type Random, SeededRandom, sleep } from '../../src/lib/index.ts';
import { checkerNamed } from '../checkers/catalogue.ts';
import type { JudgedHistory, Judgement } from '../checkers/checker.ts';
import { nodeAddresses } from '../environments/node-addresses.ts';
import { control } from '../faults/fault.ts';
import { History } from '../history/history.ts';
import { workloadNamed } from '../workloads/catalogue.ts';
import type { Move, Turn } from './moves.ts';
import type { Call, RecordKind } from './record-kinds.ts';
import { callOf, pick, repeat, type SearchRun, Violation, withClient } from './search-run.ts';
import type { Snapshot, Snapshots } from './snapshots.ts';
import { isDamage, type TrackedData } from './tracked-data.ts';

/** The moves of a round begin within one of these times. */
const SPANS_MS = [300, 1_500, 3_000];
const RARE_WAIT_MS = 10_000;
const LOOK_MS = 25;
/** Slow disks stretch the time between two entries of one job, in which another job can come between. */
const SYNC_DELAYS_MS = [0, 40, 120];
/** A node that was killed during a backup blocks further ones for this long. */
const BACKUP_TURN_MS = 60_000;
const CLIENTS = 4;
/** The writes of each kind that a burst sends at once. It repeats the slow ones for `ms`, so that some always wait. */
const BURST = { slow: 8, quick: 3, ms: 7_000 };
const CLIENT_PAUSE_MS = 150;
/** Clients slow down after this many writes each, so that a long round does not make all later checks long. */
const QUICK_WRITES = 40;
/** An operator notices an interrupted restore within this time. */
const NOTICE_MS = 4_000;

export interface RoundDeps extends SearchRun {
  readonly data: TrackedData;
  readonly snapshots: Snapshots;
  readonly kinds: readonly RecordKind[];
  /** Snapshots from before this revision lack the mounts that clients use. */
  readonly preparedAt: number;
  /** Whether moves may allow local reads, so that a default read need not be linearizable. */
  readonly changesSettings: boolean;
  /** Collects the name of each move that ended without an error. */
  readonly completed: string[];
  readonly fail: Turn['fail'];
}

/** Overlaps some moves under load, and checks every node afterwards, because the next restore could hide the damage. */
export class Round {
  readonly #deps: RoundDeps;
  readonly #name: string;
  readonly #random: Random;
  /** The revision that all nodes had before the round. */
  readonly #checkedAt: number;
  #restored: Snapshot | undefined;
  #restoresRunning = 0;
  #lostAfter: number | undefined;

  constructor(deps: RoundDeps, name: string, seed: number) {
    this.#deps = deps;
    this.#name = name;
    this.#checkedAt = deps.data.ledger.revision;
    this.#random = new SeededRandom(seed);
  }

  async play(moves: readonly Move[]): Promise<void> {
    const { cluster, signal, fail } = this.#deps;
    const seen = await repeat(this.#deps, 'find the leader', async () => {
      const found = await cluster.observe();
      if (found.leader === undefined) throw new Error('No node leads');
      return found;
    });
    const disk = control(cluster, 'disk');
    const names = cluster.nodes.map(({ name }) => name);
    await disk.addSyncLayer(this.#name, names, { delayMs: pick(this.#random, SYNC_DELAYS_MS) });
    const over = new AbortController();
    const until = AbortSignal.any([signal, over.signal]);
    const spanMs = pick(this.#random, SPANS_MS);
    // The rarest state is that of a move which undoes writes.
    const announcing = moves.filter(({ announces }) => announces !== undefined);
    const awaited = announcing.find(({ undoesWrites }) => undoesWrites) ?? announcing[0];
    const played = moves.map((move, at) => {
      const rare = move === awaited ? undefined : awaited?.announces;
      return this.#playMove(move, `${this.#name}.${at + 1}`, { spanMs, rare }, seen);
    });
    const background = [
      ...Array.from({ length: CLIENTS }, () => this.#runClient(until)),
      this.#watchRestores(until),
      ...(moves.some((move) => move.undoesWrites) ? [] : [this.#runRegisters(until)]),
    ].map((one) => one.catch(fail));
    await Promise.all(played);
    over.abort();
    await disk.removeSyncLayer(this.#name);
    await Promise.all(background);
    await this.#check();
    if (moves.some(({ claims }) => claims?.includes('kill')))
      await control(cluster, 'clock').pass?.(BACKUP_TURN_MS);
  }

  async #playMove(
    move: Move,
    id: string,
    { spanMs, rare }: { readonly spanMs: number; readonly rare: string | undefined },
    seen: Turn['seen'],
  ): Promise<void> {
    const { cluster, snapshots, preparedAt, signal } = this.#deps;
    const random = this.#ownRandom();
    const note = (text: string) => this.#deps.note(`${id} ${move.name}: ${text}`);
    const usable = snapshots.settled.filter(({ revision }) => revision >= preparedAt);
    // A move that undoes writes often comes last, so that it meets the work which the others have started.
    if (move.undoesWrites === true && random.below(2) === 0)
      await sleep(cluster.clock, spanMs, signal);
    else if (rare !== undefined && (move.waitsForRare ?? random.below(3) === 0))
      await untilLogged(this.#deps, rare);
    else await sleep(cluster.clock, random.below(spanMs), signal);
    note('begins');
    try {
      await move.play({
        ...this.#deps,
        id,
        seen,
        random,
        note,
        save: () => snapshots.save(),
        burst: () => this.#burst(),
        restore: () => this.#restore(pick(random, usable)),
        mayLoseAfter: (revision) => (this.#lostAfter = Math.max(revision, this.#checkedAt)),
      });
      note('done');
      this.#deps.completed.push(move.name);
    } catch (error) {
      note(errorMessage(error));
      this.#judge(move.name, error);
    }
  }

  #burst(): Promise<unknown> {
    const { cluster, data, kinds, signal } = this.#deps;
    const endMs = cluster.clock.monotonicMs() + BURST.ms;
    const wanted = kinds.flatMap((kind) =>
      Array<RecordKind>(kind.isSlow ? BURST.slow : BURST.quick).fill(kind),
    );
    return withClient(this.#deps, (_, client) => {
      // Like those of Vault's clients, these requests have no id, so no receipt is encrypted for them.
      const call = callOf(this.#deps, client, { requestId: new Uint8Array() });
      const create = async (kind: RecordKind) => {
        try {
          do await data.create(call, kind);
          while (kind.isSlow === true && !signal.aborted && cluster.clock.monotonicMs() < endMs);
        } catch (error) {
          this.#judge(`a write of a ${kind.name}`, error);
        }
      };
      return Promise.all(wanted.map(create));
    });
  }

  async #restore(snapshot: Snapshot): Promise<void> {
    const { data, snapshots, note } = this.#deps;
    const acknowledge = data.ledger.restore(snapshot.revision);
    this.#restored = snapshot;
    this.#restoresRunning++;
    try {
      const revision = await snapshots.restore(snapshot, { reviveTokens: false });
      acknowledge(revision);
      note(`restored revision ${snapshot.revision} as ${revision}`);
    } finally {
      this.#restoresRunning--;
    }
  }

  /** Repeats an interrupted restore while the moves last, because some of them cannot end before that. */
  async #watchRestores(until: AbortSignal): Promise<void> {
    const random = this.#ownRandom();
    while (!until.aborted) {
      await sleep(this.#deps.cluster.clock, random.below(NOTICE_MS), until);
      if (until.aborted || this.#restored === undefined || this.#restoresRunning > 0) continue;
      await this.#requireServing().catch((error: unknown) => this.#judge('restore', error));
    }
  }

  /** Writes once, and repeats the last restore if the cluster waits for that. @returns the revision of the write. */
  #requireServing(): Promise<number> {
    return withClient(this.#deps, async (_, client) => {
      try {
        const policy = {
          name: 'probe',
          policy: `# ${this.#deps.cluster.clock.monotonicMs()}\npath "probe" { capabilities = ["read"] }`,
        };
        return (await callOf(this.#deps, client, { timeoutMs: 2_000 })('policy.put', policy))
          .revision;
      } catch (error) {
        if (hasCode(error, 'cluster.restoring') && this.#restored !== undefined)
          await this.#restore(this.#restored);
        throw error;
      }
    });
  }

  async #runClient(until: AbortSignal): Promise<void> {
    const { cluster, data, kinds } = this.#deps;
    const random = this.#ownRandom();
    const client = await cluster.client({ prefer: pick(random, cluster.nodes).name });
    const call = callOf(this.#deps, client, { timeoutMs: 4_000 });
    for (let writes = 0; !until.aborted; writes++) {
      const kind = pick(random, kinds);
      await data
        .change(call, kind, random)
        .catch((error: unknown) => this.#judge(`a write of a ${kind.name}`, error));
      await sleep(
        cluster.clock,
        random.below(CLIENT_PAUSE_MS) * (writes < QUICK_WRITES ? 1 : 20),
        until,
      );
    }
    await client.close();
  }

  /** Checks linearizability, which holds as long as no write is undone on purpose. */
  async #runRegisters(until: AbortSignal): Promise<void> {
    const { cluster, changesSettings: strict } = this.#deps;
    const workload = workloadNamed('register');
    const parameters = workload.parameters.parse({ clients: 2, keys: 2, pause: '100ms', strict });
    const label = `register-${this.#name}`;
    const history = new History(cluster.clock, cluster.clock.monotonicMs());
    const work = { cluster, parameters, label, history, random: this.#ownRandom(), signal: until };
    // A fault may keep its clients from starting.
    await workload.run(work).catch((error: unknown) => this.#judge(label, error));
    await runChecker(this.#deps, 'linearizable', [
      { workload: workload.name, label, parameters, entries: history.entries },
    ]);
  }

  async #check(): Promise<void> {
    const { cluster, data, snapshots } = this.#deps;
    const revision = await repeat(this.#deps, 'write after the round', async () => {
      await this.#requireServing();
      await cluster.heal();
      return await this.#requireServing();
    });
    await requireWholeBackups(this.#deps);
    const after = this.#lostAfter;
    await snapshots.settle(
      revision,
      after === undefined ? undefined : { after, to: Math.max(revision, data.ledger.revision) },
    );
    data.ledger.settle(revision, after);
    for (const { name } of cluster.nodes) await checkNode(this.#deps, name);
    await repeat(this.#deps, 'decrypt all records', () =>
      withClient(this.#deps, requireDecryptable),
    );
  }

  /** Requests may fail in a round, but not because of damage, or of a mistake in the search itself. */
  #judge(what: string, error: unknown): void {
    if (error instanceof Violation || error instanceof TypeError) this.#deps.fail(error);
    else if (isDamage(error))
      this.#deps.fail(new Violation(`${what} failed: ${errorMessage(error)}`));
  }

  /** Call it before the first `await`, so that a seed always draws in the same order. */
  #ownRandom(): Random {
    return new SeededRandom(this.#random.below(2 ** 32));
  }
}

async function untilLogged({ cluster, signal }: SearchRun, message: string): Promise<void> {
  const logs = (marks: readonly number[]) =>
    Promise.all(
      cluster.nodes.map(async ({ name }, at) => await cluster.logSince?.(name, marks[at] ?? 0)),
    );
  const marks = (await logs([])).map((log) => log?.length ?? 0);
  const deadlineMs = cluster.clock.monotonicMs() + RARE_WAIT_MS;
  while (!signal.aborted && cluster.clock.monotonicMs() < deadlineMs) {
    await sleep(cluster.clock, LOOK_MS, signal);
    if ((await logs(marks)).some((log) => log?.text.includes(`"${message}"`))) return;
  }
}

/** Such a backup is not called verified, so no later check would restore it. */
async function requireWholeBackups({ cluster }: SearchRun): Promise<void> {
  for (const { name } of cluster.nodes) {
    const log = await cluster.logSince?.(name, 0);
    if (log?.text.includes('records that no key decrypts'))
      throw new Violation(`${name} took a backup with records that cannot be decrypted`);
  }
}

/** Covers the records that no client reads, such as older versions and indexes. */
async function requireDecryptable(call: Call): Promise<void> {
  let from = '';
  do {
    const { records, next } = await call('damage.find', { from });
    for (const { state, mount, kind, name } of records) {
      const message = `the record ${kind} ${mount}/${name} is ${state}`;
      throw state === 'damaged' ? new Violation(message) : new Error(message);
    }
    from = next;
  } while (from !== '');
}

/** Reads every record from the state of one node. */
export function checkNode(deps: RoundDeps, name: string): Promise<void> {
  const { revision } = deps.data.ledger;
  return repeat(deps, `read through ${name}`, () =>
    withClient(deps, async (_, client) => {
      const address = (await nodeAddresses(client)).get(name);
      if (address === undefined) throw new Error('It is not a member');
      await deps.data.check(
        callOf(deps, client, { address, consistency: { kind: 'at-least', revision } }),
        revision,
        name,
      );
    }),
  );
}

/** Runs a checker of the catalogue. @throws Violation */
export async function runChecker(
  { cluster, signal }: SearchRun,
  name: string,
  histories: readonly JudgedHistory[] = [],
): Promise<Judgement> {
  const final = await cluster.observe();
  const judgement = await checkerNamed(name).check({
    histories,
    cluster,
    faults: [],
    final,
    signal,
  });
  if (judgement.kind === 'violation') throw new Violation(`${name}: ${judgement.because}`);
  return judgement;
}
