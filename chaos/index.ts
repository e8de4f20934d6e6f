// Clusters on this machine that accept faults, for tests and benchmarks. Other code imports only this file and
// `simulation/index.ts` from chaos/.

export { aptSource } from './environments/containers/image.ts';
export { AccountServer } from './environments/processes/account-server.ts';
export { DiskSpace, missingForFullDisk } from './environments/processes/disk-space.ts';
export { buildShim, NodeShim } from './environments/processes/fault-shim.ts';
export { type HsmLink, HsmServer, missingForHsmLink } from './environments/processes/hsm-link.ts';
export { LocalCluster, type LocalClusterOptions } from './environments/processes/local-cluster.ts';
export { Loopback } from './environments/processes/loopback.ts';
export { NodeProcess } from './environments/processes/node-process.ts';
export { otherBuild } from './environments/processes/other-build.ts';
export { ChaosPlugins, pluginsOfNodes } from './environments/processes/plugins.ts';
export type { Site } from './environments/processes/site.ts';
export { TcpProxy } from './environments/processes/tcp-proxy.ts';
export {
  buildPlugin,
  missingForPlugin,
  PLUGIN_FILE,
} from './environments/processes/test-plugin.ts';
export { wrongPinFor } from './environments/processes/wrong-pin.ts';
