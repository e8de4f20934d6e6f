import { fromHex, hex, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  type ConsistencyRecord,
  type ConsistencyRule,
  effectiveRule,
} from '../../../replication/regions/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { mountsOf } from '../../mounts/mount-at.ts';
import type { MountTable } from '../../mounts/mount-table.ts';
import { resolvePath } from '../../namespaces/namespace-in-path.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import { revision, textList } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message } from '../../plugin/messages/message.ts';
import { type ProcedureContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { consistencySetting } from '../../records/consistency-record.ts';
import { DAMAGED, unlessProvedDamaged } from '../../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { fullPathOf, type LocatedMount, ruleWarnings } from './rule-warnings.ts';

export interface ConsistencyDeps {
  readonly backend: Pick<VaultBackend, 'prepareConsistency'>;
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly storage: StorageAccess;
  readonly engines: readonly Plugin[];
}

const HOUR_MS = 3_600_000;
const OVERRIDES_MAX = 1_000;
const ROLES_MAX = 100;
const ROLE_CHARACTERS_MAX = 256;
export const EMPTY: ConsistencyRecord = { cluster: {}, mounts: {} };

const shared = { pathTemplate: 'sys/config/consistency', rootNamespaceOnly: true } as const;
const mount = {
  type: 'string',
  max: 2048,
  about: 'A mount with its namespace, such as "team/secret" or "auth/approle"; empty: the cluster',
} as const;
const rule = {
  stalenessMs: {
    type: 'uint64',
    about: "How old a node's state may be for a response without the leader; 0: linearizable",
  },
  outageMs: { type: 'uint64', about: 'How old it may be while the node is cut off' },
  outageRoles: {
    type: { list: 'string' },
    about: 'Roles that get batch tokens in an outage; "*": all',
  },
  outageTokenTtlMs: { type: 'uint64', about: 'The longest lifetime of those tokens' },
  outageLeaseGraceMs: {
    type: 'uint64',
    about:
      'Leases that expire in a cut-off region last until this long after it heals; 0: they end on time',
  },
} as const;
export const changes = {
  stalenessMs: { ...rule.stalenessMs, optional: true },
  outageMs: { ...rule.outageMs, optional: true },
  outageRoles: { ...rule.outageRoles, type: { message: textList }, optional: true },
  outageTokenTtlMs: { ...rule.outageTokenTtlMs, optional: true },
  outageLeaseGraceMs: {
    ...rule.outageLeaseGraceMs,
    optional: true,
  },
} as const;
const warnings = {
  type: { list: 'string' },
  about: 'The parts of rules that cannot take effect',
} as const;
export const ruleInForce = { revision, ...rule, warnings } as const;
const override = message('ConsistencyOverride', { mount, ...rule });

/** The operations on all rules together. */
export function consistencyOperations(deps: ConsistencyDeps): readonly Operation[] {
  return [getOperation(deps), setOperation(deps), deleteOperation(deps)];
}

function getOperation(deps: ConsistencyDeps): Operation {
  return defineOperation({
    ...shared,
    name: 'consistency.get',
    summary: 'Shows the rule of the cluster, and of each mount that has its own',
    capability: 'read',
    local: { by: 'caller', onlyInOutage: true },
    request: {},
    response: {
      revision,
      ...rule,
      mounts: {
        type: { list: { message: override } },
        about: 'The rules in force for these mounts',
      },
      warnings,
    },
    run: {
      kind: 'read',
      async handle({ storage }) {
        const record = consistencySetting.read(storage) ?? EMPTY;
        const ruled = await ruledMounts(deps, storage, record);
        const mounts = [...ruled].map(([uuid, located]) => ({
          mount: fullPathOf(located),
          ...effectiveRule(record, uuid),
        }));
        return {
          ...effectiveRule(record),
          mounts: mounts.sort((a, b) => a.mount.localeCompare(b.mount)),
          warnings: await ruleWarnings({ ...deps, storage, record }, ruled.values(), {
            includesCluster: true,
          }),
        };
      },
    },
  });
}

function setOperation(deps: ConsistencyDeps): Operation {
  return defineOperation({
    ...shared,
    name: 'consistency.set',
    summary: 'Changes the given fields of the rule for the cluster or a mount',
    capability: 'update',
    needsSudo: () => true,
    request: { mount, ...changes },
    response: ruleInForce,
    run: {
      kind: 'procedure',
      handle: (c, request) =>
        changeRule(deps, c, request, (before, sent) => ({ ...before, ...sent })),
    },
  });
}

/** Stores the rule of the cluster or a mount. @returns the rule in force, with warnings. @throws StrongroomError */
export async function changeRule(
  deps: ConsistencyDeps,
  c: ProcedureContext,
  request: MessageOf<typeof changes> & { readonly mount: string },
  merge: (before: ConsistencyRule, sent: ConsistencyRule) => ConsistencyRule,
) {
  const sent = checkedChanges(request);
  const target = request.mount === '' ? undefined : findMount(deps, request.mount);
  await deps.backend.prepareConsistency?.(c.signal);
  const change = async (storage: StorageTransaction) => {
    const record = await readForChange(deps, storage);
    const changed = merge(ownRule(record, target?.uuid), sent);
    if (target === undefined) record.cluster = changed;
    else record.mounts[target.uuid] = { ...changed, namespace: target.namespace };
    store(storage, record);
    return {
      ...effectiveRule(record, target?.uuid),
      warnings: await warningsOfChange(deps, record, target?.located),
    };
  };
  return (await c.transact(change, { answer: (result) => result })).result;
}

/** Removes the rule of a mount, or with "" that of the cluster. @throws StrongroomError `mount.not-found` */
export async function removeRule(
  deps: ConsistencyDeps,
  storage: StorageTransaction,
  path: string,
): Promise<void> {
  const record = await readForChange(deps, storage);
  if (path === '') record.cluster = {};
  else delete record.mounts[findMount(deps, path).uuid];
  store(storage, record);
}

/** The fields that are set for a mount or the cluster, without those that it inherits. */
export function ownRule(record: ConsistencyRecord, uuid: string | undefined): ConsistencyRule {
  if (uuid === undefined) return record.cluster;
  const { namespace: _, ...own } = record.mounts[uuid] ?? {};
  return own;
}

/** Reads outside the transaction, so that new mounts and roles don't make it conflict. All mounts inherit from the cluster. */
async function warningsOfChange(
  deps: ConsistencyDeps,
  record: ConsistencyRecord,
  changed: LocatedMount | undefined,
) {
  using storage = deps.storage.view();
  const mounts = changed ? [changed] : (await ruledMounts(deps, storage, record)).values();
  return await ruleWarnings({ ...deps, storage, record }, mounts, {
    includesCluster: changed === undefined,
  });
}

function deleteOperation(deps: ConsistencyDeps): Operation {
  return defineOperation({
    ...shared,
    name: 'consistency.delete',
    summary:
      "Removes a mount's rule. Without a mount, removes all rules, so that reads are linearizable",
    capability: 'delete',
    needsSudo: () => true,
    request: { mount },
    response: { revision },
    run: {
      kind: 'write',
      async handle({ storage }, request) {
        if (request.mount === '') consistencySetting.delete(storage);
        else await removeRule(deps, storage, request.mount);
        return {};
      },
    },
  });
}

/** @throws StrongroomError `request.invalid` */
function checkedChanges(request: MessageOf<typeof changes>): ConsistencyRule {
  const { stalenessMs, outageMs, outageTokenTtlMs, outageLeaseGraceMs } = request;
  const isOutside = (ms: number | undefined, maxMs: number) =>
    ms !== undefined && (ms < 1_000 || ms > maxMs);
  if (stalenessMs !== 0 && isOutside(stalenessMs, HOUR_MS))
    throw invalidRequest('staleness must be 0, or between 1 second and 1 hour');
  if (outageMs !== 0 && isOutside(outageMs, 7 * 24 * HOUR_MS))
    throw invalidRequest('outage must be 0, or between 1 second and 7 days');
  if (isOutside(outageTokenTtlMs, HOUR_MS))
    throw invalidRequest('outage_token_ttl must be between 1 second and 1 hour');
  if (outageLeaseGraceMs !== 0 && isOutside(outageLeaseGraceMs, HOUR_MS))
    throw invalidRequest('outage_lease_grace must be 0, or between 1 second and 1 hour');
  const roles = request.outageRoles?.items.map((role) => role.trim().toLowerCase());
  const outageRoles = roles && [...new Set(roles)].filter((role) => role !== '');
  if (outageRoles !== undefined) checkRoles(outageRoles);
  const fields = Object.entries({
    stalenessMs,
    outageMs,
    outageRoles,
    outageTokenTtlMs,
    outageLeaseGraceMs,
  });
  const provided = fields.filter(([, value]) => value !== undefined);
  if (provided.length === 0)
    throw invalidRequest(
      'provide staleness, outage, outage_roles, outage_token_ttl or outage_lease_grace',
    );
  return Object.fromEntries(provided);
}

function checkRoles(roles: readonly string[]): void {
  if (roles.length > ROLES_MAX || roles.some((role) => role.length > ROLE_CHARACTERS_MAX))
    throw invalidRequest(
      `outage_roles can have ${ROLES_MAX} names of up to ${ROLE_CHARACTERS_MAX} characters`,
    );
  if (roles.some((role) => role !== '*' && role.includes('*')))
    throw invalidRequest('outage_roles takes whole names, or "*" for all roles');
}

/** @throws StrongroomError `mount.not-found` */
export function findMount(deps: ConsistencyDeps, named: string) {
  const { namespace, path, mounted } = resolvePath(deps, '', named.replace(/^\/|\/$/g, ''));
  if (mounted?.mount !== path)
    throw new StrongroomError(
      'mount.not-found',
      'Cannot change the rule: nothing is mounted at exactly this path. Name it like "secret", "team/secret" or "auth/approle"',
    );
  const home = deps.namespaces.find(namespace);
  const located = { namespace: home, mount: deps.mounts.find(home, path, mounted.type) };
  return { namespace: hex(home.uuid), uuid: hex(located.mount.uuid), located };
}

/** The mounts that have a rule and still exist, by uuid. */
export async function ruledMounts(
  { namespaces }: ConsistencyDeps,
  storage: StorageView,
  record: ConsistencyRecord,
) {
  const ruled = new Map<string, LocatedMount>();
  for (const id of new Set(
    Object.values(record.mounts).flatMap(({ namespace }) => namespace ?? []),
  )) {
    const home = namespaces.byUuid(fromHex(id));
    if (home === undefined) continue;
    for await (const found of mountsOf(storage, home.uuid))
      if (hex(found.uuid) in record.mounts)
        ruled.set(hex(found.uuid), { namespace: home, mount: found });
  }
  return ruled;
}

/** The record without the rules of mounts that are gone. A damaged one is replaced. */
async function readForChange(deps: ConsistencyDeps, storage: StorageTransaction) {
  const stored = unlessProvedDamaged(() => consistencySetting.read(storage));
  const record = stored === DAMAGED || stored === undefined ? EMPTY : stored;
  const ruled = await ruledMounts(deps, storage, record);
  const mounts = Object.entries(record.mounts).filter(([uuid]) => ruled.has(uuid));
  return { cluster: record.cluster, mounts: Object.fromEntries(mounts) };
}

function store(storage: StorageTransaction, record: ConsistencyRecord): void {
  const overrides = Object.keys(record.mounts).length;
  if (overrides > OVERRIDES_MAX)
    throw invalidRequest(
      `at most ${OVERRIDES_MAX} mounts can have their own rule; set the cluster's rule instead`,
    );
  if (overrides + Object.keys(record.cluster).length === 0) consistencySetting.delete(storage);
  else consistencySetting.put(storage, record);
}
