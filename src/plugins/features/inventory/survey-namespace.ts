import { type Cancellation, DAY_MS } from '../../../lib/index.ts';
import type { MountRef, ReadContext } from '../../../vault/index.ts';
import type { Ending } from '../../../vault/plugin/index.ts';
import { endingTokens } from '../../../vault/tokens/index.ts';
import type { Counts } from '../indexing/due-records.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import { mountsInOrder } from '../search/searched-mounts.ts';
import { type EndingSoon, WARNINGS, warningAtMs, warningDue } from './ending-soon.ts';
import { type InventoryDeps, MountInventory } from './inventory-names.ts';
import { type Age, ageOf, ages, isOver } from './problems.ts';
import { type ReachDeps, type ReadableCounts, reachOf, Sample } from './reach.ts';

/** Later than anything expires. */
const LAST_MS = Date.UTC(9999, 0);
/** If more than this expires after the warning period, the namespace is surveyed daily instead of reading it all. */
const LATER_MAX = 100;

export interface SurveyDeps extends InventoryDeps {
  readonly reach: ReachDeps;
}

type Scope = Pick<ReadContext, 'storage' | 'namespace' | 'nowMs'>;

interface Survey {
  /** The warnings that are due, the earliest expiry first. */
  readonly warnings: readonly { readonly ending: Ending; readonly within: EndingSoon['within'] }[];
  /** Secrets by their age group, and identities by the number of secrets that they can read. */
  readonly counts: Counts | undefined;
  /** When time alone changes the counts or brings a warning; undefined: never. */
  readonly dueAtMs: number | undefined;
}

/** The findings so far. */
interface Tally {
  readonly counts: Record<string, number>;
  readonly sample: Sample;
  dueAtMs: number;
}

/** Takes the inventory of one namespace, whose names must be in memory. */
export async function surveyNamespace(
  deps: SurveyDeps,
  scope: Scope,
  signal: Cancellation,
): Promise<Survey> {
  const { namespace, nowMs } = scope;
  const tally: Tally = { counts: {}, sample: new Sample(), dueAtMs: Infinity };
  const warnings: Survey['warnings'][number][] = [];
  const note = (ending: Ending) => {
    const within = warningDue(ending, nowMs);
    if (within !== undefined) warnings.push({ ending, within });
    tally.dueAtMs = Math.min(tally.dueAtMs, warningAtMs(ending, nowMs));
  };
  const mounts = await mountsInOrder(scope);
  for (const mount of mounts)
    for await (const ending of endingSecrets(deps, scope, mount, tally, signal)) note(ending);
  const untilMs = nowMs + WARNINGS.first + DAY_MS;
  for await (const ending of issuedEndings(deps, scope, mounts, untilMs, signal)) note(ending);
  // The root is surveyed in each round anyway.
  if (namespace.path !== '') {
    let left = LATER_MAX;
    const later = { ...scope, nowMs: untilMs };
    for await (const ending of issuedEndings(deps, later, mounts, LAST_MS, signal)) {
      const atMs = --left < 0 ? nowMs + DAY_MS : warningAtMs(ending, nowMs);
      tally.dueAtMs = Math.min(tally.dueAtMs, atMs);
      if (left < 0) break;
    }
  }
  const { counts, sample, dueAtMs } = tally;
  for (const secrets of await reachOf(deps.reach, scope, sample, signal))
    counts[secrets] = (counts[secrets] ?? 0) + 1;
  return {
    warnings: warnings.sort((a, b) => a.ending.endsAtMs - b.ending.endsAtMs),
    counts: Object.keys(counts).length === 0 ? undefined : counts,
    dueAtMs: Number.isFinite(dueAtMs) ? dueAtMs : undefined,
  };
}

/** Separates the two kinds of counts in a sum of surveys. */
export function splitCounts(counts: Counts): {
  readonly ages: ReadonlyMap<Age, number>;
  readonly reach: ReadableCounts;
} {
  const found = { ages: new Map<Age, number>(), reach: new Map<number, number>() };
  for (const [name, count] of Object.entries(counts)) {
    const age = ages.find((one) => one === name);
    if (age === undefined) found.reach.set(Number(name), count);
    else found.ages.set(age, count);
  }
  return found;
}

/** The certificates, secret ids and tokens that expire after the scope's time, and until `untilMs`. */
async function* issuedEndings(
  { engines }: SurveyDeps,
  scope: Scope,
  mounts: readonly MountRef[],
  untilMs: number,
  signal: Cancellation,
): AsyncIterable<Ending> {
  for (const mount of mounts) {
    const { endings } = engines.find(({ type }) => type === mount.type) ?? {};
    if (endings !== undefined) yield* endings({ ...scope, mount, signal }, untilMs);
  }
  yield* endingTokens(scope.storage, scope.namespace, scope.nowMs, untilMs);
}

/** Counts the secrets of a mount, and returns those that expire within the warning period. */
async function* endingSecrets(
  deps: SurveyDeps,
  scope: Scope,
  mount: MountRef,
  tally: Tally,
  signal: Cancellation,
): AsyncIterable<Ending> {
  signal.throwIfAborted();
  const { nowMs } = scope;
  const at = MountInventory.of(deps, scope, mount);
  if (at === undefined) return;
  const pauses = new SearchPauses();
  for (const some of await at.atOnce('')) {
    // Collected before the first `yield`, because other code can run there, and `some` may change.
    const ending: Ending[] = [];
    for (let nth = 0; nth < some.count; nth++) {
      const facts = some.factsOf(nth);
      if (isOver(facts, scope)) continue;
      tally.sample.add(at, () => some.path(nth));
      if (facts.changedAtMs > 0) {
        const { age, untilMs } = ageOf(facts, nowMs);
        tally.counts[age] = (tally.counts[age] ?? 0) + 1;
        tally.dueAtMs = Math.min(tally.dueAtMs, untilMs);
      }
      if (facts.endsAtMs === 0) continue;
      const isSoon = facts.endsAtMs <= nowMs + WARNINGS.first;
      if (isSoon) ending.push(endingSecret(at, some.path(nth), facts));
      tally.dueAtMs = Math.min(tally.dueAtMs, facts.endsAtMs - (isSoon ? 0 : WARNINGS.first));
    }
    yield* ending;
    if (!pauses.isOver) continue;
    await pauses.next();
    signal.throwIfAborted();
  }
}

function endingSecret(
  at: MountInventory,
  path: string,
  { createdAtMs, changedAtMs, endsAtMs }: ReturnType<MountInventory['factsOf']>,
): Ending {
  return {
    kind: 'secret',
    path: `${at.mount.path}/${path}`,
    seenBy: { path: at.searching.policyPath(at.mount, path), capability: 'read' },
    name: '',
    owner: at.ownerOf(path),
    createdAtMs: changedAtMs || createdAtMs,
    endsAtMs,
  };
}
