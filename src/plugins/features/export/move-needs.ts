/** What a namespace that moves uses in the root namespace, and so needs in that of the other cluster. */
import { fromHex, hex } from '../../../lib/index.ts';
import {
  type MountRef,
  ROOT_NAMESPACE,
  type StorageTransaction,
  type StorageView,
  systemKind,
} from '../../../vault/index.ts';
import { namespaceOfId } from '../../../vault/namespaces/index.ts';
import { systemArea } from '../../../vault/records/index.ts';
import type { PlainRecord, SentNamespace } from './carried-records.ts';
import type { ExportDeps } from './export-deps.ts';
import type { Needs, TransferPlan } from './transfer-page.ts';

const foreignIds = systemArea(ROOT_NAMESPACE, systemKind.foreignNamespace);

type NeededPlugin = Needs['plugins'][number];

/** Collects the needs on the sender's side. */
export class MoveNeeds {
  readonly #deps: ExportDeps;
  readonly #moving: ReadonlySet<string>;
  readonly #plugins = new Map<string, NeededPlugin>();

  constructor(deps: ExportDeps, moving: readonly SentNamespace[]) {
    this.#deps = deps;
    this.#moving = new Set(moving.map(({ ref }) => hex(ref.uuid)));
    for (const { mounts } of moving)
      for (const { path, plugin } of mounts.values()) {
        if (plugin === undefined) continue;
        const kind = path.startsWith('auth/') ? 'auth' : 'secrets';
        this.#add({ kind, name: plugin.name, version: plugin.version });
      }
  }

  /** Call this for each record that is sent. */
  note({ type }: MountRef, { kind, value }: PlainRecord): void {
    const plugin = this.#deps.exported[type]?.pluginOf?.(kind, value);
    if (plugin !== undefined) this.#add(plugin);
  }

  async all(storage: StorageView): Promise<Needs> {
    const oldIds: [string, string][] = [];
    for await (const { path, value } of storage.walk(foreignIds, []))
      if (this.#moving.has(hex(value))) oldIds.push([path[0] ?? '', hex(value)]);
    return { plugins: [...this.#plugins.values()], oldIds };
  }

  #add(plugin: NeededPlugin): void {
    this.#plugins.set(JSON.stringify(plugin), plugin);
  }
}

/**
 * Meets the needs on the receiver's side, in the transaction that makes the namespaces visible.
 * @returns why this cluster can't serve them, if so.
 * @throws StrongroomError `request.invalid` if a plug-in has no such version, or may not run in a namespace.
 */
export function meetNeeds(
  { core }: ExportDeps,
  storage: StorageTransaction,
  { namespaces }: TransferPlan,
  { plugins = [], oldIds = [] }: Partial<Needs>,
): string | undefined {
  const uuids = namespaces.map(({ record }) => record.uuid);
  const catalogue = core.engines.find((plugin) => plugin.catalogue !== undefined)?.catalogue;
  for (const wanted of plugins) {
    const { kind, name, version } = wanted;
    if (catalogue?.choose(storage, fromHex(uuids[0] ?? ''), wanted)?.plugin.version !== version)
      return `it uses the external ${kind} plug-in "${`${name} ${version}`.trim()}"; register that in this cluster first`;
  }
  for (const [id, uuid] of oldIds) {
    if (!uuids.includes(uuid)) return 'it has the old id of a namespace that was not announced';
    const known = storage.get(foreignIds, [id]);
    if (known !== undefined && namespaceOfId(storage, hex(known)) !== undefined)
      return 'a namespace here was imported from the same one of another vault, so their tokens could not be told apart';
    storage.put(foreignIds, [id], fromHex(uuid));
  }
  return undefined;
}
