import { type Payload, RecentCache, StrongroomError } from '../../lib/index.ts';
import { lockoutOf } from '../core-operations/lockout/lockout-rule.ts';
import type { LoginGuard } from '../rate-limits/login-guard.ts';
import type { MountRef } from '../records/mount-record.ts';
import { TransactionRunner } from '../storage/transaction-runner.ts';
import type { RequestDeps } from './request-deps.ts';
import type { ResolvedRequest } from './resolved-request.ts';
import { WriteRunner } from './write-runner.ts';

/** Roles whose last login needed the leader, and for how long their logins go there directly. */
const ROLES_MAX = 1_000;
const LEADER_MS = 60_000;

/** Thrown if a login would change something, such as a token that has to be stored. */
class NeedsLeader extends Error {}

/**
 * Decides logins on a node that doesn't lead. This works for a login that changes nothing: its role issues batch
 * tokens, and its entity is known and was already counted this month. The client has accepted that the state may be as
 * old as for a read, so a role that was just removed still lets its callers in for that time.
 *
 * Only the leader refuses anybody. It knows the latest state, counts failures and writes them to its audit log.
 */
export class LocalLogins {
  readonly #deps: RequestDeps;
  readonly #guard: LoginGuard;
  readonly #writes: WriteRunner;
  /** Until when each role's logins go straight to the leader, so that credentials aren't checked twice. */
  readonly #atLeader = new RecentCache<string, number>({ sizeMax: ROLES_MAX });

  constructor(deps: RequestDeps, guard: LoginGuard) {
    this.#deps = deps;
    this.#guard = guard;
    const refuse = () => Promise.reject(new NeedsLeader('The login changes something'));
    this.#writes = new WriteRunner(deps, new TransactionRunner(deps.storage, refuse), refuse);
  }

  /** Tries a login on this node. @returns undefined if the leader has to decide. */
  async decide(resolved: ResolvedRequest, mountOf: () => MountRef): Promise<Payload | undefined> {
    const { request, operation } = resolved;
    // Only the leader knows all failures of a name, so only it can lock one out.
    if (operation.locksOut === 'by-default') return undefined;
    try {
      await this.#deps.backend.freshen(request.consistency ?? LINEARIZABLE, request.signal);
      const mount = mountOf();
      if (lockoutOf(resolved, mount.tuning) !== undefined) return undefined;
      const role = this.#roleAt(resolved, mount);
      if ((this.#atLeader.get(role) ?? 0) > this.#deps.clock.monotonicMs()) return undefined;
      return await this.#guarded(resolved, mount, role);
    } catch {
      return undefined;
    }
  }

  async #guarded(resolved: ResolvedRequest, mount: MountRef, role: string): Promise<Payload> {
    const { request } = resolved;
    const decided = await this.#guard.enter(request.remoteAddress);
    let isRefused = false;
    try {
      return await this.#writes.run({
        ...resolved,
        // A retry gets another token, because the first one was not stored.
        request: { ...request, requestId: undefined },
        mount,
        beforeCommit: () => Promise.resolve(),
      });
    } catch (error) {
      if (error instanceof NeedsLeader)
        this.#atLeader.set(role, this.#deps.clock.monotonicMs() + LEADER_MS);
      isRefused = error instanceof StrongroomError && error.traits.retry === 'never';
      throw error;
    } finally {
      decided(!isRefused);
    }
  }

  #roleAt({ operation, payload, namespace }: ResolvedRequest, mount: MountRef): string {
    using storage = this.#deps.storage.view();
    return [namespace.path, mount.path, operation.roleOf(storage, mount, payload)].join('\n');
  }
}

const LINEARIZABLE = { kind: 'linearizable' } as const;
