import { decideEachKey, type Verdict } from './checker.ts';
import type { Model } from './model.ts';
import type { Operation } from './operation.ts';
import { type Placeable, searchOrder } from './search-order.ts';
import {
  type SecretInput,
  type SecretOutput,
  type SecretState,
  secretModel,
} from './secret-model.ts';

type Step = Operation<SecretInput, SecretOutput>;

/** An unanswered write whose value was never read. It does not matter which of these made a version. */
interface Unseen {
  readonly kind: 'unseen';
  readonly key: string;
  /** Position among the writes without a compare-and-set, in the order of their calls. */
  readonly position?: number;
  readonly cas?: number;
}

/** The result of an unanswered write, as reads show it. */
interface Seen {
  readonly kind: 'seen';
  readonly version: number;
}

type ReducedInput = SecretInput | Unseen;
type ReducedOutput = SecretOutput | Seen;
type ReducedStep = Placeable<ReducedInput, ReducedOutput>;

interface ReducedState {
  readonly secret: SecretState;
  /** Number of unseen writes without a compare-and-set that took effect. */
  readonly unseen: number;
}

/**
 * Decides the same as `checkLinearizability` with `secretModel`, but stays fast with many unanswered writes. Each of
 * them could double the work of the plain search. If all values differ, two reductions leave the verdict unchanged:
 * - A write whose value was read made the version that the read names, before that read returned.
 * - Writes whose values were never read matter only where a version is missing, because one of them must have made it.
 *   They can be tried in the order of their calls: wherever a later one fits, an earlier one fits, too.
 */
export function checkSecrets(
  history: readonly Step[],
  stepsMax?: number,
): Verdict<SecretInput, SecretOutput> {
  return decideEachKey(
    secretModel.keyOf,
    (steps, budget) => {
      const eased = reduce(steps);
      return eased === undefined
        ? searchOrder(secretModel, steps, budget)
        : searchOrder(eased.model, eased.steps, budget);
    },
    history,
    stepsMax,
  );
}

/** @returns undefined if two writes have the same value, because a read does not show which one it saw. */
function reduce(steps: readonly Step[]) {
  const puts = steps.filter(({ input }) => input.kind === 'put');
  if (new Set(puts.map(valueOf)).size < puts.length) return undefined;
  const answered = steps.filter(({ output }) => output !== undefined);
  const reads = firstReads(answered);
  const isMissing = missingVersions(answered);
  const unanswered = puts.filter(({ output }) => output === undefined);
  const seen = unanswered.flatMap((step): readonly ReducedStep[] => {
    const read = reads.get(valueOf(step));
    if (read === undefined) return [];
    return [
      {
        ...step,
        output: { kind: 'seen', version: read.version },
        returnedAt: read.returnedAt,
      },
    ];
  });
  const unseen = unanswered.filter((step) => !reads.has(valueOf(step)));
  return { model: reducedModel(isMissing), steps: [...answered, ...seen, ...sparesOf(unseen)] };
}

const valueOf = ({ input }: Step) => (input.kind === 'put' ? input.value : undefined);

/** For each value that was read: its version, and the time when a read first returned it. */
function firstReads(answered: readonly Step[]) {
  const reads = new Map<
    string | undefined,
    { readonly version: number; readonly returnedAt: number }
  >();
  for (const { output, returnedAt } of answered) {
    if (output?.kind !== 'got') continue;
    const { value, version } = output;
    const before = reads.get(value);
    // One value with two versions is a violation whichever version is used here.
    if (before === undefined || returnedAt < before.returnedAt)
      reads.set(value, { version, returnedAt });
  }
  return reads;
}

/** The versions that appear in no answer. One version after the last known one represents all later ones. */
function missingVersions(answered: readonly Step[]): (version: number) => boolean {
  const seenVersions = new Set<number>();
  let last = 0;
  for (const { input, output } of answered) {
    const version = output !== undefined && 'version' in output ? output.version : undefined;
    if (version !== undefined) seenVersions.add(version);
    // A refused compare-and-set only shows that the secret had another version.
    const refused = output?.kind === 'cas-mismatch' && input.kind === 'put' ? input.cas : undefined;
    last = Math.max(last, version ?? 0, refused ?? 0);
  }
  return (version) => version <= last + 1 && !seenVersions.has(version);
}

function sparesOf(unseen: readonly Step[]): readonly ReducedStep[] {
  const ordered = unseen.toSorted((a, b) => a.calledAt - b.calledAt);
  const expected = new Set<number>();
  let position = 0;
  return ordered.flatMap(({ input, ...step }): readonly ReducedStep[] => {
    if (input.kind !== 'put') return [];
    const { key, cas } = input;
    const spare = { ...step, output: undefined, isSpare: true };
    if (cas === undefined)
      return [{ ...spare, input: { kind: 'unseen', key, position: position++ } }];
    // Only one write can replace a given version: the first, if any.
    if (expected.has(cas)) return [];
    expected.add(cas);
    return [{ ...spare, input: { kind: 'unseen', key, cas } }];
  });
}

function reducedModel(
  isMissing: (version: number) => boolean,
): Model<ReducedState, ReducedInput, ReducedOutput> {
  return {
    keyOf: (input) => input.key,
    initial: { secret: secretModel.initial, unseen: 0 },
    describe: ({ secret, unseen }) => `${unseen} ${secretModel.describe(secret)}`,
    step(state, input, output) {
      const { secret, unseen } = state;
      if (input.kind === 'unseen') {
        const isNext =
          input.cas === undefined ? input.position === unseen : input.cas === secret.version;
        if (!isNext || !isMissing(secret.version + 1)) return undefined;
        const made = { ...secret, version: secret.version + 1, value: UNSEEN };
        return { secret: made, unseen: input.cas === undefined ? unseen + 1 : unseen };
      }
      const isSeen = output?.kind === 'seen';
      if (isSeen && output.version !== secret.version + 1) return undefined;
      const next = secretModel.step(secret, input, isSeen ? undefined : output);
      // A compare-and-set that expected another version would not have made one.
      if (next === undefined || (isSeen && next.version !== output.version)) return undefined;
      return { secret: next, unseen };
    },
  };
}

/** Value of a version that no read returned. */
const UNSEEN = '';
