import type { HealPlan } from '../../heal/heal-plan.ts';
import type { FaultControls, LinkChange, LinkShape, ProcessControl } from '../fault-controls.ts';
import type { HookName } from './hook-kinds.ts';
import { allOf, HookSwitch } from './hook-switch.ts';
import { isBuiltIn } from './live-capabilities.ts';
import { LocalProcesses } from './local-processes.ts';
import type { PlatformControls } from './platforms/platform-controls.ts';
import type { Target, TargetNode } from './target.ts';

interface Parts {
  readonly target: Target;
  readonly healPlan: HealPlan;
  readonly platform: PlatformControls | undefined;
  /** Resolves when a node responds again. */
  readonly untilUp: (node: string) => Promise<void>;
}

/** Layer name for faults that can only be on or off. */
const ONLY = 'only';

/** The fault controls of a running cluster, which use its operator's commands, or else its platform or signals. */
export class LiveControls {
  readonly controls: FaultControls;
  readonly #parts: Parts;
  readonly #switches: ReadonlyMap<HookName, HookSwitch>;
  readonly #local: LocalProcesses | undefined;
  /** Nodes that were killed or stopped and have not been awaited since. */
  readonly #away = new Set<string>();

  constructor(parts: Parts) {
    const { target, healPlan, platform } = parts;
    this.#parts = parts;
    this.#switches = new Map(
      [...target.hooks].map(([name, hook]) => [name, new HookSwitch(name, hook, healPlan)]),
    );
    this.#local =
      target.local === undefined ? undefined : new LocalProcesses(target.local, healPlan);
    this.controls = {
      process: this.#process(),
      network: {
        addLayer: (layer, changes) => this.#layLinks(layer, changes),
        removeLayer: async (layer) => {
          await this.#removeLayer(layer, ['network.cut', 'network.delay', ...lossy]);
          await platform?.restoreLinks(layer);
        },
      },
      audit: {
        addLayer: (layer, nodes, { writes }) =>
          this.#layNodes('audit.sink', layer, nodes, { how: writes }),
        removeLayer: (layer) => this.#removeLayer(layer, ['audit.sink']),
      },
      hsm: {
        addLayer: (layer, nodes, { blocked, delayMs }) =>
          platform !== undefined && blocked !== undefined && isBuiltIn(target, 'hsm.link')
            ? platform.blockHsm(layer, nodes, blocked)
            : this.#layNodes('hsm.link', layer, nodes, {
                how: blocked ?? 'slow',
                delay: String(delayMs ?? 0),
              }),
        removeLayer: async (layer) => {
          await this.#removeLayer(layer, ['hsm.link']);
          await platform?.restoreHsm(layer);
        },
        endSessions: noHook,
        removeToken: noHook,
        returnToken: noHook,
        wrongPin: noHook,
        rightPin: noHook,
      },
    };
  }

  /**
   * Heals everything that is left. Steps that fail stay in the heal plan.
   * @throws the first failure.
   */
  heal(): Promise<void> {
    return allOf([
      ...[...this.#switches.values()].map((one) => () => one.heal()),
      async () => this.#local?.heal(),
      async () => this.#parts.platform?.heal(),
      ...[...this.#away].map((node) => () => this.#untilBack(node)),
    ]);
  }

  async #untilBack(node: string): Promise<void> {
    // A node is awaited only once. If it stays away, the runner's last look at the members names it.
    this.#away.delete(node);
    await this.#parts.untilUp(node);
  }

  #process(): Required<Omit<ProcessControl, 'useBuild' | 'cutPower'>> {
    const on = (name: HookName, node: string, byHand: () => Promise<void> | undefined) => {
      this.#away.add(node);
      if (this.#switches.has(name)) return this.#layNodes(name, ONLY, [node], {});
      return byHand() ?? noHook();
    };
    const local = this.#local;
    const { platform } = this.#parts;
    return {
      kill: (node) =>
        on('process.kill', node, () => local?.kill(node) ?? platform?.end(node, 'kill')),
      stop: (node) =>
        on('process.stop', node, () => local?.stop(node) ?? platform?.end(node, 'stop')),
      pause: (node) => on('process.pause', node, () => (local ?? platform)?.pause(node)),
      start: async (node) => {
        await this.#switches.get('process.kill')?.removeLayer(node, ONLY);
        await this.#switches.get('process.stop')?.removeLayer(node, ONLY);
        await (local ?? platform)?.start(node);
        await this.#untilBack(node);
      },
      resume: async (node) => {
        await this.#switches.get('process.pause')?.removeLayer(node, ONLY);
        await (local ?? platform)?.resume(node);
        await this.#untilBack(node);
      },
    };
  }

  async #layNodes(
    name: HookName,
    layer: string,
    nodes: readonly string[],
    words: Readonly<Record<string, string>>,
  ): Promise<void> {
    const hook = this.#switch(name);
    await allOf(
      nodes.map((key) => () => {
        const { host, region } = this.#node(key);
        return hook.addLayer(key, layer, { node: key, host, region, ...words });
      }),
    );
  }

  #layLinks(layer: string, changes: readonly LinkChange[]): Promise<void> {
    const { target, platform } = this.#parts;
    const kinds = changes.flatMap(({ shape }) => commandsOf(shape));
    if (platform !== undefined && kinds.every(([name]) => isBuiltIn(target, name)))
      return platform.changeLinks(layer, changes);
    return allOf(changes.map((change) => () => this.#layLink(layer, change)));
  }

  async #layLink(layer: string, { from, to, shape }: LinkChange): Promise<void> {
    const words = {
      from,
      to,
      'from-host': this.#node(from).host,
      'to-host': this.#node(to).host,
    };
    for (const [name, more] of commandsOf(shape))
      await this.#switch(name).addLayer(`${from} > ${to}`, layer, { ...words, ...more });
  }

  #removeLayer(layer: string, names: readonly HookName[]): Promise<void> {
    return allOf(
      names.map((name) => async () => {
        await this.#switches.get(name)?.removeLayers(layer);
      }),
    );
  }

  #switch(name: HookName): HookSwitch {
    const found = this.#switches.get(name);
    if (found === undefined) throw new Error(`${this.#parts.target.name} has no hook ${name}`);
    return found;
  }

  #node(name: string): TargetNode {
    const node = this.#parts.target.nodes.find((one) => one.name === name);
    if (node === undefined) throw new Error(`${this.#parts.target.name} has no node ${name}`);
    return node;
  }
}

const lossy = ['network.loss', 'network.bandwidth'] as const;
const noHook = () => Promise.reject(new Error('This cluster has no hook for that'));
const PERCENT = 100;

/** Translates a link shape into hooks and their placeholder values. */
function commandsOf(shape: LinkShape): readonly (readonly [HookName, Record<string, string>])[] {
  const { blocked, delayMs, jitterMs, lossRatio, bytesPerSecond } = shape;
  return [
    ...(blocked === undefined ? [] : [['network.cut', { how: blocked }] as const]),
    ...(delayMs === undefined
      ? []
      : [
          [
            'network.delay',
            { delay: String(Math.round(delayMs)), jitter: String(Math.round(jitterMs ?? 0)) },
          ] as const,
        ]),
    ...(lossRatio === undefined
      ? []
      : [['network.loss', { percent: String(lossRatio * PERCENT) }] as const]),
    ...(bytesPerSecond === undefined
      ? []
      : [['network.bandwidth', { bytes: String(Math.round(bytesPerSecond)) }] as const]),
  ];
}
