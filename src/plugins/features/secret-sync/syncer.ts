import { areaOfKey, sealedRange, type Uuid } from '../../../barrier/index.ts';
import { deferred, fromHex, hex, latin1Text, StrongroomError, sleep } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Counter, Gauge } from '../../../lib/telemetry/index.ts';
import {
  isClusterHeld,
  isRehearsal,
  type MountRef,
  mountsOf,
  type Synced,
  type VaultCore,
} from '../../../vault/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import type { DueNamespaces } from '../indexing/due-namespaces.ts';
import { opened } from '../indexing/followed-records.ts';
import { type Attempt, DestinationQueue } from './destination-queue.ts';
import {
  type Association,
  copiedIn,
  destinationAt,
  destinationRecords,
  destinationsIn,
  type SecretLocation,
  type SyncedSecret,
  type SyncStatus,
  settledStatuses,
  syncJob,
  syncsOf,
} from './sync-records.ts';
import { syncSettings } from './sync-settings.ts';

const ROUND_MS = 1_000;
/** Interval of the full scan, which finds what no record change shows, such as a version that has expired. */
const LOOK_MS = 30_000;
/** Interval of the full scan while no secrets are copied. */
const CALM_MS = 10 * 60_000;
/** How often a copy is compared with the store. */
const CHECK_MS = 10 * 60_000;
/** Limit for the checks of one destination in one scan, because stores limit the rate of requests. */
const CHECKS_MAX = 10;
const UNTROUBLED: ReadonlySet<SyncStatus> = new Set(['SYNCED', 'UNSYNCED', 'PENDING']);
/** Limit for changed records that wait. Beyond it, a full scan runs instead. */
const PENDING_MAX = 10_000;

interface Leadership {
  readonly id: string;
  /** Aborted when another node leads, or when this one is sealed. */
  readonly stop: AbortController;
  /** The copy queues, by namespace and destination. */
  readonly queues: Map<string, DestinationQueue>;
}

/**
 * Copies secrets to other stores, on the leader. It follows the applied log, so requests don't wait for it. What has to
 * be done follows from the stored records alone, so the next leader continues.
 */
export class Syncer implements Disposable {
  readonly #core: VaultCore;
  readonly #due: DueNamespaces;
  readonly #metrics: { readonly attempts: Counter; readonly troubled: Gauge };
  readonly #unsubscribe: () => void;
  #job: BackgroundJob | undefined;
  /** The state of this node's leadership; undefined while another node leads. */
  #lead: Leadership | undefined;
  /** Prefixes of the store keys of records that belong to copied secrets. */
  #followed = new Set<string>();
  #pending = new Map<string, Uint8Array>();
  #nextLookMs = 0;
  /** When each copy was last compared with its store. */
  #checkedMs = new Map<string, number>();
  readonly #waiting = new Map<string, Set<() => void>>();

  constructor(core: VaultCore, due: DueNamespaces) {
    this.#due = due;
    this.#core = core;
    this.#metrics = metricsOf(core);
    this.#unsubscribe = core.backend.store.onApplied((keys, _, ranges) => {
      // Most vaults copy nothing.
      if (this.#followed.size > 0) this.#applied(keys, ranges.length > 0);
    });
  }

  start(): void {
    this.#job ??= new BackgroundJob(this.#core, {
      name: 'copies',
      everyMs: ROUND_MS,
      first: 'again',
      run: () => this.#round(),
    });
  }

  /** Call this on the leader after a person has changed a destination. */
  changed(namespace: Uuid, destination: string): void {
    this.#lead?.queues.get(queueId(namespace, destination))?.hurry();
    this.#scanSoon();
  }

  /** Call this on the leader after a person has stopped all copies, or let them continue. */
  settingsChanged(): void {
    for (const queue of this.#lead?.queues.values() ?? []) queue.hurry();
    this.#scanSoon();
  }

  #scanSoon(): void {
    this.#nextLookMs = 0;
    this.#job?.wake();
  }

  /** Copies a secret now. Resolves after the first attempt, or when the time is up. */
  async copyNow(
    location: SecretLocation,
    destination: string,
    { kinds: [copiedKind = 0] }: Pick<Synced, 'kinds'>,
    timeoutMs: number,
  ): Promise<void> {
    if (this.#job === undefined) return;
    if (syncSettings(this.#core.records).isDisabled) return this.#scanSoon();
    const isFollowed = this.#followed.has(areaText(location, copiedKind));
    // A full scan would take long if a program sets up thousands of associations.
    if (this.#lead !== undefined && isFollowed)
      this.#queueOf(destination, location).offer(location, { isChanged: true });
    else this.#scanSoon();
    const key = keyOf(destination, location);
    const { promise, resolve } = deferred<void>();
    const waiting = this.#waiting.get(key) ?? new Set();
    this.#waiting.set(key, waiting.add(resolve));
    await Promise.race([promise, sleep(this.#core.clock, timeoutMs)]);
    waiting.delete(resolve);
    if (waiting.size === 0) this.#waiting.delete(key);
  }

  /** Clears what was read through the barrier, because the node was sealed. */
  forget(): void {
    this.#lead?.stop.abort(anotherLeads());
    for (const queue of this.#lead?.queues.values() ?? []) queue.hurry();
    this.#lead = undefined;
    this.#followed = new Set();
    this.#pending = new Map();
    this.#checkedMs = new Map();
    this.#nextLookMs = 0;
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    this.#job?.stop();
    this.forget();
  }

  #applied(keys: readonly Uint8Array[], isRange: boolean): void {
    // A mount may have been removed.
    if (isRange) this.#nextLookMs = 0;
    for (const key of keys) {
      const area = areaOfKey(key);
      if (area !== undefined && this.#followed.has(latin1Text(area)))
        this.#pending.set(latin1Text(key), key.slice());
    }
    if (this.#pending.size > PENDING_MAX) {
      this.#pending.clear();
      this.#nextLookMs = 0;
    }
    if (isRange || this.#pending.size > 0) this.#job?.wake();
  }

  async #round(): Promise<void> {
    const { backend, clock, random } = this.#core;
    if (!backend.isLeader() || backend.barrier() === undefined || this.#isCopy())
      return this.forget();
    this.#lead ??= { id: hex(random.bytes(8)), stop: new AbortController(), queues: new Map() };
    const changed = this.#pending;
    this.#pending = new Map();
    this.#takeUp([...changed.values()]);
    if (clock.monotonicMs() < this.#nextLookMs) return;
    // A change during the scan sets the time to 0 again.
    this.#nextLookMs = clock.monotonicMs() + LOOK_MS;
    const isCalm = !(await this.#scanAll());
    if (isCalm && this.#nextLookMs > 0) this.#nextLookMs = clock.monotonicMs() + CALM_MS;
  }

  /** A copy of another cluster would overwrite what that one has synced. */
  #isCopy(): boolean {
    using view = this.#core.storage.view();
    return isRehearsal(this.#core.backend.store) || isClusterHeld(view);
  }

  /** Queues the copies of secrets whose records have changed. */
  #takeUp(keys: readonly Uint8Array[]): void {
    if (keys.length === 0) return;
    const { storage } = this.#core;
    using view = storage.view();
    for (const key of keys) {
      const found = opened(() => storage.locationOf(key));
      if (found === undefined) continue;
      const { namespace, mount, path } = found;
      const location = { namespace, mountId: hex(mount), path: path.join('/') };
      for (const destination of Object.keys(syncsOf(view, location)))
        this.#queueOf(destination, location).offer(location, { isChanged: true });
    }
  }

  /** Compares all associations with their secrets. @returns whether there are any. */
  async #scanAll(): Promise<boolean> {
    const followed = new Set<string>();
    const checks = new Map<string, number>();
    let troubled = 0;
    await this.#due.visit(syncJob, this.#leading.stop.signal, async (view, { uuid: namespace }) => {
      const ending = await endingIn(view, namespace);
      const empty = new Set(ending);
      let mounts: ReadonlyMap<string, MountRef> | undefined;
      for await (const { location, copies } of copiedIn(view, namespace)) {
        mounts ??= await mountsById(view, namespace);
        const mount = mounts.get(location.mountId);
        const copied = mount && this.engineOf(mount);
        for (const kind of copied?.kinds ?? []) followed.add(areaText(location, kind));
        troubled += this.#scanSecret(view, location, copies, mount, { checks, ending });
        for (const destination of Object.keys(copies)) empty.delete(destination);
      }
      for (const destination of empty) await this.#end(namespace, destination);
      // Copies are compared with their stores regularly, so a namespace stays due while it has any.
      return { isDue: mounts !== undefined || ending.size > 0 };
    });
    for (const [id, queue] of this.#leading.queues)
      if (queue.isIdle) this.#leading.queues.delete(id);
    // Changes during this scan were missed for newly followed mounts, so another scan follows.
    if ([...followed].some((area) => !this.#followed.has(area))) this.#scanSoon();
    this.#followed = followed;
    this.#metrics.troubled.set(troubled);
    return followed.size > 0 || troubled > 0;
  }

  /** @returns the number of associations that aren't as they should be. */
  #scanSecret(
    view: StorageView,
    location: SecretLocation,
    copies: SyncedSecret,
    mount: MountRef | undefined,
    { checks, ending }: { checks: Map<string, number>; ending: ReadonlySet<string> },
  ): number {
    const nowMs = this.#core.clock.monotonicMs();
    let troubled = 0;
    for (const [destination, association] of Object.entries(copies)) {
      const key = keyOf(destination, location);
      if (!this.#checkedMs.has(key)) this.#checkedMs.set(key, nowMs);
      const checkedMs = this.#checkedMs.get(key) ?? nowMs;
      const count = checks.get(destination) ?? 0;
      const isCheck = nowMs - checkedMs >= CHECK_MS && count < CHECKS_MAX;
      if (isCheck) {
        checks.set(destination, count + 1);
        this.#checkedMs.set(key, nowMs);
      }
      if (!UNTROUBLED.has(association.status)) troubled++;
      const isEnding = ending.has(destination) || association.ending !== undefined;
      if (isCheck || isEnding || this.#isDue(view, location, destination, association, mount))
        this.#queueOf(destination, location).offer(location, { isCheck });
    }
    return troubled;
  }

  #isDue(
    storage: StorageView,
    { path }: SecretLocation,
    consumer: string,
    { status, version }: Association,
    mount: MountRef | undefined,
  ): boolean {
    const copied = mount && this.engineOf(mount);
    if (mount === undefined || copied === undefined || !settledStatuses.has(status)) return true;
    const nowMs = this.#core.clock.wallMs();
    const current = copied.current({ storage, mount, nowMs, consumer }, path);
    return current === 'changing' || (current?.version ?? 0) !== version;
  }

  /** @throws StrongroomError `raft.not-leader` if another node has taken over in the meantime */
  get #leading(): Leadership {
    if (this.#lead !== undefined) return this.#lead;
    throw anotherLeads();
  }

  #queueOf(destination: string, { namespace }: SecretLocation): DestinationQueue {
    const lead = this.#leading;
    const id = queueId(namespace, destination);
    const known = lead.queues.get(id);
    if (known !== undefined) return known;
    const queue = new DestinationQueue(
      {
        ...this.#core,
        reach: () => this.#core.egress.of(namespace).outside(),
        settings: () => syncSettings(this.#core.records),
        leadership: lead.id,
        signal: lead.stop.signal,
        attempted: (location, result) => this.#attempted(destination, location, result),
      },
      destination,
    );
    lead.queues.set(id, queue);
    return queue;
  }

  #attempted(destination: string, location: SecretLocation, result: Attempt): void {
    const [type = ''] = destination.split('/');
    this.#metrics.attempts.add(1, { type, result });
    const waiting = this.#waiting.get(keyOf(destination, location));
    if (waiting !== undefined && !this.#isPending(destination, location))
      for (const done of waiting) done();
    // The secret may have been moved with its copies, or these were the last of an ending destination.
    if (result === 'ended') this.#scanSoon();
  }

  /** Whether a person's last change of a copy has not been attempted yet. */
  #isPending(destination: string, location: SecretLocation): boolean {
    using view = this.#core.storage.view();
    const association = syncsOf(view, location)[destination];
    return association?.status === 'PENDING' && association.reason === '';
  }

  /** Deletes a destination whose copies are all gone. */
  async #end(namespace: Uuid, destination: string): Promise<void> {
    const { runner } = this.#core;
    await runner.run(
      (tx) => {
        if (destinationAt(tx, namespace, destination)?.ending !== undefined)
          destinationRecords.delete(tx, namespace, destination.split('/'));
      },
      { signal: this.#leading.stop.signal },
    );
  }

  engineOf({ type }: MountRef): Synced | undefined {
    return this.#core.engines.find((engine) => engine.type === type)?.copied;
  }
}

function anotherLeads(): StrongroomError {
  return new StrongroomError('raft.not-leader', 'Another node has taken over secret sync');
}

function queueId(namespace: Uuid, destination: string): string {
  return `${hex(namespace)} ${destination}`;
}

/** The beginning of the store keys of all records of a kind in the mount of a secret. */
function areaText({ namespace, mountId }: SecretLocation, kind: number): string {
  return latin1Text(sealedRange(namespace, fromHex(mountId), kind).start);
}

function keyOf(destination: string, { namespace, mountId, path }: SecretLocation): string {
  return `${destination} ${hex(namespace)}/${mountId}/${path}`;
}

async function mountsById(storage: StorageView, namespace: Uuid) {
  const found = new Map<string, MountRef>();
  for await (const mount of mountsOf(storage, namespace)) found.set(hex(mount.uuid), mount);
  return found;
}

/** The destinations that are deleted with their copies. */
async function endingIn(storage: StorageView, namespace: Uuid): Promise<Set<string>> {
  const found = new Set<string>();
  for await (const [at, { ending }] of destinationsIn(storage, namespace))
    if (ending !== undefined) found.add(at);
  return found;
}

function metricsOf({ metrics }: Pick<VaultCore, 'metrics'>) {
  return {
    attempts: metrics.counter({
      name: 'strongroom_copy_attempts_total',
      help: 'Attempts to sync a secret to a destination, by type of destination and result.',
      labels: ['type', 'result'],
    }),
    troubled: metrics.gauge({
      name: 'strongroom_copies_troubled',
      help: 'Secrets that failed to sync, are in conflict or were changed at the destination. The leader counts them.',
    }),
  };
}
