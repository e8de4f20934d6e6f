import {
  ANY_CODE,
  addressGroupOfPeer,
  hasCode,
  type Random,
  rethrowUnless,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Refusals, RefusedRequest } from '../../../vault/core-operations/index.ts';
import { type NamespaceRef, withCheck } from '../../../vault/index.ts';
import type { Caller } from '../../../vault/records/index.ts';
import {
  type Authenticator,
  PolicyRefusal,
  type RefusedToken,
} from '../../../vault/tokens/index.ts';
import { otherObjection, tokenObjection } from './objections.ts';
import { type Refusal, RefusalMemory, type StoredRefusal } from './refusal-memory.ts';

/** Limit for refusals of clients without a known token, so that they don't displace others. */
const UNAUTHENTICATED_MAX = 512;

/** Remembers why requests were refused, for callers who may know it. */
export class RememberedRefusals implements Refusals {
  readonly #memory: RefusalMemory;
  readonly #unauthenticated: RefusalMemory;
  readonly #hash: (value: string) => string;

  constructor(deps: {
    readonly node: number;
    readonly random: Random;
    /** The keyed hash that replaces sensitive values in the audit log. */
    readonly hash: (value: string) => string;
  }) {
    this.#memory = new RefusalMemory(deps.node, deps.random);
    this.#unauthenticated = new RefusalMemory(deps.node, deps.random, UNAUTHENTICATED_MAX);
    this.#hash = deps.hash;
  }

  /** Returns the error for the caller. If permission was denied, it contains the id of the stored refusal. */
  ofCaller(error: unknown, refused: RefusedRequest & { readonly caller: Caller }): unknown {
    const { caller, request, nowMs } = refused;
    const remember = (of: Against) =>
      this.#memory.add(sourceOf(caller), { ...this.#about(refused, caller), ...of }, nowMs);
    if (error instanceof PolicyRefusal) {
      const { question } = error;
      const { path, capability, sudo } = question;
      const capabilities = sudo ? [capability, 'sudo'] : [capability];
      return new PolicyRefusal(question, remember({ path, capabilities, question }));
    }
    if (!lacksId(error)) return error;
    const objection = otherObjection(error, caller.record, request.remoteAddress);
    return withId(error, remember({ objection }));
  }

  /** Returns the error for a client without a valid token. It contains an id whatever is wrong with the token. */
  ofUnauthenticated(
    error: unknown,
    refused: RefusedRequest,
    authenticator: Pick<Authenticator, 'explain'>,
  ): unknown {
    if (!lacksId(error)) return error;
    const { request, namespace, nowMs } = refused;
    const token = explained(authenticator, request.token, nowMs, namespace);
    const { holder } = token;
    const refusal = {
      ...this.#about(refused, holder),
      objection: tokenObjection(token, namespace.path),
    };
    const id =
      holder === undefined
        ? this.#unauthenticated.add(addressGroupOfPeer(request.remoteAddress), refusal, nowMs)
        : this.#memory.add(sourceOf(holder), refusal, nowMs);
    return withCheck(withId(error, id), token.check ?? '');
  }

  /**
   * Returns the error for a failed login. It contains an id whatever was wrong, and no details.
   * @param check which one failed, if known.
   */
  ofLogin(error: unknown, refused: RefusedRequest, check: string): unknown {
    if (!(error instanceof StrongroomError) || error.details['refusal'] !== undefined) return error;
    if (check === '' && error.code !== 'auth.wrong-credentials') return error;
    const { request, nowMs } = refused;
    const reason = check === '' ? 'Its auth method does not say which check failed' : check;
    const objection = { because: 'login', reason, remedy: '' };
    const refusal = this.#unauthenticated.add(
      addressGroupOfPeer(request.remoteAddress),
      { ...this.#about(refused, undefined), capabilities: [], objection, isApart: true },
      nowMs,
    );
    const { code, message, details } = error;
    const withId = new StrongroomError(code, message, { details: { ...details, refusal } });
    return withCheck(withId, check);
  }

  find(id: string, nowMs: number): StoredRefusal | undefined {
    return this.#memory.find(id, nowMs) ?? this.#unauthenticated.find(id, nowMs);
  }

  #about(refused: RefusedRequest, holder: Holder | undefined): Refusal {
    const { operation, namespace, policyPath = '', request } = refused;
    const { capability = 'none' } = operation;
    const wanted = capability === 'create-or-update' ? 'update' : capability;
    return {
      operation: operation.name,
      namespace: namespace.path,
      path: policyPath,
      capabilities: wanted === 'none' ? [] : [wanted],
      who: {
        displayName: holder?.record.displayName ?? '',
        hash: holder?.hash ?? '',
        accessor: holder === undefined ? '' : this.#hash(holder.record.accessor),
        policies: holder?.record.policies ?? [],
        namespace: holder?.namespace ?? namespace,
      },
      remoteAddress: request.remoteAddress,
      correlationId: request.correlationId,
    };
  }
}

type Against = Partial<Pick<Refusal, 'path' | 'capabilities' | 'question' | 'objection'>>;
type Holder = Pick<Caller, 'record' | 'hash' | 'namespace'>;

/** A node that was sealed meanwhile can't look up tokens. */
function explained(
  authenticator: Pick<Authenticator, 'explain'>,
  token: string | undefined,
  nowMs: number,
  namespace: NamespaceRef,
): RefusedToken {
  try {
    return authenticator.explain(token, nowMs, namespace);
  } catch (error) {
    // No failure may replace the refusal, because it would show that the token exists.
    rethrowUnless(error, ANY_CODE);
    return { fault: 'unknown' };
  }
}

/** Whether a refusal still needs an id. One from another node already has it. */
function lacksId(error: unknown): error is StrongroomError {
  return hasCode(error, 'auth.permission-denied') && error.details['refusal'] === undefined;
}

function withId({ code, message, details }: StrongroomError, refusal: string): StrongroomError {
  return new StrongroomError(code, `${message} (strongroom why ${refusal})`, {
    details: { ...details, refusal },
  });
}

/** Identifies the source of a refusal. A client that creates many tokens, or logs in repeatedly, is a single source. */
function sourceOf({ record, hash }: Holder): string {
  const { parent, issuer, displayName } = record;
  if (issuer !== undefined) return `${issuer.mount}:${displayName}`;
  return parent?.hash ?? hash;
}
