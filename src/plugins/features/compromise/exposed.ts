/** Finds what a backup exposes, from the declarations of plug-ins. It names no engine. */
import { isSealWrapped } from '../../../barrier/index.ts';
import { hex, rethrowUnless } from '../../../lib/index.ts';
import {
  decodeRecord,
  GoingBack,
  type MountState,
  mountedKind,
  type Plugin,
  type RecordKind,
  rulesOf,
  type StateMount,
  stateMounts,
  systemKind,
  type TokenRecord,
  type VaultCore,
} from '../../../vault/index.ts';

/** Records that are read from one view. A view that stays open would hold up a scrub. */
const PAGE = 200;
const TOKEN_KIND = systemKind.token;

export type ExposedKind =
  | 'tokens'
  | 'credentials'
  | 'password'
  | 'key'
  | 'leases'
  | 'secret'
  | 'settings'
  | 'unreadable';

export interface Exposed {
  readonly kind: ExposedKind;
  /** The path in its namespace. All tokens, credentials or leases of a mount have the same one. */
  readonly path: string;
  readonly what: string;
  readonly material: readonly (string | Uint8Array)[];
  /** False for an older version of a secret, which a rollback could bring back. */
  readonly isInUse?: boolean;
}

type Reader = (
  c: MountState,
  path: readonly string[],
  value: Uint8Array,
) => Exposed | undefined | Promise<Exposed | undefined>;

/** All mounts, also deleted ones that wait, and the system mount of each namespace. */
export async function mountsOf(core: VaultCore): Promise<readonly StateMount[]> {
  using storage = core.storage.view();
  const mounts: StateMount[] = [];
  for await (const mount of stateMounts(storage)) mounts.push(mount);
  return mounts;
}

export async function* exposedIn(core: VaultCore, at: StateMount): AsyncIterable<Exposed> {
  const { mount } = at;
  const isWrapped = isSealWrapped(mount.uuid);
  const plugins = pluginsOf(core, at);
  const declared = new GoingBack(core.plugins()).kindsOf(mount);
  const hasMaterial = declared.map(rulesOf).some(({ key, mirror }) => key ?? mirror?.password);
  const isCovered = plugins.some(
    (one) => one.kind === 'secrets' && (hasMaterial || one.recognised),
  );
  if (isWrapped || !isCovered) {
    const ofMount = `${isWrapped ? 'seal-wrapped content' : 'settings'} of the ${mount.type} mount`;
    const what = isSystem(at)
      ? 'policies, identities, destinations, cubbyholes and wrapped responses'
      : ofMount;
    yield { kind: 'settings', path: groupPath(at, 'settings'), what, material: [idOf(at)] };
  }
  // A mark would let a holder of the root key alone test guesses of a seal-wrapped value.
  if (isWrapped) return;
  for (const kind of declared) {
    const readers = [...materialReaders(at, kind), ...otherReaders(core, at, kind)];
    if (readers.length > 0) yield* readAll(core, at, kind.number, readers);
  }
}

/** The mount's entries in the register of keys, which knows the versions that still protect new data. */
export async function* registerOf(core: VaultCore, at: StateMount) {
  if (isSealWrapped(at.mount.uuid)) return;
  using storage = core.storage.view();
  for (const { keys, records = {} } of pluginsOf(core, at)) {
    if (!Object.values(records).some((kind) => rulesOf(kind).key !== undefined)) continue;
    try {
      for await (const key of keys?.({ ...at, storage, nowMs: core.clock.wallMs() }) ?? []) {
        if ('unseen' in key) continue;
        const { seenAt, alsoAt = [], state = 'active', version, createdAtMs = 0 } = key;
        yield {
          paths: [seenAt, ...alsoAt].map((path) => pathIn(at, path)),
          identity: JSON.stringify([idOf(at), seenAt, version]),
          isInUse: state === 'active' || state === 'pending',
          isNext: state === 'pending' && version !== undefined,
          createdAtMs,
        };
      }
    } catch (error) {
      // `exposedIn` reports the damaged record, and keys without an entry are judged by their material.
      rethrowUnless(error, ['barrier.tampered', 'barrier.no-namespace-key']);
    }
  }
}

export const isSystem = ({ mount }: StateMount): boolean => mount.uuid.every((byte) => byte === 0);

/** The material of something that is stored only as a hash, or not at all. */
export function idOf(
  { namespace, mount }: StateMount,
  ...names: readonly (string | number)[]
): string {
  return JSON.stringify([hex(namespace.uuid), hex(mount.uuid), ...names]);
}

function* materialReaders(at: StateMount, declared: RecordKind): Iterable<Reader> {
  const { key, mirror } = rulesOf(declared);
  for (const [kind, rule] of [
    ['key', key],
    ['password', mirror?.password],
  ] as const) {
    if (rule === undefined) continue;
    yield async (c, path, value) => {
      const material = rule.material(path, value);
      if (material.length === 0) return undefined;
      const { noun, name, policyPath } = await rule.describe(c, path, value);
      return { kind, path: pathIn(at, policyPath), what: `${noun} ${name}`.trim(), material };
    };
  }
}

function* otherReaders(core: VaultCore, at: StateMount, declared: RecordKind): Iterable<Reader> {
  const nowMs = core.clock.wallMs();
  const { number, afterLeak } = declared;
  if (afterLeak === 'index') return;
  const { revocation } = rulesOf(declared);
  const issued = (kind: ExposedKind, path: string, names: readonly string[]): Exposed => ({
    kind,
    path,
    what: `${afterLeak?.plural ?? kind} that were issued before`,
    material: [idOf(at, number, ...names)],
  });
  if (isSystem(at) && number === TOKEN_KIND)
    yield (_, path, value) => {
      const { revoked, expiresAtMs } = decodeRecord<TokenRecord>(value);
      const hasEnded = revoked !== undefined || (expiresAtMs !== 0 && expiresAtMs <= nowMs);
      return hasEnded ? undefined : issued('tokens', 'auth/token', path);
    };
  else if (number === mountedKind.lease)
    yield (_, path) => issued('leases', groupPath(at, 'leases'), path);
  else if (afterLeak !== undefined)
    yield (_, path) => issued('credentials', pathIn(at, afterLeak.path), path);
  else if (revocation?.isUnspent !== undefined)
    yield (c, path, value) =>
      revocation.isUnspent?.({ ...c, nowMs }, path, value) === true
        ? issued('credentials', groupPath(at, 'credentials'), path)
        : undefined;
  for (const { recognised, watching } of pluginsOf(core, at)) {
    if (recognised?.kind !== number) continue;
    yield (c, names, value) => {
      const found = recognised.describe({ ...c, nowMs }, names);
      const values = [...recognised.valuesOf(value)].map(([, text]) => text).sort();
      if (found === undefined || values.length === 0) return undefined;
      const path = watching?.valuePath?.(at.mount, found.path) ?? pathIn(at, found.path);
      return { ...found, kind: 'secret', path, what: 'secret', material: [JSON.stringify(values)] };
    };
  }
}

async function* readAll(core: VaultCore, at: StateMount, kind: number, readers: readonly Reader[]) {
  const { mount } = at;
  const unreadable: Exposed = {
    kind: 'unreadable',
    path: groupPath(at, 'unreadable'),
    what: 'records that cannot be decrypted',
    material: [idOf(at)],
  };
  let after: readonly string[] | undefined;
  for (let count = PAGE; count === PAGE; ) {
    using storage = core.storage.view();
    count = 0;
    for await (const { path, value } of storage.walkPast(mount.area(kind), [], after)) {
      try {
        if (value === undefined) yield unreadable;
        else
          for (const read of readers) {
            const exposed = await read({ storage, mount }, path, value);
            if (exposed !== undefined) yield exposed;
          }
      } catch (error) {
        rethrowUnless(error, ['barrier.tampered']);
        yield unreadable;
      }
      after = path;
      if (++count === PAGE) break;
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
}

function pluginsOf(core: VaultCore, at: StateMount): readonly Plugin[] {
  return core
    .plugins()
    .filter(({ kind, type }) =>
      isSystem(at) ? kind === 'system' : kind !== 'system' && type === at.mount.type,
    );
}

function groupPath(at: StateMount, kind: ExposedKind): string {
  return `${isSystem(at) ? 'sys' : at.mount.path}/${kind}`;
}

export function pathIn(at: StateMount, path: string): string {
  return isSystem(at) ? path : `${at.mount.path}/${path}`;
}
