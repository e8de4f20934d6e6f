import { claimsIn } from '../../../formats/claims/index.ts';
import type { Random } from '../../../lib/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  issueLease,
  leaseImporter,
  leaseResponse,
  lifeTimes,
  type Operation,
  type ProcedureContext,
  revision,
} from '../../../vault/index.ts';
import { requireGone } from '../../account-rotation/index.ts';
import { mountField, warningsField } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { ClusterApi } from './cluster-api.ts';
import { type CreatedObjects, folderOf, type ObjectKind, objectOf } from './cluster-objects.ts';
import { clusterConfig, clusterOf, forgetObjects, idOf, recordObjects, taken } from './clusters.ts';
import { roleField } from './names.ts';
import { kinds as recordKinds } from './records.ts';
import { namesOf, type Role, roles, rulesOf } from './roles.ts';
import { isSelected, readSelector } from './selector.ts';

const TIMEOUT_MS = 20_000;
/** The shortest lifetime that Kubernetes allows for a token. */
const TOKEN_MIN_MS = 600_000;

/** The lease of a Kubernetes token. Revoking it deletes its own service account, which invalidates the token. */
export const tokenLease: TypedLeaseKind<CreatedObjects> = {
  expiresByItself: 'service account tokens',
  server: (data) => data.cluster ?? 'cluster',
  needs: [recordKinds.config, recordKinds.made],
  async revoke(c, { data }) {
    const { cluster, namespace, name, kinds } = data;
    if (kinds.length === 0) return;
    const { mount } = c;
    const config = await c.transact((storage) => clusterOf({ storage, mount }, cluster));
    // The pod's account must not delete objects that a tenant has named.
    if (
      data.isOfTenant === true &&
      config.serviceAccountJwt === '' &&
      !mount.egress.isGranted('kubernetes')
    )
      throw invalidRequest(
        'Set service_account_jwt: the lease was not issued with the identity of the node',
      );
    const api = await ClusterApi.of(config, mount.egress);
    const remove = (kind: ObjectKind) => {
      const path = `${folderOf(kind, namespace)}/${encodeURIComponent(name)}`;
      return api.remove(`Cannot remove the ${kind}`, path, AbortSignal.timeout(TIMEOUT_MS));
    };
    const removed: ObjectKind[] = [];
    for (const kind of kinds.toReversed()) if (await remove(kind)) removed.push(kind);
    // A finalizer keeps a deleted object in force. A second request shows that, and needs no permission to read.
    for (const kind of removed) await requireGone(`Cannot remove the ${kind}`, () => remove(kind));
  },
  async forgotten(storage, mount, { data: objects }) {
    if (objects.kinds.length > 0) await forgetObjects({ storage, mount }, objects);
  },
};

export const tokenImporter = leaseImporter('token', tokenLease, (c, old: CreatedObjects) => {
  const config = clusterConfig.read(c);
  // The default is the node's own cluster, where missing objects would count as revoked.
  if (config === undefined) throw invalidRequest('the Kubernetes cluster is not configured');
  const objects = {
    ...old,
    cluster: idOf(config),
    isOfTenant: !c.mount.egress.isGranted('kubernetes'),
  };
  recordObjects(c, objects);
  return objects;
});

export function makeToken(random: Random): Operation {
  return defineOperation({
    name: 'serviceaccount.makeToken',
    summary: 'Creates a token for a Kubernetes cluster, with the account and role that it needs',
    pathTemplate: '{mount}/creds/{name}',
    capability: 'update',
    engine: 'serviceaccount',
    makesNew: true,
    addsData: true,
    request: {
      mount: mountField,
      name: roleField,
      kubernetesNamespace: { type: 'string', max: 63, about: "The account's Kubernetes namespace" },
      clusterRoleBinding: { type: 'bool', about: 'Grant its permissions in the whole cluster' },
      ttlMs: { type: 'uint64', about: 'TTL of the token; 0: as set for the role' },
      audiences: { type: { list: 'string' }, about: 'Audiences; none: as set for the role' },
    },
    response: {
      revision,
      ...leaseResponse,
      serviceAccountNamespace: { type: 'string', about: "The account's Kubernetes namespace" },
      serviceAccountName: { type: 'string', about: 'The name' },
      serviceAccountToken: { type: 'string', sensitive: true, about: 'The token' },
      warnings: warningsField,
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const { mount } = c;
        const { result: found } = await c.transact((storage) => ({
          role: roles.read({ storage, mount }, request.name),
          config: clusterOf({ storage, mount }),
        }));
        const { role, config } = found;
        if (role === undefined) throw invalidRequest(`role '${request.name}' does not exist`);
        const namespace = request.kubernetesNamespace || onlyNamespace(role);
        if (namespace === undefined) throw invalidRequest("'kubernetes_namespace' is required");
        if (!/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(namespace))
          throw invalidRequest('kubernetes_namespace is not a valid name for a namespace');
        if (request.clusterRoleBinding && role.kubernetesRoleRefType === 'Role')
          throw invalidRequest('a ClusterRoleBinding cannot ref a Role');
        const api = await ClusterApi.of(config, mount.egress);
        await requireAllowed(api, role, namespace);
        const { displayName } = c.caller.record;
        const objects: CreatedObjects = {
          cluster: idOf(config),
          isOfTenant: !mount.egress.isGranted('kubernetes'),
          namespace,
          name:
            role.serviceAccountName ||
            namesOf(role, random, c.nowMs).make({ displayName, roleName: request.name }),
          kinds: kindsFor(role, request.clusterRoleBinding),
        };
        const audiences =
          request.audiences.length > 0 ? request.audiences : role.tokenDefaultAudiences;
        const ttlMs = lifeOf(c, role, request.ttlMs);
        const rules = role.generatedRoleRules === '' ? [] : await rulesOf(role);
        const grant = {
          kind: 'token',
          path: `creds/${request.name}`,
          data: objects,
          ttlMs,
          maxTtlMs: role.tokenMaxTtlMs,
          renewable: false,
          noted(storage: Parameters<typeof recordObjects>[0]['storage']) {
            if (objects.kinds.length > 0) recordObjects({ storage, mount }, objects);
          },
        };
        await requireNew(api, role, objects);
        // Tests the address before a lease is stored. With a wrong one, the lease could never be revoked.
        await api.has('Cannot reach the cluster', '/version', AbortSignal.timeout(TIMEOUT_MS));
        return await issueLease(c, grant, async ({ endsAtMs }, signal) => {
          for (const kind of objects.kinds) {
            const object = objectOf(kind, objects, role, rules);
            await api.make(`Cannot create the ${kind}`, folderOf(kind, namespace), object, signal);
          }
          const token = await tokenFor(
            api,
            objects,
            { audiences, ttlMs: endsAtMs - c.nowMs },
            signal,
          );
          return {
            serviceAccountNamespace: namespace,
            serviceAccountName: objects.name,
            serviceAccountToken: token,
            warnings: endsOtherwise(token, endsAtMs - c.nowMs),
          };
        });
      },
    },
  });
}

/**
 * Rejects a name from a custom template if an object of that name exists, because it would be deleted with the lease.
 * Default names are unique.
 * @throws StrongroomError `request.invalid`
 */
async function requireNew(api: ClusterApi, role: Role, objects: CreatedObjects): Promise<void> {
  const { kinds, namespace, name } = objects;
  if (role.nameTemplate === '') return;
  for (const kind of kinds) {
    const path = `${folderOf(kind, namespace)}/${encodeURIComponent(name)}`;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    if (await api.has(`Cannot look up the ${kind}`, path, signal)) throw taken(name);
  }
}

function kindsFor(role: Role, isInCluster: boolean): readonly ObjectKind[] {
  if (role.serviceAccountName !== '') return [];
  const binding = isInCluster ? 'ClusterRoleBinding' : 'RoleBinding';
  const own = role.generatedRoleRules === '' ? [] : [role.kubernetesRoleType as ObjectKind];
  return [...own, 'ServiceAccount', binding];
}

/** Returns the namespace for a request that names none, if the role allows only one. */
function onlyNamespace({ allowedKubernetesNamespaces: all, ...role }: Role): string | undefined {
  const [only] = all;
  const isOne = all.length === 1 && only !== '*' && role.allowedKubernetesNamespaceSelector === '';
  return isOne ? only : undefined;
}

/** @throws StrongroomError `request.invalid` */
async function requireAllowed(api: ClusterApi, role: Role, namespace: string): Promise<void> {
  const { allowedKubernetesNamespaces: all, allowedKubernetesNamespaceSelector: selector } = role;
  if (all.includes('*') || all.includes(namespace)) return;
  if (selector !== '') {
    const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}`;
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const { metadata } = await api.read('Cannot read the labels of the namespace', path, signal);
    const { labels = {} } = (metadata ?? {}) as { readonly labels?: Record<string, string> };
    if (isSelected(await readSelector(selector), labels)) return;
  }
  throw invalidRequest(
    `kubernetes_namespace '${namespace}' is not present in role's allowed_kubernetes_namespaces or does not match role's label selector allowed_kubernetes_namespace_selector`,
  );
}

function lifeOf(c: ProcedureContext, role: Role, requestedMs: number): number {
  const { defaultMs, maxMs } = lifeTimes(c.mount.tuning ?? {});
  const wantedMs = requestedMs || role.tokenDefaultTtlMs || defaultMs;
  return Math.min(wantedMs, role.tokenMaxTtlMs || maxMs, maxMs);
}

async function tokenFor(
  api: ClusterApi,
  { namespace, name }: CreatedObjects,
  wanted: { readonly audiences: readonly string[]; readonly ttlMs: number },
  signal: AbortSignal,
): Promise<string> {
  const expirationSeconds = Math.ceil(Math.max(wanted.ttlMs, TOKEN_MIN_MS) / 1000);
  const spec = {
    expirationSeconds,
    ...(wanted.audiences.length === 0 ? {} : { audiences: wanted.audiences }),
  };
  const path = `${folderOf('ServiceAccount', namespace)}/${encodeURIComponent(name)}/token`;
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
  const what = `Cannot create a token for service account ${namespace}/${name}`;
  const { status } = await api.make(what, path, request, signal);
  const { token = '' } = (status ?? {}) as { readonly token?: string };
  return token;
}

/** Warns if the token's lifetime differs from the lease, because the cluster has its own limits. */
function endsOtherwise(token: string, ttlMs: number): readonly string[] {
  const { exp, iat } = claimsIn(token) ?? {};
  if (typeof exp !== 'number' || typeof iat !== 'number') return [];
  const lifeMs = (exp - iat) * 1000;
  if (Math.abs(lifeMs - ttlMs) < 1000) return [];
  const how = lifeMs > ttlMs ? 'longer' : 'shorter';
  return [
    `The cluster issued a token with a TTL of ${lifeMs / 1000} s, which is ${how} than the lease`,
  ];
}
