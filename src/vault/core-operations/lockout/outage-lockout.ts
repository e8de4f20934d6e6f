import { createHmac, randomBytes } from 'node:crypto';
import { type Clock, hex, KeyedMutex, type Payload, StrongroomError } from '../../../lib/index.ts';
import { wrongCredentials } from '../../plugin/logins/wrong-credentials.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { findGuessed, foldedLogin, type Guessed } from './guessed-names.ts';
import type { LockoutRule } from './lockout-rule.ts';

/** No count is dropped early, so beyond this limit only the names in the operator's rule get an attempt. */
const NAMES_MAX = 20_000;
/** Clients retry a refusal in an outage by themselves. Within this time, the same request counts once. */
const REPEAT_MS = 60_000;

interface Attempt extends Guessed {
  readonly rule: LockoutRule;
  readonly payload: Payload;
  /** Whether the operator's rule lists the name itself, and not only "*". */
  readonly isNamed: boolean;
}

/** A name's failures in a row, with monotonic times. */
interface Failures {
  readonly count: number;
  readonly untilMs: number;
  readonly last?: { readonly digest: string; readonly atMs: number };
}

/**
 * Applies a mount's lockout rule on a node that cannot reach the leader. Replicated locks hold, and the node continues
 * the replicated count in its memory. Every refusal counts, so that the count doesn't reveal the right password of
 * somebody who may not log in here.
 */
export class OutageLockout {
  readonly #storage: StorageAccess;
  readonly #clock: Clock;
  readonly #failures = new Map<string, Failures>();
  /** A name's attempts run one at a time, so guessing in parallel has no advantage. */
  readonly #attempts = new KeyedMutex();
  readonly #digestKey = randomBytes(32);

  constructor(storage: StorageAccess, clock: Clock) {
    this.#storage = storage;
    this.#clock = clock;
  }

  /** Runs `login` unless the name is locked. @throws StrongroomError `auth.wrong-credentials`, and what `login` throws. */
  run(attempt: Attempt, login: () => Promise<Payload>): Promise<Payload> {
    const { mount, rule } = attempt;
    const name = foldedLogin(attempt.name);
    const key = `${hex(mount.uuid)} ${name}`;
    return this.#attempts.run(key, async () => {
      const { failed, digest } = this.#admit(key, { ...attempt, name });
      const atMs = this.#clock.monotonicMs();
      try {
        const response = await login();
        if (failed > 0) this.#failures.set(key, { count: 0, untilMs: atMs + rule.forgottenMs });
        return response;
      } catch (error) {
        const count = failed + 1;
        const untilMs = atMs + (count >= rule.failuresMax ? rule.lockedMs : rule.forgottenMs);
        if (isRefusal(error)) this.#failures.set(key, { count, untilMs, last: { digest, atMs } });
        throw error;
      }
    });
  }

  #admit(key: string, attempt: Attempt): { readonly failed: number; readonly digest: string } {
    using view = this.#storage.view();
    const stored = findGuessed(view, attempt, this.#clock.wallMs());
    const nowMs = this.#clock.monotonicMs();
    if ((this.#failures.get(key)?.untilMs ?? 0) <= nowMs) this.#failures.delete(key);
    const local = this.#failures.get(key);
    if (stored?.isLocked === true || (local?.count ?? 0) >= attempt.rule.failuresMax)
      throw wrongCredentials('The user is locked out');
    if (local === undefined && !attempt.isNamed && !this.#hasCapacity(nowMs))
      throw wrongCredentials('Logins have failed for too many names');
    const digest = createHmac('sha256', this.#digestKey)
      .update(JSON.stringify([view.revision, attempt.payload]))
      .digest('base64');
    if (local?.last?.digest === digest && nowMs < local.last.atMs + REPEAT_MS)
      throw wrongCredentials('The same login has just been refused');
    return { failed: local?.count ?? stored?.failed ?? 0, digest };
  }

  #hasCapacity(nowMs: number): boolean {
    if (this.#failures.size < NAMES_MAX) return true;
    for (const [key, { untilMs }] of this.#failures)
      if (untilMs <= nowMs) this.#failures.delete(key);
    return this.#failures.size < NAMES_MAX;
  }
}

/** An overloaded node, an unreachable directory and a cancelled request say nothing about a password. */
function isRefusal(error: unknown): boolean {
  if (!(error instanceof StrongroomError)) return true;
  return error.traits.retry === 'never' && error.code !== 'request.cancelled';
}
