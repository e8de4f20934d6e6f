import {
  type Cancellation,
  rethrowUnless,
  StrongroomError,
  throwIfAborted,
  withTimeout,
} from '../lib/index.ts';
import { type Transact, transactAlone } from './background-jobs/transact.ts';
import type { StoredPassword } from './going-back/difference.ts';
import type { GoingBack } from './going-back/going-back.ts';
import { mayTakeBack } from './going-back/keep-token.ts';
import type { RestoreReport, Sight } from './going-back/restore-report.ts';
import { stateMounts } from './going-back/state-mounts.ts';
import { retainDeletedItems } from './going-back/waiting-time.ts';
import { addDeletedItem, type DeletionKeeper, itemArea } from './records/deleted-item.ts';
import { clusterHold } from './records/hold.ts';
import { ROOT_NAMESPACE } from './records/record-areas.ts';
import type { StorageTransaction, StorageView } from './storage/storage.ts';
import type { VaultCore } from './vault-features.ts';

const LOGINS_AT_ONCE = 8;
const LOGIN_MS = 10_000;
/** One check begins no further login after this time, or after this many. */
const CHECK_MS = 15_000;
const LOGINS_MAX = 1_000;

type Deps = Pick<
  VaultCore,
  | 'storage'
  | 'egress'
  | 'runner'
  | 'namespaces'
  | 'authenticator'
  | 'clock'
  | 'log'
  | 'recordDelivery'
> & {
  readonly deletedItems: Pick<DeletionKeeper, 'waitingMs'>;
};

interface KeptState {
  readonly id: string;
  readonly replacedAtMs: number;
  readonly waitingMs: number;
}

/** The parts of a whole restore that need the vault's policies, settings or engines. */
export class Restores {
  readonly #deps: Deps;
  readonly #goingBack: GoingBack;

  constructor(deps: Deps, goingBack: GoingBack) {
    this.#deps = deps;
    this.#goingBack = goingBack;
  }

  /** The names that a token of the root namespace may read or list now. The result outlasts the token and its policies. */
  sightOf(token: string | undefined): Sight {
    const { authenticator, clock } = this.#deps;
    // The request may have taken the token's last use.
    const acl = authenticator.find(token ?? '', clock.wallMs())?.acl;
    const allows = (capability: 'read' | 'list', path: string) =>
      acl?.allows({ path, capability, sudo: false, parameters: () => ({}) }) === true;
    return (namespace, below) => {
      const path = namespace === '' ? below : `${namespace}/${below}`;
      return allows('read', path) || allows('list', path.slice(0, path.lastIndexOf('/') + 1));
    };
  }

  /** The hash of a token that a restore may keep although the snapshot lacks it. */
  keepableHash(token: string | undefined): string | undefined {
    const { authenticator, clock } = this.#deps;
    const caller = authenticator.find(token ?? '', clock.wallMs());
    if (caller?.record.usesLeft !== 0 || caller.record.type === 'batch') return undefined;
    return mayTakeBack(caller.acl) ? caller.hash : undefined;
  }

  isOnHold(): boolean {
    using view = this.#deps.storage.view();
    return clusterHold(view) !== undefined;
  }

  /** How long a replaced state is kept. */
  waitingMs(): number {
    using view = this.#deps.storage.view();
    return this.#deps.deletedItems.waitingMs(view);
  }

  /** Makes the kept states the deleted items of a staged state, so that they are purged like any other. */
  async listStates(
    replaced: StorageView | undefined,
    staged: StorageTransaction,
    states: readonly KeptState[],
  ): Promise<void> {
    if (replaced !== undefined) await retainDeletedItems(replaced, staged);
    staged.deleteBelow(itemArea(ROOT_NAMESPACE), ['state']);
    for (const { id, replacedAtMs: deletedAtMs, waitingMs } of states) {
      const item = { id, path: `state-${id}`, hasKeys: true, deletedAtMs, waitingMs };
      addDeletedItem(staged, ROOT_NAMESPACE, { type: 'state', ...item });
    }
  }

  /** Writes to the serving state. */
  transact(signal: Cancellation): Transact {
    return transactAlone(this.#deps.runner, signal);
  }

  /**
   * Tries stored passwords at their servers, each once, because a server may lock an account after a few wrong ones.
   * @returns as `next` the `skip` with which to continue; 0 after the last password.
   */
  async checkPasswords(
    report: RestoreReport,
    { skip, signal }: { readonly skip: number; readonly signal: Cancellation },
  ): Promise<{ readonly working: number; readonly next: number }> {
    const { clock } = this.#deps;
    const passwords = await this.#passwords(skip, report);
    const untilMs = clock.monotonicMs() + CHECK_MS;
    let tried = 0;
    let working = 0;
    const tryInTurn = async () => {
      while (tried < LOGINS_MAX && clock.monotonicMs() < untilMs && !signal.aborted) {
        const password = passwords[tried];
        if (password === undefined) return;
        tried++;
        if (await this.#works(password, report, signal)) working++;
      }
    };
    await Promise.all(Array.from({ length: LOGINS_AT_ONCE }, tryInTurn));
    throwIfAborted(signal);
    return { working, next: tried < passwords.length ? skip + tried : 0 };
  }

  /** The passwords of one check, and one more if there is one. */
  async #passwords(skip: number, report: RestoreReport): Promise<readonly StoredPassword[]> {
    using view = this.#deps.storage.view();
    const found: StoredPassword[] = [];
    let seen = 0;
    for await (const mounted of stateMounts(view)) {
      if (mounted.isDeleted) continue;
      try {
        for await (const one of this.#goingBack.passwords(view, mounted))
          if (seen++ >= skip && found.push(one) > LOGINS_MAX) return found;
      } catch (error) {
        rethrowUnless(error, ['seal.wrap-unavailable']);
        const { path } = mounted.mount;
        const place = { namespace: mounted.namespace.path, mount: path, path };
        if (seen >= skip)
          report.add({ ...place, meaning: 'untried', what: 'all that need an unavailable HSM' });
      }
    }
    return found;
  }

  async #works(
    password: StoredPassword,
    report: RestoreReport,
    cancelled: Cancellation,
  ): Promise<boolean> {
    const { namespaces, egress, clock, log, recordDelivery } = this.#deps;
    const { namespace, mount, path, what, works } = password;
    const place = { namespace, mount: mount.path, path };
    let why = 'its server offers no way to try it';
    using signal = withTimeout(cancelled, LOGIN_MS);
    try {
      const { uuid } = namespaces.resolve(namespace);
      const context = {
        namespace: uuid,
        mount: egress.open(mount),
        nowMs: clock.wallMs(),
        signal,
        log,
        recordDelivery,
      };
      const isAccepted = await works?.({ ...context, transact: this.transact(signal) });
      if (isAccepted === false) {
        const flag = namespace === '' ? '' : `--namespace ${namespace} `;
        const repair = password.repair.replaceAll('strongroom ', `strongroom ${flag}`);
        report.add({ ...place, meaning: 'password', what, repair });
      }
      if (isAccepted !== undefined) return isAccepted;
    } catch (error) {
      // The errors of drivers may contain credentials.
      why = error instanceof StrongroomError ? error.message : 'its server did not respond';
    }
    report.add({ ...place, meaning: 'untried', what: `${what}: ${why}` });
    return false;
  }
}
