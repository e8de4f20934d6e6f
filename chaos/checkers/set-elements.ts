import type { Entry } from '../history/history.ts';
import type { Checker, Judgement } from './checker.ts';
import {
  type Answered,
  checkerOfEach,
  groupBy,
  isAnswered,
  isBefore,
  mayPrecede,
  type Violation,
  violation,
} from './entries.ts';

/** Each element is added once and removed at most once, after its addition was acknowledged. */
export type SetInput =
  | { readonly kind: 'add' | 'remove'; readonly set: string; readonly element: string }
  | { readonly kind: 'read'; readonly set: string };

export type SetOutput =
  | { readonly kind: 'done'; readonly revision: number }
  /** The element was already in the set. */
  | { readonly kind: 'there' }
  | {
      readonly kind: 'elements';
      readonly elements: readonly string[];
      readonly revision: number;
    };

type SetEntry = Entry<SetInput, SetOutput>;

/** Checks that sets lose and invent no elements. Linear in the number of operations and the size of the reads. */
export const setElements: Checker = checkerOfEach<SetInput, SetOutput>({
  name: 'set-elements',
  summary: 'no element of a set is lost, doubled, resurrected or out of nowhere',
  judges: 'set',
  judge(entries) {
    const sets = groupBy(entries, (entry) => entry.input.set);
    for (const [set, operations] of sets) {
      const found = judgeSet(set, operations);
      if (found !== undefined) return found;
    }
    return about(entries, sets.size);
  },
});

function about(entries: readonly SetEntry[], sets: number): Judgement {
  const read = (entry: SetEntry) => entry.input.kind === 'read' && entry.outcome === 'ok';
  const reads = entries.filter(read).length;
  if (reads === 0) return { kind: 'undecided', because: 'no read was answered' };
  return {
    kind: 'ok',
    about: `${entries.length - reads} changes of ${sets} sets in ${reads} reads`,
  };
}

/** Everything that is known about one element. */
interface ElementFacts {
  add: SetEntry | undefined;
  remove: SetEntry | undefined;
  /** The first read to return that saw the element. */
  seenBy: Read | undefined;
  /** The first read to return that missed the element after it was certainly added. */
  missedBy: Read | undefined;
}

interface Read {
  readonly entry: SetEntry;
  readonly elements: ReadonlySet<string>;
  readonly revision: number;
}

function judgeSet(set: string, operations: readonly SetEntry[]): Violation | undefined {
  const fates = new Map<string, ElementFacts>();
  const reads: Read[] = [];
  for (const entry of operations) {
    if (entry.input.kind === 'read') {
      if (entry.output?.kind !== 'elements') continue;
      const { elements, revision } = entry.output;
      const distinct = new Set(elements);
      if (distinct.size < elements.length)
        return violation(`${set}: a read returns an element twice`, entry);
      reads.push({ entry, elements: distinct, revision });
      continue;
    }
    const { element, kind } = entry.input;
    const facts = fates.get(element) ?? noFacts();
    fates.set(element, facts);
    if (kind === 'add' && entry.output?.kind === 'there')
      return violation(`${set}: ${element} was there before it was added`, entry);
    facts[kind] = entry;
  }
  reads.sort((a, b) => a.entry.returnedAt - b.entry.returnedAt);
  const rules = [judgeSeen, judgeMissed, judgeReturned];
  for (const rule of rules)
    for (const read of reads) {
      const found = rule(set, read, fates);
      if (found !== undefined) return found;
    }
  return undefined;
}

const noFacts = (): ElementFacts => ({
  add: undefined,
  remove: undefined,
  seenBy: undefined,
  missedBy: undefined,
});

type Rule = (set: string, read: Read, fates: Map<string, ElementFacts>) => Violation | undefined;

/** An element in a read must have been added before the read ended, and not removed before it began. */
const judgeSeen: Rule = (set, read, fates) => {
  for (const element of read.elements) {
    const facts = fates.get(element);
    if (facts?.add === undefined)
      return violation(`${set}: ${element} was never added`, read.entry);
    facts.seenBy ??= read;
    const { add, remove } = facts;
    if (!mayPrecede(add, read.entry) || isLater(add, read))
      return violation(`${set}: ${element} was read before it was added`, add, read.entry);
    if (remove !== undefined && isDone(remove, read))
      return violation(`${set}: ${element} was removed and came back`, add, remove, read.entry);
  }
  return undefined;
};

/** An element that existed before a read began must be in it, unless it may have been removed. */
const judgeMissed: Rule = (set, read, fates) => {
  for (const [element, facts] of fates) {
    const { add, remove, seenBy } = facts;
    if (add === undefined || read.elements.has(element)) continue;
    const wasSeen = seenBy !== undefined && isBefore(seenBy.entry, read.entry);
    if (!isDone(add, read) && !wasSeen) continue;
    if (remove === undefined || !mayPrecede(remove, read.entry) || isLater(remove, read))
      return violation(
        `${set}: ${element} is lost`,
        add,
        isDone(add, read) ? undefined : seenBy?.entry,
        isAnsweredRemoval(remove) ? remove : undefined,
        read.entry,
      );
    facts.missedBy ??= read;
  }
  return undefined;
};

/** If a removal of unknown outcome took effect, the element must stay away. */
const judgeReturned: Rule = (set, read, fates) => {
  for (const element of read.elements) {
    const { add, remove, missedBy } = fates.get(element) ?? noFacts();
    if (missedBy !== undefined && isBefore(missedBy.entry, read.entry))
      return violation(
        `${set}: ${element} was gone and came back`,
        add,
        remove,
        missedBy.entry,
        read.entry,
      );
  }
  return undefined;
};

const isAnsweredRemoval = (entry: SetEntry | undefined) => entry !== undefined && isAnswered(entry);

/** Whether the change is certainly in the read, by time or by revision. */
function isDone(change: SetEntry, read: Read): boolean {
  return isBefore(change, read.entry) || (revisionOf(change) ?? Infinity) <= read.revision;
}

/** Whether the change is certainly not in the read, by revision. */
function isLater(change: SetEntry, read: Read): boolean {
  return (revisionOf(change) ?? 0) > read.revision;
}

function revisionOf(change: SetEntry): number | undefined {
  const { output } = change as Partial<Answered<SetInput, SetOutput>>;
  return output?.kind === 'done' ? output.revision : undefined;
}
