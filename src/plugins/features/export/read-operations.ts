import { endOfArea, kindOfKey, sealedRange, type Uuid } from '../../../barrier/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  type MountRef,
  message,
  mountAt,
  type Operation,
  pluginError,
  type ReadContext,
  revision,
  SYSTEM_MOUNT,
} from '../../../vault/index.ts';
import { consentField, destinationFields, requireConsent } from './consents.ts';
import type { ExportDeps } from './export-deps.ts';
import { containsMount, describeScope, pathField, scopeFields, scopeOf } from './export-scope.ts';
import { kindName } from './kind-name.ts';

const COUNTED_MAX = 10_000;
const mountField = { type: 'string', max: 512, about: 'The mount, such as "auth/ldap"' } as const;
const counted = message('ExportCount', {
  kind: { type: 'string', about: 'The kind of records, such as "secretId"' },
  count: { type: 'uint32', about: `Their number, counted up to ${COUNTED_MAX}` },
  isMore: { type: 'bool', about: 'Whether there are more than that' },
});

/** The operations that an export into an archive or a vault needs in addition to ordinary reads. */
export function readOperations(deps: ExportDeps): readonly Operation[] {
  return [
    defineOperation({
      name: 'export.begin',
      summary: 'Records an export in the audit log, and says what its path names',
      pathTemplate: 'sys/export/begin',
      capability: 'none',
      http: { isPosted: true },
      request: {
        path: pathField,
        to: destinationFields.to,
        recipient: destinationFields.recipient,
      },
      response: { revision, ...scopeFields, type: { type: 'string', about: "The mount's type" } },
      run: {
        kind: 'read',
        handle(c, { path }) {
          const scope = scopeOf(deps.core, c, path);
          return { ...describeScope(scope), type: scope.mount?.type ?? '' };
        },
      },
    }),
    defineOperation({
      name: 'export.contents',
      summary: 'Counts the records of a mount by kind, so that an export can say what it leaves',
      pathTemplate: 'sys/export/contents',
      capability: 'read',
      request: { at: { ...mountField, about: "The mount; empty: the namespace's own records" } },
      response: { revision, kinds: { type: { list: { message: counted } }, about: 'The counts' } },
      run: {
        kind: 'read',
        async handle(c, { at }) {
          const mount = at === '' ? undefined : requireMount(c, at);
          const kinds = [];
          for await (const { kind, ...count } of countsOf(deps, c.namespace.uuid, mount?.uuid))
            kinds.push({ kind: kindName(deps.core, mount?.type, kind), ...count });
          return { kinds };
        },
      },
    }),
    defineOperation({
      name: 'export.protectedPart',
      summary: "Returns the key or write-only secret of an item, with the custodians' consent",
      pathTemplate: 'sys/export/protected',
      capability: 'read',
      needsSudo: () => true,
      request: {
        consent: consentField,
        at: mountField,
        item: { type: 'string', max: 1024, about: 'Its path below the mount: "keys/payments"' },
      },
      response: {
        revision,
        fields: {
          type: 'string',
          isJson: true,
          sensitive: true,
          about: "The fields that write it in Vault's API; empty if it has no such part",
        },
        withheld: { type: 'string', about: 'Why it cannot leave, if so' },
      },
      run: {
        kind: 'read',
        handle(c, { consent, at, item }) {
          const mount = requireMount(c, at);
          // A consent to a transfer lets keys leave only sealed for the other cluster.
          requireConsent(
            deps,
            c,
            consent,
            (given) => given.to !== 'cluster' && containsMount(given, c.namespace, mount),
          );
          const found = protectedPart(deps, c, mount, item);
          if (typeof found === 'string') return { withheld: found };
          return { fields: found === undefined ? '' : JSON.stringify(found) };
        },
      },
    }),
  ];
}

function requireMount({ storage, namespace }: ReadContext, at: string): MountRef {
  const found = mountAt(storage, namespace.uuid, at);
  if (found?.mount.path === at) return found.mount;
  throw pluginError('mount.not-found', 'Cannot find the mount: nothing is mounted at this path');
}

/** @throws StrongroomError `auth.permission-denied` unless the caller may read the item under all of its names. */
function protectedPart({ exported }: ExportDeps, c: ReadContext, mount: MountRef, item: string) {
  const { storage } = c;
  const { protectedItems = {}, otherNames } = exported[mount.type] ?? {};
  const [, above, parent = '', folder, name = ''] =
    /^(?:([^/]+)\/([^/]+)\/)?([^/]+)\/([^/]+)$/.exec(item) ?? [];
  if (name !== name.trim()) throw invalidRequest('Invalid request: "item" has blanks at its end');
  const names = name === '' ? undefined : otherNames?.(storage, mount, name);
  const others = names?.map((other) => `${mount.path}/${folder}/${other}`);
  new CallerRights(c).demand(`${mount.path}/${item}`, 'read', false, others);
  const prefix = above === undefined ? '' : `${above}/{parent}/`;
  const template = Object.hasOwn(protectedItems, item) ? item : `${prefix}${folder}/{name}`;
  return protectedItems[template]?.({ storage, mount }, name, parent);
}

/** Counts records by their keys alone, and skips the rest of a kind after `COUNTED_MAX`. */
async function* countsOf({ core }: ExportDeps, namespace: Uuid, mount = SYSTEM_MOUNT) {
  using view = core.backend.store.view();
  const { end, start: first } = sealedRange(namespace, mount);
  for (let start = first; ; ) {
    const [entry] = await view.range({ start, end, limit: 1, keysOnly: true });
    const next = entry && endOfArea(entry.key);
    if (entry === undefined || next === undefined) return;
    const limit = COUNTED_MAX + 1;
    const { length } = await view.range({ start: entry.key, end: next, limit, keysOnly: true });
    const count = Math.min(length, COUNTED_MAX);
    yield { kind: kindOfKey(entry.key) ?? 0, count, isMore: length > count };
    start = next;
  }
}
