import type { LogLevels } from '../../../lib/telemetry/index.ts';
import type { LifeTimes } from '../../mounts/life-times.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { message, type ReplyOf } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const nothing = {} as const satisfies MessageSpec;
const metrics = {
  contentType: { type: 'string', about: 'Media type of the text' },
  text: { type: 'string', about: "The metrics in Prometheus' format" },
} as const satisfies MessageSpec;
const host = {
  takenAtMs: { type: 'uint64', about: 'Time of the response' },
  hostname: { type: 'string', about: 'Name of the machine' },
  system: { type: 'string', about: 'Its operating system, such as "linux"' },
  release: { type: 'string', about: 'Version of its kernel' },
  uptimeMs: { type: 'uint64', about: 'Time since it was started' },
  cpus: { type: 'uint32', about: 'Cores' },
  cpuModel: { type: 'string', about: 'Model of the processors' },
  load: { type: 'string', about: 'Load averages of the last 1, 5 and 15 minutes' },
  memoryBytes: { type: 'uint64', about: 'Total memory' },
  memoryFreeBytes: { type: 'uint64', about: 'Free memory' },
  diskBytes: { type: 'uint64', about: "Size of the data directory's disk" },
  diskFreeBytes: { type: 'uint64', about: 'Free space on that disk' },
  nodeRelease: {
    type: 'string',
    about: 'Release of Node.js that the node runs on, such as 24.24.0',
  },
} as const satisfies MessageSpec;
const version = message('InstalledVersion', {
  version: { type: 'string', about: "Version of the leader's program" },
  installedAtMs: { type: 'uint64', about: 'When it first ran on a leader' },
});
const versions = {
  revision,
  versions: { type: { list: { message: version } }, about: 'The current version is last' },
} as const satisfies MessageSpec;

const slot = message('ConfiguredSlot', {
  name: { type: 'string', about: 'Its name' },
  kind: { type: 'string', about: 'pkcs11, shamir or dev' },
});
const kmipPort = message('ConfiguredKmipPort', {
  address: { type: 'string', about: 'Its address for clients' },
  namespace: { type: 'string', about: 'The namespace of its mount' },
  mount: { type: 'string', about: 'The mount that it serves' },
  listener: { type: 'string', about: "The mount's listener; empty: the default settings" },
  state: {
    type: 'string',
    about: 'serving; broken; unused: the cluster has never had KMIP settings; empty: unknown',
  },
  fault: { type: 'string', about: 'Why it refuses all clients' },
});
const configuration = {
  name: { type: 'string', about: "The node's name" },
  region: { type: 'string', about: 'Its region' },
  kind: { type: 'string', about: 'voter or replica' },
  apiListen: { type: 'string', about: 'Address for clients' },
  apiAddress: { type: 'string', about: 'Its address for clients' },
  apiPlaintext: { type: 'bool', about: 'Whether clients connect without TLS' },
  apiCertificateEndsMs: {
    type: 'uint64',
    about: 'When the certificate of api.tls that it serves expires; 0: it has none',
  },
  peerAddress: { type: 'string', about: 'Its address for other nodes' },
  metricsListen: { type: 'string', about: 'Address for metrics; empty: none' },
  logLevel: { type: 'string', about: 'The log level in its configuration' },
  hasPlugins: { type: 'bool', about: 'Whether it has a folder for external plug-ins' },
  profile: { type: 'string', about: 'Its profile; empty: none' },
  slots: { type: { list: { message: slot } }, about: 'The seal slots' },
  settings: { type: 'map', about: 'Settings in force, by name, such as "raft.tickMs"' },
  kmipPorts: { type: { list: { message: kmipPort } }, about: 'Its ports for KMIP' },
} as const satisfies MessageSpec;

/** Information about a node and its machine. */
export interface NodeControls {
  /** The configured lifetimes of tokens and leases, if any. */
  readonly lifeTimes?: LifeTimes | undefined;
  readonly logLevels: LogLevels;
  metrics(): ReplyOf<typeof metrics>;
  /** The few metrics that belong to the node's status. */
  statusMetrics(): ReplyOf<typeof metrics>;
  host(): ReplyOf<typeof host>;
  /** The node's configuration, without secrets and their locations. */
  configuration(): ReplyOf<typeof configuration>;
  versions(): ReplyOf<typeof versions>;
}

export function nodeOperations(node: () => NodeControls): readonly Operation[] {
  const read = { capability: 'read', rootNamespaceOnly: true, request: nothing } as const;
  return [
    defineOperation({
      ...read,
      name: 'cluster.metrics',
      summary: 'Returns the metrics of the responding node',
      pathTemplate: 'sys/metrics',
      response: metrics,
      run: { kind: 'node', at: 'here', answersWhenCutOff: true, handle: () => node().metrics() },
    }),
    defineOperation({
      ...read,
      name: 'cluster.statusMetrics',
      summary: "Returns the metrics of the responding node's start, audit sinks and HSM calls",
      pathTemplate: 'sys/cluster/status',
      http: { alsoAt: ['sys/cluster/status/metrics'] },
      response: metrics,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: () => node().statusMetrics(),
      },
    }),
    defineOperation({
      ...read,
      name: 'cluster.host',
      summary: 'Describes the machine of the responding node',
      pathTemplate: 'sys/host-info',
      response: host,
      run: { kind: 'node', at: 'here', answersWhenCutOff: true, handle: () => node().host() },
    }),
    defineOperation({
      ...read,
      name: 'cluster.configuration',
      summary: 'Shows the configuration of this node, without secrets',
      pathTemplate: 'sys/config/state/sanitized',
      response: configuration,
      run: { kind: 'node', at: 'here', handle: () => node().configuration() },
    }),
    defineOperation({
      ...read,
      name: 'cluster.versions',
      summary: 'Lists the versions that have led the cluster',
      pathTemplate: 'sys/version-history',
      capability: 'list',
      response: versions,
      run: { kind: 'node', at: 'here', handle: () => node().versions() },
    }),
  ];
}
