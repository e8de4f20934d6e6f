export type { SessionPorts } from './accounts/account-session.ts';
export { KubernetesApi } from './api/kubernetes-api.ts';
export { type KubernetesObject, keyOf } from './api/kubernetes-object.ts';
export { LeaseLock } from './api/lease-lock.ts';
export { ObjectWatch } from './api/object-watch.ts';
export { runController } from './controller/run-controller.ts';
export {
  type MountedFile,
  readMountResponse,
  writeMountRequest,
} from './csi/messages.ts';
export { runCsiProvider } from './csi/run-csi-provider.ts';
export { type InjectorSettings, type Pod, podPatch } from './injector/pod-patch.ts';
export { runInjector } from './injector/run-injector.ts';
export { type OwnCluster, ownCluster } from './own-cluster.ts';
export { type GrpcMethod, serveGrpc } from './serve-grpc.ts';
export { serveMetrics } from './serve-metrics.ts';
