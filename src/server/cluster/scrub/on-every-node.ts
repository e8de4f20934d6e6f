import { asAbortSignal, type Cancellation, errorMessage, withTimeout } from '../../../lib/index.ts';
import type { IntegrityWatch } from '../integrity/integrity-watch.ts';
import type { Needs } from '../needs.ts';
import { type NodeProgress, nodeProgressSchema, type PeerRequest } from '../peers/peer-request.ts';
import { hasRecord } from '../records/system-records.ts';
import type { Scrubber } from './scrubber.ts';

const RESPONSE_MS = 5_000;
const STATE_RETAINED =
  'The cluster retains the state from before a restore. Like a backup, it holds what was destroyed later, so purge that deleted item and scrub again';

type Deps = Needs<'store' | 'members' | 'participation' | 'exchange'> & {
  readonly scrubber: Pick<Scrubber, 'progress'>;
  readonly integrity: Pick<IntegrityWatch, 'checks'>;
};
type Order = Extract<PeerRequest, { kind: 'scrub' | 'verify' }>;

/**
 * Starts a scrub on every member, or queries its progress. Any voter can call it, so a new leader continues.
 * @param started 0 to start one; otherwise the `upTo` that its start has returned.
 */
export async function scrubCluster(deps: Deps, started: number, signal: Cancellation) {
  const start = started === 0;
  const upTo = start ? await deps.participation.readIndex(signal) : started;
  const warnings = hasRecord(deps.store, 'replaced-states') ? [STATE_RETAINED] : [];
  return { upTo, nodes: await onEveryNode(deps, { kind: 'scrub', upTo, start }, signal), warnings };
}

/** Sends an order to every member, including this one. @returns the progress of each */
export function onEveryNode(deps: Deps, order: Order, signal: Cancellation) {
  const nodes = deps.members.all().map(async ({ node, name, region }) => {
    return { node, name, region, ...(await progressOf(deps, node, order, signal)) };
  });
  return Promise.all(nodes);
}

async function progressOf(
  { identity, scrubber, integrity, exchange }: Deps,
  node: number,
  order: Order,
  signal: Cancellation,
): Promise<NodeProgress> {
  if (node === identity.node)
    return await (order.kind === 'scrub'
      ? scrubber.progress(order)
      : integrity.checks.progress(order));
  using limit = withTimeout(signal, RESPONSE_MS);
  try {
    return nodeProgressSchema.parse(
      await exchange.calls.request(node, order, asAbortSignal(limit)),
    );
  } catch (error) {
    return { state: 'failed', reason: `It did not answer: ${errorMessage(error)}` };
  }
}
