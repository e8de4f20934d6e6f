import { createHash } from 'node:crypto';
import { invalidRequest } from '../../../lib/index.ts';
import {
  type MessageOf,
  MountRecords,
  MountSetting,
  type OutsideOnly,
  type ReadsMount,
  type WritesMount,
} from '../../../vault/index.ts';
import type { CreatedObjects } from './cluster-objects.ts';
import { fields } from './config-fields.ts';
import { kinds } from './records.ts';

export type ClusterConfig = MessageOf<typeof fields> & {
  readonly isOutsideOnly?: OutsideOnly;
};

/** The configurations of clusters: the current one under a fixed name, and previous ones by id. */
const clusters = new MountRecords<ClusterConfig>(kinds.config);
const createdObjects = new MountRecords(kinds.made);
/** The current cluster. In a pod, the defaults are enough. */
export const clusterConfig = new MountSetting<ClusterConfig>({
  type: 'serviceaccount',
  path: '{mount}/config',
  kind: kinds.config,
  fields,
  setting: {
    credentials: {
      fields: ['serviceAccountJwt'],
      boundTo: { kubernetesHost: 'host', kubernetesCaCert: 'ca' },
    },
  },
});

/**
 * Identifies a cluster. Leases store this id, because their objects stay in that cluster if the configuration changes.
 */
export function idOf({ kubernetesHost }: ClusterConfig): string {
  return createHash('sha256').update(kubernetesHost).digest('hex').slice(0, 32);
}

/** Reads the configuration of a cluster. @param id the cluster of a lease; undefined: the current one. */
export function clusterOf(c: ReadsMount, id?: string): ClusterConfig {
  const current = clusterConfig.current(c);
  if (id === undefined || idOf(current) === id) return current;
  return clusters.read(c, id) ?? current;
}

/** Retains the configuration that `next` replaces, while its cluster has objects to delete. */
export async function retireCluster(c: WritesMount, next = clusterConfig.defaults): Promise<void> {
  const before = clusterConfig.current(c);
  const id = idOf(before);
  if (idOf(next) !== id && (await isAnyIn(c, id))) clusters.write(c, [id], before);
}

/** Records the objects that a lease will create. @throws StrongroomError if another lease has the same name. */
export function recordObjects(c: WritesMount, objects: CreatedObjects): void {
  if (createdObjects.read(c, ...pathOf(objects)) !== undefined) throw taken(objects.name);
  createdObjects.write(c, pathOf(objects), {});
}

/** Deletes the record of a lease's objects, and the configuration of a previous cluster after its last object. */
export async function forgetObjects(c: WritesMount, objects: CreatedObjects): Promise<void> {
  createdObjects.delete(c, ...pathOf(objects));
  const { cluster } = objects;
  if (cluster === undefined || clusters.read(c, cluster) === undefined) return;
  if (!(await isAnyIn(c, cluster))) clusters.delete(c, cluster);
}

export function taken(name: string) {
  return invalidRequest(
    `name_template produced the name ${JSON.stringify(name)}, which already exists: add a unique part, such as {{ random 24 | lowercase }}`,
  );
}

function pathOf({ cluster = '-', namespace, name }: CreatedObjects): readonly string[] {
  return [cluster, namespace, name];
}

async function isAnyIn({ storage, mount }: WritesMount, id: string): Promise<boolean> {
  return (await storage.list(mount.area(kinds.made), [id], { limit: 1 })).names.length > 0;
}
