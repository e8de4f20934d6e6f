// Loaded into a node, this appends to the file that LONG_TURNS names how many milliseconds of processor time the main
// thread has used between two timers, if they are more than a few. A heartbeat would have waited that long.
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const NOTED_MS_MIN = 10;

function usedMs() {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

let lastMs = usedMs();

function noteTurn() {
  const turnMs = usedMs() - lastMs;
  if (turnMs >= NOTED_MS_MIN) appendFileSync(process.env.LONG_TURNS, `${turnMs}\n`);
  lastMs = usedMs();
}

if (isMainThread) setInterval(noteTurn, 1).unref();
