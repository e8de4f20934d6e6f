import { DAY_MS } from '../../../lib/index.ts';
import type { SecretFacts } from '../../../vault/index.ts';

const PROBLEM_MS = 90 * DAY_MS;

export type Problem = 'unowned' | 'old' | 'unread';

/** The facts about a secret, as far as the caller may know them. */
export interface SecretStatus extends SecretFacts {
  /** When the secret was last read. 0: no read is known; undefined: reads aren't recorded. */
  readonly readAtMs: number | undefined;
}

export interface Filters {
  readonly unowned: boolean;
  readonly olderThanMs: number;
  readonly unreadForMs: number;
  readonly endsWithinMs: number;
  readonly deleted: boolean;
}

export interface Moment {
  readonly nowMs: number;
  /** Since when the vault has recorded reads; undefined: not yet. */
  readonly readsKnownSinceMs: number | undefined;
}

export function problemsOf(status: SecretStatus, at: Moment): readonly Problem[] {
  const problems: Problem[] = [];
  if (status.isOwned === false) problems.push('unowned');
  if (ageMs(status, at) >= PROBLEM_MS) problems.push('old');
  if (unreadMs(status, at) >= PROBLEM_MS) problems.push('unread');
  return problems;
}

/** Maximum number of problems of one secret. */
export const PROBLEMS = 3;

/** Like `problemsOf`, but creates no list, for loops over a million secrets. */
export function countProblems(status: SecretStatus, at: Moment): number {
  return (
    (status.isOwned === false ? 1 : 0) +
    (ageMs(status, at) >= PROBLEM_MS ? 1 : 0) +
    (unreadMs(status, at) >= PROBLEM_MS ? 1 : 0)
  );
}

/** Whether a secret's value has expired or was deleted. */
export function isOver({ endsAtMs }: SecretFacts, { nowMs }: Pick<Moment, 'nowMs'>): boolean {
  return endsAtMs !== 0 && endsAtMs <= nowMs;
}

export function matches(status: SecretStatus, wanted: Filters, at: Moment): boolean {
  if (isOver(status, at) !== wanted.deleted) return false;
  if (wanted.unowned && status.isOwned !== false) return false;
  if (wanted.olderThanMs > 0 && ageMs(status, at) < wanted.olderThanMs) return false;
  if (wanted.unreadForMs > 0 && unreadMs(status, at) < wanted.unreadForMs) return false;
  if (wanted.endsWithinMs === 0 || wanted.deleted) return true;
  return status.endsAtMs !== 0 && status.endsAtMs <= at.nowMs + wanted.endsWithinMs;
}

export function isAnything(filters: Filters): boolean {
  const { unowned, olderThanMs, unreadForMs, endsWithinMs, deleted } = filters;
  return !unowned && olderThanMs === 0 && unreadForMs === 0 && endsWithinMs === 0 && !deleted;
}

/** Returns a secret's age; 0 if unknown, so that an unknown age is never a problem. */
function ageMs({ changedAtMs }: SecretFacts, { nowMs }: Moment): number {
  return changedAtMs === 0 ? 0 : nowMs - changedAtMs;
}

/** Returns for how long the secret is known to have been unread. */
function unreadMs(
  { readAtMs, createdAtMs }: SecretStatus,
  { nowMs, readsKnownSinceMs }: Moment,
): number {
  if (readAtMs === undefined) return 0;
  if (readAtMs > 0) return nowMs - readAtMs;
  return readsKnownSinceMs === undefined ? 0 : nowMs - Math.max(readsKnownSinceMs, createdAtMs);
}

/** The age groups in the metric. */
export const ages = ['30d', '90d', '1y', 'older'] as const;
export type Age = (typeof ages)[number];

/** The ages at which the groups end, but for the last. */
const AGE_ENDS_MS = [30 * DAY_MS, 90 * DAY_MS, 365 * DAY_MS];

/** The age group of a secret, and when it leaves it. */
export function ageOf(
  { changedAtMs }: SecretFacts,
  nowMs: number,
): { readonly age: Age; readonly untilMs: number } {
  const at = AGE_ENDS_MS.findIndex((ms) => nowMs - changedAtMs < ms);
  return { age: ages[at] ?? 'older', untilMs: changedAtMs + (AGE_ENDS_MS[at] ?? Infinity) };
}
