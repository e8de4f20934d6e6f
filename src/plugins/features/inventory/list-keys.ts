import { isSealWrapped } from '../../../barrier/index.ts';
import { invariant, StrongroomError } from '../../../lib/index.ts';
import {
  CallerRights,
  type DeclaredKey,
  type KeyScope,
  type MessageOf,
  type MountRef,
  managedKeyPlace,
  type Plugin,
  type ProcedureContext,
  type StorageView,
  type UnseenKeys,
  type VaultCore,
} from '../../../vault/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import { mountsInOrder, withinMount } from '../search/searched-mounts.ts';
import { assessKey } from './assess-key.ts';
import { KEYS_PAGE_MAX, type keysRequest } from './inventory-messages.ts';

const NEVER_SEEN = [
  'Keys that are stored as secrets, as credentials for other systems or as second factors, and the CAs and keys that logins trust',
  'Certificates and keys that were issued to clients, and keys that remain only in backups',
  "Keys that are kept outside the cluster, such as those of offline CAs and custodians' own keys",
  'The HMAC key that accompanies each version of a transit key, and keys that are derived for a context',
];
const HIDDEN = 'Keys that this token may not read';
const CHANGED = 'Keys of a mount that changed or failed while it was listed: list them again';

type Scope = Omit<KeyScope, 'mount'>;

/** A system plug-in, or a mount. */
interface Source {
  /** Orders the sources, and names one in `next`. */
  readonly id: string;
  readonly plugin: Plugin | undefined;
  readonly mount?: MountRef;
}

/** Returns a page of the register of keys. Only this function decides what a caller sees of it. */
export async function listKeys(
  core: VaultCore,
  c: ProcedureContext,
  request: MessageOf<typeof keysRequest>,
) {
  using storage = core.storage.view();
  const scope = { storage, namespace: c.namespace, nowMs: c.nowMs };
  const rights = new CallerRights(c);
  const below = request.below.replace(/^\/|\/$/g, '');
  const limit = Math.min(request.limit || KEYS_PAGE_MAX, KEYS_PAGE_MAX);
  const unseen = new Set(NEVER_SEEN);
  if (c.namespace.path !== '') unseen.add('Keys of the cluster and of other namespaces');
  if (below !== '') unseen.add(`Keys outside ${below}`);
  const keys: (ReturnType<typeof assessKey> & { path: string; place: string })[] = [];
  const pauses = new SearchPauses();
  const [first = ''] = request.after.split('\n');
  let last = '';
  for (const source of await sourcesOf(core.plugins(), scope, below)) {
    if (source.id < first) continue;
    let isSkipping = source.id === first;
    for await (const key of keysOf(source, scope)) {
      if (pauses.isOver) await pauses.next();
      c.signal.throwIfAborted();
      if ('unseen' in key) {
        if (!isSkipping) unseen.add(rights.may(key.seenAt, 'read') ? key.unseen : HIDDEN);
        continue;
      }
      const { seenAt, name: path = seenAt, alsoAt = [] } = key;
      // This comes before the filter, which would otherwise reveal whether a hidden name exists.
      if (!rights.may(seenAt, 'read') || alsoAt.some((other) => rights.forbids(other, 'read'))) {
        unseen.add(HIDDEN);
        continue;
      }
      if (below !== '' && !`${path}/`.startsWith(`${below}/`)) continue;
      const position = [source.id, path, key.version].join('\n');
      if (isSkipping) {
        isSkipping = position !== request.after;
        continue;
      }
      if (keys.length === limit) return { keys, unseen: [...unseen], next: last };
      keys.push({
        path,
        place: placeOf(key, source, storage),
        ...assessKey(key, c.nowMs, request.periodMs),
      });
      last = position;
    }
    if (isSkipping) unseen.add(CHANGED);
  }
  return { keys, unseen: [...unseen], next: '' };
}

async function sourcesOf(
  plugins: readonly Plugin[],
  scope: Scope,
  below: string,
): Promise<readonly Source[]> {
  const own = plugins
    .filter(({ kind, keys }) => kind === 'system' && keys !== undefined)
    .map((plugin) => ({ id: plugin.type === 'seal' ? '0' : `1${plugin.type}`, plugin }));
  const mounted = (await mountsInOrder(scope))
    .filter((mount) => withinMount(mount, below) !== undefined)
    .map((mount) => ({
      id: `2${mount.path}`,
      mount,
      plugin: plugins.find(({ kind, type }) => kind !== 'system' && type === mount.type),
    }));
  return [...own, ...mounted].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Lists a source's keys with their full paths. A source that fails is named, and does not hide the others. */
async function* keysOf(
  { plugin, mount }: Source,
  scope: Scope,
): AsyncIterable<DeclaredKey | UnseenKeys> {
  const missed = (why: string) => ({
    seenAt: 'sys/mounts',
    unseen: `Keys of ${mount?.path ?? plugin?.type ?? ''}: ${why}`,
  });
  if (plugin?.hostsExternal === true) yield missed('it is an external plug-in');
  const full = (path: string) => (mount === undefined ? path : `${mount.path}/${path}`);
  const at = {
    ...scope,
    get mount() {
      invariant(mount !== undefined, 'A system plug-in has no mount', {});
      return mount;
    },
  };
  try {
    for await (const key of plugin?.keys?.(at) ?? []) {
      const seenAt = full(key.seenAt);
      if ('unseen' in key) yield { ...key, seenAt };
      else
        yield {
          ...key,
          seenAt,
          name: full(key.name ?? key.seenAt),
          alsoAt: (key.alsoAt ?? []).map(full),
        };
    }
  } catch (error) {
    // Only the code is shown, because a parser's message may quote a key.
    yield missed(
      `not all could be read (${error instanceof StrongroomError ? error.code : 'unreadable record'})`,
    );
  }
}

function placeOf(key: DeclaredKey, { mount }: Source, storage: StorageView): string {
  if (key.managedKey !== undefined) return managedKeyPlace(storage, key.managedKey);
  const isWrapped = mount !== undefined && isSealWrapped(mount.uuid);
  return key.place ?? (isWrapped ? 'Seal-wrapped storage' : 'Encrypted storage');
}
