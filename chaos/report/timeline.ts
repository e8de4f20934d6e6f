import type { NodeObservation } from '../environments/observation.ts';
import type { RunRecord, Sample } from '../runner/record.ts';
import { type Scale, timeScale } from './scale.ts';

/** Maximum number of points in a curve. A screen cannot show more, and the page stays small. */
const BUCKETS_MAX = 480;

/** A period of a run that is drawn as one point. */
export interface Bucket {
  readonly at: number;
  readonly samples: readonly Sample[];
}

/** The part of a run that is drawn: the time while its clients worked. */
export interface Timeline {
  readonly fromMs: number;
  readonly toMs: number;
  readonly scale: Scale;
  readonly buckets: readonly Bucket[];
}

export function timelineOf({ phases, samples, faults }: RunRecord): Timeline {
  const drawn = phases.filter(({ phase }) => phase !== 'start' && phase !== 'check');
  const first = samples[0]?.at ?? 0;
  const fromMs = Math.min(...drawn.map((one) => one.from), first);
  const toMs = Math.max(
    fromMs + 1,
    samples.at(-1)?.at ?? 0,
    ...drawn.map((one) => one.to),
    ...faults.map((one) => one.healthyAt ?? one.effectiveAt),
  );
  const each = Math.max(1, Math.ceil(samples.length / BUCKETS_MAX));
  const buckets: Bucket[] = [];
  for (let at = 0; at < samples.length; at += each) {
    const some = samples.slice(at, at + each);
    buckets.push({ at: some.at(-1)?.at ?? 0, samples: some });
  }
  return { fromMs, toMs, scale: timeScale(fromMs, toMs), buckets };
}

/** Whether the node reported its position in the log. A sealed node responds without it. */
export const reportsPosition = ({ up, term, role }: NodeObservation) =>
  up && (term > 0 || role === 'replica');

/** Whether any node reported its position. Otherwise the term and the commit index are unknown, and not zero. */
export const isAnswered = ({ observation }: Sample) => observation.nodes.some(reportsPosition);

/** Returns the position on the time axis in per cent of its length. */
export function percentAt({ scale }: Timeline, ms: number): number {
  return Number((scale.at(ms) * 100).toFixed(3));
}

/** Returns the SVG attributes of a period on the time axis. */
export function stretch(timeline: Timeline, fromMs: number, toMs: number) {
  const x = percentAt(timeline, fromMs);
  const width = Math.max(0, Number((percentAt(timeline, toMs) - x).toFixed(3)));
  return { x: `${x}%`, width: `${width}%`, share: width };
}

/** Returns the class that hides a label on screens where it does not fit into its share of the axis. */
export function labelFit(words: string, share: number): 'roomy' | 'tight' | 'crowded' {
  // The factors are the approximate width of a letter, in per cent of the plot on a phone and on a desktop.
  if (share >= words.length * 2.3 + 2) return 'roomy';
  return share >= words.length * 0.85 + 1 ? 'tight' : 'crowded';
}

/** Combines neighbouring moments with the same state. */
export function runsOf<State>(
  timeline: Timeline,
  stateAt: (bucket: Bucket) => State,
): readonly { readonly from: number; readonly to: number; readonly state: State }[] {
  const runs: { from: number; to: number; state: State }[] = [];
  const { buckets, toMs } = timeline;
  for (const [at, bucket] of buckets.entries()) {
    const to = buckets[at + 1]?.at ?? toMs;
    const state = stateAt(bucket);
    const last = runs.at(-1);
    if (last !== undefined && last.state === state) last.to = to;
    else runs.push({ from: bucket.at, to, state });
  }
  return runs;
}
