/**
 * A Kubernetes cluster with three real kubelets, in namespaces of its own and without a route out. It writes only to the
 * working folder. Its processes, mounts and networks disappear when this process exits.
 *
 *   enclose.sh NAME '--net --ipc --pid --fork --mount-proc' node main.ts ARCHIVE IMAGE
 *
 * Prints a line when the cluster is ready, and exits when its standard input closes.
 */
import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { startControlPlane } from './control-plane.ts';
import { HOST, jsonFile, SERVICES, shell, until } from './daemon.ts';

const MACHINES = [1, 2, 3];
const VOLUMES = 48;

process.stdin.once('end', () => process.exit()).resume();

await shell(`
  # The mounts of /sys show the machine's network, so they are replaced.
  mkdir /run/cgroup
  mount --move /sys/fs/cgroup /run/cgroup
  mount -t tmpfs tmpfs /sys
  mount -t sysfs -o ro sysfs /sys
  mount --move /run/cgroup /sys/fs/cgroup
  # A kubelet would change these settings for the whole machine, so it sees files that have the values it wants.
  for part in vm kernel fs; do mount --bind -o ro /proc/sys/$part /proc/sys/$part; done
  while read -r setting value; do
    file=$(mktemp /run/setting.XXXXXX)
    echo $value > $file
    mount --bind $file /proc/sys/$setting
  done <<< 'vm/overcommit_memory 1
    vm/panic_on_oom 0
    kernel/panic 10
    kernel/panic_on_oops 1
    kernel/keys/root_maxkeys 1000000
    kernel/keys/root_maxbytes 25000000'
  # On a busy machine, the whole cgroup would get only as much time as one process.
  echo 8192 | tee /sys/fs/cgroup/cpu*/cpu.shares
  mount --bind "$PWD" "$PWD"
  mount -o remount,bind,ro /

  ip link set lo up
  # Without an address of its own, the bridge takes that of a pod, and changes it when the pod ends.
  ip link add pods address 02:00:00:00:00:01 up type bridge
  ip address add ${HOST}/16 dev pods
  ip route add ${SERVICES} dev pods
  echo 1 | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/bridge/bridge-nf-call-iptables`);
// Enters the writable mount.
process.chdir(process.cwd());

await startControlPlane();
for (const number of MACHINES) {
  const name = `machine-${number}`;
  mkdirSync(name);
  const command = [process.execPath, join(import.meta.dirname, 'machine.ts'), `${number}`];
  spawn(join(import.meta.dirname, 'enclose.sh'), [name, '', ...command, ...process.argv.slice(2)], {
    cwd: name,
    stdio: ['ignore', 'ignore', 'inherit'],
  }).once('exit', () => process.exit(1));
}

// Every machine can mount every volume, so they follow a pod like disks in a network.
const anywhere = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
const items = Array.from({ length: VOLUMES }, (_, at) => {
  const name = `volume-${at}`;
  mkdirSync(name);
  const spec = {
    capacity: { storage: '20Gi' },
    accessModes: ['ReadWriteOncePod'],
    local: { path: resolve(name) },
    nodeAffinity: { required: { nodeSelectorTerms: [anywhere] } },
  };
  return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
});
await shell(
  `kubectl create -f ${jsonFile('volumes.json', { apiVersion: 'v1', kind: 'List', items })}`,
);
await until(
  `kubectl wait --for=condition=Ready ${MACHINES.map((at) => `node/machine-${at}`).join(' ')}`,
);
process.stdout.write('ready\n');
