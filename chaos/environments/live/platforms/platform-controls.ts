import type { HealPlan } from '../../../heal/heal-plan.ts';
import type { Capability } from '../../capabilities.ts';
import type { LinkChange } from '../../fault-controls.ts';
import type { Connection } from '../connection.ts';
import { allOf } from '../hook-switch.ts';
import { hsmAction, linkAction } from './actions.ts';
import { firewallTrial } from './firewall-trial.ts';
import { Leases } from './leases.ts';
import type { Ending, Platform } from './platform.ts';
import { runScript } from './run-tool.ts';

/** Injects faults as leased actions on a platform. */
export class PlatformControls {
  readonly #platform: Platform;
  readonly #connection: Connection;
  readonly #faults: Leases;
  /** What `prepare` has started, which must outlast the faults. */
  readonly #preparations: Leases;
  readonly #down = new Set<string>();

  constructor(platform: Platform, connection: Connection, healPlan: HealPlan) {
    this.#platform = platform;
    this.#connection = connection;
    this.#faults = new Leases(platform, healPlan, connection.target.undoAfterMs);
    this.#preparations = new Leases(platform, healPlan, connection.target.undoAfterMs);
  }

  async prepare(needs: ReadonlySet<Capability>): Promise<void> {
    const platform = this.#platform;
    const trial = firewallTrial(this.#connection, needs);
    if (platform.prepare === undefined || trial === undefined) return;
    await allOf(
      this.#connection.target.nodes.map(({ name }) => async () => {
        await platform.prepare?.(name, this.#preparations);
        await runScript(platform.shell(name, 'network'), trial);
      }),
    );
  }

  async end(node: string, ending: Ending): Promise<void> {
    if (this.#down.has(node)) return;
    this.#down.add(node);
    const { container } = this.#platform;
    // A node that stops needs its network to hand over. A killed one must not be back before it is held down.
    if (ending === 'stop') await container?.end(node, ending);
    await this.#faults.hold(`down ${node}`, node, this.#platform.down(ending));
    if (ending === 'kill') await container?.end(node, ending);
  }

  async start(node: string): Promise<void> {
    const { container } = this.#platform;
    try {
      if (!this.#down.delete(node) || container === undefined) return;
      await container.untilRunning(node);
      await this.#faults.restore(node);
    } finally {
      await this.#faults.release(`down ${node}`);
    }
  }

  pause(node: string): Promise<void> | undefined {
    const { pause } = this.#platform;
    return pause && this.#faults.hold(`pause ${node}`, node, pause);
  }

  resume(node: string): Promise<void> {
    return this.#faults.release(`pause ${node}`);
  }

  async changeLinks(layer: string, changes: readonly LinkChange[]): Promise<void> {
    await this.restoreLinks(layer);
    const nodes = new Set(changes.flatMap(({ from, to }) => [from, to]));
    const { peers } = this.#connection;
    await allOf(
      [...nodes].map(
        (node) => () => this.#faults.hold(`links ${layer}`, node, linkAction(node, changes, peers)),
      ),
    );
  }

  restoreLinks(layer: string): Promise<void> {
    return this.#faults.release(`links ${layer}`);
  }

  blockHsm(layer: string, nodes: readonly string[], blocked: 'drop' | 'refuse'): Promise<void> {
    const action = hsmAction(this.#connection.target, this.#platform, blocked);
    return allOf(nodes.map((node) => () => this.#faults.hold(`hsm ${layer}`, node, action)));
  }

  restoreHsm(layer: string): Promise<void> {
    return this.#faults.release(`hsm ${layer}`);
  }

  heal(): Promise<void> {
    this.#down.clear();
    return this.#faults.release();
  }

  close(): Promise<void> {
    return this.#preparations.release();
  }
}
