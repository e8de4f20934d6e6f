import { DIGEST_BYTES } from '../../../formats/leak-scanner/index.ts';
import { hex, invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  type MessageSpec,
  message,
  mountAt,
  type Operation,
  type Plugin,
  type ProcedureContext,
  pathSegments,
  pluginError,
  type ReadContext,
  revision,
  type WriteContext,
} from '../../../vault/index.ts';
import { PAGE_LIMIT_MAX } from '../../../vault/plugin/index.ts';
import { folderPath } from '../../../vault/policy/index.ts';
import type { StorageAccess, StorageView } from '../../../vault/storage/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import { mountsInOrder } from '../search/searched-mounts.ts';
import { type KnownValue, type KnownValues, keyOf } from './known-values.ts';
import { type Leak, type LeakSource, leakAt, leakRecords, leakSources } from './leak.ts';
import type { LeakRegistry } from './leak-registry.ts';
import { recognisedSetting } from './recognised-namespaces.ts';

/** Maximum number of texts in one request. */
const DIGESTS_MAX = 4096;
/** Maximum time to index recent writes before a search. */
const CATCH_UP_MS = 500;
const KEY_BYTES = 32;
const VERSION_MAX = 0xffff_ffff;
const PATH_MAX = 4096;
const RECOGNISE = 'sys/leaks/recognise';
const CONFIG = 'sys/leaks/config';
const FOUND = 'sys/leaks/found';

export interface LeakDeps {
  readonly values: KnownValues;
  readonly leakRegistry: LeakRegistry;
  readonly storage: StorageAccess;
}

const leakPath = {
  type: 'string',
  sensitive: true,
  max: PATH_MAX,
  about:
    'Path of the secret with its mount, such as "secret/team/db"; or another name of what leaked, such as a lease',
} as const;
const version = { type: 'uint32', about: 'The version; 0: the current one' } as const;
const source = { type: 'string', about: `Who found it: ${leakSources.join(', ')}` } as const;
const configResponse = {
  revision,
  enabled: { type: 'bool', about: 'Whether stored values of this namespace are recognised' },
} as const satisfies MessageSpec;
const found = message('RecognisedSecret', {
  digest: { type: 'uint32', about: 'Index of the digest, starting at 0' },
  path: {
    type: 'string',
    sensitive: true,
    about: 'Path of the secret with its mount; empty if the caller may not list it',
  },
  version: { type: 'uint32', about: 'The version with this value' },
  field: { type: 'string', sensitive: true, about: 'The field with this value' },
  inUse: { type: 'bool', about: 'Whether this is the current version' },
});
const leak = message('Leak', {
  path: leakPath,
  version: { type: 'uint32', about: 'The version that leaked' },
  source,
  foundAtMs: { type: 'uint64', about: 'When it was found' },
  endedAtMs: { type: 'uint64', about: 'When it was replaced or revoked; 0: it can still be used' },
});

/** `leak.*`, except for the search for logins: records leaks, and recognises stored values that a scanner has found. */
export function leakOperations(deps: LeakDeps, engines: readonly Plugin[]): readonly Operation[] {
  return [
    defineOperation({
      name: 'leak.getConfig',
      summary: 'Shows whether stored values of this namespace are recognised',
      pathTemplate: CONFIG,
      capability: 'read',
      request: {},
      response: configResponse,
      run: {
        kind: 'read',
        handle: ({ storage, namespace }) => ({
          enabled: keyOf(recognisedSetting.read(storage) ?? {}, namespace.uuid) !== undefined,
        }),
      },
    }),
    defineOperation({
      name: 'leak.configure',
      summary: 'Sets whether stored values of this namespace are recognised',
      pathTemplate: CONFIG,
      capability: 'update',
      setting: {},
      request: { enabled: { type: 'bool', about: 'Whether they are recognised; off by default' } },
      response: configResponse,
      run: {
        kind: 'write',
        handle({ storage, namespace, random, nowMs }, { enabled }) {
          const { [hex(namespace.uuid)]: before, ...others } =
            recognisedSetting.read(storage) ?? {};
          const key = () => ({ key: hex(random.bytes(KEY_BYTES)), madeAtMs: nowMs });
          const own = enabled ? { [hex(namespace.uuid)]: before ?? key() } : {};
          recognisedSetting.put(storage, { ...others, ...own });
          return { enabled };
        },
      },
    }),
    defineOperation({
      name: 'leak.getKey',
      summary: 'Returns the key for the digests in `leak.recognise`',
      pathTemplate: RECOGNISE,
      capability: 'read',
      request: {},
      response: {
        revision,
        key: {
          type: 'bytes',
          sensitive: true,
          about: 'The key for HMAC-SHA256, which changes from time to time',
        },
      },
      run: {
        kind: 'read',
        handle: ({ storage, namespace }) => ({ key: requireKey(storage, namespace) }),
      },
    }),
    defineOperation({
      name: 'leak.recognise',
      summary:
        'Finds the stored secrets among the digests from a scanner, without revealing values',
      pathTemplate: RECOGNISE,
      capability: 'update',
      request: {
        digests: {
          type: 'bytes',
          sensitive: true,
          max: DIGESTS_MAX * DIGEST_BYTES,
          about: `The first ${DIGEST_BYTES} bytes of the HMAC of each text, one after the other`,
        },
      },
      response: {
        revision,
        found: { type: { list: { message: found } }, about: 'Digests that match stored secrets' },
        warnings: { type: { list: 'string' }, about: 'Warnings, if the result may be incomplete' },
      },
      run: {
        kind: 'procedure',
        handle: (c, { digests }) => recognise(deps, engines, c, digests),
      },
    }),
    defineOperation({
      name: 'leak.report',
      summary: 'Records a leak, to measure how long it lasts',
      pathTemplate: `${FOUND}/{path}`,
      capability: 'update',
      request: {
        path: leakPath,
        version,
        source,
        sinceMs: { type: 'uint64', about: 'When it was found; 0: now' },
        ended: { type: 'bool', about: "It was revoked and can't be used any more" },
      },
      response: { revision },
      run: {
        kind: 'write',
        handle(c, { path, version: requested, source: by, sinceMs, ended }) {
          const [name, at] = [pathSegments(path, 'path').join('/'), c.nowMs];
          const noted: Leak = {
            path: name,
            version:
              requested || deps.leakRegistry.currentVersion(c.storage, c.namespace.uuid, name),
            source: sourceOf(by),
            foundAtMs: Math.min(sinceMs || at, at),
            endedAtMs: ended ? at : 0,
          };
          note(deps, c, noted);
          return {};
        },
      },
    }),
    defineOperation({
      name: 'leak.list',
      summary: 'Lists leaks and when they were fixed, if the caller may list the secrets',
      pathTemplate: FOUND,
      capability: 'list',
      http: { keyedBy: 'path' },
      request: { open: { type: 'bool', about: 'Only leaks that can still be used' } },
      response: {
        revision,
        leaks: { type: { list: { message: leak } }, about: 'The leaks, sorted by path' },
        more: { type: 'bool', about: 'Whether there are more' },
      },
      run: {
        kind: 'read',
        async handle(c, { open }) {
          const leaks: Leak[] = [];
          for await (const [one] of leakRecords.walk(c.storage, c.namespace.uuid)) {
            if ((open && one.endedAtMs > 0) || !mayList(c, c.storage, one.path)) continue;
            if (leaks.length === PAGE_LIMIT_MAX) return { leaks, more: true };
            const { fields: _, place: __, ...rest } = one;
            // The version of an account's password is the time of its last change, which doesn't fit this field.
            leaks.push(one.version > VERSION_MAX ? { ...rest, version: 0 } : rest);
          }
          return { leaks, more: false };
        },
      },
    }),
  ];
}

async function recognise(
  { values, leakRegistry, storage }: LeakDeps,
  engines: readonly Plugin[],
  c: ProcedureContext,
  digests: Uint8Array,
) {
  if (digests.length % DIGEST_BYTES !== 0)
    throw invalidRequest(`Cannot look for the digests: each must have ${DIGEST_BYTES} bytes`);
  using view = storage.view();
  requireKey(view, c.namespace);
  await values.catchUp(CATCH_UP_MS);
  const hits: { readonly digest: number; readonly value: KnownValue }[] = [];
  const pauses = new SearchPauses();
  for (const mount of await mountsInOrder({ storage: view, namespace: c.namespace })) {
    const { recognised } = engines.find(({ type }) => type === mount.type) ?? {};
    if (recognised === undefined) continue;
    for (let at = 0; at < digests.length; at += DIGEST_BYTES) {
      const digest = digests.subarray(at, at + DIGEST_BYTES);
      for (const value of values.find(mount, recognised, digest))
        hits.push({ digest: at / DIGEST_BYTES, value: value });
      if (!pauses.isOver) continue;
      await pauses.next();
      c.signal.throwIfAborted();
    }
  }
  const newest = newestOf(
    hits.flatMap(({ digest, value }) => {
      const { mount, recognised, record, field } = value;
      const secret = recognised.describe({ storage: view, mount, nowMs: c.nowMs }, record);
      if (secret === undefined) return [];
      const location = { mount, path: secret.path };
      c.secrets.recordUnchecked('recognise', location, 'inspect');
      return [{ digest, field, location, ...secret, path: `${mount.path}/${secret.path}` }];
    }),
  );
  const leaked = newest.filter(({ isInUse }) => isInUse);
  if (leaked.length > 0) await noteAll(leakRegistry, c, leaked);
  return {
    found: newest.map(({ isInUse, location, ...one }) => ({
      ...one,
      ...(c.secrets.isListed(location) ? {} : { path: '' }),
      ...(c.secrets.may(location, { as: 'getMetadata' }) ? {} : { field: '', version: 0 }),
      inUse: isInUse,
    })),
    warnings: values.state === 'whole' ? [] : [missing[values.state]],
  };
}

/** Keeps the newest matching version of each secret, which shows whether the value is still in use. */
function newestOf<
  T extends { readonly digest: number; readonly path: string; readonly version: number },
>(all: readonly T[]): readonly T[] {
  const newest = new Map<string, T>();
  for (const item of all) {
    const key = `${item.digest} ${item.path}`;
    if (item.version >= (newest.get(key)?.version ?? 0)) newest.set(key, item);
  }
  return [...newest.values()];
}

const missing = {
  building: 'The leader is still reading its secrets: some may not be recognised, retry later',
  full: 'There are more secrets than the leader keeps fingerprints of: some are not recognised',
};

/** Records leaks in one transaction. An open leak is recorded once, however often it is found. */
async function noteAll(
  leakRegistry: LeakRegistry,
  c: ProcedureContext,
  secrets: readonly { readonly path: string; readonly version: number; readonly field: string }[],
): Promise<void> {
  const { result } = await c.transact((tx) =>
    secrets.flatMap(({ path, version: of }) => {
      const noted = {
        path,
        version: of,
        source: 'scan',
        foundAtMs: c.nowMs,
        endedAtMs: 0,
        fields: secrets.flatMap((secret) => (secret.path === path ? [secret.field] : [])),
      } as const;
      if (leakAt(tx, c.namespace.uuid, noted)?.endedAtMs === 0) return [];
      leakRegistry.put(tx, c.namespace.uuid, noted);
      return [noted];
    }),
  );
  for (const one of result) leakRegistry.noted(one);
}

function note({ leakRegistry }: LeakDeps, c: WriteContext, noted: Leak): void {
  const before = leakAt(c.storage, c.namespace.uuid, noted);
  // A value that was replaced and leaks again is a new leak.
  const open = before?.endedAtMs === 0 ? before : undefined;
  if (open !== undefined && noted.endedAtMs === 0) return;
  const { foundAtMs, source: by } = open ?? noted;
  const since = { ...noted, foundAtMs, source: by };
  leakRegistry.put(c.storage, c.namespace.uuid, since);
  c.afterCommit(() => leakRegistry.noted(since, open === undefined));
}

/** Whether the caller may see the name of what has leaked, because they may list its folder. */
function mayList(c: ReadContext | ProcedureContext, storage: StorageView, path: string): boolean {
  const secret = mountAt(storage, c.namespace.uuid, path);
  if (secret !== undefined) return c.secrets.isListed(secret);
  // People also report leaks outside of mounts, such as those of tokens.
  const end = path.lastIndexOf('/') + 1;
  return new CallerRights(c).listed(folderPath(path.slice(0, end)))?.(path.slice(end)) === true;
}

function sourceOf(text: string): LeakSource {
  const named = leakSources.find((candidate) => candidate === (text || 'person'));
  if (named !== undefined) return named;
  throw invalidRequest(`source must be one of ${leakSources.join(', ')}`);
}

function requireKey(storage: StorageView, { uuid, path }: ReadContext['namespace']): Uint8Array {
  const key = keyOf(recognisedSetting.read(storage) ?? {}, uuid);
  if (key !== undefined) return key;
  throw pluginError(
    'leak.not-enabled',
    `Stored secrets are not recognised in this namespace: "strongroom write ${path === '' ? '' : `--namespace ${path} `}sys/leaks/config enabled=true" enables this`,
  );
}
