import type { Uuid } from '../../../barrier/index.ts';
import { DAY_MS } from '../../../lib/index.ts';
import type { Ending } from '../../../vault/plugin/index.ts';

/** People are warned this long before something ends, and once more shortly before. */
export const WARNINGS = { first: 14 * DAY_MS, last: 2 * DAY_MS } as const;
/** KMIP clients get an earlier warning, because a new certificate often needs the restart of a database. */
const EARLY_MS = 30 * DAY_MS;
/** Anything with a shorter life than this many warning periods is renewed regularly, or was never meant to last. */
const LIFE_FACTOR = 3;

export type EndingSoon = Ending & {
  /** Path of the namespace; "" is the root. */
  readonly namespace: string;
  readonly namespaceId: Uuid;
  /** Which warning is due. */
  readonly within: '30d' | '14d' | '2d';
};

/** The time after `nowMs` at which the first warning is due; infinite if there is none. */
export function warningAtMs(
  { kind, createdAtMs, endsAtMs }: Pick<Ending, 'kind' | 'createdAtMs' | 'endsAtMs'>,
  nowMs: number,
): number {
  const early = kind === 'kmip-certificate' ? [EARLY_MS] : [];
  const beforeMs = [...early, WARNINGS.first, WARNINGS.last].find(
    (ms) => endsAtMs - ms > nowMs && endsAtMs - createdAtMs >= LIFE_FACTOR * ms,
  );
  return beforeMs === undefined ? Infinity : endsAtMs - beforeMs;
}

/** Returns the expiry warning that is due; undefined if enough time is left, or the lifetime is short on purpose. */
export function warningDue(
  { kind, createdAtMs, endsAtMs }: Pick<Ending, 'kind' | 'createdAtMs' | 'endsAtMs'>,
  nowMs: number,
): EndingSoon['within'] | undefined {
  const isDue = (beforeMs: number) =>
    endsAtMs - nowMs <= beforeMs && endsAtMs - createdAtMs >= LIFE_FACTOR * beforeMs;
  if (isDue(WARNINGS.last)) return '2d';
  if (isDue(WARNINGS.first)) return '14d';
  return kind === 'kmip-certificate' && isDue(EARLY_MS) ? '30d' : undefined;
}
