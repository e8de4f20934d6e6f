import type { Entry } from '../history/history.ts';
import type { Checker, Judgement } from './checker.ts';
import {
  checkerOfEach,
  groupBy,
  isAnswered,
  isBefore,
  mayPrecede,
  type Violation,
  violation,
} from './entries.ts';

/** An item with a limited number of uses, such as a secret id or a wrapped answer. */
export type UsesInput =
  | { readonly kind: 'make'; readonly item: string; readonly uses: number }
  | { readonly kind: 'use'; readonly item: string }
  /** The item's owner revokes it. */
  | { readonly kind: 'end'; readonly item: string }
  /** Reads the number of remaining uses, at the end of the run. */
  | { readonly kind: 'look'; readonly item: string }
  /** Counts the tokens or other results of the item's uses that still exist long after their expiry. */
  | { readonly kind: 'outlive'; readonly item: string };

export type UsesOutput =
  | { readonly kind: 'made' | 'used' | 'refused' | 'ended' }
  | { readonly kind: 'left'; readonly uses: number };

type UsesEntry = Entry<UsesInput, UsesOutput>;
type Creation = Entry<Extract<UsesInput, { readonly kind: 'make' }>, UsesOutput>;

/** One item with limited uses, and all operations on it. */
interface ItemHistory {
  readonly make: Creation;
  readonly uses: readonly UsesEntry[];
  readonly ends: readonly UsesEntry[];
  readonly looks: readonly UsesEntry[];
}

/** Shortest delay before a client retries, so an answer that came faster took a single attempt. */
const RETRY_MS = 10;

export const loginsCounted = countedUses({
  name: 'logins-counted',
  summary: 'a secret id allows exactly its number of logins, and none after it is destroyed',
  judges: 'logins',
});

export const openedOnce = countedUses({
  name: 'opened-once',
  summary: 'a wrapped answer can be opened exactly once',
  judges: 'wrapped',
});

function countedUses(parts: {
  readonly name: string;
  readonly summary: string;
  readonly judges: string;
}): Checker {
  return checkerOfEach<UsesInput, UsesOutput>({
    ...parts,
    judge(entries) {
      const lives = historiesOf(entries);
      for (const life of lives) {
        const found = tooMany(life) ?? afterItsEnd(life) ?? refusedEarly(life) ?? miscounted(life);
        if (found !== undefined) return found;
      }
      const outlived = entries.find(isOutlived);
      return outlived === undefined
        ? about(lives)
        : violation('tokens of logins still exist long after their expiry', outlived);
    },
  });
}

const isOutlived = ({ input, output }: UsesEntry) =>
  input.kind === 'outlive' && output?.kind === 'left' && output.uses > 0;

function about(lives: readonly ItemHistory[]): Judgement {
  const used = lives.flatMap((life) => life.uses.filter(did('used'))).length;
  if (used === 0) return { kind: 'undecided', because: 'nothing was ever used' };
  const refused = lives.flatMap((life) => life.uses.filter(did('refused'))).length;
  return { kind: 'ok', about: `${lives.length} made, ${used} uses, ${refused} refused` };
}

const did = (kind: UsesOutput['kind']) => (entry: UsesEntry) => entry.output?.kind === kind;

function historiesOf(entries: readonly UsesEntry[]): readonly ItemHistory[] {
  return [...groupBy(entries, (entry) => entry.input.item).values()].flatMap((own) => {
    const make = own.find((entry): entry is Creation => entry.input.kind === 'make');
    if (make === undefined || !isAnswered(make)) return [];
    const of = (kind: UsesInput['kind']) => own.filter((entry) => entry.input.kind === kind);
    return [{ make, uses: of('use'), ends: of('end'), looks: of('look') }];
  });
}

function tooMany({ make, uses }: ItemHistory): Violation | undefined {
  const used = uses.filter(did('used'));
  const { item, uses: allowed } = make.input;
  if (used.length <= allowed) return undefined;
  return violation(`${item} has ${allowed} uses and was used ${used.length} times`, make, ...used);
}

function afterItsEnd({ make, uses, ends }: ItemHistory): Violation | undefined {
  for (const end of ends.filter(did('ended'))) {
    const late = uses.find((use) => did('used')(use) && isBefore(end, use));
    if (late !== undefined)
      return violation(`${make.input.item} was used after it was revoked`, make, end, late);
  }
  return undefined;
}

/** Most uses that this call can have consumed. A refused call may be a retry whose first answer was lost. */
function mayHaveTaken(use: UsesEntry): number {
  if (use.outcome === 'no') return 0;
  if (!did('refused')(use)) return 1;
  return use.returnedAt - use.calledAt >= RETRY_MS ? 1 : 0;
}

const sum = (uses: readonly UsesEntry[]) =>
  uses.reduce((total, use) => total + mayHaveTaken(use), 0);

function refusedEarly({ make, uses, ends }: ItemHistory): Violation | undefined {
  for (const refusal of uses.filter(did('refused'))) {
    if (ends.some((end) => mayPrecede(end, refusal))) continue;
    const before = uses.filter((use) => use === refusal || mayPrecede(use, refusal));
    if (sum(before) >= make.input.uses) continue;
    return violation(`${make.input.item} was refused with uses left`, make, ...before);
  }
  return undefined;
}

/** For an item that was not revoked, the remaining uses and the consumed ones must add up to the limit. */
function miscounted({ make, uses, ends, looks }: ItemHistory): Violation | undefined {
  if (ends.length > 0) return undefined;
  const { item, uses: allowed } = make.input;
  const used = uses.filter(did('used')).length;
  for (const read of looks) {
    if (read.output?.kind !== 'left') continue;
    const taken = allowed - read.output.uses;
    if (taken >= used && taken <= sum(uses)) continue;
    return violation(
      `${item} had ${allowed} uses, was used ${used} times and has ${read.output.uses} left`,
      make,
      ...uses,
      read,
    );
  }
  return undefined;
}
