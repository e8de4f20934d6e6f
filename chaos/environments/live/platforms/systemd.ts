import { shellWord } from '../../../../src/lib/index.ts';
import type { SystemdSettings, Target } from '../target.ts';
import type { Platform } from './platform.ts';
import type { RemoteShell } from './remote-action.ts';
import { runScript } from './run-tool.ts';

const UNIT = 'strongroom.service';
/** All that the user's login shell reads. Scripts follow on standard input. */
const AS_ROOT = `sh -c 'test $(id -u) = 0 && exec sh -es; exec sudo -n sh -es'`;
const SSH_OPTIONS = [
  'BatchMode=yes',
  'ConnectTimeout=10',
  'ServerAliveInterval=5',
  'LogLevel=ERROR',
];
/** systemd reports a failure if a process exits while it sends the signal, so only the main process counts. */
const signal = (name: string) =>
  `systemctl kill --kill-who=main -s ${name} ${UNIT}; systemctl kill -s ${name} ${UNIT} || true`;

/** The service of the .deb and the .rpm, reached with the operator's `ssh` and its configuration. */
export function systemdPlatform(target: Target, { user, dataDir }: SystemdSettings): Platform {
  const shell = (node: string): RemoteShell => ({
    command: [
      'ssh',
      '-T',
      ...SSH_OPTIONS.map((option) => `-o${option}`),
      ...(user === undefined ? [] : ['-l', user]),
      '--',
      target.nodes.find(({ name }) => name === node)?.host ?? node,
      AS_ROOT,
    ],
    folder: '/run/strongroom-chaos',
    detach:
      'systemd-run --quiet --collect --unit "strongroom-chaos-$id" -p Restart=on-failure /bin/sh "$guard"',
  });
  // An alias in the SSH configuration, or a mistake in the target file, could lead to another cluster.
  const isMember = (node: string) => {
    const file = shellWord(`${dataDir}/ready.json`);
    return `has() { grep -qF -- "$1" ${file} || { echo "$2" >&2; exit 1; }; }
systemctl is-active --quiet ${UNIT} || { echo '${UNIT} does not run' >&2; exit 1; }
has "\\"pid\\":$(systemctl show --value -p MainPID ${UNIT})" 'the service uses another folder: set systemd.data-dir'
has ${shellWord(`"clusterId":"${target.clusterId}"`)} 'this host belongs to another cluster'
has ${shellWord(`"name":"${node}"`)} 'this host runs another node'`;
  };
  return {
    cgroup: `/${UNIT}`,
    // For cgroup v2 and v1.
    pidFiles: ['', '/systemd'].map(
      (tree) => `/sys/fs/cgroup${tree}/system.slice/${UNIT}/cgroup.procs`,
    ),
    shell,
    checks: (node, firewall) =>
      [
        {
          what: 'become root by SSH, and start a guard',
          script: 'systemd-run --quiet --collect --wait true',
        },
        { what: `find this member in ${UNIT}`, script: isMember(node) },
        ...(firewall === undefined ? [] : [{ what: 'add nftables rules', script: firewall }]),
      ].map(({ what, script }) => ({ what, run: () => runScript(shell(node), script) })),
    down: (ending) => ({
      what: `${ending} the service`,
      scope: 'process',
      // The stop also cancels the automatic restart after a kill.
      inject: `${ending === 'kill' ? `${signal('KILL')}\n` : ''}systemctl stop ${UNIT}`,
      // The reset keeps these starts from counting towards the unit's limit.
      undo: `systemctl reset-failed ${UNIT} || true; systemctl start ${UNIT}`,
    }),
    pause: {
      what: 'pause the service',
      scope: 'process',
      inject: signal('STOP'),
      undo: `if systemctl is-active --quiet ${UNIT}; then ${signal('CONT')}; fi`,
    },
    [Symbol.dispose]: () => undefined,
  };
}
