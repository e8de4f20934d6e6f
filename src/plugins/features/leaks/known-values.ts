import { type Barrier, isSealWrapped, type Uuid } from '../../../barrier/index.ts';
import { digestOf, partsOfSecret } from '../../../formats/leak-scanner/index.ts';
import { type Clock, fromHex, hex, readU32, restMsFor } from '../../../lib/index.ts';
import {
  BackgroundJob,
  type JobDeps,
  type NextRound,
  runGuarded,
} from '../../../lib/jobs/index.ts';
import type { MountRef, Plugin, Recognised, VaultBackend } from '../../../vault/index.ts';
import type { StorageAccess } from '../../../vault/storage/index.ts';
import { type FollowedRecord, FollowedRecords, opened } from '../indexing/followed-records.ts';
import { type Fingerprint, FingerprintTable } from './fingerprint-table.ts';
import { type RecognisedNamespaces, recognisedSetting } from './recognised-namespaces.ts';

/** Limit for the fingerprints of all secrets together, which takes about 600 MB. */
const VALUES_MAX = 6_000_000;
/** How often a node checks whether it has to build the index. */
const IDLE_MS = 5_000;
const JOB = 'fingerprints';
const PAUSE_MS = 40;
const CORE_SHARE = 1 / 5;
/** A value in more records is a common text, not a secret. Each version of a secret is one record. */
const RECORDS_MAX = 64;
/** Fields whose values identify something, so they aren't secret, whatever they look like. */
const PUBLIC_NAME =
  /^(?:.*[_-])?(?:id|user|username|login|email|host|issuer|serial|fingerprint)$|[a-z]Id$|public|certificate|^(?:cert|crt|ca)$/i;

interface Area {
  readonly recognised: Recognised;
  readonly table: FingerprintTable;
  readonly key: Uint8Array;
}

/** A stored value that a scanner has found. */
export interface KnownValue {
  readonly mount: MountRef;
  readonly recognised: Recognised;
  readonly record: readonly string[];
  readonly field: string;
}

interface KnownValuesDeps extends JobDeps {
  readonly backend: VaultBackend;
  readonly storage: StorageAccess;
  readonly engines: readonly Plugin[];
  readonly clock: Clock;
  /** Maximum number of fingerprints. */
  readonly valuesMax?: number;
}

/**
 * Fingerprints of stored values, on the leader, for namespaces that have this enabled. They are computed from the
 * records and stay in memory, so disks and backups never contain them.
 */
export class KnownValues implements Disposable {
  readonly #deps: KnownValuesDeps;
  readonly #updateMetrics: () => void;
  #records: FollowedRecords<Area> | undefined;
  /** The settings with which the index was built. */
  #namespaces: RecognisedNamespaces = {};
  #job: BackgroundJob | undefined;
  #steps: Promise<unknown> = Promise.resolve();

  constructor(deps: KnownValuesDeps) {
    this.#deps = { ...deps, storage: deps.storage.aside() };
    const size = deps.metrics.gauge({
      name: 'strongroom_fingerprint_index_bytes',
      help: 'Fingerprints of stored secrets that the leader holds in memory to recognise leaks.',
    });
    this.#updateMetrics = () => size.set(this.bytes);
  }

  get bytes(): number {
    let bytes = 0;
    for (const { table } of this.#records?.areas() ?? []) bytes += table.bytes;
    return bytes;
  }

  get count(): number {
    let count = 0;
    for (const { table } of this.#records?.areas() ?? []) count += table.count;
    return count;
  }

  /** Whether all values are indexed, and if not, why. */
  get state(): 'whole' | 'building' | 'full' {
    if (this.#records?.isFull === true) return 'full';
    return this.#records?.waiting === 0 ? 'whole' : 'building';
  }

  start(): void {
    this.#job ??= new BackgroundJob(this.#deps, {
      name: JOB,
      everyMs: IDLE_MS,
      first: 'again',
      run: () => this.#round(),
    });
  }

  /** Indexes waiting records for about `forMs`. */
  async catchUp(forMs: number): Promise<void> {
    // The first step creates the index.
    let hasMore = await this.#step();
    const mayGoOn = this.#records?.catchUpBudget(this.#deps.clock, forMs);
    while (hasMore && mayGoOn?.() === true) {
      await new Promise((resolve) => setImmediate(resolve));
      hasMore = await this.#step();
    }
  }

  /** Finds the stored values with this digest. @param digest made with the key of the namespace. */
  find(mount: MountRef, recognised: Recognised, digest: Uint8Array): readonly KnownValue[] {
    const area = this.#records?.of(mount.area(recognised.kind));
    if (area === undefined) return [];
    const names = area.table.find(fingerprintOf(digest), RECORDS_MAX + 1);
    if (names.length === 0 || names.length > RECORDS_MAX) return [];
    using view = this.#deps.storage.view();
    return names.flatMap((name) => {
      const record = name.split('/');
      // Reads the current record, because the value may just have been destroyed.
      const bytes = view.get(mount.area(recognised.kind), record);
      const field = bytes === undefined ? undefined : fieldOf(recognised, bytes, area.key, digest);
      bytes?.fill(0);
      return field === undefined ? [] : [{ mount, recognised, record, field }];
    });
  }

  forget(): void {
    this.#records?.[Symbol.dispose]();
    this.#records = undefined;
  }

  [Symbol.dispose](): void {
    this.#job?.stop();
    this.forget();
  }

  async #round(): Promise<NextRound> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    const hasMore = await this.#step();
    return hasMore
      ? Math.max(PAUSE_MS, restMsFor(clock.monotonicMs() - startMs, CORE_SHARE))
      : 'again';
  }

  /** Indexes the next records. Never rejects, because requests wait for it, too. */
  #step(): Promise<boolean> {
    const step = this.#steps.then(async () => {
      const hasMore = await runGuarded(this.#deps, JOB, async () => {
        const records = this.#followed();
        return records !== undefined && (await records.step()) && records.waiting > 0;
      });
      this.#updateMetrics();
      return hasMore ?? false;
    });
    this.#steps = step;
    return step;
  }

  /** Returns the index; undefined if another node leads or no namespace has it enabled. */
  #followed(): FollowedRecords<Area> | undefined {
    const { backend, storage } = this.#deps;
    if (!backend.isLeader() || backend.barrier() === undefined) {
      this.forget();
      return undefined;
    }
    using view = storage.view();
    const namespaces = recognisedSetting.read(view) ?? {};
    if (JSON.stringify(namespaces) !== JSON.stringify(this.#namespaces)) this.forget();
    this.#namespaces = namespaces;
    if (Object.keys(namespaces).length === 0) return undefined;
    if (this.#records !== undefined) return this.#records;
    this.#records = new FollowedRecords<Area>(
      this.#deps,
      {
        areaOf: (type, { namespace, mount, kind }) => {
          const { recognised } = this.#deps.engines.find((engine) => engine.type === type) ?? {};
          const key = keyOf(this.#namespaces, namespace);
          // Values that need an HSM to open get no fingerprints in memory.
          if (recognised?.kind !== kind || key === undefined || isSealWrapped(mount))
            return undefined;
          return { recognised, key, table: new FingerprintTable() };
        },
        isNameEnough: () => false,
        take: (area, record, barrier) => this.#take(area, record, barrier),
        drop: ({ table }, { place }) => table.drop(place.path.join('/')),
        taken: () => this.count / (this.#deps.valuesMax ?? VALUES_MAX),
      },
      () => {},
    );
    for (const id of Object.keys(namespaces)) this.#records.follow(fromHex(id));
    return this.#records;
  }

  #take(
    { recognised, table, key }: Area,
    { place, value }: FollowedRecord,
    barrier: Barrier,
  ): void {
    const name = place.path.join('/');
    table.drop(name);
    if (this.#records?.isFull === true) return;
    opened(() =>
      barrier.readValue(place, value, (bytes) => {
        for (const { digest } of digestsOf(recognised, bytes, key))
          table.add(fingerprintOf(digest), name);
      }),
    );
  }
}

function fingerprintOf(digest: Uint8Array): Fingerprint {
  return { high: readU32(digest, 0), low: readU32(digest, 4) };
}

/** Returns the key for a namespace's digests, or undefined if its values aren't recognised. */
export function keyOf(namespaces: RecognisedNamespaces, namespace: Uuid): Uint8Array | undefined {
  const found = namespaces[hex(namespace)];
  return found === undefined ? undefined : new Uint8Array(Buffer.from(found.key, 'hex'));
}

function* digestsOf(recognised: Recognised, record: Uint8Array, key: Uint8Array) {
  for (const [field, value] of recognised.valuesOf(record)) {
    if (PUBLIC_NAME.test(field)) continue;
    for (const part of partsOfSecret(value)) yield { field, digest: digestOf(key, part) };
  }
}

function fieldOf(
  recognised: Recognised,
  record: Uint8Array,
  key: Uint8Array,
  wanted: Uint8Array,
): string | undefined {
  for (const { field, digest } of digestsOf(recognised, record, key))
    if (digest.equals(wanted)) return field;
  return undefined;
}
