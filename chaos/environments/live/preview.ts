import { shellWord } from '../../../src/lib/index.ts';
import { formatDuration } from '../../scenario/units.ts';
import { type Capability, capabilities } from '../capabilities.ts';
import type { LinkShape } from '../fault-controls.ts';
import type { Connection } from './connection.ts';
import { deadlineOf } from './live-capabilities.ts';
import { hsmAction, linkAction } from './platforms/actions.ts';
import type { Platform } from './platforms/platform.ts';
import type { Action } from './platforms/remote-action.ts';

/** An action as a dry run shows it. */
export type Preview = Readonly<
  Partial<Record<'action' | 'through' | 'inject' | 'undo' | 'deadline', string>>
>;

/** The parameters of faults that change their actions. */
interface Parameters {
  readonly refuse?: boolean;
  readonly direction?: string;
  readonly of?: number;
  readonly to?: number;
}

const NO_DEADLINE = 'none: if the runner dies, run "strongroom chaos heal"';

/** Returns what a fault does with a capability, if it chooses this node. */
export function previewsOf(
  connection: Connection,
  fault: string,
  need: Capability,
  node: string,
  parameters: Parameters,
): readonly Preview[] {
  const { target, platform } = connection;
  const hook = [...target.hooks].find(([name]) => name === need)?.[1];
  if (hook !== undefined)
    return [
      {
        action: `your hook ${need} (not checked)`,
        inject: line(hook.inject),
        undo: line(hook.heal),
        deadline: NO_DEADLINE,
      },
    ];
  const deadline = deadlineOf(target, fault, need);
  if (deadline === 'runner')
    return [{ action: capabilities[need], deadline: 'it ends with the runner' }];
  if (platform === undefined || deadline !== 'lease')
    return [{ action: capabilities[need], deadline: NO_DEADLINE }];
  const { what, scope, shown, inject, undo } = actionOf(
    connection,
    platform,
    need,
    node,
    parameters,
  );
  const leased = {
    action: `${what}, for example on ${node}`,
    through: line(platform.shell(node, scope).command),
    inject: shown ?? inject,
    undo,
    deadline: `${formatDuration(target.undoAfterMs)} after the last contact with the runner`,
  };
  if (platform.container === undefined || !need.startsWith('process.')) return [leased];
  const ending = need === 'process.kill' ? 'kill' : 'stop';
  const end = {
    action: `${ending} the container, which the kubelet restarts`,
    through: line(platform.shell(node, 'process').command),
    inject: platform.container.script(ending),
  };
  return ending === 'kill' ? [leased, end] : [end, leased];
}

function actionOf(
  { target, peers }: Connection,
  platform: Platform,
  need: Capability,
  node: string,
  { refuse, direction, of = 0, to = 0 }: Parameters,
): Action {
  const blocked = refuse === true ? 'refuse' : 'drop';
  if (need === 'hsm.link') return hsmAction(target, platform, blocked);
  if (need === 'process.pause' && platform.pause !== undefined) return platform.pause;
  if (need.startsWith('process.')) return platform.down(need === 'process.kill' ? 'kill' : 'stop');
  const shapes: Partial<Record<Capability, LinkShape>> = {
    'network.loss': { lossRatio: of },
    'network.bandwidth': { bytesPerSecond: to },
  };
  const shape = shapes[need] ?? ({ blocked } as const);
  const changes = [...peers.keys()]
    .filter((peer) => peer !== node)
    .flatMap((peer) => [
      ...(direction === 'inbound' ? [] : [{ from: node, to: peer, shape }]),
      ...(direction === 'outbound' ? [] : [{ from: peer, to: node, shape }]),
    ]);
  const action = linkAction(node, changes, peers);
  return { ...action, what: `${action.what} at both ends` };
}

const line = (command: readonly string[]) => command.map(shellWord).join(' ');
