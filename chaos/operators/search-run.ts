import { setMaxListeners } from 'node:events';
import type { CallOptions } from '../../src/client/index.ts';
import { errorMessage, type Random, sleep } from '../../src/lib/index.ts';
import type { Cluster, VaultClient } from '../environments/environment.ts';
import type { Call } from './record-kinds.ts';

/** How long an operator repeats a step. It only guards against hanging, because faults last seconds. */
const REPEAT_MS = 150_000;
const PAUSE_MS = 300;
const CALL_MS = 15_000;

/** Proof that a guarantee is broken. Any other error of a run only shows that the cluster did not recover in time. */
export class Violation extends Error {}

/** What all parts of the run of one seed share. */
export interface SearchRun {
  readonly cluster: Cluster;
  /** Aborted by an interruption, and by the first failure. */
  readonly signal: AbortSignal;
  /** Adds a line to the run's story. */
  readonly note: (text: string) => void;
}

/** What a step needs in order to be repeated. */
export interface Repeating extends Omit<SearchRun, 'cluster'> {
  readonly cluster: Pick<Cluster, 'clock'>;
  readonly pauseMs?: number;
}

interface Story extends Omit<SearchRun, 'cluster'> {
  /** Ends the run with its first failure. */
  readonly failed: AbortController;
  readonly story: readonly string[];
}

export function beginStory(options: {
  readonly signal: AbortSignal;
  readonly onStory?: ((line: string) => void) | undefined;
}): Story {
  const failed = new AbortController();
  const signal = AbortSignal.any([options.signal, failed.signal]);
  setMaxListeners(0, signal);
  const story: string[] = [];
  const note = (text: string) => {
    story.push(`${new Date().toISOString()} ${text}`);
    options.onStory?.(story.at(-1) ?? '');
  };
  return { signal, failed, story, note };
}

export function pick<T>(random: Random, from: readonly T[]): T {
  return from[random.below(from.length)] as T;
}

/** Each seed prefers other moves (swarm testing). */
export function urnOf<Move extends { readonly weight: number }>(
  some: readonly Move[],
  random: Random,
): readonly Move[] {
  return some.flatMap((move) => Array<Move>(move.weight * pick(random, [1, 1, 3])).fill(move));
}

export function callOf(
  { signal }: Pick<SearchRun, 'signal'>,
  client: VaultClient,
  options: CallOptions = {},
): Call {
  return (operation, request, own) =>
    client.call(operation, request, { timeoutMs: CALL_MS, signal, ...options, ...own });
}

/** Uses a new client, like a command does. An older one may know an outdated CA, or a revision that was lost. */
export async function withClient<T>(
  run: SearchRun,
  use: (call: Call, client: VaultClient) => Promise<T>,
): Promise<T> {
  const client = await run.cluster.client();
  try {
    return await use(callOf(run, client), client);
  } finally {
    await client.close();
  }
}

/** Repeats a step until it succeeds, or shows a violation. */
export async function repeat<T>(
  { cluster: { clock }, signal, note, pauseMs = PAUSE_MS }: Repeating,
  what: string,
  step: () => Promise<T>,
): Promise<T> {
  const deadlineMs = clock.monotonicMs() + REPEAT_MS;
  for (let previous = ''; ; await sleep(clock, pauseMs, signal)) {
    signal.throwIfAborted();
    try {
      return await step();
    } catch (error) {
      if (error instanceof Violation) throw error;
      const message = `Cannot ${what}: ${errorMessage(error)}`;
      if (clock.monotonicMs() > deadlineMs) throw new Error(message);
      if (message !== previous) note(message);
      previous = message;
    }
  }
}
