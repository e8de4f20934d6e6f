import {
  type ConsumerFault,
  type ConsumerName,
  type Credential,
  isOfVault,
  type LeaseName,
  type Lifetimes,
  leaseNames,
  tokenSpan,
  unattendedSeconds,
} from './plan.ts';

/** Times count from the start of the seed. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A time in which every use of one held value failed. */
export interface Refusal extends Period {
  readonly credential: Credential;
  readonly reason: string;
}

type Counted = LeaseName | 'token' | 'certificate' | 'start';

/** The history of one consumer. */
export interface History {
  readonly name: ConsumerName;
  readonly lifetimes: Lifetimes;
  readonly durationMs: number;
  readonly faults: readonly (Period & { readonly kind: ConsumerFault })[];
  /** Faults of the cluster. */
  readonly outages: readonly Period[];
  /** Times without a fault in which the machine was too slow. */
  readonly stalls: readonly Period[];
  readonly refusals: readonly Refusal[];
  /** Credentials of which too few uses had an answer. */
  readonly unproven: readonly Credential[];
  readonly counts: Readonly<Record<Counted, number>>;
  readonly leftOver: readonly string[];
  readonly hasExited: boolean;
}

export interface Verdict {
  readonly kind: 'passed' | 'violation' | 'undecided';
  readonly findings: readonly string[];
}

/** The time to fetch a credential and hand it to the program. */
const REPLACE_MS = 5_000;
/** Our consumers notice a revocation within this time, however long the TTL is. */
const NOTICE_MS = 25_000;
/** Consumers act before the last tenth of a lifetime, so a shorter outage is no excuse. */
const RESERVE_PART = 0.1;

/** Checks both rules. What only a stall explains is `undecided`; what it cannot explain is still a violation. */
export function judge(history: History): Verdict {
  const certain = findingsOf({
    ...history,
    outages: [...history.outages, ...history.stalls],
    // A database that hardly answered has failed the vault's removals, too, and their retries may take minutes.
    leftOver: history.unproven.length > 0 ? [] : history.leftOver,
  });
  if (certain.length > 0) return { kind: 'violation', findings: certain };
  const findings = [
    ...findingsOf(history),
    ...history.unproven.map((one) => `too few uses of its ${one} had an answer`),
  ];
  return { kind: findings.length > 0 ? 'undecided' : 'passed', findings };
}

function findingsOf(history: History): readonly string[] {
  const { refusals, counts, leftOver, hasExited } = history;
  const required = requiredCounts(history);
  const seconds = (ms: number) => (ms / 1_000).toFixed(1);
  return [
    ...(hasExited ? ['it exited'] : []),
    ...refusals
      .filter((refusal) => !isAllowed(history, refusal))
      .map(
        ({ credential, fromMs, toMs, reason }) =>
          `its ${credential} was refused from ${seconds(fromMs)} to ${seconds(toMs)} s: ${reason}`,
      ),
    ...[...required]
      .filter(([what, count]) => counts[what] > 2 * count)
      .map(([what, count]) => `it caused ${counts[what]} ${what}s, and needed ${count}`),
    ...(leftOver.length > 0 ? [`${leftOver.length} left over, such as ${leftOver[0]}`] : []),
  ];
}

function isAllowed(history: History, refusal: Refusal): boolean {
  const { lifetimes, outages, faults } = history;
  const { credential } = refusal;
  const reserveMs = unattendedSeconds(lifetimes, credential) * 1_000 * RESERVE_PART;
  const causes = [
    ...outages.filter((one) => lengthOf(one) + REPLACE_MS > reserveMs).map(withRecovery),
    ...faults.flatMap(({ kind, fromMs, toMs }) => {
      const delayMs = noticeMs(history, kind, credential);
      return delayMs === undefined ? [] : [{ fromMs, toMs: toMs + delayMs + REPLACE_MS }];
    }),
  ];
  // Each rotation of a single account revokes its password.
  if (credential === 'static' && lifetimes.static.accounts === 1)
    causes.push({ fromMs: refusal.fromMs, toMs: refusal.fromMs + REPLACE_MS });
  const begun = causes.filter((cause) => contains(cause, refusal.fromMs));
  let untilMs = Math.max(...begun.map(({ toMs }) => toMs));
  // Any outage delays a replacement that is due, in proportion to its length, so many short stalls excuse little.
  for (const outage of outages.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const delay = withRecovery(outage);
    if (contains(delay, untilMs)) untilMs = Math.min(delay.toMs, untilMs + 3 * lengthOf(outage));
  }
  return refusal.toMs <= untilMs;
}

/** How long a consumer may take to notice a fault. Undefined if the fault must not affect the credential. */
function noticeMs(
  { name, lifetimes }: History,
  fault: ConsumerFault,
  credential: Credential,
): number | undefined {
  // Vault's programs notice nothing before their next renewal or read.
  const within = (seconds: number) =>
    Math.min(seconds * 1_000, isOfVault(name) ? Infinity : NOTICE_MS);
  switch (fault) {
    case 'revoke-token':
      return within(tokenSpan(lifetimes).ttl);
    case 'revoke-lease':
      return credential === 'lease' ? within(lifetimes.lease.ttl) : undefined;
    case 'revoke-long-lease':
      return credential === 'long-lease' ? within(lifetimes[credential].ttl) : undefined;
    case 'rotate':
      return credential === 'static' && name === 'vault-agent'
        ? within(lifetimes.static.period)
        : undefined;
    case 'step-own-clock':
      return undefined;
  }
}

/** What a consumer needs that uses everything to its last moment, and loses it in each fault that can end it. */
function requiredCounts(history: History): ReadonlyMap<Counted, number> {
  const { name, lifetimes, durationMs, faults, outages, counts } = history;
  const expiries = (seconds: number) => Math.floor(durationMs / 1_000 / seconds);
  const times = (...kinds: readonly ConsumerFault[]) =>
    faults.filter(({ kind }) => kinds.includes(kind)).length;
  // A clock that steps ahead looks like a machine that has slept.
  const first = (credential: Credential) =>
    1 +
    times('step-own-clock') +
    Math.min(outages.length, expiries(unattendedSeconds(lifetimes, credential)));
  const tokenMax = tokenSpan(lifetimes).max;
  const logins = expiries(tokenMax) + times('revoke-token');
  // Vault's programs replace the lease of a batch token before that token, and again with the next one.
  const isReplacedTwice = isOfVault(name) && lifetimes.token.type === 'batch';
  const ends = (lease: LeaseName) => {
    const max = Math.min(lifetimes[lease].max, tokenMax);
    return (max < tokenMax || isReplacedTwice ? expiries(max) : 0) + times(`revoke-${lease}`);
  };
  // Vault's agent renders all templates again after each login.
  const reissued = name === 'vault-agent' ? counts.token - 1 : 0;
  const certificates = counts.certificate > 0 ? expiries(lifetimes.certificate) + reissued : 0;
  const rotations = expiries(lifetimes.static.period) + times('rotate');
  return new Map<Counted, number>([
    ['token', first('token') + logins],
    ...leaseNames.map((lease) => [lease, first(lease) + logins + ends(lease)] as const),
    ['certificate', first('certificate') + certificates],
    // One restart delivers all the leases of a new token.
    [
      'start',
      first('lease') + logins + ends('lease') + ends('long-lease') + certificates + rotations,
    ],
  ]);
}

/** Pauses between retries double, also in TCP, so the last may be as long as the outage. */
const withRecovery = (outage: Period): Period => ({
  fromMs: outage.fromMs,
  toMs: outage.toMs + lengthOf(outage) + REPLACE_MS,
});

const lengthOf = ({ fromMs, toMs }: Period) => toMs - fromMs;
const contains = ({ fromMs, toMs }: Period, atMs: number) => fromMs <= atMs && atMs <= toMs;
