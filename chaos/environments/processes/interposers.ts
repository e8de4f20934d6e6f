import { join } from 'node:path';
import type { HealPlan } from '../../heal/heal-plan.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';
import type { Capability } from '../capabilities.ts';
import { BackupStore } from './backup-store.ts';
import { DiskSpace, missingForFullDisk } from './disk-space.ts';
import { buildShim, missingForShim, NodeShim } from './fault-shim.ts';
import { HsmFaults } from './hsm-faults.ts';
import { missingForHsmLink } from './hsm-link.ts';
import type { HsmRoutes, ServeHsm } from './hsm-routes.ts';
import type { Equipment } from './local-cluster.ts';
import { NodeFaults } from './node-faults.ts';
import { ProxiedHsm } from './proxied-hsm.ts';
import { ClusterToken, hsmsOf, missingForSeal } from './seal-slots.ts';
import { missingForPlugin } from './test-plugin.ts';

const byShim: readonly Capability[] = ['clock.offset', 'clock.passing', 'disk.sync', 'audit.sink'];
const byHsmLink: readonly Capability[] = ['hsm.link', 'hsm.token'];

/** Nodes for which time will pass begin this far in the past, so that their clients never see a certificate of the future. */
const PASSED_MS_MAX = 24 * 3_600_000;

type Needs = ReadonlySet<Capability>;

const serveLocally: ServeHsm = (token) => ProxiedHsm.serve(token);

const requires = (needs: Needs, some: readonly Capability[]) => some.some((one) => needs.has(one));

/** Returns why this machine cannot provide what a scenario needs, or undefined if it can. */
export function missingFor(shape: ClusterShape, needs: Needs): string | undefined {
  const anywhere = missingAnywhere(shape, needs);
  if (anywhere !== undefined) return anywhere;
  if (needs.has('plugin.program') && missingForPlugin() !== undefined) return missingForPlugin();
  return requires(needs, byHsmLink) ? missingForHsmLink : undefined;
}

/**
 * The checks that apply wherever the nodes run. The HSM's server is not checked, because it may run in another place.
 */
export function missingAnywhere(shape: ClusterShape, needs: Needs): string | undefined {
  const ofSeal = missingForSeal(shape.seal);
  if (ofSeal !== undefined) return ofSeal;
  if (requires(needs, [...byHsmLink, 'hsm.keys']) && shape.seal !== 'pkcs11')
    return 'faults of the HSM need "seal: pkcs11" in the cluster';
  if (requires(needs, byShim) && missingForShim() !== undefined) return missingForShim();
  return needs.has('disk.full') ? missingForFullDisk() : undefined;
}

/**
 * The layers between a cluster's nodes and the machine that make faults possible. Only those that the scenario needs
 * are set up, because each has side effects. A tmpfs, for example, makes every fsync free.
 */
export class Interposers implements AsyncDisposable {
  readonly #needs: Needs;
  readonly #healPlan: HealPlan;
  readonly #shims = new Map<string, NodeShim>();
  readonly #serveHsm: ServeHsm | undefined;
  #folder = '';
  #passedMs = 0;
  #library: string | undefined;
  #token: ClusterToken | undefined;
  #hsmRoutes: HsmRoutes | undefined;
  readonly faults = new NodeFaults((node) => this.#shim(node));
  readonly space = new DiskSpace();
  hsm: HsmFaults | undefined;
  backups: BackupStore | undefined;

  /** @param serveHsm connects nodes to the token. If absent, the connection is direct and cannot be disturbed. */
  constructor(
    needs: Needs,
    healPlan: HealPlan,
    serveHsm: ServeHsm | undefined = requires(needs, byHsmLink) ? serveLocally : undefined,
  ) {
    this.#needs = needs;
    this.#healPlan = healPlan;
    this.#serveHsm = serveHsm;
  }

  /** Prepares everything that the nodes share. */
  async prepare(folder: string, seal: ClusterShape['seal']): Promise<void> {
    this.#folder = folder;
    if (requires(this.#needs, byShim)) this.#library = buildShim(folder);
    if (this.#needs.has('backups.store')) this.backups = new BackupStore(folder);
    if (seal !== 'pkcs11') return;
    this.#token = await ClusterToken.create(folder);
    if (this.#serveHsm === undefined) return;
    this.#hsmRoutes = await this.#serveHsm(this.#token);
    this.hsm = new HsmFaults(this.#token, this.#hsmRoutes);
  }

  /** Prepares everything that is specific to one node. */
  async equip(node: { readonly name: string; readonly dataDir: string }): Promise<Equipment> {
    const { name, dataDir } = node;
    if (this.#needs.has('disk.full')) await this.#mount(name, dataDir);
    const slots = await this.slots(name);
    const shim =
      this.#library === undefined
        ? undefined
        : await NodeShim.create(this.#library, join(this.#folder, `${name}.faults`), dataDir);
    if (shim !== undefined) this.#shims.set(name, shim);
    if (this.#needs.has('clock.passing')) await shim?.setBehind(PASSED_MS_MAX);
    await shim?.setPassed(this.#passedMs);
    const isForEngines = slots !== undefined && this.#needs.has('hsm.keys');
    // The checkers look for every request in this one file.
    const audit = { files: [{ name: 'file', path: join(dataDir, 'audit.log'), rotate: false }] };
    return {
      audit,
      ...(slots === undefined ? {} : { slots }),
      ...(isForEngines ? { hsms: hsmsOf(slots) } : {}),
      ...(shim === undefined ? {} : { environment: shim.environment }),
    };
  }

  async passTime(ms: number): Promise<void> {
    this.#passedMs = Math.min(this.#passedMs + ms, PASSED_MS_MAX);
    await Promise.all([...this.#shims.values()].map((shim) => shim.setPassed(this.#passedMs)));
  }

  /** Removes all faults. Safe at any time, and safe to repeat. */
  async heal(): Promise<void> {
    await this.faults.removeLayers();
    await this.space.removeLayers();
    await this.hsm?.removeLayers();
    await this.backups?.removeLayers();
  }

  /**
   * Returns how a node reaches the token, with a separate connection if faults need one. Undefined if there is no
   * token.
   */
  async slots(name: string): Promise<Equipment['slots']> {
    if (this.#token === undefined) return undefined;
    return this.#token.slots(name, await this.#hsmRoutes?.open(name));
  }

  async #mount(name: string, dataDir: string): Promise<void> {
    this.#healPlan.add({
      id: `disk ${name}`,
      what: `unmount the disk of ${name}`,
      kind: 'command',
      command: ['umount', '-l', dataDir],
    });
    await this.space.mount(name, dataDir);
  }

  #shim(node: string): NodeShim {
    const shim = this.#shims.get(node);
    if (shim === undefined) throw new Error(`${node} runs without the fault shim`);
    return shim;
  }

  /** Removes the fault layers. Must run after the nodes have exited and before their folder is removed. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#hsmRoutes?.[Symbol.asyncDispose]();
    for (const name of this.space.unmountAll()) this.#healPlan.remove(`disk ${name}`);
  }
}
