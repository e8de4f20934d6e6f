import {
  hasCode,
  invalidRequest,
  invariant,
  type Payload,
  StrongroomError,
} from '../../../lib/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import { requireHere } from '../../namespaces/moved-namespaces.ts';
import { notFound, requireUnlocked } from '../../namespaces/namespace-registry.ts';
import { checkMessage } from '../../plugin/messages/message.ts';
import type { Caller } from '../../records/caller.ts';
import { TransactionRunner } from '../../storage/transaction-runner.ts';
import { requireAddress } from '../../tokens/authenticator.ts';
import { takeUse } from '../../tokens/token-uses.ts';
import type { AuditedCall, RequestAudit } from '../audit-records/auditor.ts';
import type { RequestDeps } from '../request-deps.ts';
import { authorise } from './authorise.ts';
import { withGuestRights } from './with-guest-rights.ts';

/** Records in the audit log how a stream ended. Never rejects, because the stream has already been served. */
export type StreamEnd = (error?: unknown, consent?: string) => Promise<void>;

/**
 * Authorises a stream, and records the request in the audit log.
 *
 * @param input the fields of the request, without the streamed data.
 * @throws StrongroomError
 */
export async function authoriseStream(
  deps: RequestDeps,
  name: string,
  request: Omit<VaultRequest, 'operation' | 'payload'>,
  input: Payload,
): Promise<StreamEnd> {
  const operation = deps.operations.get(name);
  if (operation === undefined) {
    throw new StrongroomError('request.unknown-operation', 'Unknown operation');
  }
  const payload = checkMessage(operation.request, input);
  deps.records.barrier();
  const namespace = deps.namespaces.find(request.namespace);
  const nowMs = deps.clock.wallMs();
  const audit = (caller: Caller | undefined) =>
    deps.auditor.of({ operation, namespace, caller, payload, request, nowMs });
  const policyPath = operation.policyPath(payload);
  let caller: Caller | undefined;
  try {
    requireHere(namespace, 'read');
    await deps.authenticator.prepare(request.token, namespace, nowMs);
    caller = deps.authenticator.authenticate(request.token, namespace, nowMs);
    requireAddress(caller, request.remoteAddress);
    if (operation.rootNamespaceOnly && namespace.path !== '') {
      throw invalidRequest(
        `Cannot run ${operation.name} in a namespace: it concerns the whole cluster`,
      );
    }
    if (caller.record.usesLeft > 0) await countUse(deps, caller, request);
    const asked = { operation, namespace, policyPath };
    caller = withGuestRights(deps, asked, caller, (as) => {
      // A stream can't be wrapped.
      authorise({ ...asked, caller: as, request: payload, wrapMs: undefined, exists: () => true });
      return as;
    });
    if (namespace.isAbsent === true) throw notFound();
    requireUnlocked(namespace);
  } catch (error) {
    if (caller === undefined) {
      const about = { operation: name, namespace: namespace.path, request, nowMs };
      const refused = { operation, namespace, policyPath, request, nowMs };
      const shown = deps.refusals.ofUnauthenticated(error, refused, deps.authenticator);
      await deps.auditor.refused(about, shown);
      throw shown;
    }
    const refused = { operation, namespace, policyPath, caller, request, nowMs };
    const failure = deps.refusals.ofCaller(error, refused);
    await audit(caller).refused(failure);
    if (!hasCode(failure, 'auth.approval-needed')) throw failure;
    const details = { ...failure.details, next: 'use a token that needs no approval for it' };
    throw new StrongroomError(
      failure.code,
      `Cannot run ${name}: a policy requires approval, and a stream cannot be submitted for one`,
      { details },
    );
  }
  const shown = audit(caller);
  await shown.request();
  return endOf(shown, deps);
}

/**
 * Records an operation that no token has authorised: a node's own decision, or the repeat of an interrupted restore.
 * @throws StrongroomError `audit.sink-failed`: the operation must not run.
 */
export async function auditWithoutCaller(
  deps: RequestDeps,
  name: string,
  request: AuditedCall,
  payload: Payload,
): Promise<StreamEnd> {
  const operation = deps.operations.get(name);
  invariant(operation !== undefined, 'An audited operation is declared', { name });
  const namespace = deps.namespaces.resolve('');
  const nowMs = deps.clock.wallMs();
  const audit = deps.auditor.of({
    operation,
    namespace,
    caller: undefined,
    payload,
    request,
    nowMs,
  });
  await audit.request();
  return endOf(audit, deps);
}

/** Counts one use of the token for a whole stream. Only the leader counts uses. */
async function countUse(
  { backend, storage }: RequestDeps,
  caller: Caller,
  request: Omit<VaultRequest, 'operation' | 'payload'>,
): Promise<void> {
  const { signal } = request;
  if (backend.isLeader()) {
    const runner = new TransactionRunner(storage, (tx, by) => backend.commit(tx, by));
    await runner.run((tx) => takeUse(tx, caller), { signal });
    return;
  }
  try {
    // Any request counts a use on the leader, even if it fails.
    await backend.forward({ ...request, operation: 'token.lookupSelf', payload: {} });
  } catch (error) {
    const isRequested =
      hasCode(error, 'auth.permission-denied') && error.details['because'] !== 'bad-token';
    if (!isRequested) throw error;
  }
}

/** Forwards a stream, and records how it ended: completely, with an error, or because the caller left. */
export async function* withEnd<T>(sent: AsyncIterable<T>, ended: StreamEnd): AsyncGenerator<T> {
  let failure: unknown = new StrongroomError('request.cancelled', 'The caller disconnected');
  try {
    yield* sent;
    failure = undefined;
  } catch (error) {
    failure = error;
    throw error;
  } finally {
    await ended(failure);
  }
}

/** Returns a function that records the end of a stream. */
export function endOf(audit: RequestAudit, { log }: RequestDeps): StreamEnd {
  return (error, consent) => {
    audit.consent = consent;
    return audit.response(undefined, error).catch((failure: unknown) => {
      log.warn({ error: String(failure) }, 'The end of a stream is not in the audit log');
    });
  };
}
