/** Any object of a cluster, as JSON. */
export type Thing = ReturnType<typeof JSON.parse>;

/** A kind of object, as the API server describes it to clients. */
export interface ResourceKind {
  /** "" for the core API. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly isNamespaced: boolean;
  readonly hasStatus?: boolean;
}

/** The meaning of a path: all objects of a kind, those of one namespace, one object, or a part of it. */
export interface Place {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  /** Such as "status" or "token". */
  readonly part: string | undefined;
}

const core = [
  ['Namespace', 'namespaces', false],
  ['ConfigMap', 'configmaps', true],
  ['Secret', 'secrets', true],
  ['PersistentVolumeClaim', 'persistentvolumeclaims', true],
  ['ServiceAccount', 'serviceaccounts', true],
  ['Service', 'services', true],
  ['Pod', 'pods', true],
] as const;
const RBAC = 'rbac.authorization.k8s.io';
const named = [
  ['apps', 'Deployment', 'deployments', true],
  ['apps', 'DaemonSet', 'daemonsets', true],
  ['apps', 'StatefulSet', 'statefulsets', true],
  [RBAC, 'Role', 'roles', true],
  [RBAC, 'RoleBinding', 'rolebindings', true],
  [RBAC, 'ClusterRole', 'clusterroles', false],
  [RBAC, 'ClusterRoleBinding', 'clusterrolebindings', false],
  ['policy', 'PodDisruptionBudget', 'poddisruptionbudgets', true],
  ['networking.k8s.io', 'NetworkPolicy', 'networkpolicies', true],
  ['coordination.k8s.io', 'Lease', 'leases', true],
  [
    'admissionregistration.k8s.io',
    'MutatingWebhookConfiguration',
    'mutatingwebhookconfigurations',
    false,
  ],
  ['apiextensions.k8s.io', 'CustomResourceDefinition', 'customresourcedefinitions', false],
] as const;

/** Kinds that every cluster has. Custom resources are added to them. */
export const builtInKinds: readonly ResourceKind[] = [
  ...core.map(([kind, plural, isNamespaced]) => ({ group: '', kind, plural, isNamespaced })),
  ...named.map(([group, kind, plural, isNamespaced]) => ({ group, kind, plural, isNamespaced })),
].map((one) => ({ ...one, version: 'v1', hasStatus: one.group === 'apps' }));

/** @returns undefined for other paths. */
export function placeIn(path: string): Place | undefined {
  const [, group = '', version, rest] =
    /^\/(?:api|apis\/([^/]+))\/(v[^/]+)\/(.+)$/.exec(path) ?? [];
  if (version === undefined || rest === undefined) return undefined;
  const parts = rest.split('/').map(decodeURIComponent);
  const namespace = parts[0] === 'namespaces' && parts.length > 2 ? parts[1] : undefined;
  const [plural = '', name, part] = namespace === undefined ? parts : parts.slice(2);
  return { group, version, plural, namespace, name, part };
}

/** The path of an object, or of a list. */
export function pathOf({ group, version, plural, namespace, name }: Omit<Place, 'part'>): string {
  const api = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  const within = namespace === undefined ? '' : `/namespaces/${namespace}`;
  return `${api}${within}/${plural}${name === undefined ? '' : `/${name}`}`;
}

/**
 * The list of kinds, which clients request first.
 * @returns undefined for other paths.
 */
export function discovered(path: string, kinds: readonly ResourceKind[]): Thing {
  if (path === '/version') return { major: '1', minor: '29', gitVersion: 'v1.29.0' };
  if (path === '/api') return { kind: 'APIVersions', versions: ['v1'] };
  const versionOf = ({ group, version }: ResourceKind) => ({
    groupVersion: group === '' ? version : `${group}/${version}`,
    version,
  });
  if (path === '/apis') {
    const groups = new Map(
      kinds.filter(({ group }) => group !== '').map((one) => [one.group, one]),
    );
    const shown = [...groups].map(([name, one]) => ({
      name,
      versions: [versionOf(one)],
      preferredVersion: versionOf(one),
    }));
    return { kind: 'APIGroupList', apiVersion: 'v1', groups: shown };
  }
  const [, group = '', version] = /^\/(?:api|apis\/([^/]+))\/(v[^/]+)$/.exec(path) ?? [];
  const found = kinds.filter((one) => one.group === group && one.version === version);
  const [first] = found;
  if (first === undefined) return undefined;
  const verbs = ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'];
  const resources = found.map(({ kind, plural, isNamespaced }) => ({
    name: plural,
    singularName: kind.toLowerCase(),
    kind,
    namespaced: isNamespaced,
    verbs,
  }));
  const { groupVersion } = versionOf(first);
  return { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources };
}
