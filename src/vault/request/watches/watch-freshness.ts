import type { Payload } from '../../../lib/index.ts';
import type { Admitted } from '../../../replication/regions/index.ts';
import type { Consistency, Vault, WatchBatch } from '../../contract/vault.ts';
import type { RequestDeps } from '../request-deps.ts';

/** Maximum age of the node's data. A node that is cut off would otherwise stay silent for as long as that lasts. */
const USUAL_BOUND = { kind: 'bounded', stalenessMs: 5_000 } as const satisfies Consistency;

/** A watch follows the consistency rule of its mount. */
export const LOCAL_WATCH = {
  local: { by: 'mount' },
  mountPath: ({ mount }: Payload) => String(mount),
} as const;

/**
 * Checks the state's age before a batch of an open watch. A rule can only extend the usual bound.
 * @throws StrongroomError `replication.stale`
 */
export async function freshenWatch(
  { backend, freshness }: RequestDeps,
  request: Parameters<Vault['watch']>[0],
  { isQuiet }: { readonly isQuiet: boolean },
): Promise<Admitted | undefined> {
  const { mount, consistency: named, signal } = request;
  if (freshness.limitsOf(LOCAL_WATCH, request, { mount }).outageMs === 0) {
    if (isQuiet) await backend.freshen(USUAL_BOUND, signal);
    return undefined;
  }
  const consistency =
    named?.kind === 'bounded'
      ? { ...named, stalenessMs: Math.max(named.stalenessMs, USUAL_BOUND.stalenessMs) }
      : undefined;
  return await freshness.admit(LOCAL_WATCH, { ...request, consistency }, { mount }, USUAL_BOUND);
}

export function ageOfBatch(
  admitted: Admitted | undefined,
): Pick<WatchBatch, 'stateAgeMs' | 'outage'> {
  return admitted?.ageMs === undefined
    ? {}
    : { stateAgeMs: admitted.ageMs, outage: admitted.inOutage };
}
