import { fromHex, hasCode, StrongroomError } from '../../../lib/index.ts';
import { aliasMountOf } from '../../identity/identity-records.ts';
import { learnOfRenewal } from '../../identity/login-entity.ts';
import { lifeTimes } from '../../mounts/tuning.ts';
import { type CurrentGrant, type ProofContext } from '../../plugin/logins/proof.ts';
import { failedCheck, withCheck } from '../../plugin/logins/wrong-credentials.ts';
import type { BoundRun } from '../../plugin/operations/operation-run.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import { limitOfMount } from '../../tokens/current-limits.ts';
import { lesser } from '../../tokens/new-token.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AuthorisedRequest } from '../resolved-request.ts';

type Renew = NonNullable<Extract<BoundRun, { readonly kind: 'login' }>['renew']>;

type Write = Extract<BoundRun, { readonly kind: 'write' }>;

/** The check that is needed before a token is renewed. */
export interface Renewal {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  /** Repeats the checks of the login. @returns a function that stores the result in the renewal's transaction. */
  check(c: ProofContext): Promise<(storage: StorageTransaction) => CurrentGrant>;
}

/** Repeats the checks of a login before its token is renewed, because the person may have lost access since. */
export class Renewals {
  readonly #deps: RequestDeps;
  /** The renewal checks, by type of auth method. */
  readonly #checks = new Map<string, Renew>();

  constructor(deps: RequestDeps) {
    this.#deps = deps;
    for (const { engine, run } of deps.operations.values())
      if (run.kind === 'login' && run.renew !== undefined && engine !== undefined)
        this.#checks.set(engine, run.renew.bind(run));
  }

  /** The check that a request needs if it renews the token of a login. @throws StrongroomError */
  of(resolved: AuthorisedRequest): Renewal | undefined {
    const { run } = resolved.operation;
    // Called for every write, so the expensive part is in a function of its own.
    return run.kind === 'write' && run.renews !== undefined
      ? this.#renewalOf(resolved, run)
      : undefined;
  }

  #renewalOf(
    { payload, namespace, nowMs, caller }: AuthorisedRequest,
    run: Write,
  ): Renewal | undefined {
    const { storage: port, namespaces, mounts } = this.#deps;
    using storage = port.view();
    const record = run.renews?.({ storage, namespace, nowMs, caller }, payload);
    if (record?.issuer === undefined) return undefined;
    const { issuer, policies, meta, subject = '', createdAtMs, entityId } = record;
    const home = namespaces.byUuid(fromHex(issuer.namespace));
    const type = home && mounts.mountOf(home, issuer.path)?.type;
    const check = type === undefined ? undefined : this.#checks.get(type);
    if (home === undefined || type === undefined || check === undefined) return undefined;
    const mount = mounts.find(home, issuer.path, type);
    const mountLimitMs = limitOfMount(record, lifeTimes(mount.tuning ?? {}));
    const scope = { namespace: home.uuid, mount: aliasMountOf(mount), nowMs };
    return {
      namespace: home,
      mount,
      async check(c) {
        try {
          const grant = await check(c, { policies, meta, subject, createdAtMs });
          const { alias, groups } = grant;
          return (view) => {
            if (alias !== undefined && groups !== undefined && entityId !== undefined)
              learnOfRenewal(view, scope, entityId, { alias, groups });
            return { ...grant, maxTtlMs: lesser(grant.maxTtlMs ?? 0, mountLimitMs) };
          };
        } catch (error) {
          if (!hasCode(error, 'auth.wrong-credentials')) throw error;
          throw withCheck(
            new StrongroomError(
              'token.not-renewable',
              "Cannot renew the token: its owner's login would no longer be accepted; log in again",
            ),
            failedCheck(error),
          );
        }
      },
    };
  }
}
