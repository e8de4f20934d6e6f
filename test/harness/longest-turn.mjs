// Loaded into a node, this appends to the file that LONG_TURNS names how many milliseconds of processor time the main
// thread has used between two timers, if they are more than a few. A heartbeat would have waited that long. The pauses of
// full garbage collections are left out, because they depend on the heap and the machine, and cannot be sliced.
import { appendFileSync } from 'node:fs';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';

const NOTED_MS_MIN = 10;

function now() {
  const { user, system } = process.threadCpuUsage();
  return { usedMs: (user + system) / 1000, atMs: performance.now() };
}

let last = now();
const collections = [];
const observer = new PerformanceObserver((list) => {
  for (const entry of list.getEntries())
    if (entry.detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) collections.push(entry);
});

async function noteTurn() {
  const start = last;
  const end = now();
  last = end;
  const usedMs = end.usedMs - start.usedMs;
  if (usedMs < NOTED_MS_MIN) return;
  // Node needs two immediates to report a collection.
  await setImmediate();
  await setImmediate();
  const pausedMs = collections
    .filter(({ startTime }) => startTime >= start.atMs && startTime < end.atMs)
    .reduce((sum, { duration }) => sum + duration, 0);
  appendFileSync(process.env.LONG_TURNS, `${usedMs - pausedMs}\n`);
}

if (isMainThread) {
  observer.observe({ entryTypes: ['gc'] });
  setInterval(() => void noteTurn(), 1).unref();
}
