/**
 * Proves how old each response was at least, without trusting the node. A response is older than every acknowledged
 * write or revocation that it lacks, and than the cut that isolates its replica. All times are from the runner's clock.
 */
import { isPayload } from '../../src/lib/index.ts';
import type { Entry } from '../history/history.ts';
import type { Checker, Evidence, InjectedFault, Judgement } from './checker.ts';
import { checkerOfEach, type Violation, violation } from './entries.ts';

/** The rules of mounts: a long outage limit, a short one, and linearizable reads. */
export const RULES = ['long', 'short', 'strict'] as const;
export type Rule = (typeof RULES)[number];

/** In milliseconds. `long` and `short` are outage limits. */
export type Limits = Readonly<Record<'staleness' | 'long' | 'short', number>>;

export interface LocalInput {
  readonly kind: 'write' | 'issue' | 'revoke' | 'login' | 'read' | 'decrypt';
  readonly rule?: Rule;
  readonly node?: string;
  /** The token's name in the history. */
  readonly token?: string;
}

export interface LocalOutput {
  /** `refused`: status 503. `garbled`: another plaintext than was encrypted. */
  readonly kind: 'served' | 'denied' | 'refused' | 'garbled';
  readonly version?: number;
  /** The reported age. A response without one claims to be current. */
  readonly ageMs?: number;
  readonly outage?: boolean;
}

type Step = Entry<LocalInput, LocalOutput>;

/** A served request, its proven age, and the earliest changes that it lacks. */
interface Aged {
  readonly step: Step;
  readonly ageMs: number;
  readonly write: Step | undefined;
  readonly revocation: Step | undefined;
}

/** The time in which a replica certainly reached no voter. */
interface Cut {
  readonly node: string;
  readonly from: number;
  readonly to: number;
  /** When it was killed in that time, or infinity. */
  readonly killedAt: number;
}

/** A node measures its downtime on the wall clock, which a time service may slew. */
const SLACK_MS = 50;

const declared = {
  name: 'within-limits',
  summary: 'a cut-off region served, and no response was older than allowed or than it reported',
  judges: 'local-reads',
};

export const withinLimits: Checker = {
  ...declared,
  judges: [declared.judges],
  check: (evidence) =>
    checkerOfEach<LocalInput, LocalOutput>({
      ...declared,
      judge: (steps, { parameters }) => judge(steps, parameters as Limits, cutsOf(evidence)),
    }).check(evidence),
};

function judge(steps: readonly Step[], limits: Limits, cuts: readonly Cut[]): Judgement {
  const responses = withAges(steps, cuts);
  for (const response of responses) {
    const found = tooOld(response, limits);
    if (found !== undefined) return found;
  }
  const wrong = wrongResponse(steps);
  if (wrong !== undefined) return wrong;
  if (cuts.length === 0) return { kind: 'undecided', because: 'no replica was cut off' };
  for (const cut of cuts) {
    const missing = missingProof(steps, responses, limits, cut);
    if (missing !== undefined)
      return { kind: 'undecided', because: `nothing shows that ${cut.node} ${missing}` };
  }
  const cutOff = responses.filter(({ step }) => cuts.some((cut) => isDuring(step, cut)));
  const oldest = (rule: Rule) => {
    const ages = responses.map(({ step, ageMs }) => (step.input.rule === rule ? ageMs : 0));
    return `${Math.round(ages.reduce((a, b) => Math.max(a, b)))} ms`;
  };
  return {
    kind: 'ok',
    about: `${responses.length} responses, ${cutOff.length} of them in the cut; up to ${oldest('long')} old, and ${oldest('short')} where ${limits.short} ms are allowed`,
  };
}

function cutsOf({ faults, cluster }: Evidence): readonly Cut[] {
  const hasVoter = ({ nodes }: InjectedFault) =>
    cluster.nodes.some(({ name, kind }) => kind === 'voter' && nodes.includes(name));
  const isolations = faults.filter((one) => isIsolation(one) && !hasVoter(one));
  return isolations.flatMap(({ nodes, effectiveAt: from = 0, healedAt: to = 0 }) =>
    nodes.map((node) => {
      const kills = faults.filter((one) => one.fault === 'kill' && one.nodes.includes(node));
      const times = kills.map(({ effectiveAt = 0 }) => effectiveAt);
      return { node, from, to, killedAt: Math.min(...times.filter((at) => at > from && at < to)) };
    }),
  );
}

function isIsolation({ fault, parameters, error }: InjectedFault): boolean {
  if (fault !== 'partition' || error !== undefined || !isPayload(parameters)) return false;
  const { shape, direction, flapping } = parameters;
  return shape === 'isolate' && direction === 'both' && flapping === undefined;
}

const isDuring = ({ input, calledAt, returnedAt }: Step, { node, from, to }: Cut) =>
  input.node === node && calledAt >= from && returnedAt <= to;

function withAges(steps: readonly Step[], cuts: readonly Cut[]): readonly Aged[] {
  // A history is in the order of its responses, so the first match is the earliest.
  const served = steps.filter(({ output }) => output?.kind === 'served');
  const writes = served.filter(({ input }) => input.kind === 'write');
  const revocations = served.filter(({ input }) => input.kind === 'revoke');
  const requests = served.filter(({ input }) => input.node !== undefined);
  return requests.map((step) => {
    const { input, output, calledAt } = step;
    const version = output?.version ?? Number.POSITIVE_INFINITY;
    const earlier = (one: Step | undefined) => (one && one.returnedAt < calledAt ? one : undefined);
    const write = earlier(
      writes.find((one) => one.input.rule === input.rule && (one.output?.version ?? 0) > version),
    );
    const revocation = earlier(revocations.find((one) => one.input.token === input.token));
    const cut = cuts.find((one) => isDuring(step, one));
    const times = [write?.returnedAt, revocation?.returnedAt, cut?.from];
    const ageMs = calledAt - Math.min(...times.map((at) => at ?? calledAt));
    return { step, ageMs, write, revocation };
  });
}

function tooOld({ step, ageMs, write, revocation }: Aged, limits: Limits): Violation | undefined {
  const { kind, node = '', rule = 'strict' } = step.input;
  const { ageMs: reportedMs, outage } = step.output ?? {};
  const limitMs = rule === 'strict' ? 0 : limits[outage === true ? rule : 'staleness'];
  const slackMs = outage === true ? SLACK_MS : 0;
  const how = revocation === undefined ? '' : ' with a revoked token';
  const found = (ms: number, but: string) =>
    violation(
      `${node} served a ${kind}${how} from state that was ${Math.ceil(ms)} ms old, but ${but}`,
      write,
      revocation,
      step,
    );
  if (ageMs > limitMs + slackMs) return found(ageMs, `${limitMs} ms are allowed`);
  if (reportedMs === undefined) return ageMs > 0 ? found(ageMs, 'reported no age') : undefined;
  if (ageMs > reportedMs + slackMs) return found(ageMs, `reported ${reportedMs} ms`);
  return reportedMs > limitMs ? found(reportedMs, `${limitMs} ms are allowed`) : undefined;
}

function wrongResponse(steps: readonly Step[]): Violation | undefined {
  const revocations = steps.filter(({ input }) => input.kind === 'revoke');
  for (const step of steps) {
    const { node = '', token } = step.input;
    if (step.output?.kind === 'garbled')
      return violation(`${node} decrypted a message wrongly`, step);
    const explains = (one: Step) => one.input.token === token && one.calledAt <= step.returnedAt;
    if (step.output?.kind === 'denied' && !revocations.some(explains))
      return violation(`${node} denied valid credentials`, step);
  }
  return undefined;
}

/** A region that refuses everything is never too old, so each part of the exercise must show in the history. */
function missingProof(
  steps: readonly Step[],
  responses: readonly Aged[],
  limits: Limits,
  cut: Cut,
): string | undefined {
  const served = responses.filter(({ step }) => isDuring(step, cut));
  const outdated = served.filter(({ write, ageMs }) => write && ageMs > limits.staleness);
  for (const rule of ['long', 'short'])
    if (!outdated.some(({ step }) => step.input.rule === rule))
      return `used the ${rule} outage limit`;

  const refused = steps.filter((one) => one.output?.kind === 'refused' && isDuring(one, cut));
  const isExpired = ({ input, calledAt }: Step) =>
    input.rule === 'short' && calledAt > cut.from + limits.short;
  if (!refused.some(isExpired)) return 'refused a read after the short limit';

  const restarted = served.map(({ step }) => step).filter((one) => one.calledAt > cut.killedAt);
  const did = (kind: string, { input: { token } }: Step) =>
    restarted.some(({ input }) => input.kind === kind && input.token === token);
  const login = restarted.find(
    (one) => one.input.kind === 'login' && did('read', one) && did('decrypt', one),
  );
  if (login === undefined)
    return 'restarted in the cut, and let a program log in, read and decrypt';
  if (refused.some(({ client, calledAt }) => client === login.client && calledAt > login.calledAt))
    return 'served programs until the heal';

  const revoked = served.filter(({ revocation }) => revocation && revocation.returnedAt > cut.from);
  const tokens = new Set(revoked.map(({ step }) => step.input.token));
  if (tokens.size === 0) return 'accepted a token that was revoked in the cut';
  const healed = steps.filter((one) => one.input.node === cut.node && one.returnedAt > cut.to);
  if (!healed.some(({ input, output }) => output?.kind === 'denied' && tokens.has(input.token)))
    return 'denied the revoked token after the heal';
  const isBack = (rule: Rule) =>
    healed.some(
      ({ input, output }) => input.rule === rule && output?.kind === 'served' && !output.outage,
    );
  return RULES.every(isBack) ? undefined : 'served every mount after the heal';
}
