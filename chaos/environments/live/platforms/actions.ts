import { shellWord } from '../../../../src/lib/index.ts';
import type { LinkChange } from '../../fault-controls.ts';
import type { Target } from '../target.ts';
import { filterTraffic, type Traffic } from './firewall.ts';
import type { Platform } from './platform.ts';
import type { Action } from './remote-action.ts';

/**
 * Returns a node's part of a change of links. Each node filters the connections that it opens, because only their
 * destination is known: address translation or a second interface would change their source.
 * @param peers the peer address of each node.
 */
export function linkAction(
  node: string,
  changes: readonly LinkChange[],
  peers: ReadonlyMap<string, string>,
): Action {
  const traffic = changes
    .filter(({ from, to }) => from === node || to === node)
    .map(
      ({ from, to, shape }): Traffic => ({
        address: peers.get(from === node ? to : from) ?? '',
        direction: from === node ? 'output' : 'input',
        shape,
      }),
    );
  return filterTraffic('filter the connections to peers', traffic);
}

/**
 * Blocks the target's `hsm-addresses`. Without any, it pauses the processes that load the PKCS#11 module, so that every
 * call hangs, however the device is attached.
 */
export function hsmAction(
  { hsmAddresses }: Target,
  platform: Platform,
  blocked: 'drop' | 'refuse',
): Action {
  if (hsmAddresses.length > 0) {
    const traffic = hsmAddresses.map(
      (address): Traffic => ({ address, direction: 'output', shape: { blocked } }),
    );
    return filterTraffic('block the connections to the HSM', traffic);
  }
  const send = (signal: string) =>
    eachHsmProcess(platform, `kill -${signal} "$pid" 2> /dev/null || true`);
  // The node replaces a process that hangs.
  return {
    what: 'pause the HSM processes',
    scope: 'process',
    inject: send('STOP'),
    repeat: send('STOP'),
    undo: send('CONT'),
  };
}

/** Runs a command with the `$pid` of each HSM process, also of one that has not set its title yet. */
export function eachHsmProcess({ cgroup, pidFiles }: Platform, command: string): string {
  const listed =
    pidFiles && `$(sed 's|.*|/proc/&/cmdline|' ${pidFiles.join(' ')} 2> /dev/null || true)`;
  return `files=${listed ?? ''}
for file in $(grep -ls 'hsm[ /]agent' \${files:-/proc/[0-9]*/cmdline}); do
  pid=\${file#/proc/}; pid=\${pid%/*}
  if grep -qs ${shellWord(cgroup)} "/proc/$pid/cgroup"; then ${command}; fi
done`;
}
