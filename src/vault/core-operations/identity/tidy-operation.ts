/**
 * Deletes plain entities that nothing uses any more. Stored tokens are looked up. Batch tokens are not stored, so an
 * entity stays until all that it can have received, according to the count of clients, have expired. That count is read
 * in the transaction that deletes, so a login at the same moment either keeps the entity or gets a new one.
 */
import type { Uuid } from '../../../barrier/index.ts';
import { type Cancellation, hex } from '../../../lib/index.ts';
import { dropEntity } from '../../identity/drop-entity.ts';
import { readEntity } from '../../identity/entities.ts';
import {
  type EntityRecord,
  identityArea,
  identityKind,
  type MergedEntity,
  TOKEN_MOUNT,
} from '../../identity/identity-records.ts';
import { ENTITIES_AT_ONCE_MAX, plainEntityTest } from '../../identity/plain-entities.ts';
import { mountsWithDeleted } from '../../mounts/mount-at.ts';
import { ownMountOf } from '../../mounts/own-mounts.ts';
import { lifeTimes } from '../../mounts/tuning.ts';
import { namespacesWithin } from '../../namespaces/namespaces-within.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { decodeRecord, systemArea, systemKind } from '../../records/record-areas.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { BY_HAND, issuedUntilMs } from '../../tokens/client-records.ts';

/** Limits on the entities that one request deletes, and looks at. */
const TIDIED_MAX = 2_000;
const EXAMINED_MAX = 50_000;

interface Scope {
  readonly namespace: Uuid;
  readonly nowMs: number;
  readonly unusedForMs: number;
}

export function tidyOperation(access: StorageAccess): Operation {
  return defineOperation({
    name: 'identity.tidyEntities',
    summary: 'Deletes unused entities that logins have created and nobody has configured',
    pathTemplate: 'identity/entity/tidy',
    capability: 'update',
    onlyRemoves: true,
    // Policies that were written before this path existed must not allow it.
    needsSudo: () => true,
    request: {
      dryRun: { type: 'bool', about: 'Only list them' },
      unusedForMs: {
        type: 'uint64',
        about:
          'Also those without a login for this long; 0: only those whose auth method is purged',
      },
      after: { type: 'string', max: 64, about: 'The `next` of the previous response' },
      limit: { type: 'uint32', max: TIDIED_MAX, about: 'The most to delete; 0: the maximum' },
    },
    response: {
      revision,
      ids: { type: { list: 'string' }, about: 'The entities that were, or would be, deleted' },
      next: { type: 'string', about: 'Where to continue; empty at the end' },
    },
    run: {
      kind: 'procedure',
      async handle(c, { dryRun, unusedForMs, after, limit }) {
        const scope = { namespace: c.namespace.uuid, nowMs: c.nowMs, unusedForMs };
        const found = await findUnused(access, c.namespace, scope, {
          after,
          limit,
          signal: c.signal,
        });
        if (dryRun) return found;
        const ids: string[] = [];
        for (let at = 0; at < found.ids.length; at += ENTITIES_AT_ONCE_MAX) {
          const { result } = await c.transact(async (storage) => {
            const isUnused = await unusedTest(storage, scope);
            const due = found.ids
              .slice(at, at + ENTITIES_AT_ONCE_MAX)
              .flatMap((id) => readEntity(storage, scope.namespace, id) ?? [])
              .filter(isUnused);
            for (const entity of due) dropEntity(storage, scope.namespace, entity);
            return due.map(({ id }) => id);
          });
          ids.push(...result);
        }
        return { ids, next: found.next };
      },
    },
  });
}

async function findUnused(
  access: StorageAccess,
  namespace: NamespaceRef,
  scope: Scope,
  page: { readonly after: string; readonly limit: number; readonly signal: Cancellation },
): Promise<{ readonly ids: readonly string[]; readonly next: string }> {
  using storage = access.view();
  const isUnused = await unusedTest(storage, scope);
  const area = identityArea(namespace.uuid, identityKind.entity);
  const ids = new Set<string>();
  let examined = 0;
  let next = '';
  for await (const { path, value } of storage.walk(
    area,
    [],
    page.after ? [page.after] : undefined,
  )) {
    const entity = decodeRecord<EntityRecord | MergedEntity>(value);
    if (!('mergedInto' in entity) && isUnused(entity)) ids.add(entity.id);
    if (++examined < EXAMINED_MAX && ids.size < (page.limit || TIDIED_MAX)) continue;
    next = path.join();
    break;
  }
  // A token of emergency access may be in a namespace below that of its holder.
  for await (const { uuid } of ids.size === 0 ? [] : namespacesWithin(storage, namespace)) {
    for await (const { value } of storage.walk(systemArea(uuid, systemKind.token), [])) {
      page.signal.throwIfAborted();
      const { entityId = '', holder, credentialMadeBy = '' } = decodeRecord<TokenRecord>(value);
      for (const id of [entityId, holder?.entityId ?? '', credentialMadeBy]) ids.delete(id);
    }
  }
  return { ids: [...ids], next };
}

/** Returns a test of all that keeps an entity, except stored tokens. */
async function unusedTest(
  storage: StorageView,
  { namespace, nowMs, unusedForMs }: Scope,
): Promise<(entity: EntityRecord) => boolean> {
  const isPlain = await plainEntityTest(storage, namespace);
  const byHandMs = lifeTimes(ownMountOf(storage, namespace, TOKEN_MOUNT.path)?.tuning ?? {}).maxMs;
  /** The longest life of a token, by the id of its auth method. A deleted method may return, so its entities stay. */
  const lifeMs = new Map([[TOKEN_MOUNT.uuid, byHandMs]]);
  for await (const { uuid, tuning = {}, isDeleted } of mountsWithDeleted(storage, namespace))
    lifeMs.set(hex(uuid), isDeleted ? Number.POSITIVE_INFINITY : lifeTimes(tuning).maxMs);
  return (entity) => {
    const { mount } = entity.aliases[0] ?? {};
    const loginMs = mount && lifeMs.get(mount.uuid);
    if (!isPlain(entity) || (loginMs !== undefined && unusedForMs === 0)) return false;
    const client = { namespace, entity, nowMs };
    // The tokens of a login end with its method, but the orphans that they have created don't.
    if (loginMs === undefined)
      return (
        mount?.path.startsWith('auth/') === true &&
        issuedUntilMs(storage, client, BY_HAND) + byHandMs <= nowMs
      );
    return issuedUntilMs(storage, client) + Math.max(unusedForMs, loginMs, byHandMs) <= nowMs;
  };
}
