/**
 * A Kubernetes cluster of real control programs whose pods are processes of this machine, each with a separate network,
 * file system and user. No container engine is needed. Everything disappears when this process exits.
 *
 *   unshare --net --pid --mount-proc --fork --kill-child node main.ts PROGRAMS FOLDER
 *
 * Prints a line of JSON when the cluster is ready. Then runs programs in pods: for each line of JSON in its standard
 * input, it prints one with the result. Exits when its standard input closes.
 */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import type { Thing } from '../places.ts';
import { startControlPlane } from './control-plane.ts';
import { Pod } from './pod.ts';
import { HUB, layHub } from './pod-network.ts';

const MACHINES = ['machine-1', 'machine-2', 'machine-3'];
const POLL_MS = 250;

const [programs = '', folder = ''] = process.argv.slice(2);
const pods = new Map<string, Pod>();
/** The ids of pods that are gone. A list that was read before still has them. */
const removed = new Set<string>();

mkdirSync(join(folder, 'image'), { recursive: true });
const command = join(folder, 'image', 'strongroom');
writeFileSync(command, '#!/bin/sh\nexec node /opt/strongroom/dist/cli/main.js "$@"\n');
chmodSync(command, 0o755);
writeFileSync(join(folder, 'nsswitch.conf'), 'hosts: files\npasswd: files\n');
writeFileSync(
  join(folder, 'passwd'),
  'root:x:0:0::/root:/bin/sh\nstrongroom:x:10001:10001::/var/lib/strongroom:/bin/sh\n',
);
writeFileSync(join(folder, 'hosts'), '127.0.0.1 localhost\n');

layHub();
const { api, kubeconfig, port } = await startControlPlane(programs, join(folder, 'control'), HUB);
const list = async (path: string, query = {}): Promise<readonly Thing[]> => {
  const { items } = await api.request(`Cannot list ${path}`, { method: 'GET', path, query });
  return items as readonly Thing[];
};

for (const name of MACHINES) {
  const metadata = {
    name,
    labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux' },
  };
  const path = '/api/v1/nodes';
  await api.request('Cannot add the machine', { method: 'POST', path, body: { metadata } });
  const capacity = { cpu: '64', memory: '256Gi', pods: '110' };
  const conditions = [{ type: 'Ready', status: 'True', reason: 'KubeletReady' }];
  await api.request('Cannot report the machine', {
    method: 'PATCH',
    path: `${path}/${name}/status`,
    patch: 'merge',
    body: { status: { capacity, allocatable: capacity, conditions } },
  });
}

const machine = { api, apiHost: HUB, apiPort: port, folder, onChange: () => void writeHosts() };

/** Pods find each other by this file instead of DNS. The name of a service leads to its first pod that is ready. */
async function writeHosts(): Promise<void> {
  const lines = ['127.0.0.1 localhost'];
  for (const { address, object } of pods.values()) {
    const { hostname, subdomain } = object.spec;
    const { namespace } = object.metadata;
    if (address === undefined || subdomain === undefined) continue;
    const name = `${hostname}.${subdomain}.${namespace}.svc`;
    lines.push(`${address} ${name} ${name}.cluster.local`);
  }
  for (const { metadata, subsets = [] } of await list('/api/v1/endpoints')) {
    const ip = subsets[0]?.addresses?.[0]?.ip;
    const name = `${metadata.name}.${metadata.namespace}.svc`;
    if (ip !== undefined) lines.push(`${ip} ${name} ${name}.cluster.local`);
  }
  writeFileSync(join(folder, 'hosts'), `${lines.join('\n')}\n`);
}

/** Each claim gets an empty disk. */
async function provideDisks(): Promise<void> {
  for (const claim of await list('/api/v1/persistentvolumeclaims')) {
    const { name, namespace, uid } = claim.metadata;
    if (claim.status.phase !== 'Pending' || claim.spec.volumeName !== undefined) continue;
    const spec = {
      capacity: claim.spec.resources.requests,
      accessModes: claim.spec.accessModes,
      storageClassName: claim.spec.storageClassName,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid },
      hostPath: { path: join(folder, 'disks', uid) },
    };
    const path = '/api/v1/persistentvolumes';
    await api
      .request('Cannot add the disk', {
        method: 'POST',
        path,
        body: { metadata: { name: `disk-${uid}` }, spec },
      })
      // It was added before, and isn't bound yet.
      .catch(() => undefined);
  }
}

async function runPods(): Promise<void> {
  for (const object of await list('/api/v1/pods', { fieldSelector: 'spec.nodeName!=' })) {
    const { uid, deletionTimestamp } = object.metadata;
    const found = pods.get(uid);
    if (removed.has(uid)) continue;
    if (found === undefined) {
      const pod = new Pod(machine, object);
      pods.set(uid, pod);
      pod.run().catch(report);
    } else if (
      deletionTimestamp !== undefined &&
      found.object.metadata.deletionTimestamp === undefined
    ) {
      found.object = object;
      found
        .remove()
        .catch(report)
        .finally(() => {
          removed.add(uid);
          pods.delete(uid);
        });
    }
  }
}

async function runInPod(line: string): Promise<void> {
  const { id, namespace, pod: name, container, command } = JSON.parse(line);
  const pod = [...pods.values()].find(
    ({ object: { metadata } }) => metadata.name === name && metadata.namespace === namespace,
  );
  const found = pod?.container(container);
  const result = (await found?.exec(command)) ?? { status: 1, output: `There is no pod ${name}` };
  process.stdout.write(`${JSON.stringify({ id, ...result })}\n`);
}

function report(error: unknown): void {
  process.stderr.write(`${inspect(error)}\n`);
}

process.stdout.write(`${JSON.stringify({ kubeconfig, host: `https://${HUB}:${port}` })}\n`);
const lines = createInterface({ input: process.stdin });
lines.on('line', (line) => void runInPod(line).catch(report));
lines.on('close', () => process.exit());
for (;;) {
  await Promise.all([provideDisks(), runPods(), writeHosts()]).catch(report);
  await sleep(POLL_MS);
}
