import {
  type CeremonyRecord,
  changesSlots,
  type Evidence,
  evidenceFrom,
  isAbandoned,
  parseScript,
  type RecordOf,
  recordsOf,
  replacesRoot,
  type SealState,
} from './transcript/index.ts';

/** A step that changed the cluster's slots or root key. */
export interface SlotChange {
  readonly ceremony: string;
  readonly action: string;
  /** The keys that the step created, by slot: a fingerprint, the id of a set of shares, or undefined if unrecorded. */
  readonly created: ReadonlyMap<string, string | undefined>;
  readonly removed: string | undefined;
  /** The slots that were dropped with a leaked root key. */
  readonly dropped?: readonly string[];
  /** The ceremony was abandoned before it had checked the step's keys or shares. */
  readonly isUnchecked?: boolean;
  /** What the step added to the cluster's count of slot changes. */
  readonly count: 0 | 1;
  /** The seal at the step's approval, and at its end. Older transcripts lack both. */
  readonly before: SealState | undefined;
  readonly after: SealState | undefined;
}

/** Returns what a valid transcript changed. A key that it only inspected, or found in place, is not its own. */
export function slotChangesIn(records: readonly CeremonyRecord[]): readonly SlotChange[] {
  const isUnchecked = isAbandoned(records) && lacksChecks(records);
  return recordsOf(records, 'done')
    .filter(({ action, seal }) => changesSlots(action) || seal !== undefined)
    .map((done) => {
      const { ceremony, action, seal: after } = done;
      const { slot = '', dropped = [] } = done.evidence as Partial<
        Evidence['remove-slot'] & Evidence['end-compromise']
      >;
      const before = recordsOf(records, 'begun').find(({ step }) => step === done.step)?.seal;
      const isIdle =
        before !== undefined && slot !== '' && keyIn(before, slot) === keyIn(after, slot);
      return {
        ceremony,
        action,
        created: new Map(isIdle ? [] : createdBy(done, records.slice(records.indexOf(done)))),
        removed: action === 'remove-slot' ? slot : undefined,
        dropped,
        isUnchecked,
        count: action === 'found' || replacesRoot(action) || isIdle ? 0 : 1,
        before,
        after,
      };
    });
}

function lacksChecks(records: readonly CeremonyRecord[]): boolean {
  const { steps } = parseScript(recordsOf(records, 'opened')[0]?.script ?? '', 'in the transcript');
  const done = recordsOf(records, 'done').map(({ step }) => step);
  return steps.some(
    ({ id, action }) => ['inspect-key', 'prove-shares'].includes(action) && !done.includes(id),
  );
}

type CreatedKey = readonly [slot: string, key: string | undefined];

function createdBy(
  { action, evidence, seal }: RecordOf<'done'>,
  later: readonly CeremonyRecord[],
): readonly CreatedKey[] {
  const {
    slot = '',
    after,
    shares = [],
  } = evidence as Partial<Evidence['rotate-kek'] & Evidence['new-shares']>;
  const sets = shares.map((created): CreatedKey => [created.slot, created.set]);
  // The first inspection of each slot comes last, so that it wins in a map.
  const inspected = evidenceFrom(later, 'inspect-key')
    .flatMap(({ keys }) => keys.map((key): CreatedKey => [key.slot, key.clusterFingerprint]))
    .reverse();
  switch (action) {
    case 'found': {
      // After a pause, the recorded seal may include slots that somebody added meanwhile.
      const founded =
        seal?.slotChanges === 0
          ? seal.slots.map(({ name, fingerprint }): CreatedKey => [name, fingerprint])
          : inspected;
      return [...founded, ...sets];
    }
    case 'add-slot':
      return [[slot, keyIn(seal, slot) ?? new Map(inspected).get(slot)]];
    case 'rotate-kek':
    case 'export-kek':
      return [[slot, after]];
    default:
      return sets;
  }
}

const keyIn = (seal: SealState | undefined, slot: string): string | undefined =>
  seal?.slots.find(({ name }) => name === slot)?.fingerprint;
