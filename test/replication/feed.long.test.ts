import { setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import { describe, expect, it, vi } from 'vitest';
import { TcpProxy } from '../../chaos/index.ts';
import {
  type Cancellation,
  type Clock,
  deferred,
  hex,
  type OnBack,
  StrongroomError,
  SystemRandom,
  systemClock,
  utf8Bytes,
  utf8Text,
} from '../../src/lib/index.ts';
import {
  type PromMetrics,
  promMetrics,
  quietLogger,
  quietMetrics,
} from '../../src/lib/telemetry/index.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import {
  ConsistencyGate,
  type EntrySource,
  FeedServer,
  type FeedServerOptions,
  followsAnother,
  RecentEntries,
  ReplicaFollower,
  type Source,
  serveSource,
} from '../../src/replication/index.ts';
import type { Store } from '../../src/store/index.ts';
import { LossyProxy } from '../harness/lossy-proxy.ts';
import { startSilentFront } from '../harness/silent-front.ts';
import { commandAt, dump, members, open, put, read, tempDirectory } from '../store/harness.ts';
import { identity, insecure, type Listening, listen, node } from './harness.ts';

const never = new AbortController().signal;
setMaxListeners(0, never);
const poll = { interval: 10 };

/** A source of committed entries with a state, like a voter. */
interface Leader extends AsyncDisposable {
  readonly id: number;
  readonly store: Store;
  readonly entries: RecentEntries;
  readonly server: Listening;
  confirmed: boolean;
}

async function startLeader(
  id: number,
  source?: (log: RecentEntries) => EntrySource,
  special: Partial<FeedServerOptions> = {},
): Promise<Leader> {
  const directory = await tempDirectory();
  const store = await open(directory.path);
  const entries = new RecentEntries(0);
  const leader = { id, store, entries, confirmed: true };
  const feed = feedOf(
    id,
    store,
    source?.(entries) ?? entries,
    async () => {
      if (!leader.confirmed) throw new StrongroomError('raft.no-leader', 'No quorum answers');
      return store.revision;
    },
    special,
  );
  const server = await listen([feed]);
  return Object.assign(leader, {
    server,
    async [Symbol.asyncDispose]() {
      feed[Symbol.dispose]();
      await server[Symbol.asyncDispose]();
      await store[Symbol.asyncDispose]();
      await directory[Symbol.asyncDispose]();
    },
  });
}

function feedOf(
  id: number,
  store: Store,
  source: EntrySource,
  readIndex: (signal: Cancellation) => Promise<number>,
  special: Partial<FeedServerOptions> = {},
): FeedServer {
  return new FeedServer({
    self: identity(id),
    source,
    store,
    readIndex,
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
    requirePeerCertificate: false,
    progressMs: 20,
    resumesSnapshots: true,
    ...special,
  });
}

function commitTo(leader: Leader, ...writes: Parameters<typeof put>[]): void {
  const entry = commandAt(leader.store.revision + 1, {
    writes: writes.map((args) => put(...args)),
  });
  leader.store.apply([entry], members);
  leader.entries.push([entry]);
}

/** A clock that only the test advances. */
class ClockByHand implements Clock {
  #nowMs = 0;
  readonly #timers = new Set<{ readonly dueMs: number; readonly callback: () => void }>();

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, callback: () => void) {
    const timer = { dueMs: this.#nowMs + delayMs, callback };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  advance(ms: number): void {
    this.#nowMs += ms;
    for (const timer of this.#timers) {
      if (timer.dueMs > this.#nowMs || !this.#timers.delete(timer)) continue;
      timer.callback();
    }
  }
}

interface Replica extends AsyncDisposable {
  readonly store: Store;
  readonly follower: ReplicaFollower;
  readonly gate: ConsistencyGate;
}

async function startReplica(
  id: number,
  sources: () => readonly Source[],
  betterMs = 60_000,
  special: Partial<ConstructorParameters<typeof ReplicaFollower>[0]> = {},
): Promise<Replica> {
  const directory = await tempDirectory();
  const store = await open(directory.path);
  const follower = new ReplicaFollower({
    self: identity(id),
    region: 'eu-west',
    store,
    sources,
    credentials: () => insecure,
    clock: systemClock,
    random: new SystemRandom(),
    log: quietLogger,
    metrics: quietMetrics,
    stalenessMaxMs: 1000,
    probeIntervalMs: 20,
    idleMs: 300,
    betterMs,
    ...special,
  });
  follower.start();
  const gate = gateOf({ store, follower }, 10_000);
  return {
    store,
    follower,
    gate,
    async [Symbol.asyncDispose]() {
      await follower[Symbol.asyncDispose]();
      await store[Symbol.asyncDispose]();
      await directory[Symbol.asyncDispose]();
    },
  };
}

function gateOf(
  { store, follower }: Omit<Replica, 'gate' | keyof AsyncDisposable>,
  waitMaxMs: number,
) {
  return new ConsistencyGate({
    store,
    freshness: follower.freshness,
    clock: systemClock,
    stalenessMaxMs: 1000,
    waitMaxMs,
    failure: () => follower.failure(),
  });
}

/** Simulates a disk that is busy at first. */
async function* heldUp(
  chunks: AsyncIterable<Uint8Array>,
  until: Promise<void>,
): AsyncGenerator<Uint8Array> {
  await until;
  yield* chunks;
}

const sourceAt = (id: number, port: number): Source => ({
  node: node(id),
  address: `127.0.0.1:${port}`,
});
const digestOf = (store: Store): string => hex(store.digest().digest);

describe('a read replica', () => {
  it('has every entry exactly once, however often its connection is cut', async () => {
    await using leader = await startLeader(1);
    await using proxy = await TcpProxy.listen(leader.server);
    await using replica = await startReplica(9, () => [sourceAt(1, proxy.port)]);
    for (let round = 0; round < 6; round++) {
      for (let i = 0; i < 200; i++) commitTo(leader, [`k${i % 40}`, `${round}-${i}`]);
      await expect.poll(() => replica.store.revision, poll).toBeGreaterThan(round * 200);
      proxy.set({ kind: 'cut' });
      commitTo(leader, ['during', `${round}`]);
      proxy.set({ kind: 'pass' });
    }
    await expect.poll(() => replica.store.revision, poll).toBe(leader.store.revision);
    expect(digestOf(replica.store)).toBe(digestOf(leader.store));
    expect(await dump(replica.store)).toEqual(await dump(leader.store));
  });

  it('starts with a snapshot if the entries are gone, and continues with entries', async () => {
    await using leader = await startLeader(1);
    for (let i = 0; i < 300; i++) commitTo(leader, [`k${i}`, 'x'.repeat(3000)]);
    leader.entries.reset(leader.store.revision);
    await using replica = await startReplica(9, () => [sourceAt(1, leader.server.port)]);
    await expect.poll(() => replica.store.revision, poll).toBe(300);
    commitTo(leader, ['after', '1']);
    await expect.poll(() => read(replica.store, 'after'), poll).toBe('1');
    expect(digestOf(replica.store)).toBe(digestOf(leader.store));
    expect(replica.store.applied().membership).toEqual(members);
  });

  it('switches to the next source if one compacts its log during each snapshot, and has the log retained there', async () => {
    const held: number[] = [];
    const forgetful = (log: RecentEntries): EntrySource => ({
      commitIndex: log.commitIndex,
      async *committedEntries() {
        yield* [];
        throw new StrongroomError('store.compacted', 'Only a snapshot helps');
      },
    });
    const onDisk = (log: RecentEntries): EntrySource => ({
      commitIndex: log.commitIndex,
      committedEntries: (from, signal) => log.committedEntries(from, signal),
      holdLog(after) {
        const hold = {
          get after() {
            return (held.at(-1) ?? 0) as LogIndex;
          },
          set after(index) {
            held.push(index);
          },
          release: () => void held.push(-1),
        };
        hold.after = after;
        return hold;
      },
    });
    await using relay = await startLeader(1, forgetful);
    await using voter = await startLeader(2, onDisk);
    for (const leader of [relay, voter]) commitTo(leader, ['a', '1']);
    commitTo(voter, ['a', '2']);
    {
      await using replica = await startReplica(9, () => [
        sourceAt(1, relay.server.port),
        sourceAt(2, voter.server.port),
      ]);
      await expect.poll(() => read(replica.store, 'a'), poll).toBe('2');
      expect(replica.follower.status()).toMatchObject({ state: 'following', source: 2 });
    }
    await expect.poll(() => held, poll).toEqual([1, 2, -1]);
  });

  it('is fed over a long distance at full speed, and not one small window at a time', async () => {
    await using leader = await startLeader(1);
    for (let i = 0; i < 2_000; i++) commitTo(leader, [`k${i}`, 'x'.repeat(3_000)]);
    leader.entries.reset(leader.store.revision);
    // On a slow connection, its confirmations are late, so much is sent before the next one arrives.
    using way = await LossyProxy.to(leader.server.address);
    way.holdWordsAfter(100_000);
    await using replica = await startReplica(
      9,
      () => [{ node: node(1), address: way.address }],
      60_000,
      {
        idleMs: 60_000,
        stalenessMaxMs: 60_000,
      },
    );
    await expect.poll(() => way.sentBytes, poll).toBeGreaterThan(1_000_000);
    way.releaseWords();
    await expect.poll(() => replica.store.revision, poll).toBe(2_000);
  });

  it('does not mistake its own slow disk for a silent source during a snapshot', async () => {
    await using leader = await startLeader(1);
    // More than may be in flight.
    for (let i = 0; i < 1_200; i++) commitTo(leader, [`k${i}`, 'x'.repeat(10_000)]);
    leader.entries.reset(leader.store.revision);
    const sources: Source[] = [];
    const clock = new ClockByHand();
    const isFree = deferred<void>();
    const special = { clock, idleMs: 500, stalenessMaxMs: 60_000 };
    await using replica = await startReplica(9, () => sources, 60_000, special);
    const install = replica.store.installSnapshot.bind(replica.store);
    let begun = 0;
    replica.store.installSnapshot = async (meta, chunks) => {
      begun++;
      await install(meta, heldUp(chunks, isFree.promise));
    };
    sources.push(sourceAt(1, leader.server.port));
    // It looks for sources after its first pause.
    await expect.poll(() => (clock.advance(50), begun), poll).toBe(1);
    for (let step = 0; step < 20; step++) clock.advance(100);
    isFree.resolve();
    await expect.poll(() => replica.store.revision, poll).toBe(1_200);
    expect(begun).toBe(1);
  });

  it('switches to the next source if one is silently cut off', async () => {
    await using first = await startLeader(1);
    await using second = await startLeader(2);
    await using proxy = await TcpProxy.listen(first.server);
    await using replica = await startReplica(9, () => [
      sourceAt(1, proxy.port),
      sourceAt(2, second.server.port),
    ]);
    for (const leader of [first, second]) commitTo(leader, ['a', '1']);
    await expect.poll(() => replica.store.revision, poll).toBe(1);
    expect(replica.follower.status().source).toBe(1);
    proxy.set({ kind: 'stall' });
    for (const leader of [first, second]) commitTo(leader, ['a', '2']);
    await expect.poll(() => read(replica.store, 'a'), poll).toBe('2');
    expect(replica.follower.status()).toMatchObject({ state: 'following', source: 2 });
  });

  it('switches to a source that answers a probe, without waiting for earlier attempts', async () => {
    await using leader = await startLeader(1);
    await using front = await startSilentFront(leader.server.port, 2);
    commitTo(leader, ['a', '1']);
    const clock = new ClockByHand();
    const reports: OnBack[] = [];
    const probes = { silent: (_: string, onBack: OnBack) => reports.push(onBack) };
    await using replica = await startReplica(9, () => [sourceAt(1, front.port)], 60_000, {
      clock,
      probes,
      idleMs: 1_000,
    });
    await expect.poll(() => front.sockets.length, poll).toBe(1);
    clock.advance(500);
    clock.advance(500);
    await expect.poll(() => reports.length, poll).toBe(1);
    // It pauses until the clock advances.
    reports[0]?.(clock.monotonicMs());
    await expect.poll(() => front.sockets.length, poll).toBe(2);
    clock.advance(1);
    reports[0]?.(clock.monotonicMs());
    await expect.poll(() => read(replica.store, 'a'), poll).toBe('1');
    expect(front.sockets).toHaveLength(3);
  });

  it('keeps probing a source while it waits for it', async () => {
    await using leader = await startLeader(1);
    await using front = await startSilentFront(leader.server.port, 2);
    const clock = new ClockByHand();
    const reports: OnBack[] = [];
    const probes = { silent: (_: string, onBack: OnBack) => reports.push(onBack) };
    const special = { clock, probes, idleMs: 1_000 };
    await using _ = await startReplica(9, () => [sourceAt(1, front.port)], 60_000, special);
    await expect.poll(() => front.sockets.length, poll).toBe(1);
    clock.advance(500);
    clock.advance(500);
    await expect.poll(() => front.sockets.length, poll).toBe(1);
    await expect.poll(() => (clock.advance(50), front.sockets.length), poll).toBe(2);
    // This attempt may take two seconds.
    const before = reports.length;
    clock.advance(1_000);
    expect(reports.length).toBeGreaterThan(before);
    const later = reports.length;
    clock.advance(500);
    expect(reports.length).toBeGreaterThan(later);
    expect(front.sockets).toHaveLength(2);
  });

  it('connects even if that takes longer than the timeouts of the first attempts', async () => {
    await using leader = await startLeader(1);
    await using front = await startSilentFront(leader.server.port, 0, 100);
    commitTo(leader, ['a', '1']);
    await using replica = await startReplica(9, () => [sourceAt(1, front.port)], 60_000, {
      idleMs: 200,
    });
    await expect.poll(() => replica.store.revision, poll).toBe(1);
    expect(front.sockets.length).toBeGreaterThan(1);
  });

  it('feeds another replica, which learns through it what is committed', async () => {
    await using leader = await startLeader(1);
    await using near = await startReplica(8, () => [sourceAt(1, leader.server.port)]);
    const relay = feedOf(8, near.store, near.follower.recent, (signal) =>
      near.follower.readIndex(signal),
    );
    await using relayServer = await listen([relay]);
    await using far = await startReplica(9, () => [sourceAt(8, relayServer.port)]);
    commitTo(leader, ['a', '1']);
    await expect.poll(() => read(far.store, 'a'), poll).toBe('1');
    await expect.poll(() => far.follower.lag().fresh, poll).toBe(true);
    expect(far.follower.lag().entries).toBe(0);
    commitTo(leader, ['a', '2']);
    await far.gate.ready({ kind: 'linearizable' }, never);
    expect(read(far.store, 'a')).toBe('2');
  });

  it('accepts nothing from a source that may not feed it, and leaves one that loses that right', async () => {
    await using first = await startLeader(1);
    await using second = await startLeader(2, undefined, {
      showKeys: (to, challenge) => utf8Bytes(`${to} ${challenge}`),
    });
    commitTo(first, ['a', 'false']);
    let isUnsealed = true;
    const special: Partial<ConstructorParameters<typeof ReplicaFollower>[0]> = {
      mayFeed: ({ challenge, keyProof }) => !isUnsealed || utf8Text(keyProof) === `9 ${challenge}`,
    };
    const sources = () => [sourceAt(1, first.server.port), sourceAt(2, second.server.port)];
    await using replica = await startReplica(9, sources, undefined, special);
    await expect
      .poll(() => replica.follower.status(), poll)
      .toMatchObject({
        state: 'following',
        source: 2,
      });
    expect(replica.store.revision).toBe(0);
    isUnsealed = false;
    await using sealed = await startReplica(9, sources, undefined, special);
    await expect.poll(() => sealed.follower.status().source, poll).toBe(1);
    await expect.poll(() => sealed.store.revision, poll).toBe(1);
    isUnsealed = true;
    sealed.follower.recheck();
    await expect.poll(() => sealed.follower.status().source, poll).toBe(2);
  });

  it('goes back to the better source some time after it was lost', async () => {
    await using first = await startLeader(1);
    await using second = await startLeader(2);
    await using proxy = await TcpProxy.listen(first.server);
    await using replica = await startReplica(
      9,
      () => [sourceAt(1, proxy.port), sourceAt(2, second.server.port)],
      50,
    );
    await expect.poll(() => replica.follower.status().source, poll).toBe(1);
    proxy.set({ kind: 'cut' });
    await expect.poll(() => replica.follower.status().source, poll).toBe(2);
    proxy.set({ kind: 'pass' });
    await expect.poll(() => replica.follower.status().source, poll).toBe(1);
  });

  it('leaves a source that answers but cannot confirm anything, for one that can', async () => {
    await using cutOff = await startLeader(1);
    await using leader = await startLeader(2);
    await using replica = await startReplica(9, () => [
      sourceAt(1, cutOff.server.port),
      sourceAt(2, leader.server.port),
    ]);
    await expect.poll(() => replica.follower.status().source, poll).toBe(1);
    cutOff.confirmed = false;
    commitTo(leader, ['a', '1']);
    await expect.poll(() => read(replica.store, 'a'), poll).toBe('1');
    expect(replica.follower.status().source).toBe(2);
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
  });

  it("starts a source's timeout when it is first heard, however long the connection took", async () => {
    await using leader = await startLeader(1);
    await using other = await startLeader(2);
    await using proxy = await TcpProxy.listen(leader.server);
    leader.confirmed = false;
    proxy.set({ kind: 'stall' });
    const clock = new ClockByHand();
    const warnings: string[] = [];
    const log = { ...quietLogger, warn: (_: unknown, message: string) => warnings.push(message) };
    await using replica = await startReplica(
      9,
      () => [sourceAt(1, proxy.port), sourceAt(2, other.server.port)],
      60_000,
      { clock, log, idleMs: 100_000 },
    );
    // On a distant node, the connection alone takes nearly all of a source's time limit.
    clock.advance(450);
    proxy.set({ kind: 'pass' });
    await expect.poll(() => replica.follower.status().state, poll).toBe('following');
    for (let step = 0; step < 4; step++) clock.advance(125);
    expect(warnings).toEqual([]);
    for (let step = 0; step < 4; step++) clock.advance(125);
    expect(warnings).toEqual(['The source cannot prove that it is fresh; switching to the next']);
    await expect.poll(() => replica.follower.status().source, poll).toBe(2);
  });

  it('whose state differs from its source takes itself out of service', async () => {
    await using leader = await startLeader(1);
    // Sends other bytes than the leader has applied.
    const liar = (log: RecentEntries): EntrySource => ({
      get commitIndex() {
        return log.commitIndex;
      },
      async *committedEntries(from, signal) {
        for await (const entries of log.committedEntries(from, signal)) {
          yield entries.map((entry) => commandAt(entry.index, { writes: [put('a', 'wrong')] }));
        }
      },
    });
    await using second = await startLeader(2, liar);
    commitTo(leader, ['a', '1']);
    commitTo(second, ['a', '1']);
    await using replica = await startReplica(9, () => [sourceAt(2, second.server.port)]);
    await expect.poll(() => replica.follower.status().state, poll).toBe('failed');
    await expect(replica.gate.ready({ kind: 'eventual' }, never)).rejects.toMatchObject({
      code: 'store.diverged',
    });
    expect(replica.follower.lag().fresh).toBe(false);
  });
});

const slowLink = (bytesPerSecond: number) =>
  ({
    kind: 'shaped',
    delayMs: 5,
    jitterMs: 0,
    lossRatio: 0,
    corruptRatio: 0,
    bytesPerSecond,
  }) as const;

async function scraped(metrics: PromMetrics, name: string): Promise<number | undefined> {
  const found = new RegExp(`^strongroom_replication_${name}\\S* (.*)`, 'm').exec(
    await metrics.text(),
  );
  return found === null ? undefined : Number(found[1]);
}

/** Gives a source a megabyte of state, and no log. */
function fillAndCompact(leader: Leader): void {
  for (let i = 0; i < 100; i++) commitTo(leader, [`k${i}`, 'x'.repeat(10_000)]);
  leader.entries.reset(leader.store.revision);
}

/** Resolves when the replica has received a part of its snapshot. */
async function untilPartial(metrics: PromMetrics): Promise<void> {
  await expect.poll(() => scraped(metrics, 'snapshots_total'), poll).toBe(1);
}

describe('a replica on a slow link', () => {
  const patient = { idleMs: 3_000, stalenessMaxMs: 4_000 };

  it('stays with a source that needs longer for one entry than every time limit', async () => {
    await using leader = await startLeader(1);
    commitTo(leader, ['huge', 'x'.repeat(900_000)]);
    await using proxy = await TcpProxy.listen(leader.server);
    proxy.set(slowLink(125_000));
    const metrics = promMetrics();
    await using replica = await startReplica(9, () => [sourceAt(1, proxy.port)], 50, {
      ...patient,
      metrics,
    });
    await expect.poll(() => replica.store.revision, poll).toBe(1);
    expect(await scraped(metrics, 'source_changes_total')).toBe(1);
  });

  it('resumes a snapshot after each break, while the source retains the log after it', async () => {
    const holds = new Set<{ after: LogIndex }>();
    await using leader = await startLeader(1, (log) => ({
      get commitIndex() {
        return log.commitIndex;
      },
      committedEntries: (from, signal) => log.committedEntries(from, signal),
      holdLog(after) {
        const hold = { after, release: (): void => void holds.delete(hold) };
        holds.add(hold);
        return hold;
      },
    }));
    fillAndCompact(leader);
    await using proxy = await TcpProxy.listen(leader.server);
    proxy.set(slowLink(250_000));
    const metrics = promMetrics();
    await using replica = await startReplica(9, () => [sourceAt(1, proxy.port)], 50, {
      ...patient,
      metrics,
    });
    await untilPartial(metrics);
    proxy.set({ kind: 'cut' });
    await expect.poll(() => [...holds].map(({ after }) => after), poll).toEqual([100]);
    commitTo(leader, ['k99', 'changed']);
    proxy.set(slowLink(250_000));
    // No connection lasts long enough for a whole chunk.
    const breakAndLook = () => (proxy.resetConnections(), replica.store.revision);
    await expect.poll(breakAndLook, { interval: 900 }).toBe(101);
    expect(await scraped(metrics, 'snapshots_total')).toBe(1);
    expect(await dump(replica.store)).toEqual(await dump(leader.store));
    await expect.poll(() => [...holds].map(({ after }) => after), poll).toEqual([101]);
  });

  it.each([
    ['entries', false],
    ['a snapshot that cannot be resumed', true],
  ])(
    'gives up the snapshot of a lost source, and takes %s from another',
    async (_, isCompacted) => {
      await using first = await startLeader(1);
      await using second = await startLeader(2, undefined, { resumesSnapshots: false });
      fillAndCompact(first);
      for (let i = 0; i < 100; i++) commitTo(second, [`k${i}`, 'x'.repeat(10_000)]);
      if (isCompacted) second.entries.reset(100);
      await using proxy = await TcpProxy.listen(first.server);
      proxy.set(slowLink(100_000));
      const metrics = promMetrics();
      const sources = () => [sourceAt(1, proxy.port), sourceAt(2, second.server.port)];
      await using replica = await startReplica(9, sources, 60_000, { ...patient, metrics });
      await untilPartial(metrics);
      proxy.set({ kind: 'cut' });
      await expect.poll(() => replica.store.revision, poll).toBe(100);
      expect(digestOf(replica.store)).toBe(digestOf(second.store));
    },
  );

  it('refuses a snapshot with a gap, and requests a new one', async () => {
    await using leader = await startLeader(1);
    fillAndCompact(leader);
    const whole = await leader.store.openSnapshot();
    const chunks = await Readable.from(whole.chunks()).toArray();
    vi.spyOn(leader.store, 'openSnapshot').mockResolvedValueOnce({
      ...whole,
      chunks: () => Readable.from(chunks.toSpliced(1, 1)),
    });
    const metrics = promMetrics();
    await using replica = await startReplica(9, () => [sourceAt(1, leader.server.port)], 50, {
      ...patient,
      metrics,
    });
    await expect.poll(() => replica.store.revision, poll).toBe(100);
    expect(await scraped(metrics, 'snapshots_total')).toBe(2);
    expect(await dump(replica.store)).toEqual(await dump(leader.store));
  });
});

it('lag grows at both ends during an outage, and a source drops the series when the replica has moved', async () => {
  const atSource = promMetrics();
  const atReplica = promMetrics();
  let address = '';
  const hasMoved = () => followsAnother(1, address, insecure, systemClock);
  await using first = await startLeader(1, undefined, { metrics: atSource, hasMoved });
  await using second = await startLeader(2);
  await using proxy = await TcpProxy.listen(first.server);
  const sources = [sourceAt(1, proxy.port)];
  await using replica = await startReplica(9, () => sources, 60_000, { metrics: atReplica });
  await using port = await listen([
    { register: (server) => serveSource(server, replica.follower) },
  ]);
  address = port.address;
  await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
  proxy.set({ kind: 'cut' });
  for (const leader of [first, second]) commitTo(leader, ['a', '1']);
  for (const metrics of [atSource, atReplica]) {
    await expect.poll(() => scraped(metrics, 'lag_seconds'), { interval: 200 }).toBeGreaterThan(2);
    expect(await scraped(metrics, 'lag_seconds')).toBeLessThan(600);
  }
  expect(await scraped(atSource, 'lag_entries')).toBe(1);
  sources.push(sourceAt(2, second.server.port));
  await expect.poll(() => scraped(atSource, 'lag_seconds'), { interval: 200 }).toBeUndefined();
  await expect.poll(() => scraped(atReplica, 'lag_seconds'), poll).toBeLessThan(1);
});

it('a replica that restarts in an outage exports the recorded age as its lag', async () => {
  const metrics = promMetrics();
  await using _replica = await startReplica(9, () => [], 50, { metrics, ageMs: () => 3_600_000 });
  expect(await scraped(metrics, 'lag_seconds')).toBe(3_600);
});

describe('a read on a replica', () => {
  it('that must be linearizable sees what was committed before it, and fails when cut off', async () => {
    await using leader = await startLeader(1);
    await using proxy = await TcpProxy.listen(leader.server);
    await using replica = await startReplica(9, () => [sourceAt(1, proxy.port)]);
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
    for (let i = 0; i < 50; i++) {
      commitTo(leader, ['a', `${i}`]);
      await replica.gate.ready({ kind: 'linearizable' }, never);
      expect(read(replica.store, 'a')).toBe(`${i}`);
    }
    proxy.set({ kind: 'cut' });
    await expect(replica.gate.ready({ kind: 'linearizable' }, never)).rejects.toBeInstanceOf(
      StrongroomError,
    );
  });

  it('waits for the requested revision, unless that does not exist', async () => {
    await using leader = await startLeader(1);
    await using replica = await startReplica(9, () => [sourceAt(1, leader.server.port)]);
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
    const ready = replica.gate.ready({ kind: 'at-least', revision: 1 }, never);
    commitTo(leader, ['a', '1']);
    await ready;
    expect(read(replica.store, 'a')).toBe('1');
    await expect(
      replica.gate.ready({ kind: 'at-least', revision: 9 }, never),
    ).rejects.toMatchObject({ code: 'replication.unknown-revision' });
  });

  it('waits for a committed revision that does not arrive, but not forever', async () => {
    const withheld = (log: RecentEntries): EntrySource => ({
      get commitIndex() {
        return log.commitIndex;
      },
      committedEntries: (_from, signal) => log.committedEntries(1_000 as LogIndex, signal),
    });
    await using leader = await startLeader(1, withheld);
    await using replica = await startReplica(9, () => [sourceAt(1, leader.server.port)]);
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
    commitTo(leader, ['a', '1']);
    await expect(
      gateOf(replica, 400).ready({ kind: 'at-least', revision: 1 }, never),
    ).rejects.toMatchObject({ code: 'replication.behind' });
  });

  it('is refused once the leader cannot confirm itself for longer than the bound', async () => {
    await using leader = await startLeader(1);
    await using replica = await startReplica(9, () => [sourceAt(1, leader.server.port)]);
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
    await replica.gate.ready({ kind: 'bounded', stalenessMs: 500 }, never);
    // The source still works and sends entries, but the quorum no longer confirms them.
    leader.confirmed = false;
    commitTo(leader, ['a', '1']);
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(false);
    // It disconnects from such a source, but returns to it because there is no other.
    await expect.poll(() => replica.follower.status().state, poll).toBe('following');
    for (const kind of [{ kind: 'bounded', stalenessMs: 60_000 }, { kind: 'eventual' }] as const) {
      await expect(replica.gate.ready(kind, never)).rejects.toMatchObject({
        code: 'replication.stale',
      });
    }
    leader.confirmed = true;
    await expect.poll(() => replica.follower.lag().fresh, poll).toBe(true);
    await replica.gate.ready({ kind: 'eventual' }, never);
  });
});

describe('the second replica of a region', () => {
  /** Each replica has its own link to the leader, which is cut at first. */
  async function startRegion(stack: AsyncDisposableStack, leader: Leader) {
    const limits = { idleMs: 3_000, stalenessMaxMs: 4_000 };
    const firstLink = stack.use(await TcpProxy.listen(leader.server));
    const secondLink = stack.use(await TcpProxy.listen(leader.server));
    for (const link of [firstLink, secondLink]) link.set({ kind: 'cut' });
    const { store, follower } = stack.use(
      await startReplica(8, () => [sourceAt(1, firstLink.port)], 60_000, limits),
    );
    const feed = stack.use(
      feedOf(8, store, follower.recent, (signal) => follower.readIndex(signal)),
    );
    const relay = stack.use(
      await listen([feed, { register: (port) => serveSource(port, follower) }]),
    );
    const sources = () => [
      { ...sourceAt(8, relay.port), isRelay: true },
      sourceAt(1, secondLink.port),
    ];
    const second = stack.use(await startReplica(9, sources, 60_000, limits));
    return { firstLink, secondLink, second: second.follower };
  }

  it.each(['entries', 'a snapshot'])('gets a backlog of %s from the first', async (kind) => {
    await using leader = await startLeader(1);
    if (kind === 'entries') commitTo(leader, ['huge', 'x'.repeat(900_000)]);
    else fillAndCompact(leader);
    await using stack = new AsyncDisposableStack();
    const { firstLink, secondLink, second } = await startRegion(stack, leader);
    for (const link of [firstLink, secondLink]) link.set(slowLink(125_000));
    await expect.poll(() => second.lag().fresh, poll).toBe(true);
    expect(secondLink.traffic.bytes).toBeLessThan(20_000);
  });

  it('passes the first while only that is cut off, and returns when it fetches the same backlog', async () => {
    await using leader = await startLeader(1);
    commitTo(leader, ['huge', 'x'.repeat(900_000)]);
    await using stack = new AsyncDisposableStack();
    const { firstLink, secondLink, second } = await startRegion(stack, leader);
    secondLink.set(slowLink(30_000));
    await expect.poll(() => second.status(), poll).toMatchObject({ state: 'following', source: 1 });
    firstLink.set(slowLink(125_000));
    await expect.poll(() => second.status(), poll).toMatchObject({ source: 8, appliedIndex: 0 });
    await expect.poll(() => second.lag().fresh, poll).toBe(true);
  });
});
