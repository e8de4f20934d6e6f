import { call } from '../components/call.ts';
import { post } from '../components/post.ts';
import { endSession, loadSession, session } from '../components/session.ts';

const LOOK_MS = 15_000;
/** A session ends if nobody has used the console for this long, in any tab. The node enforces the same limit. */
const IDLE_MS = 30 * 60_000;
const RENEW_BEFORE_MS = 5 * 60_000;
/** The time of the last key press or click in any tab. It isn't secret. */
const ACTIVE_KEY = 'strongroom-active-ms';

/**
 * Renews the session while the user is active, and ends it when they have left.
 * @returns a function that stops this.
 */
export function maintainSession(): () => void {
  let reportedMs = 0;
  const noteActive = () => {
    const nowMs = Date.now();
    localStorage.setItem(ACTIVE_KEY, `${nowMs}`);
    if (Math.abs(nowMs - reportedMs) < LOOK_MS) return;
    reportedMs = nowMs;
    void reportActivity().catch(() => {});
  };
  noteActive();
  const events = ['keydown', 'pointerdown'] as const;
  for (const event of events) addEventListener(event, noteActive, { passive: true });
  const timer = setInterval(() => void check(), LOOK_MS);
  return () => {
    clearInterval(timer);
    for (const event of events) removeEventListener(event, noteActive);
  };
}

async function reportActivity(): Promise<void> {
  const before = session.value;
  if (before.kind !== 'open' && before.kind !== 'asking') return;
  const { isEnded } = await post<{ readonly isEnded: boolean }>('active', {});
  if (isEnded && session.value === before) endSession();
}

async function check(): Promise<void> {
  const { value } = session;
  if (value.kind !== 'open') return;
  const nowMs = Date.now();
  if (nowMs - Number(localStorage.getItem(ACTIVE_KEY)) > IDLE_MS) {
    endSession();
    await post('logout', {}).catch(() => {});
    return;
  }
  const { endsAtMs, person } = value;
  if (endsAtMs === undefined) return;
  if (nowMs >= endsAtMs) return endSession();
  const soonMs = Math.min(RENEW_BEFORE_MS, person.creationTtlMs / 2);
  if (!person.renewable || endsAtMs - nowMs > soonMs) return;
  await call('token.renewSelf').catch(() => {});
  await loadSession({ isRenewal: true });
}
