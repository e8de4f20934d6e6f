import type { ClusterClock } from './cluster-clock.ts';

const UNITS = [
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
] as const;

/** What is wrong with the clock of this node's machine; empty if nothing is. */
export function clockFault(clock: Pick<ClusterClock, 'errorMs'>): string {
  const errorMs = clock.errorMs();
  if (errorMs === 0) return '';
  return `its clock is ${spanText(errorMs)} ${errorMs > 0 ? 'ahead of' : 'behind'} the cluster's time`;
}

/** The size of a difference between clocks, such as "400 days". */
export function spanText(ms: number): string {
  const size = Math.abs(ms);
  const [unit, unitMs] = UNITS.find(([, one]) => size >= 2 * one) ?? ['seconds', 1_000];
  return `${Math.round(size / unitMs)} ${unit}`;
}
