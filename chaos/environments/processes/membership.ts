import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { StrongroomClient } from '../../../src/client/index.ts';
import type { MembershipControl } from '../fault-controls.ts';
import type { LocalCluster } from './local-cluster.ts';
import type { NodeProcess } from './node-process.ts';

const RECOVER_MS = 120_000;
const LEADERLESS_MS = 5_000;
const AGAIN_MS = 200;

/** Members that are added to the planned ones and removed again. They have no proxies. */
export class Membership implements MembershipControl {
  readonly #local: LocalCluster;
  readonly #added = new Map<string, NodeProcess>();
  /** All members that were ever added. Their files exist until the cluster's folder is deleted. */
  readonly visitors = new Map<string, NodeProcess>();

  constructor(local: LocalCluster) {
    this.#local = local;
  }

  async add(kind: 'voter' | 'replica', region: string): Promise<string> {
    const node = await this.#local.add({ kind, region });
    this.#added.set(node.name, node);
    this.visitors.set(node.name, node);
    return node.name;
  }

  async remove(name: string): Promise<void> {
    const node = this.#added.get(name);
    if (node === undefined) return;
    await this.#local.remove(node);
    this.#added.delete(name);
  }

  /** Does the same as `strongroom operator recover` on the machine with the most complete log. */
  async recover(gone: readonly string[]): Promise<void> {
    const left = this.#local.nodes.filter((node) => node.running && !gone.includes(node.name));
    const refusals: string[] = [];
    for (const node of left) {
      const controlKey = (await readFile(join(node.dataDir, 'control.key'), 'utf8')).trim();
      const client = await this.#local.client({ addresses: [node.ready.apiAddress] });
      const { nodes, refusal } = await this.#surveyed(client, controlKey);
      if (refusal === '') {
        const lost = nodes.filter(({ answers }) => !answers).map((one) => one.node);
        const options = { timeoutMs: RECOVER_MS };
        await client.call('recovery.writeOff', { controlKey, nodes: lost }, options);
        return;
      }
      refusals.push(refusal);
      await client.close();
    }
    throw new Error(`Nobody who is left may go on alone: ${refusals.join('; ')}`);
  }

  /** Asks the surviving nodes for their state. Retries, because they still believe in a lost leader for a moment. */
  async #surveyed(client: StrongroomClient, controlKey: string) {
    const isOver = Date.now() + LEADERLESS_MS;
    for (;;) {
      const found = await client.call('recovery.survey', { controlKey });
      if (found.refusal === '' || Date.now() > isOver) return found;
      await setTimeout(AGAIN_MS);
    }
  }

  async removeAll(): Promise<void> {
    for (const name of this.#added.keys()) await this.remove(name);
  }
}
