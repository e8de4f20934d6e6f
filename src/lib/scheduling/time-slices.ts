/**
 * Long work of requests runs in slices, and all of it together gets one slice in each turn of the event loop. So fifty
 * large requests at once delay small ones, and the leader's heartbeats, no more than one does. Tenants take
 * turns, so one tenant's many requests delay another's long work no more than a single request does.
 */

import { setImmediate } from 'node:timers';
import { systemClock } from '../time/clock.ts';
import { throwIfAborted } from './cancellation.ts';
import { type Requester } from './fair-queue.ts';
import { Pacer } from './pacer.ts';
import { isResting, restIfDue } from './tenant-pace.ts';

const SLICE_MS = 2;

/** Work that yields wherever it may be interrupted. Run it with `inSlices`, or with `atOnce` if the caller can't wait. */
export type Steps<Result> = Generator<void, Result, void>;

/** The paused work of each tenant. The tenant that was served last is at the end. */
const waiting = new Map<string | undefined, (() => void)[]>();
let isResuming = false;
let resumedCount = 0;

/** How many pauses have ended. While it stays the same, no request has waited for a slice. */
export function sliceCount(): number {
  return resumedCount;
}

/**
 * Waits until timers and other requests have had their turn, and then for the slices of other long work.
 * @throws StrongroomError if the signal has fired by the end of the pause.
 */
export async function nextSlice({ tenant, signal }: Requester = {}): Promise<void> {
  await new Promise<void>((resolve) => {
    const paused = waiting.get(tenant) ?? [];
    paused.push(resolve);
    waiting.set(tenant, paused);
    // A single immediate can run before the next timers do.
    if (!isResuming) setImmediate(resumeSoon);
    isResuming = true;
  });
  if (signal !== undefined) throwIfAborted(signal);
}

/** Resumes one piece of work in the next turn. The second immediate runs when that has paused or ended. */
function resumeSoon(): void {
  let tenant: string | undefined;
  let startMs = 0;
  setImmediate(() => {
    startMs = performance.now();
    tenant = resumeNext();
  });
  setImmediate(() => restIfDue(tenant, performance.now() - startMs, resumeAfterRest));
}

/** @returns the tenant whose work continues. */
function resumeNext(): string | undefined {
  for (const [tenant, paused] of waiting) {
    if (isResting(tenant)) continue;
    resumedCount++;
    paused.shift()?.();
    waiting.delete(tenant);
    if (paused.length > 0) waiting.set(tenant, paused);
    resumeSoon();
    return tenant;
  }
  isResuming = false;
  return undefined;
}

function resumeAfterRest(): void {
  if (!isResuming) resumeSoon();
  isResuming = true;
}

/** Slices a loop that also awaits other things, and so can't be `Steps`. */
export function slicePacer(requester?: Requester): Pacer {
  return new Pacer(systemClock, SLICE_MS, () => nextSlice(requester));
}

/** Runs steps, and pauses after each slice. Work that fits into the first one costs no promise. */
export function inSlices<Result>(
  steps: Steps<Result>,
  requester?: Requester,
): Result | Promise<Result> {
  const step = runSlice(steps);
  return step.done === true ? step.value : runRest(steps, requester);
}

async function runRest<Result>(
  steps: Steps<Result>,
  requester: Requester | undefined,
): Promise<Result> {
  for (;;) {
    await nextSlice(requester);
    const step = runSlice(steps);
    if (step.done === true) return step.value;
  }
}

function runSlice<Result>(steps: Steps<Result>): IteratorResult<void, Result> {
  const endMs = performance.now() + SLICE_MS;
  let step = steps.next();
  while (step.done !== true && performance.now() < endMs) step = steps.next();
  return step;
}

/** Runs steps without a pause. */
export function atOnce<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Items between two looks at the clock, which cost as much as a small item. */
const ITEMS_PER_STEP = 16;

/** Calls `visit` for each item, in steps. */
export function* eachInSteps<Item>(
  items: Iterable<Item>,
  visit: (item: Item, at: number) => void,
): Steps<void> {
  let at = 0;
  for (const item of items) {
    visit(item, at++);
    if (at % ITEMS_PER_STEP === 0) yield;
  }
}

/** `Array.map`, in steps. */
export function* mapInSteps<Item, Mapped>(
  items: Iterable<Item>,
  map: (item: Item) => Mapped,
): Steps<Mapped[]> {
  const mapped: Mapped[] = [];
  yield* eachInSteps(items, (item) => mapped.push(map(item)));
  return mapped;
}
