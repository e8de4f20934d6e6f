import { hasCode, StrongroomError, sleep, systemClock } from '../lib/index.ts';
import type { CallOperation, messages, UntypedCall } from '../lib/wire/index.ts';

/** Timeout for one step. A promoted replica has to restart, catch up and unseal before it can lead. */
const CHANGE_MS = 60_000;
const RETRY_MS = 250;

type Options = [options: { readonly signal?: AbortSignal; readonly timeoutMs: number }];

/**
 * Makes the nodes of `region` vote and lead, and all others only follow. Each step is complete in itself, so an
 * interrupted switch continues when you call this again.
 *
 * @param onStep called after each step, with the new role of a node.
 * @throws StrongroomError `cluster.unknown-member` if no node is in the region.
 */
export async function switchRegion(
  caller: { readonly call: UntypedCall<Options> },
  region: string,
  onStep: (name: string, does: 'votes' | 'leads' | 'only follows') => void = () => undefined,
  signal?: AbortSignal,
): Promise<void> {
  const client = caller as { readonly call: CallOperation<Options> };
  const options = { timeoutMs: CHANGE_MS, ...(signal === undefined ? {} : { signal }) };
  const members = async () => (await client.call('cluster.status', {}, options)).members;
  const { members: all, preferredRegion } = await client.call('cluster.status', {}, options);
  const here = all.filter((member) => member.region === region);
  if (here.length === 0) {
    const regions = [...new Set(all.map((member) => member.region))].join(', ');
    throw new StrongroomError(
      'cluster.unknown-member',
      `No node is in region "${region}"; the regions are ${regions}`,
    );
  }
  for (const { node, name, kind, role } of here) {
    // The kind is only the intention, so an interrupted promotion shows in the role.
    if (kind === 'voter' && role !== 'learner' && role !== 'replica') continue;
    await untilDone(() => client.call('cluster.promote', { node }, options), signal);
    onStep(name, 'votes');
  }
  // A preference moves along, because it would take leadership back.
  if (preferredRegion && preferredRegion !== region)
    await untilDone(() => client.call('cluster.preferRegion', { region }, options), signal);
  const moveLeader = async () => {
    const next = nextLeader((await members()).filter((member) => member.region === region));
    if (next.role !== 'leader') await client.call('cluster.stepDown', { node: next.node }, options);
    return next;
  };
  const leader = await untilDone(moveLeader, signal);
  if (!here.some(({ role }) => role === 'leader')) onStep(leader.name, 'leads');
  for (const member of await members()) {
    if (member.region === region || member.kind !== 'voter') continue;
    await untilDone(() => client.call('cluster.demote', { node: member.node }, options), signal);
    onStep(member.name, 'only follows');
  }
}

/** The candidate that leads already, or else the healthy one with the least lag. */
function nextLeader(candidates: readonly messages.ClusterMember[]): messages.ClusterMember {
  const leader = candidates.find(({ role }) => role === 'leader');
  return (
    leader ??
    candidates.reduce((best, member) => {
      if (member.healthy !== best.healthy) return member.healthy ? member : best;
      return member.lagEntries < best.lagEntries ? member : best;
    })
  );
}

/** Repeats a step while a node is not ready for it, or its outcome is unknown. Every step may run twice. */
async function untilDone<T>(step: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  const deadlineMs = systemClock.monotonicMs() + CHANGE_MS;
  for (;;) {
    try {
      return await step();
    } catch (error) {
      const isRetryable = error instanceof StrongroomError && error.traits.retry !== 'never';
      if (!isRetryable && !hasCode(error, 'cluster.change-refused')) throw error;
      if (signal?.aborted === true || systemClock.monotonicMs() >= deadlineMs) throw error;
      await sleep(systemClock, RETRY_MS, signal);
    }
  }
}
