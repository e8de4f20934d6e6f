import {
  asAbortSignal,
  type Cancellation,
  errorMessage,
  hasCode,
  withTimeout,
} from '../../../lib/index.ts';
import type { Needs } from '../needs.ts';
import { type ScrubProgress, scrubProgressSchema } from '../peers/peer-request.ts';
import { hasRecord } from '../records/system-records.ts';
import type { Scrubber } from './scrubber.ts';

const RESPONSE_MS = 5_000;
const STATE_RETAINED =
  'The cluster retains the state from before a restore. Like a backup, it holds what was destroyed later, so purge that deleted item and scrub again';

type ScrubDeps = Needs<'store' | 'members' | 'participation' | 'exchange'> & {
  readonly scrubber: Pick<Scrubber, 'progress'>;
};

/**
 * Starts a scrub on every member, or queries its progress. Any voter can call it, so a new leader continues.
 * @param started 0 to start one; otherwise the `upTo` that its start has returned.
 */
export async function scrubCluster(deps: ScrubDeps, started: number, signal: Cancellation) {
  const start = started === 0;
  const upTo = start ? await deps.participation.readIndex(signal) : started;
  const nodes = deps.members.all().map(async ({ node, name, region }) => {
    return { node, name, region, ...(await progressOf(deps, node, { upTo, start }, signal)) };
  });
  const warnings = hasRecord(deps.store, 'replaced-states') ? [STATE_RETAINED] : [];
  return { upTo, nodes: await Promise.all(nodes), warnings };
}

async function progressOf(
  { identity, scrubber, exchange }: ScrubDeps,
  node: number,
  order: { upTo: number; start: boolean },
  signal: Cancellation,
): Promise<ScrubProgress> {
  if (node === identity.node) return await scrubber.progress(order);
  using limit = withTimeout(signal, RESPONSE_MS);
  try {
    const request = { kind: 'scrub', ...order } as const;
    return scrubProgressSchema.parse(
      await exchange.calls.request(node, request, asAbortSignal(limit)),
    );
  } catch (error) {
    const reason = hasCode(error, 'request.invalid')
      ? 'It runs an earlier release, which cannot scrub'
      : `It did not answer: ${errorMessage(error)}`;
    return { state: 'failed', reason };
  }
}
