import type { messages } from '../../../lib/wire/index.ts';
import { durationText } from '../../output/times.ts';

type Member = messages.ClusterMember;

export function stateText({ healthy, reason, outage }: Member): string {
  if (healthy) return outage ? 'cut off or catching up' : 'ok';
  return reason || 'unhealthy';
}

export function lagText(member: Member): string {
  const { role, outage, healthy, stateAgeMs, lagEntries, lagMs } = member;
  // The lag of an unreachable node is computed as if it had no entries, so it is not shown.
  if (role === 'unreachable') return 'unknown';
  // A node without a recent proof may lack entries that the responding node has not seen either.
  if (outage || (role === 'replica' && !healthy && lagMs === 0)) {
    const age = typeof stateAgeMs === 'number' ? secondsText(stateAgeMs) : 'unknown';
    return lagEntries === 0 ? age : `${lagEntries} (${age})`;
  }
  return lagEntries === 0 && lagMs === 0 ? '0' : `${lagEntries} (${durationText(lagMs)})`;
}

export function contactText({ role, lastContactMs }: Member): string {
  if (role !== 'unreachable') return 'now';
  return typeof lastContactMs === 'number' ? `${secondsText(lastContactMs)} ago` : 'unknown';
}

export function sourceText({ source }: Member, members: readonly Member[]): string {
  return members.find(({ node }) => node === source)?.name ?? '-';
}

function secondsText(ms: number): string {
  return durationText(Math.ceil(ms / 1_000) * 1_000);
}
