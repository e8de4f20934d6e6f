import { isSealWrapped, sealedRange, type Uuid } from '../../barrier/index.ts';
import { type Cancellation, fromHex, hasCode, hex, StrongroomError } from '../../lib/index.ts';
import type { Plugin, RecordKind } from '../plugin/plugin.ts';
import { rulesOf } from '../plugin/records/in-restore.ts';
import type { MountRecord } from '../records/mount-record.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { provesDamage } from '../storage/damaged.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';
import { stateMounts } from './state-mounts.ts';
import type { TokenSurvival } from './token-survival.ts';

/** Where a plug-in stores records that can be used up or ended. */
export interface SpendableRange {
  readonly type: string;
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

interface MountedPlugin {
  readonly namespace: Uuid;
  readonly mount: Uuid;
  readonly plugin: Plugin;
}

/** Decides which records may remain when an older state is restored, so that nothing revoked comes back. */
export class Survival {
  readonly #tokens: TokenSurvival;
  readonly #storage: StorageAccess;
  readonly #plugins: readonly Plugin[];
  readonly #runner: TransactionRunner;

  constructor(
    tokens: TokenSurvival,
    storage: StorageAccess,
    plugins: readonly Plugin[],
    runner: TransactionRunner,
  ) {
    this.#runner = runner;
    this.#tokens = tokens;
    this.#storage = storage;
    this.#plugins = plugins;
  }

  /** The store key of a valid token. @throws StrongroomError `seal.sealed` */
  keyOf(token: string, nowMs: number): Uint8Array | undefined {
    return this.#tokens.keyOf(token, nowMs);
  }

  /**
   * Returns all ranges except tokens, which are found by their keys.
   * @throws StrongroomError `seal.sealed`; `cluster.change-refused` if one of them needs an HSM that is away.
   */
  async spendable(): Promise<readonly SpendableRange[]> {
    using view = this.#storage.view();
    const found: SpendableRange[] = [];
    for await (const { namespace, mount, plugin } of this.#mounts(view))
      for (const declared of Object.values(plugin.records ?? {})) {
        if (rulesOf(declared).revocation?.isUnspent === undefined) continue;
        const kind = declared.number;
        if (isSealWrapped(mount)) await requireUnwrapped(view, { namespace, mount, kind });
        found.push({ type: plugin.type, ...sealedRange(namespace, mount, kind) });
      }
    return found;
  }

  /** Reads the records with counters that must never go back, before a restore. @throws StrongroomError */
  async counters(state?: SoundView): Promise<ReadonlyMap<string, Uint8Array>> {
    const found = new Map<string, Uint8Array>();
    for (const { id, value } of await this.#counted(state)) found.set(id, value);
    return found;
  }

  /** Lets the plug-ins continue their counters after a restore. @throws StrongroomError */
  async continueCounters(
    replaced: ReadonlyMap<string, Uint8Array>,
    nowMs: number,
    signal: Cancellation,
  ): Promise<void> {
    for (const { id, kind, area, path } of await this.#counted()) {
      const mount = { area: (number: number): RecordArea => ({ ...area, kind: number }) };
      await this.#runner.run(
        (storage) =>
          rulesOf(kind).mirror?.continueCounter?.(
            { storage, mount, nowMs },
            path,
            replaced.get(id),
          ),
        { signal },
      );
    }
  }

  async #counted(state?: SoundView) {
    using present = this.#storage.view();
    const view = state ?? present;
    const found = [];
    for await (const { namespace, mount, plugin } of this.#mounts(view))
      for (const kind of Object.values(plugin.records ?? {})) {
        if (rulesOf(kind).mirror?.continueCounter === undefined) continue;
        const area = { namespace, mount, kind: kind.number };
        for await (const { path, value } of recordsIn(view, area))
          found.push({ id: [hex(mount), kind.number, ...path].join('/'), kind, area, path, value });
      }
    return found;
  }

  async #namespaces(view: StorageView): Promise<readonly Uuid[]> {
    const found: Uuid[] = [ROOT_NAMESPACE];
    const records = systemArea(ROOT_NAMESPACE, systemKind.namespace);
    for await (const { value } of recordsIn(view, records))
      found.push(fromHex(decodeRecord<NamespaceRecord>(value).uuid));
    return found;
  }

  async *#mounts(view: SoundView): AsyncIterable<MountedPlugin> {
    for (const namespace of await this.#namespaces(view)) {
      for (const plugin of this.#plugins)
        if (plugin.kind === 'system') yield { namespace, mount: SYSTEM_MOUNT, plugin };
      for await (const { value } of recordsIn(view, systemArea(namespace, systemKind.mount))) {
        const { type, uuid } = decodeRecord<MountRecord>(value);
        for (const plugin of this.#plugins)
          if (plugin.kind !== 'system' && plugin.type === type)
            yield { namespace, mount: fromHex(uuid), plugin };
      }
    }
    for await (const { namespace, mount, entries } of stateMounts(view))
      for (const plugin of entries.length === 0 ? [] : this.#plugins)
        if (mount.type === (plugin.kind === 'system' ? 'system' : plugin.type))
          yield { namespace: namespace.uuid, mount: mount.uuid, plugin };
  }

  /**
   * Whether an older record may replace the one under this store key. A restore calls this when it can no longer be
   * abandoned, so a lasting defect of the state must not throw: every repeat would fail, too.
   * @param type the type of the plug-in that stores it; undefined for a token.
   * @throws StrongroomError `seal.sealed`
   */
  survives(key: Uint8Array, type: string | undefined, nowMs: number): boolean | 'unreadable' {
    try {
      using view = this.#storage.view();
      if (type === undefined) return this.#tokens.survives(view, key, nowMs);
      const { path, ...area } = this.#storage.locationOf(key);
      const value = view.get(area, path);
      const mount = { area: (kind: number) => ({ ...area, kind }) };
      const kind = this.#kindOf(type, area.kind);
      return (
        value !== undefined &&
        kind !== undefined &&
        rulesOf(kind).revocation?.isUnspent?.({ storage: view, mount, nowMs }, path, value) === true
      );
    } catch (error) {
      // The key of the namespace was destroyed, so none of its records may come back.
      if (hasCode(error, 'barrier.no-namespace-key')) return false;
      if (provesDamage(error) || hasCode(error, 'seal.wrap-unavailable')) return 'unreadable';
      throw error;
    }
  }

  #kindOf(type: string, number: number): RecordKind | undefined {
    return this.#plugins
      .filter((plugin) => plugin.type === type)
      .flatMap(({ records = {} }) => Object.values(records))
      .find((kind) => kind.number === number);
  }
}

/** Refuses a restore that would end a mount's credentials only because the HSM is away. */
async function requireUnwrapped(view: StorageView, area: RecordArea): Promise<void> {
  try {
    for await (const _ of recordsIn(view, area)) return;
  } catch (cause) {
    if (provesDamage(cause)) return;
    if (!hasCode(cause, 'seal.wrap-unavailable')) throw cause;
    throw new StrongroomError(
      'cluster.change-refused',
      'Cannot restore, and nothing was changed: without its HSM, it is unknown which credentials of a seal-wrapped mount were revoked. Repair the HSM, or disable and purge that mount if the HSM is lost for good',
      { cause },
    );
  }
}

/** Yields nothing for a namespace whose key is gone, because a deletion in progress must not prevent a restore. */
async function* recordsIn(view: StorageView, area: RecordArea) {
  try {
    yield* view.walk(area, []);
  } catch (error) {
    if (!hasCode(error, 'barrier.no-namespace-key')) throw error;
  }
}
