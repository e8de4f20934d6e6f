import { type Random, SeededRandom } from '../../src/lib/index.ts';
import { pick } from '../operators/search-run.ts';

export const consumerNames = [
  'agent',
  'proxy',
  'run',
  'client',
  'kubernetes',
  'vault-agent',
  'vault-proxy',
] as const;
export type ConsumerName = (typeof consumerNames)[number];

export const isOfVault = (name: ConsumerName) => name.startsWith('vault-');

/** Each consumer has two leased accounts. The second always outlasts the run, unless its token ends first. */
export const leaseNames = ['lease', 'long-lease'] as const;
export type LeaseName = (typeof leaseNames)[number];
export type Credential = LeaseName | 'static' | 'certificate' | 'token';

/** In seconds: what one grant lasts, and how far renewals can extend it. */
export interface Span {
  readonly ttl: number;
  readonly max: number;
}

/** The settings of one consumer's roles, in seconds. */
export interface Lifetimes extends Readonly<Record<LeaseName, Span>> {
  /** For a periodic token, `ttl` is the period. An `explicitMax` of 0 means none. */
  readonly token: Span & {
    readonly type: 'service' | 'batch' | 'periodic';
    readonly explicitMax: number;
  };
  readonly certificate: number;
  readonly static: { readonly period: number; readonly accounts: 1 | 2 };
}

export type ClusterFault =
  | 'kill-leader'
  | 'isolate-leader'
  | 'cut-consumers'
  | 'cut-database'
  | 'cut-region'
  | 'step-leader-clock'
  | 'step-all-clocks';
export type ConsumerFault = 'revoke-token' | `revoke-${LeaseName}` | 'rotate' | 'step-own-clock';

export interface PlannedFault<Kind> {
  readonly kind: Kind;
  readonly afterMs: number;
  /** Revocations and rotations don't last. */
  readonly lastsMs: number;
  /** How far a clock is stepped. It is stepped back at the end. */
  readonly stepMs: number;
}

export interface ConsumerPlan {
  readonly name: ConsumerName;
  readonly lifetimes: Lifetimes;
  readonly faults: readonly PlannedFault<ConsumerFault>[];
  /** Chooses between two ways to use the consumer, such as `secret` and `pkiCert` in a template. */
  readonly isVariant: boolean;
}

export interface Plan {
  /** `regions` is one voter, and a remote replica that serves the consumers under an outage rule. */
  readonly shape: 'voters' | 'regions';
  readonly faults: readonly PlannedFault<ClusterFault>[];
  readonly consumers: readonly ConsumerPlan[];
}

/** Faults end in the first half, so that every consumer has to recover before the end. */
export const RUN_MS = 80_000;
const SHORT_TTL = { min: 12, max: 25 };
const SHORT_MAX = { min: 15, max: 55 };
const LONG = [600, 3_600, 86_400, 30 * 86_400];

const CUTS = ['cut-consumers', 'cut-database', 'step-all-clocks'] as const;
const CLUSTER_FAULTS = {
  voters: ['kill-leader', 'kill-leader', 'isolate-leader', 'step-leader-clock', ...CUTS],
  regions: ['cut-region', 'cut-region', 'cut-region', 'kill-leader', ...CUTS],
} as const;
const CONSUMER_FAULTS = [
  'revoke-token',
  'revoke-lease',
  'revoke-long-lease',
  'rotate',
  'step-own-clock',
] as const;

/** Draws for all consumers, so that each gets the same plan whichever others run. */
export function drawPlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  const shape = seed % 2 === 1 ? 'voters' : 'regions';
  const faults = drawFaults<ClusterFault>(random, CLUSTER_FAULTS[shape], [0, 1, 1, 2]);
  const consumers = consumerNames.map((name) => {
    const lifetimes = drawLifetimes(random);
    // Batch tokens cannot be revoked, and Go reads the clock without the C library.
    const possible = CONSUMER_FAULTS.filter(
      (kind) =>
        !(kind === 'revoke-token' && lifetimes.token.type === 'batch') &&
        !(kind === 'step-own-clock' && isOfVault(name)),
    );
    const own = drawFaults(random, possible, [0, 0, 1, 1, 2]);
    return { name, lifetimes, faults: own, isVariant: random.below(2) === 0 };
  });
  return { shape, faults, consumers };
}

function drawLifetimes(random: Random): Lifetimes {
  const draw = (short: typeof SHORT_TTL) =>
    random.below(3) === 0 ? pick(random, LONG) : between(random, short.min, short.max);
  const span = (ttl: number, max: number) => ({ ttl: Math.min(ttl, max), max });
  const type = pick(random, ['service', 'service', 'batch', 'periodic'] as const);
  return {
    token: {
      type,
      ...span(draw(SHORT_TTL), draw(SHORT_MAX)),
      explicitMax: type !== 'batch' && random.below(3) === 0 ? draw(SHORT_MAX) : 0,
    },
    lease: span(draw(SHORT_TTL), draw(SHORT_MAX)),
    'long-lease': span(pick(random, LONG), pick(random, LONG.slice(2))),
    certificate: draw(SHORT_MAX),
    static: { period: draw(SHORT_MAX), accounts: pick(random, [1, 2] as const) },
  };
}

function drawFaults<Kind extends ClusterFault | ConsumerFault>(
  random: Random,
  kinds: readonly Kind[],
  counts: readonly number[],
): readonly PlannedFault<Kind>[] {
  const drawn = new Set(Array.from({ length: pick(random, counts) }, () => pick(random, kinds)));
  return [...drawn].map((kind) => {
    // A large step of all clocks expires everything on purpose.
    const steps = kind === 'step-all-clocks' ? [-8, 8] : [-45, -8, 8, 45, 3_600];
    const lastsMs = between(random, 2, kind === 'cut-region' ? 28 : 20) * 1_000;
    return {
      kind,
      afterMs: between(random, 1_000, 31_000 - lastsMs),
      lastsMs,
      stepMs: kind.startsWith('step-') ? pick(random, steps) * 1_000 : 0,
    };
  });
}

const between = (random: Random, min: number, max: number) => min + random.below(max - min + 1);

/** What a token's settings come to. */
export function tokenSpan({ token: { type, ttl, max, explicitMax } }: Lifetimes): Span {
  const life = Math.min(
    { service: max, batch: ttl, periodic: Infinity }[type],
    explicitMax || Infinity,
  );
  return { ttl: Math.min(ttl, life), max: life };
}

/** The seconds for which a credential works if its consumer does nothing. */
export function unattendedSeconds(lifetimes: Lifetimes, credential: Credential): number {
  if (credential === 'certificate') return lifetimes.certificate;
  if (credential === 'static') return lifetimes.static.period;
  const { ttl } = tokenSpan(lifetimes);
  if (credential === 'token') return ttl;
  return Math.min(ttl, lifetimes[credential].ttl);
}
