import { hex } from '../../../lib/index.ts';
import {
  type Delivering,
  type MountRef,
  mountsOf,
  type NamespaceRef,
} from '../../../vault/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { areaOf, type Holding, livingIn } from './stored-deliveries.ts';

/** A secret and the versions that its readers have. */
export interface Drift {
  /** The secret's path, including its mount. */
  readonly path: string;
  readonly version: number;
  readonly changedAtMs: number;
  readonly holdings: readonly (Holding & { readonly lagging: boolean })[];
}

export function driftOf(
  path: string,
  { version, sinceMs }: { readonly version: number; readonly sinceMs: number },
  holdings: readonly Holding[],
): Drift {
  const marked = holdings.map((holding) => ({ ...holding, lagging: holding.version < version }));
  return { path, version, changedAtMs: sinceMs, holdings: marked };
}

interface LaggingSearch {
  /** The last path of the previous page. */
  readonly after?: string;
  /** Ignores programs that haven't given themselves a name, so that their secrets needn't be read. */
  readonly onlyNamed?: boolean;
  /** Called for each secret that was ever read. It returns a promise if the search has to wait. */
  readonly pause?: (() => Promise<void> | undefined) | undefined;
}

/**
 * Returns the secrets of a namespace of which some program has an older version, with these programs. They are sorted
 * by mount, then in the order of the storage.
 */
export async function* laggingIn(
  storage: StorageView,
  delivering: ReadonlyMap<string, Delivering>,
  { uuid }: NamespaceRef,
  nowMs: number,
  { after = '', onlyNamed = false, pause }: LaggingSearch = {},
): AsyncIterable<Drift> {
  for (const mount of await deliveringMounts(storage, uuid, delivering)) {
    // Mounts are sorted, so those before the mount in `after` are done.
    const inside = after.startsWith(`${mount.path}/`) ? after.slice(mount.path.length + 1) : '';
    if (inside === '' && `${mount.path}/` < after) continue;
    const engine = delivering.get(mount.type);
    const id = hex(mount.uuid);
    const last = inside === '' ? undefined : [id, ...inside.split('/')];
    const walk = storage.walk(areaOf(mount), [id], last);
    for await (const { path, value } of walk) {
      await pause?.();
      const holdings = livingIn(value, nowMs).filter(({ isNamed }) => isNamed || !onlyNamed);
      const name = path.slice(1).join('/');
      const current = holdings.length === 0 ? undefined : engine?.current(storage, mount, name);
      if (current === undefined) continue;
      const drift = driftOf(`${mount.path}/${name}`, current, holdings);
      const lagging = drift.holdings.filter((holding) => holding.lagging);
      if (lagging.length > 0) yield { ...drift, holdings: lagging };
    }
  }
}

async function deliveringMounts(
  storage: StorageView,
  namespace: Uint8Array,
  delivering: ReadonlyMap<string, Delivering>,
): Promise<readonly MountRef[]> {
  const found: MountRef[] = [];
  for await (const mount of mountsOf(storage, namespace))
    if (delivering.has(mount.type)) found.push(mount);
  return found.sort((a, b) => (`${a.path}/` < `${b.path}/` ? -1 : 1));
}
