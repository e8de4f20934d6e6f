/**
 * All capabilities that a fault may need, with descriptions. An environment lists those that it has. A scenario with a
 * fault that needs another one is rejected before any change.
 */
export const capabilities = {
  'process.kill': 'end a node at once, and start it again on the same data',
  'process.pause': 'pause a node, and resume it',
  'process.power': 'cut the power of a node: what was not synced is lost, or torn',
  'process.stop': 'ask a node to end, and wait until it has',
  'process.build': 'start a node from another build of the program',
  'network.cut': 'keep all bytes of one direction of a link from arriving',
  'network.delay': 'hold what goes over a link',
  'network.loss': 'lose a share of what goes over a link, as its ends see it',
  'network.bandwidth': 'bound the bytes a second of a link',
  'network.duplicate': 'deliver packets twice',
  'network.reorder': 'deliver packets in another order',
  'network.corrupt': 'flip bits of packets',
  'clock.offset': "move and skew a node's clock",
  'clock.passing': 'let hours pass at once for all nodes',
  'disk.full': 'leave a node no space on its disk',
  'disk.sync': "fail or slow a node's fsync",
  'disk.bytes': 'change, cut off, roll back or replace the files of a stopped node',
  'hsm.link': 'cut and slow the way to the HSM',
  'hsm.token': 'remove the token, end its sessions, change its PIN',
  'hsm.keys': 'have engines sign with keys in the HSM that unseals the nodes',
  'log.short': 'keep so little of the log that a node which falls behind gets a snapshot',
  'audit.sink': 'fill or hang the sink of the audit log',
  'backups.store': 'make the backup storage unavailable, and damage new backups',
  'database.server': 'run a database beside the nodes, and end it',
  'plugin.program': 'run an external plug-in on the nodes, and remove its file',
  'agent.files': 'run an agent that writes secrets to files, end it, cut it off and fill its disk',
  'membership.change': 'add and remove nodes',
  'membership.roles': 'make voters learners and voters again',
  'membership.recover': 'go on without voters that are gone for good',
  'cluster.admin': 'call administrative operations of the API',
  'cluster.consistency': 'allow local reads and outages, and leave them allowed',
  'cluster.mounts': 'enable, disable and undelete engines through the API',
  'cluster.seal': 'seal, unseal and rotate keys through the API',
  'cluster.snapshot': 'save snapshots through the API',
  'cluster.load': 'load the API beside the workloads',
} as const;

export type Capability = keyof typeof capabilities;
