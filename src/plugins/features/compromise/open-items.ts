import { OWN_KEYS } from '../../../barrier/index.ts';
import type { StateMount, VaultCore } from '../../../vault/index.ts';
import {
  type Exposed,
  type ExposedKind,
  exposedIn,
  mountsOf,
  pathIn,
  registerOf,
} from './exposed.ts';
import { isMarked, type LeakList, madeInAdvance } from './leak-marks.ts';

/** Items of one kind that are named. The others are only counted, so that many secrets hide no key. */
const NAMED_MAX = 200;

type ItemKind = ExposedKind | 'slot' | 'members' | 'backups';

const DISMISS = 'strongroom operator compromise dismiss PATH';

/** What the operator does about each kind, the most urgent first. `doctor` puts the item's path for PATH. */
const ADVICE: Readonly<Record<ItemKind, string>> = {
  slot: `${OWN_KEYS['key-encryption keys'].byOperator}. Otherwise: ${DISMISS}`,
  members: `remove nodes that you do not know ("operator members list"), then: ${DISMISS}`,
  tokens:
    'strongroom operator compromise revoke-tokens --yes, then revoke your own token and log in again',
  credentials: 'issue new ones, and destroy these',
  password: 'rotate it',
  key: 'rotate or replace it, and stop trusting its old versions',
  leases: 'revoke them',
  settings: `replace the credentials in them, look for changes that you did not make, then: ${DISMISS}`,
  secret: 'change it where it is used, and store the new value: strongroom kv patch SECRET FIELD=-',
  unreadable: 'see "operator damaged list"',
  backups: `strongroom operator scrub && strongroom operator backup, delete older backups when you can, then: ${DISMISS}`,
};

interface Item {
  readonly kind: ItemKind;
  /** The path from the root namespace. */
  readonly path: string;
  readonly what: string;
}

export interface OpenItems {
  readonly items: readonly (Item & { readonly advice: string })[];
  readonly open: number;
  readonly checkedAtMs: number;
}

/** Compares the present state with the marks. */
export async function findOpenItems(core: VaultCore, list: LeakList): Promise<OpenItems> {
  const checkedAtMs = core.clock.wallMs();
  const byKind = new Map(Object.keys(ADVICE).map((kind): [string, Item[]] => [kind, []]));
  let open = 0;
  for await (const item of allItems(core, list)) {
    if (isDismissed(list, item.path)) continue;
    open++;
    const named = byKind.get(item.kind) ?? [];
    if (named.length < NAMED_MAX) named.push(item);
  }
  const items = [...byKind.values()]
    .flatMap((named) => named.sort((a, b) => (a.path < b.path ? -1 : 1)))
    .map((item) => ({ ...item, advice: ADVICE[item.kind] }));
  return { items, open, checkedAtMs };
}

function isDismissed({ dismissed }: LeakList, path: string): boolean {
  return dismissed.some((one) =>
    one.endsWith('*') ? path.startsWith(one.slice(0, -1)) : path === one,
  );
}

async function* allItems(core: VaultCore, list: LeakList): AsyncIterable<Item> {
  for (const { name, kind } of list.slots)
    if (kind !== 'shamir')
      yield { kind: 'slot', path: `sys/seal/slots/${name}`, what: `key of the ${kind} slot` };
  yield { kind: 'members', path: 'sys/members', what: 'nodes that joined before' };
  yield { kind: 'backups', path: 'sys/backups', what: 'copies that the old root key opens' };
  for (const at of await mountsOf(core)) {
    const prefix = at.namespace.path === '' ? '' : `${at.namespace.path}/`;
    if (at.isDeleted || isDismissed(list, prefix + pathIn(at, '*'))) continue;
    // Release 0.3.0 listed all credentials of a mount at this path.
    const hidesCredentials = isDismissed(list, prefix + pathIn(at, 'credentials'));
    for await (const item of itemsOf(core, list, at))
      if (item.kind !== 'credentials' || !hidesCredentials)
        yield { ...item, path: prefix + item.path };
  }
}

async function* itemsOf(core: VaultCore, list: LeakList, at: StateMount): AsyncIterable<Item> {
  const isOpen = await judgeOf(core, list, at);
  const grouped = new Map<string, Item & { readonly count: number }>();
  for await (const exposed of exposedIn(core, at)) {
    if (!isOpen(exposed)) continue;
    const { kind, path, what } = exposed;
    const id = `${kind} ${path} ${what}`;
    if (kind === 'secret') yield { kind, path, what };
    else grouped.set(id, { kind, path, what, count: (grouped.get(id)?.count ?? 0) + 1 });
  }
  for (const { count, ...item } of grouped.values()) {
    const isSingle = ['key', 'password', 'settings'].includes(item.kind);
    yield isSingle ? item : { ...item, what: `${item.what}: ${count}` };
  }
}

/** A rotated key keeps its leaked versions, so it counts as replaced when the register has retired them. */
async function judgeOf(core: VaultCore, list: LeakList, at: StateMount) {
  const usesLeaked = new Map<string, boolean>();
  const usesLeakedNext = new Set<string>();
  for await (const { paths, identity, isInUse, createdAtMs } of registerOf(core, at)) {
    if (isInUse && isMarked(core, list, madeInAdvance(identity)))
      for (const path of paths) usesLeakedNext.add(path);
    // The time covers a key that came back under another name.
    const isOld = createdAtMs > 0 && createdAtMs < list.startedAtMs;
    const isLeaked = isInUse && (isOld || isMarked(core, list, identity));
    for (const path of paths) usesLeaked.set(path, isLeaked || usesLeaked.get(path) === true);
  }
  return ({ kind, path, material, isInUse }: Exposed): boolean => {
    if (kind === 'unreadable' || (kind === 'key' && usesLeakedNext.has(path))) return true;
    if (isInUse === false || (kind === 'key' && usesLeaked.get(path) === false)) return false;
    return material.some((one) => isMarked(core, list, one));
  };
}
