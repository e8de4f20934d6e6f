import { hash } from 'node:crypto';
import { hex, type Payload, RecentCache, StrongroomError } from '../../../lib/index.ts';
import { type Admitted, PROVEN } from '../../../replication/regions/index.ts';
import { lockoutOf } from '../../core-operations/lockout/lockout-rule.ts';
import { OutageLockout } from '../../core-operations/lockout/outage-lockout.ts';
import { failedCheck } from '../../plugin/logins/wrong-credentials.ts';
import type { LoginGuard } from '../../rate-limits/login-guard.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import { TransactionRunner } from '../../storage/transaction-runner.ts';
import {
  issueLocally,
  NeedsLeader,
  type OutageTerms,
  StoresTokens,
} from '../../tokens/local/issue-locally.ts';
import { digestOfReads, LoginReads } from '../../tokens/local/login-reads.ts';
import type { RequestDeps } from '../request-deps.ts';
import { resolveRequest } from '../resolve-request.ts';
import type { ResolvedRequest } from '../resolved-request.ts';
import { noteAge } from '../routing/freshness-rules.ts';
import { type Issuing, WriteRunner } from '../writes/write-runner.ts';

/** Roles that issue service tokens, and for how long their logins go to the leader directly. */
const ROLES_MAX = 1_000;
const LEADER_MS = 60_000;

type Decision =
  | { readonly kind: 'let-in'; readonly response: Payload }
  /** `why` is only for operators. */
  | { readonly kind: 'for-leader'; readonly why: string };

interface LocalLogin extends ResolvedRequest {
  readonly mount: MountRef;
  readonly admitted: Admitted;
  /** The role or user that the request names; "" if only the auth method can find it. */
  readonly role: string;
  readonly isPerson: boolean;
}

/**
 * Decides logins on a node that doesn't lead, if the auth method writes nothing and the token is a batch token. The
 * operator or the client has accepted that the state may be as old as for a read. See docs/design/region-outages.md.
 *
 * Only the leader declares credentials wrong, because they may be newer than this node's state.
 */
export class LocalLogins {
  readonly #deps: RequestDeps;
  readonly #guard: LoginGuard;
  readonly #writes: WriteRunner;
  readonly #lockout: OutageLockout;
  /** Until when each role's logins go straight to the leader, so that credentials aren't checked twice. */
  readonly #atLeader = new RecentCache<string, number>({ sizeMax: ROLES_MAX });

  constructor(deps: RequestDeps, guard: LoginGuard) {
    this.#deps = deps;
    this.#guard = guard;
    this.#lockout = new OutageLockout(deps.storage, deps.clock);
    const refuse = () =>
      Promise.reject(new NeedsLeader('The login changes a record, such as a count of uses'));
    this.#writes = new WriteRunner(deps, new TransactionRunner(deps.storage, refuse), refuse);
  }

  async decide(
    { operation, request, payload }: ResolvedRequest,
    mountOf: (resolved: ResolvedRequest) => MountRef,
  ): Promise<Decision> {
    const { freshness, clock } = this.#deps;
    try {
      const admitted = await freshness.admit(operation, request, payload);
      // The namespace and the time may have changed during the wait.
      if (clock.undecidedJump?.() !== undefined)
        throw new NeedsLeader('The voters have not judged a jump of the clock');
      const resolved = resolveRequest(this.#deps, operation, request, payload);
      const mount = mountOf(resolved);
      const isPerson = operation.local?.needsOwnRoles === true;
      const locksOut =
        operation.locksOut === 'by-default' || lockoutOf(resolved, mount.tuning) !== undefined;
      if (isPerson ? !admitted.inOutage : locksOut)
        throw new NeedsLeader('Only the leader knows all failed logins, which the lockout needs');
      const login = { ...resolved, mount, admitted, isPerson, role: this.#roleOf(resolved, mount) };
      if (!admitted.inOutage && (this.#atLeader.get(keyOf(login)) ?? 0) > clock.monotonicMs())
        throw new NeedsLeader('The role issues service tokens');
      return { kind: 'let-in', response: await this.#guarded(login) };
    } catch (error) {
      noteAge(request, PROVEN);
      const isOwn = error instanceof NeedsLeader || error instanceof StrongroomError;
      return { kind: 'for-leader', why: failedCheck(error) || (isOwn ? error.message : '') };
    }
  }

  async #guarded(login: LocalLogin): Promise<Payload> {
    const decided = await this.#guard.enter(login.request.remoteAddress);
    let isRefused = false;
    try {
      return await (login.isPerson ? this.#runWithLockout(login) : this.#run(login));
    } catch (error) {
      if (error instanceof StoresTokens)
        this.#atLeader.set(keyOf(login), this.#deps.clock.monotonicMs() + LEADER_MS);
      isRefused =
        error instanceof StrongroomError ? error.traits.retry === 'never' : login.isPerson;
      throw error;
    } finally {
      decided(!isRefused);
    }
  }

  #runWithLockout(login: LocalLogin): Promise<Payload> {
    const { mount, payload, role } = login;
    const lockout = lockoutOf(login, mount.tuning);
    if (lockout === undefined) return this.#run(login);
    const isNamed = this.#deps.freshness.ownRolesOf(mount).includes(role);
    return this.#lockout.run({ ...lockout, mount, payload, isNamed }, () => this.#run(login));
  }

  async #run(login: LocalLogin): Promise<Payload> {
    const { request, namespace, admitted } = login;
    const { backend, authenticator, freshness } = this.#deps;
    const mayBeCutOff = freshness.mayBeCutOff(login.mount, admitted);
    const { reports } = authenticator.local;
    let record: TokenRecord | undefined;
    const issuing: Issuing = (storage, issuer) => {
      const reads = mayBeCutOff && issuer.hasRule ? new LoginReads(storage) : undefined;
      return {
        storage: reads?.storage ?? storage,
        issueToken: (grant) => {
          const user = login.isPerson ? grant.alias?.name.toLowerCase() : undefined;
          const role = grant.role ?? (login.role || user) ?? '';
          const terms = reads && this.#outageTerms({ ...login, role }, storage, reads);
          if (login.isPerson && terms?.stamp.isListed !== true)
            throw new NeedsLeader('The user is not among the outage roles of the auth method');
          using scratch = this.#deps.storage.transaction();
          const { issued, unreported } = issueLocally(scratch, issuer, grant, terms);
          // Without a rule, the leader may run a release that takes no reports, so they are only a last resort.
          const mayReport =
            reports.link !== undefined && (issuer.hasRule || backend.stateAge().inOutage);
          if (unreported !== undefined && !mayReport)
            throw new NeedsLeader('The caller has to be counted');
          record = unreported;
          return issued;
        },
      };
    };
    const response = await this.#writes.run({
      ...login,
      // A retry gets another token, because the first one was not stored.
      request: { ...request, requestId: undefined },
      beforeCommit: () => Promise.resolve(),
      issuing,
    });
    if (record !== undefined) reports.add({ namespace, record });
    return response;
  }

  /** @param storage the view in which the auth method has checked the login. @throws NeedsLeader */
  #outageTerms(
    { mount, role, admitted, isPerson, operation: { run } }: LocalLogin,
    storage: StorageView,
    recorded: LoginReads,
  ): OutageTerms {
    const { freshness, backend } = this.#deps;
    const terms = freshness.loginTerms(mount, { role, needsOwnRoles: isPerson }, admitted);
    if (terms === undefined)
      throw new NeedsLeader('The role is not among the outage roles, or the limit has passed');
    const isIncidental = run.kind === 'login' ? run.isIncidental : undefined;
    const reads = recorded.records((read) => isIncidental?.(read, role) !== true);
    if (reads === undefined) throw new NeedsLeader('The login could not be checked again later');
    const stamp = {
      role,
      isListed: terms.isListed,
      reads,
      digest: digestOfReads(storage, mount, reads),
      ...(isPerson ? { needsOwnRoles: isPerson } : {}),
    };
    return {
      stamp: admitted.inOutage ? stamp : { ...stamp, onlyIfCutOff: backend.node ?? 0 },
      ttlMsMax: terms.ttlMsMax,
    };
  }

  #roleOf({ operation, payload }: ResolvedRequest, mount: MountRef): string {
    using storage = this.#deps.storage.view();
    return operation.guessedName(payload) ?? operation.roleOf(storage, mount, payload);
  }
}

/** Logins that name no role may lead to different ones, so they are told apart by their certificate or address. */
function keyOf({ mount, role, request }: LocalLogin): string {
  const client = request.clientCertificates?.[0] ?? request.remoteAddress;
  return `${hex(mount.uuid)} ${role || hash('sha256', client)}`;
}
