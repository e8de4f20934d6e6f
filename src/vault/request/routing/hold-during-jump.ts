import { StrongroomError, sleep, throwIfAborted } from '../../../lib/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { RequestDeps, RunRequest } from '../request-deps.ts';

/** How long after a jump requests wait for the voters, which usually decide within a second. */
const HOLD_MS = 3_000;
const LOOK_MS = 50;

/**
 * Holds a leader's writes while its clock has jumped ahead and the voters have not judged that. The cluster may have
 * been suspended, and then an expired token, lease or secret id still looks valid, and could obtain something lasting.
 * If the voters cannot decide, only writes that extend no lifetime go on, with a token that is valid by both times.
 */
export function holdDuringJump(
  { clock, backend, authenticator, namespaces }: RequestDeps,
  operation: Operation,
  run: RunRequest,
): RunRequest {
  const requireHarmless = async (request: VaultRequest, aheadMs: number) => {
    // An anonymous operation relies on a credential in its payload, whatever token comes with it.
    if (operation.access === 'anonymous' || extendsLifetime(operation)) throw undecided(operation);
    const { token = '' } = request;
    const namespace = namespaces.find(request.namespace);
    await authenticator.prepare(token, namespace, clock.wallMs());
    if (authenticator.find(token, clock.wallMs() + aheadMs, namespace) === undefined)
      throw undecided(operation);
  };
  const held: RunRequest = (request, payload) => {
    const jump = clock.undecidedJump?.();
    if (jump === undefined || !backend.isLeader()) return run(request, payload);
    const { signal } = request;
    throwIfAborted(signal);
    if (clock.monotonicMs() - jump.sinceMs < HOLD_MS)
      return sleep(clock, LOOK_MS, signal).then(() => held(request, payload));
    return requireHarmless(request, jump.aheadMs).then(() => run(request, payload));
  };
  return held;
}

function undecided(operation: Operation): StrongroomError {
  return new StrongroomError(
    'raft.no-leader',
    `Cannot run ${operation.name}: the leader's clock has jumped ahead, and the voters do not agree on the time. Retry, and check their clocks`,
  );
}

function extendsLifetime({ name, run }: Operation): boolean {
  if (run.kind === 'write') return run.renews !== undefined;
  return run.kind === 'login' || name === 'lease.renew';
}
