import { setTimeout as delay } from 'node:timers/promises';

const PAUSE_MS = 250;

/**
 * Slows a background load down while a test only waits, for example for a process to start. At full speed, the load
 * would take most of the processor from that process and from other tests.
 */
export class Throttle {
  #isOn = false;

  async during(wait: () => Promise<unknown>): Promise<void> {
    this.#isOn = true;
    try {
      await wait();
    } finally {
      this.#isOn = false;
    }
  }

  /** Each client of the load calls this between its requests. */
  async pass(): Promise<void> {
    if (this.#isOn) await delay(PAUSE_MS);
  }
}
