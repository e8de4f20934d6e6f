/**
 * The namespace in which a run writes. Usually it is new, and is deleted at the end. Under dual control that would need
 * the custodians, so all runs use the same one, and empty it. Its mount `secret` then exists only during a run, which
 * keeps a second run out.
 */
import { randomBytes } from 'node:crypto';
import type { StrongroomClient } from '../../../src/client/index.ts';
import { hasCode, StrongroomError } from '../../../src/lib/index.ts';
import type { UndoCommands } from '../environment.ts';

const CALL_MS = 10_000;
const NAME_BYTES = 6;
const REUSED = `chaos-${'00'.repeat(NAME_BYTES)}`;
const MOUNT = { path: 'secret', type: 'kv' };
const STEP = 'namespace';
/** The mounts and policies that every namespace has. */
const BUILT_IN = ['cubbyhole', 'identity', 'sys', 'token', 'default', 'default-ceiling', 'root'];

export class RunNamespace {
  readonly path: string;
  readonly #admin: StrongroomClient;
  readonly #undo: UndoCommands;
  #isOwned = false;

  /** Chooses the namespace, and changes nothing. */
  static async choose(admin: StrongroomClient): Promise<string> {
    const isReused = await hasDualControl(admin);
    return isReused ? REUSED : `chaos-${randomBytes(NAME_BYTES).toString('hex')}`;
  }

  constructor(path: string, admin: StrongroomClient, undo: UndoCommands) {
    this.path = path;
    this.#admin = admin;
    this.#undo = undo;
  }

  /** @throws StrongroomError `cli.usage` if another run uses it; errors of the cluster. */
  async open(): Promise<void> {
    const { path } = this;
    const unmount = ['secrets', 'disable', MOUNT.path, '--namespace', path, '--yes'];
    if (path === REUSED) {
      await this.#create().catch(ignoring('namespace.exists'));
      const what = `delete the secrets in the namespace ${path}`;
      await this.#own(what, { args: unmount, unless: 'mount.not-found' }, () =>
        this.#mount(),
      ).catch((cause: unknown) => {
        if (!hasCode(cause, 'mount.in-use')) throw cause;
        const message = `Nothing was done: another run uses the namespace ${path}. If its runner has died, run "strongroom chaos heal" with its folder, or else "strongroom ${unmount.join(' ')}"`;
        throw new StrongroomError('cli.usage', message, { cause });
      });
      // A runner that died may have left more than its secrets.
      return await this.#clear();
    }
    const undo = { args: ['namespace', 'delete', path, '--yes'], unless: 'namespace.not-found' };
    await this.#own(`delete the namespace ${path}`, undo, () => this.#create());
    await this.#mount().catch(ignoring('mount.in-use'));
  }

  /** Removes what the run has written. If that fails, its step stays in the heal plan. */
  async close(): Promise<void> {
    if (!this.#isOwned) return;
    const { path } = this;
    if (path === REUSED) {
      await this.#clear();
      await this.#call('namespace.unmount', { path: MOUNT.path });
    } else
      await this.#admin.call('namespace.delete', { path }).catch(ignoring('namespace.not-found'));
    this.#undo.done(STEP);
    // If the purge fails, the cluster purges the namespace itself when its retention period ends.
    await this.#purge().catch(() => undefined);
  }

  /** Makes a change after its undo was planned. */
  async #own(
    what: string,
    undo: Parameters<UndoCommands['plan']>[2],
    change: () => Promise<unknown>,
  ): Promise<void> {
    this.#undo.plan(STEP, what, undo);
    this.#isOwned = true;
    try {
      await change();
    } catch (error) {
      // After other errors, the change may have been made.
      this.#isOwned = !hasCode(error, 'auth.permission-denied', 'mount.in-use');
      if (!this.#isOwned) this.#undo.done(STEP);
      throw error;
    }
  }

  #create(): Promise<unknown> {
    return this.#admin.call('namespace.create', { path: this.path }, { timeoutMs: CALL_MS });
  }

  #mount(): Promise<unknown> {
    return this.#call('namespace.mount', MOUNT);
  }

  /** Removes all that workloads and faults create, except `MOUNT`. */
  async #clear(): Promise<void> {
    const isOwn = ({ path }: { readonly path: string }) =>
      path !== MOUNT.path && !BUILT_IN.includes(path);
    for (const { path } of (await this.#call('namespace.listAuth', {})).mounts.filter(isOwn))
      await this.#call('namespace.disableAuth', { path });
    for (const { path } of (await this.#call('namespace.listMounts', {})).mounts.filter(isOwn))
      await this.#call('namespace.unmount', { path });
    for (let page = { after: '', more: true }; page.more; ) {
      const { accessors, more } = await this.#call('token.listAccessors', { after: page.after });
      for (const accessor of accessors) await this.#call('token.revoke', { accessor });
      page = { after: accessors.at(-1) ?? '', more };
    }
    for (const name of (await this.#call('policy.list', {})).names)
      if (!BUILT_IN.includes(name)) await this.#call('policy.delete', { name });
  }

  async #purge(): Promise<void> {
    if (this.path !== REUSED)
      return void (await this.#admin.call('deleted.purge', { items: [this.path] }));
    // Purging keys would open a request for consent.
    for (const { id, needsConsent } of (await this.#call('deleted.list', {})).items)
      if (!needsConsent) await this.#call('deleted.purge', { items: [id] });
  }

  readonly #call: StrongroomClient['call'] = (operation, request) =>
    this.#admin.call(operation, request, {
      namespace: this.path,
      consistency: { kind: 'linearizable' },
    });
}

export async function hasDualControl(admin: StrongroomClient): Promise<boolean> {
  return (await admin.call('seal.getDualControl', {}, { timeoutMs: CALL_MS })).enabled;
}

const ignoring = (code: Parameters<typeof hasCode>[1]) => (error: unknown) => {
  if (!hasCode(error, code)) throw error;
  return undefined;
};
