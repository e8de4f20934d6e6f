import type { HttpCall } from './load/http1-requests.ts';
import { runWrk } from './load/wrk.ts';
import { median } from './measure.ts';
import { type Cell, medianSample, type Sample } from './report.ts';
import { KEYS, runLoad } from './run-load.ts';

export const VALUE_BYTES = 256;

/** A kind of HTTP call, and the servers that receive it. */
export interface Load {
  readonly call: HttpCall;
  readonly urls: readonly string[];
  readonly headers?: Readonly<Record<string, string>>;
  readonly caFile?: string;
  /** Path and body of a POST, for calls without a path of their own. */
  readonly post?: { readonly path: string; readonly body: string };
  /** How many secrets it writes or reads. */
  readonly keys?: number;
  /** Processes of the servers. */
  readonly pids: readonly number[];
}

export interface Case {
  readonly name: string;
  readonly ours: Load;
  readonly peer: Load;
  readonly goal?: number;
}

export interface Measuring {
  readonly rounds: number;
  readonly seconds: number;
  readonly warmSeconds: number;
  readonly inFlight: number;
  /** Whether `wrk` sends the requests. It leaves the servers more processor time, but only loads one URL. */
  readonly withWrk?: boolean;
}

/** Loads both in turn, so that other work on the machine doesn't affect the ratio. */
export async function measureBeside(
  { name, ours, peer, goal }: Case,
  how: Measuring,
): Promise<Cell> {
  await load(peer, how, how.warmSeconds / 2);
  await load(ours, how, how.warmSeconds);
  const rounds: { readonly ours: Sample; readonly peer: Sample }[] = [];
  for (let round = 0; round < how.rounds; round++) {
    const beside = await load(peer, how);
    const sample = await load(ours, how);
    rounds.push({ peer: beside, ours: sample });
    const rate = `${Math.round(sample.perSecond)}/s beside ${Math.round(beside.perSecond)}/s`;
    process.stderr.write(`${name}: ${rate}, ${sample.errors} errors\n`);
  }
  return {
    name,
    inFlight: how.inFlight,
    ours: medianSample(rounds.map((round) => round.ours)),
    peer: medianSample(rounds.map((round) => round.peer)),
    ratio: median(rounds.map((round) => round.ours.perSecond / round.peer.perSecond)),
    goal,
  };
}

export function load(
  { pids, ...plan }: Load,
  { inFlight, seconds, withWrk }: Pick<Measuring, 'inFlight' | 'seconds' | 'withWrk'>,
  forSeconds = seconds,
): Promise<Sample> {
  const counts = { inFlight, connections: inFlight, keys: KEYS, valueBytes: VALUE_BYTES };
  const whole = { headers: {}, ...counts, ...plan, seconds: forSeconds, warmupSeconds: 1 };
  return withWrk === true ? runWrk(whole, pids) : runLoad('http1', whole, pids);
}
