import type { Clock } from '../../src/lib/index.ts';

/** The machine's clock. Its timers keep the process alive until the run is complete. */
export const machineClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  after(delayMs, callback) {
    const handle = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};
