import { type Clock, RecentCache } from '../../../lib/index.ts';
import type { Answer } from './found.ts';

interface Known {
  readonly answer: Answer;
  readonly requestedAtMs: number;
}

const RESPONSES_MAX = 1_000;
/** A new reader can get a response of this age, because the server then reports all changes since. */
const FRESH_MS = 5_000;

/**
 * Answers that are shared by all readers with the same token. Only secrets whose changes the server reports are shared,
 * so a change costs one read, however many pods of a service account use the secret. Leased logins and certificates are
 * never shared.
 */
export class SharedResponses {
  readonly #clock: Clock;
  readonly #known = new RecentCache<string, Known>({ sizeMax: RESPONSES_MAX });
  readonly #pending = new Map<string, Promise<Answer>>();
  /** Requests whose answers can't be shared. */
  readonly #own = new RecentCache<string, true>({ sizeMax: RESPONSES_MAX });

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * @param since revision of the change that caused this read. Undefined: none yet; 0: unknown.
   * @throws the error of `fetchResponse`, for everybody who waits for it.
   */
  async read(
    key: string,
    since: number | undefined,
    fetchResponse: () => Promise<Answer>,
  ): Promise<Answer> {
    const fromMs = this.#clock.monotonicMs();
    for (;;) {
      if (this.#own.get(key) === true) return await fetchResponse();
      const known = this.#known.get(key);
      if (known !== undefined && isGood(known, since, fromMs)) return known.answer;
      const pending = this.#pending.get(key);
      if (pending === undefined) return await this.#fetchOnce(key, fetchResponse);
      await pending;
    }
  }

  async #fetchOnce(key: string, fetchResponse: () => Promise<Answer>): Promise<Answer> {
    const requestedAtMs = this.#clock.monotonicMs();
    const pending = fetchResponse();
    this.#pending.set(key, pending);
    try {
      const answer = await pending;
      if ((answer.followed?.revision ?? 0) > 0) this.#known.set(key, { answer, requestedAtMs });
      else this.#own.set(key, true);
      return answer;
    } finally {
      this.#pending.delete(key);
    }
  }
}

function isGood(
  { answer, requestedAtMs }: Known,
  since: number | undefined,
  fromMs: number,
): boolean {
  if (since === undefined) return fromMs - requestedAtMs < FRESH_MS;
  return since > 0 ? (answer.followed?.revision ?? 0) >= since : requestedAtMs >= fromMs;
}
