import { hasCode, StrongroomError } from '../lib/index.ts';
import {
  addSlot,
  dropSpentCatchUps,
  type PreparedKek,
  prepareKek,
  removeSlot,
  rotateRoot,
  type SealDeps,
} from './changes.ts';
import { changedMeanwhile, type SealLayout } from './records.ts';
import type { Root } from './root.ts';
import type { RootKeyHolder } from './root-key-holder.ts';
import type { KeyringEpochs, RootRotation } from './seal.ts';
import type { SealWrap } from './seal-wrap.ts';
import type { ShareCounts } from './shares.ts';
import type { SlotConfig } from './slot-config.ts';
import type { ExpectedKek } from './slots/slot-key.ts';
import { type AskVoters, requireVotersOpen } from './slots/voter-trial.ts';

interface Hooks {
  layout(): SealLayout;
  /** Makes `root` this node's root key. @returns false if the cluster was sealed by hand meanwhile. */
  adopt(root: Root): boolean;
  readonly sealWrap: SealWrap;
  readonly askVoters: AskVoters | undefined;
}

/**
 * Changes to the seal's keys that only a node with the root can make. Each call throws `seal.sealed` on other nodes.
 * The caller ensures that only one call runs at a time.
 */
export class OpenKeys {
  readonly #deps: SealDeps;
  readonly #held: RootKeyHolder;
  readonly #hooks: Hooks;

  constructor(deps: SealDeps, held: RootKeyHolder, hooks: Hooks) {
    this.#deps = deps;
    this.#held = held;
    this.#hooks = hooks;
  }

  async addSlot(
    config: SlotConfig,
    counts: ShareCounts,
    next: ExpectedKek,
  ): Promise<{ readonly shares: readonly string[] }> {
    const root = this.#requireLatestRoot();
    const { slots } = this.#deps;
    slots.add(config);
    using _next = slots.expect(config.name, next);
    const shares = await addSlot(this.#deps, this.#hooks.layout(), root, config, counts);
    await this.#proveChanged(root);
    return { shares };
  }

  async markGone(node: number): Promise<void> {
    this.#requireRoot();
    for (const key of this.#deps.slots.reachable(this.#hooks.layout())) await key.markGone(node);
  }

  async removeSlot(name: string): Promise<void> {
    const root = this.#requireRoot();
    const { slots } = this.#deps;
    // The slots are proved again now, because a remaining one must open, and a result from half a minute ago is too
    // old.
    await this.#proveChanged(root);
    this.#hooks.sealWrap.requireWithout(this.#hooks.layout(), name);
    await removeSlot(this.#deps, this.#hooks.layout(), name);
    slots.forget(name);
  }

  async rotateRoot(
    options: RootRotation,
  ): Promise<{ readonly rootId: string; readonly dropped: readonly string[] }> {
    const before = this.#requireLatestRoot();
    const { root, dropped } = await rotateRoot(this.#deps, this.#hooks.layout(), before, options);
    if (this.#hooks.adopt(root)) await this.#deps.slots.prove(this.#hooks.layout(), root);
    return { rootId: root.id, dropped };
  }

  async rotateKek(
    slot: string,
    counts: ShareCounts,
    next: ExpectedKek,
  ): Promise<{ readonly fingerprint: string; readonly shares: readonly string[] }> {
    const root = this.#requireRoot();
    const { slots } = this.#deps;
    using _next = slots.expect(slot, next);
    const layout = this.#hooks.layout();
    const prepared = await prepareKek(this.#deps, layout, root, slot, counts);
    await requireVotersOpen(slots.key(slot), prepared.envelope, this.#hooks.askVoters);
    await prepared.adopt(layout);
    await this.#proveChanged(root);
    return { fingerprint: prepared.fingerprint, shares: prepared.shares };
  }

  async prepareKek(slot: string, counts: ShareCounts): Promise<PreparedKek> {
    return prepareKek(this.#deps, this.#hooks.layout(), this.#requireRoot(), slot, counts);
  }

  /** Checks that the slots still open. */
  async prove(): Promise<void> {
    const layout = this.#hooks.layout();
    const root = this.#requireRoot();
    const { slots, log } = this.#deps;
    // The slots are checked even if renewing the seal-wrap keys fails.
    await this.#hooks.sealWrap.renew().catch((error: unknown) => {
      log.error({ error: String(error) }, 'Cannot read which key the seal-wrapped mounts use');
    });
    await slots.prove(layout, root);
    await dropSpentCatchUps(this.#deps, layout).catch((error: unknown) => {
      if (!hasCode(error, 'seal.changed-meanwhile')) throw error;
    });
  }

  /** Creates the first keys for seal-wrapped mounts (see `SealWrap.prepare`). */
  async prepareSealWrap(epoch: number): Promise<void> {
    this.#requireRoot();
    await this.#hooks.sealWrap.prepare(this.#hooks.layout(), epoch);
  }

  /** Rotates the keys of seal-wrapped mounts. The keyring has already been rotated, even if this fails. */
  async rotateSealWrap(keyring: KeyringEpochs): Promise<void> {
    this.#requireRoot();
    try {
      await this.#hooks.sealWrap.rotate(this.#hooks.layout(), keyring);
    } catch (error) {
      this.#deps.log.warn(
        { error },
        'Could not create a new key for seal-wrapped mounts: the next rotation will',
      );
    }
  }

  /** Has every slot protect the keys of seal-wrapped mounts (see `SealWrap.spread`). */
  async spreadSealWrap(): Promise<void> {
    this.#requireRoot();
    await this.#hooks.sealWrap.spread();
  }

  /** Checks that every slot opens the root, and has the slots protect the seal-wrap keys immediately. */
  async #proveChanged(root: Root): Promise<void> {
    const { slots, log } = this.#deps;
    await slots.prove(this.#hooks.layout(), root);
    // The slots have been changed already, and the caller may need the new shares, so this only logs the error. The
    // leader tries again by itself.
    await this.#hooks.sealWrap.spread().catch((error: unknown) => {
      log.warn({ error: String(error) }, 'Not every slot can decrypt the seal-wrapped mounts yet');
    });
  }

  /** A new leader may not have followed the last rotation yet, and must seal nothing under the previous root. */
  #requireLatestRoot(): Root {
    const root = this.#requireRoot();
    if (root.generation < this.#hooks.layout().rootGeneration) throw changedMeanwhile();
    return root;
  }

  #requireRoot(): Root {
    if (this.#held.root !== undefined) return this.#held.root;
    throw new StrongroomError('seal.sealed', 'This node is sealed: unseal it, or use another node');
  }
}
