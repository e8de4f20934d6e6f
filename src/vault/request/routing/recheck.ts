import { hasCode, type Payload, StrongroomError } from '../../../lib/index.ts';
import {
  type Admitted,
  isUnproven,
  namesNoLevel,
  PROVEN,
} from '../../../replication/regions/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import { doubtAbout } from '../../tokens/doubt-about.ts';
import type { RequestDeps } from '../request-deps.ts';
import { Malformed } from '../resolve-request.ts';
import { noteAge } from './freshness-rules.ts';

type Admission = Parameters<RequestDeps['freshness']['admit']>;

/** Thrown before anything is audited or counted, if a refusal may be due to the age of the state. */
export class Recheck extends Error {}

/**
 * Runs a request on the state that the operator's setting allows. If that state refuses it, it runs again on linearizable
 * state, so a token, policy or key that was just created works at every connected node.
 */
export async function runWithRecheck<T>(
  { freshness, backend }: RequestDeps,
  operation: Admission[0],
  request: Admission[1],
  payload: Payload,
  run: (admitted: Admitted) => Promise<T>,
): Promise<T> {
  let admitted = await freshness.admit(operation, request, payload);
  try {
    return await run(admitted);
  } catch (error) {
    if (!admitted.mayRecheck || !(error instanceof Recheck || error instanceof Malformed))
      throw error;
  }
  try {
    await backend.freshen({ kind: 'linearizable' }, request.signal);
    admitted = PROVEN;
    noteAge(request, admitted);
  } catch (error) {
    // During an election the client should retry, and not take a doubtful refusal as final.
    const isBrief = namesNoLevel(request.consistency) && !backend.stateAge().inOutage;
    if (!isUnproven(error) || isBrief) throw error;
    admitted = { ...(await freshness.admit(operation, request, payload)), mayRecheck: false };
  }
  return await run(admitted);
}

/**
 * Call it before a failure is audited. A missing secret is a result like any other.
 * @throws Recheck
 * @throws StrongroomError `replication.unreachable` for a token that may have been issued since the node was cut off,
 *   because clients discard a token that is refused.
 */
export function requireFinal(
  { authenticator, clock }: RequestDeps,
  {
    admitted,
    token = '',
    consistency,
    notes,
  }: Pick<VaultRequest, 'admitted' | 'token' | 'consistency' | 'notes'>,
  error: unknown,
): void {
  if (admitted?.ageMs === undefined || hasCode(error, 'kv.not-found')) return;
  if (!(error instanceof StrongroomError) || error.traits.retry !== 'never') return;
  if (admitted.mayRecheck) throw new Recheck();
  if (!namesNoLevel(consistency) || error.details['because'] !== 'bad-token') return;
  const doubt = doubtAbout(authenticator, token, { nowMs: clock.wallMs(), ageMs: admitted.ageMs });
  // The token is still refused, because the region's programs log in again only after a 403.
  if (doubt === 'may-be-renewed' && notes !== undefined)
    notes.warning =
      'This node cannot reach the leader. If the token was renewed in another region, it still works there';
  if (doubt !== 'may-be-new') return;
  throw new StrongroomError(
    'replication.unreachable',
    'Cannot check the token: this node does not know it, and cannot reach the leader. Retry on another node, or log in here',
    { details: { because: 'outage' } },
  );
}
