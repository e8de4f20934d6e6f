import { listenAddresses, type NodeConfig, writtenFolders } from '../../server/config/index.ts';

const UNPRIVILEGED_PORT_MIN = 1024;

/** Returns a drop-in that lets the service do what its configuration asks for. The unit itself allows almost nothing. */
export function unitPermissions(config: NodeConfig): string {
  const folders = new Set(writtenFolders(config).map(({ path }) => path));
  const ports = listenAddresses(config).map((address) => Number(address.split(':').at(-1)));
  const isPrivileged = ports.some((port) => port < UNPRIVILEGED_PORT_MIN);
  const capability = ['CapabilityBoundingSet', 'AmbientCapabilities'].map(
    (name) => `${name}=CAP_NET_BIND_SERVICE`,
  );
  return [
    '# "strongroom setup" writes this file. Add your own settings with: systemctl edit strongroom',
    '[Unit]',
    // A share that is mounted after the start would be read-only. The node does not require it, so it serves without.
    'After=remote-fs.target',
    '[Service]',
    // With "-", a missing folder does not stop the start.
    ...[...folders].map(
      (path) => `ReadWritePaths=${JSON.stringify(`-${path}`).replaceAll('%', '%%')}`,
    ),
    ...(isPrivileged ? capability : []),
    '',
  ].join('\n');
}
