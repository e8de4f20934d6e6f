import type { Operation } from '../plugin/operations/define-operation.ts';
import { templatesOf } from '../plugin/operations/path-template.ts';
import { storedMounts } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import type { StorageView } from '../storage/storage.ts';
import type { PolicyScope } from './lost-rules.ts';
import type { PolicyRoute } from './route-tree.ts';

/** Limit on the namespaces that are read. Rules for others may cause a false warning. */
const NAMESPACES_MAX = 1_000;
/** The beginning of a template, before the path inside an engine or auth method. */
const IN_MOUNT = /^(?:auth\/)?\{mount\}\/?/;

/** Everything that policies of a namespace can refer to, based on the declared operations and the mounts. */
export async function policyScope(
  operations: readonly Operation[],
  storage: StorageView,
  namespace: NamespaceRef,
): Promise<PolicyScope> {
  const mounts: { readonly path: string; readonly type: string }[] = [];
  for await (const [record, path] of storedMounts.walk(storage, namespace.uuid))
    mounts.push({ path: path.join('/'), type: record.type });
  const above = namespace.path === '' ? [] : namespace.path.split('/');
  const { names } = await storage.list(systemArea(ROOT_NAMESPACE, systemKind.namespace), above, {
    limit: NAMESPACES_MAX,
    anyOrder: true,
  });
  return {
    ...scopeOfMounts(operations, mounts),
    namespaces: names.map((name) => name.replace(/\/$/, '')),
  };
}

/** Like `policyScope`, for a given list of mounts and without a cluster. */
export function scopeOfMounts(
  operations: readonly Operation[],
  mounts: PolicyScope['mounts'],
): PolicyScope {
  const routes: PolicyRoute[] = [];
  const engines = new Map<string, PolicyRoute[]>();
  for (const operation of operations) {
    const { pathTemplate, capability, engine } = operation;
    if (capability === 'none') continue;
    const capabilities = capability === 'create-or-update' ? ['create', 'update'] : [capability];
    if (engine === undefined)
      routes.push(...templatesOf(operation).map((path) => ({ path, capabilities, operation })));
    else {
      const inside = engines.get(engine) ?? [];
      engines.set(engine, inside);
      inside.push({ path: pathTemplate.replace(IN_MOUNT, ''), capabilities, operation });
    }
  }
  return { mounts, namespaces: [], routes, engines };
}
