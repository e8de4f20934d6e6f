import { fromHex, invalidRequest } from '../../../lib/index.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import type { MessageOf, ResponseFields } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { OperationFace } from '../../plugin/operations/operation.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { forOthers, type OtherNodes } from '../other-nodes.ts';
import type { AuditControls } from './audit-controls.ts';
import * as messages from './audit-messages.ts';
import type { AuditNames } from './audit-names.ts';
import { entitiesCalled, nameInRecord } from './people.ts';
import { TenantSearches } from './tenant-searches.ts';
import { TenantView } from './tenant-view.ts';

const FOUND_MAX = 500;
/** Timeout for other nodes, each of which searches its files for up to two seconds. */
const SEARCHED_MS = 5_000;
/** While a node that is cut off serves anything, operators can see what it has served. */
export const DURING_OUTAGES = { by: 'caller' } as const;

export interface AuditDeps {
  readonly audit: AuditControls;
  readonly names: AuditNames;
  readonly namespaces: Pick<NamespaceRegistry, 'resolve' | 'byUuid'>;
  readonly storage: Pick<StorageAccess, 'view'>;
  readonly cluster: { readonly otherNodes: OtherNodes };
  readonly operations: () => ReadonlyMap<string, Operation>;
}

export function searchOperation(deps: AuditDeps): Operation {
  const { storage, cluster, namespaces, operations } = deps;
  const tenants = new TenantSearches();
  return defineOperation({
    name: 'audit.search',
    summary:
      'Searches the audit log of the responding node, or of all nodes. A namespace sees its own records and those below it',
    pathTemplate: 'sys/audit/search',
    capability: 'read',
    needsSudo: () => true,
    local: DURING_OUTAGES,
    request: messages.auditSearchRequest,
    response: messages.auditSearchResponse,
    run: {
      kind: 'node',
      at: 'here',
      async handle(context, request) {
        const isWanted = wantedBy(request.only, operations());
        const namespace = namespaces.resolve(context.namespacePath);
        const view = namespace.path === '' ? undefined : viewOf(deps, namespace);
        const search = (wanted: SearchRequest) => searchHere(deps, context, wanted, isWanted, view);
        const own = view ? tenants.run(view, request, context.signal, search) : search(request);
        if (!request.everywhere) return withNames(await own, storage);
        const forwarded = forOthers(context, 'audit.search', { ...request, everywhere: false });
        const others = cluster.otherNodes.query(
          { ...forwarded, namespace: namespace.path },
          SEARCHED_MS,
        );
        const [here, remote] = await Promise.all([own, others]);
        const responses = [here, ...[...remote.values()].map((response) => response?.payload)];
        const found = responses as readonly (Found | undefined)[];
        const nodes = view === undefined ? [...remote.keys()] : [];
        const missingNodes = nodes.filter((node) => remote.get(node) === undefined);
        return { ...withNames(newestOf(found, request.limit || FOUND_MAX), storage), missingNodes };
      },
    },
  });
}

function viewOf({ audit, namespaces, operations }: AuditDeps, namespace: NamespaceRef): TenantView {
  return new TenantView(namespace, {
    hash: (value) => audit.hashOf(value),
    isLogin(name) {
      const run = operations().get(name)?.run;
      return run?.kind === 'login' || (run?.kind === 'node' && run.finishesLoginIn !== undefined);
    },
    pathOf: (id) => namespaces.byUuid(fromHex(id))?.path,
  });
}

/**
 * Selects the operations that a search for reads or for changes includes. Operations that need no policy are in neither
 * group, because programs call them all the time for discovery.
 * @throws StrongroomError `request.invalid`
 */
function wantedBy(only: string, operations: ReadonlyMap<string, OperationFace>) {
  const isRead = (name: string) => operations.get(name)?.capability === 'read';
  if (only === 'reads') return isRead;
  if (only === '' || only === 'refused' || only === 'secrets') return () => true;
  if (only !== 'changes')
    throw invalidRequest('Search for "reads", "changes", "refused" or "secrets"');
  return (name: string) => {
    const { effect, capability } = operations.get(name) ?? {};
    return effect === 'write' && capability !== 'none' && !isRead(name);
  };
}

type SearchRequest = MessageOf<typeof messages.auditSearchRequest>;
type Found = ResponseFields<typeof messages.auditSearchResponse>;

/** Searches this node's records, and adds the names of the secrets that the caller may list. */
async function searchHere(
  { audit, names, storage }: AuditDeps,
  context: CallContext,
  request: SearchRequest,
  isWanted: (operation: string) => boolean,
  tenant: TenantView | undefined,
): Promise<Found> {
  const folder = request.below ? await names.below(context, request.path) : undefined;
  // The index may become complete during the search, after the folder was looked up.
  const knewFolder = folder === undefined || names.isComplete();
  const wanted = { ...(await withEntities(request, storage, tenant?.namespace)), folder, tenant };
  const { records = [], ...progress } = await audit.search(context, wanted, isWanted);
  const revealed = await names.reveal(
    context,
    records.flatMap((record) => [record, ...(record.secretsRead ?? [])].map(wholePath)),
  );
  const named = records.map((record) => ({
    ...record,
    secretPath: revealed.get(wholePath(record)) ?? record.secretPath,
    secretsRead: record.secretsRead?.map((secret) => {
      const name = revealed.get(wholePath(secret));
      const top = wholePath({ ...secret, path: '' });
      return name === undefined
        ? { ...secret, isHashed: secret.path?.includes('hmac-sha256:') }
        : { ...secret, path: name.slice(top.length + 1) };
    }),
  }));
  return { ...progress, records: named, knowsNames: knewFolder && names.isComplete() };
}

function wholePath(parts: Partial<Record<'namespace' | 'mount' | 'path', string | undefined>>) {
  return [parts.namespace, parts.mount, parts.path].filter(Boolean).join('/');
}

/** Adds the ids of the people with this name, because they may log in in several ways. */
async function withEntities(
  request: SearchRequest,
  storage: Pick<StorageAccess, 'view'>,
  tenant: NamespaceRef | undefined,
): Promise<SearchRequest> {
  if (request.who === '') return request;
  using view = storage.view();
  const called = await entitiesCalled(view, request.who, tenant);
  return { ...request, entityIds: [...request.entityIds, ...called] };
}

/** Adds people's names, because records contain only the id of their entity and the display name of their token. */
function withNames(found: Found, storage: Pick<StorageAccess, 'view'>): Found {
  using view = storage.view();
  const records = (found.records ?? []).map((record) => ({
    ...record,
    name: nameInRecord(view, record),
  }));
  return { ...found, records };
}

function newestOf(responses: readonly (Found | undefined)[], limit: number): Found {
  const records = responses
    .flatMap((response) => response?.records ?? [])
    .sort((a, b) => (b.timeMs ?? 0) - (a.timeMs ?? 0));
  const isPartial = responses.some(
    (response) =>
      response === undefined ||
      ((response.before ?? 0) !== 0 && (response.records?.length ?? 0) < limit),
  );
  const missingBeforeMs = Math.max(...responses.map((response) => response?.missingBeforeMs ?? 0));
  const knowsNames = responses.every((response) => response === undefined || response.knowsNames);
  return { records: records.slice(0, limit), isPartial, missingBeforeMs, knowsNames };
}
