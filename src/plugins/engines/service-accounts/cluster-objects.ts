import type { Payload } from '../../../lib/index.ts';
import type { Role } from './roles.ts';

const RBAC = 'rbac.authorization.k8s.io';

/** The objects that a lease has created in a cluster. They all have the same name. */
export interface CreatedObjects {
  /** The cluster's id. Leases of older releases have none. */
  readonly cluster?: string;
  /**
   * The pod's token must not delete these objects, because a tenant chose their names. Absent in leases of earlier
   * releases, whose objects that token may have created.
   */
  readonly isOfTenant?: boolean;
  readonly namespace: string;
  readonly name: string;
  /** The kinds of the objects, in the order in which they are created. They are deleted in reverse. */
  readonly kinds: readonly ObjectKind[];
}

export type ObjectKind =
  | 'Role'
  | 'ClusterRole'
  | 'RoleBinding'
  | 'ClusterRoleBinding'
  | 'ServiceAccount';

const PLURALS: Readonly<Record<ObjectKind, string>> = {
  Role: 'roles',
  ClusterRole: 'clusterroles',
  RoleBinding: 'rolebindings',
  ClusterRoleBinding: 'clusterrolebindings',
  ServiceAccount: 'serviceaccounts',
};

/** Returns the Kubernetes API path for a kind of object. Each object is below it, by name. */
export function folderOf(kind: ObjectKind, namespace: string): string {
  const plural = PLURALS[kind];
  if (kind.startsWith('Cluster')) return `/apis/${RBAC}/v1/${plural}`;
  const api = kind === 'ServiceAccount' ? '/api/v1' : `/apis/${RBAC}/v1`;
  return `${api}/namespaces/${encodeURIComponent(namespace)}/${plural}`;
}

/** The request body that creates an object. */
export function objectOf(
  kind: ObjectKind,
  { namespace, name }: Pick<CreatedObjects, 'namespace' | 'name'>,
  role: Role,
  rules: readonly Payload[],
): Payload {
  const metadata = {
    name,
    ...(kind.startsWith('Cluster') ? {} : { namespace }),
    labels: { ...role.extraLabels, 'app.kubernetes.io/managed-by': 'strongroom' },
    annotations: role.extraAnnotations,
  };
  if (kind === 'ServiceAccount') return { apiVersion: 'v1', kind, metadata };
  const head = { apiVersion: `${RBAC}/v1`, kind, metadata };
  if (kind === 'Role' || kind === 'ClusterRole') return { ...head, rules };
  return {
    ...head,
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
    roleRef: {
      apiGroup: RBAC,
      kind: role.kubernetesRoleRefType,
      name: role.kubernetesRoleName || name,
    },
  };
}
