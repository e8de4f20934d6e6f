/**
 * One machine of the cluster: containerd and a kubelet. It shares the network with the others, and has its own
 * cgroups and mounts.
 *
 *   enclose.sh NAME '' node machine.ts NUMBER ARCHIVE IMAGE
 */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { HOST, jsonFile, shell, startDaemon, until } from './daemon.ts';
import { BUSYBOX_IMAGE, CNI_PLUGINS } from './programs.ts';

const SOCKET = '/run/containerd/containerd.sock';
const [number = '', archive = ''] = process.argv.slice(2);
const address = `10.200.0.1${number}`;

await shell(`
  mkdir lib log cni
  mount --bind lib /var/lib
  mount --bind log /var/log
  mount --make-rshared /
  ip address add ${address}/16 dev pods`);

const range = {
  subnet: '10.200.0.0/16',
  rangeStart: `10.200.${number}.1`,
  rangeEnd: `10.200.${number}.254`,
};
jsonFile('cni/pods.conf', {
  cniVersion: '0.4.0',
  name: 'pods',
  type: 'bridge',
  bridge: 'pods',
  hairpinMode: true,
  ipam: { type: 'host-local', ranges: [[range]], routes: [{ dst: '10.0.0.0/8', gw: HOST }] },
});
writeFileSync(
  'containerd.toml',
  `version = 2
  [plugins."io.containerd.internal.v1.opt"]
  path = "/var/lib/opt"
  [plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "busybox:test"
  restrict_oom_score_adj = true
  disable_apparmor = true
  cni = { bin_dir = "${CNI_PLUGINS}", conf_dir = "${resolve('cni')}" }`,
);
startDaemon('containerd', { config: 'containerd.toml' });
const load = 'ctr --namespace k8s.io images import';
await until(`${load} '${BUSYBOX_IMAGE}'`);
await shell(`${load} '${archive}'`);

const config = jsonFile('kubelet.json', {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  address,
  healthzPort: 0,
  containerRuntimeEndpoint: `unix://${SOCKET}`,
  clusterDNS: [HOST],
  clusterDomain: 'cluster.local',
  resolvConf: '',
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  volumePluginDir: '/var/lib/volume-plugins',
  failSwapOn: false,
  oomScoreAdj: 0,
  // With this, the kubelet goes on if it cannot change settings of the kernel, which are read-only here.
  featureGates: { KubeletInUserNamespace: true },
  // The disk is shared with the machine, and images cannot be pulled again.
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '1Mi' },
});
startDaemon('kubelet', { config, kubeconfig: '../kubeconfig', 'node-ip': address });
