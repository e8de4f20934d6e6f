import { utf8Text } from '../../lib/index.ts';
import { CEREMONIES_RECORD, type SealFacts, sealFactsOf } from '../index.ts';
import { publicRecords } from './cluster-environment.ts';
import { type ChainFindings, followChain, isVersioned, wasTurnedOff } from './follow-chain.ts';
import { sealStateOf } from './seal-state.ts';
import { type SlotChange, slotChangesIn } from './slot-history.ts';
import {
  type CeremonyRecord,
  changesSlots,
  checkTranscript,
  evidenceFrom,
  isAbandoned,
  isOffline,
  kinds,
  type SealState,
} from './transcript/index.ts';
import type { CeremonyEnvironment } from './work.ts';

type Transcript = readonly CeremonyRecord[];

interface Recorded {
  readonly ceremony: string;
  readonly kind: string;
  readonly head: string;
}

export interface LiveFindings extends ChainFindings {
  /** False if one later ceremony was only compared with the cluster, without following it from its founding. */
  readonly chainChecked: boolean;
}

/** Compares the running cluster with its transcripts, in any order. It needs no token. */
export async function checkLive(
  transcripts: readonly Transcript[],
  call: CeremonyEnvironment['call'],
): Promise<LiveFindings> {
  const findings: LiveFindings = {
    faults: [],
    pastGaps: [],
    notes: [],
    slots: [],
    chainChecked: false,
  };
  const { initialized } = await call('seal.status', {});
  if (!initialized) return { ...findings, faults: ['The cluster has no keys yet'] };
  const published = await publicRecords(call);
  const facts = sealFactsOf(published);
  if (facts === undefined)
    return { ...findings, faults: ['The cluster does not report which keys it has'] };
  const bytes = published.read(CEREMONIES_RECORD);
  const recorded = bytes === undefined ? [] : (JSON.parse(utf8Text(bytes)) as readonly Recorded[]);
  const now = await sealStateOf(facts, call);
  const { chain, faults, notes } = chainOf(transcripts, recorded, facts);
  const changes = inOrder(chain.flatMap(slotChangesIn));
  notes.push(...notesOn(chain, changes, now));
  const followed = followChain(changes, facts, now);
  const isBroken = followed.faults.length > 0;
  const single = transcripts.length === 1 ? chain[0] : undefined;
  if (isBroken && single !== undefined && agreesAlone(single, recorded, facts, now)) {
    const unexplained = followed.slots.filter(({ ceremony }) => ceremony === null);
    notes.push(
      'Not checked: the founding, and changes outside this ceremony. Name all transcripts to check the chain',
      ...unexplained.map(({ name }) => `Not checked: who created slot "${name}"`),
    );
    return { ...findings, notes, slots: followed.slots };
  }
  // A missing change leaves a gap. The entry alone is no fault, because any administrator can record one for good.
  for (const entry of recorded) {
    if (transcripts.some(([first]) => first?.ceremony === entry.ceremony)) continue;
    (isBroken && isChangeOfSlots(entry) ? faults : notes).push(
      `The transcript of ${entry.kind} ${entry.ceremony} is missing: name it, too`,
    );
  }
  return {
    ...followed,
    faults: [...faults, ...followed.faults],
    notes: [...notes, ...followed.notes],
    chainChecked: true,
  };
}

/** Returns the valid transcripts of this cluster, in the order in which it recorded them. */
function chainOf(
  transcripts: readonly Transcript[],
  recorded: readonly Recorded[],
  { clusterId }: SealFacts,
) {
  const faults: string[] = [];
  const notes: string[] = [];
  const accepted = new Map<string, Transcript>();
  for (const records of transcripts) {
    const { ceremony, head, script, rehearsal, faults: own } = checkTranscript(records);
    const entry = recorded.find((candidate) => candidate.ceremony === ceremony);
    if (script !== undefined && isOffline(script))
      notes.push(`Ceremony ${ceremony} was held offline, and is not part of the chain`);
    // If it has changed a slot after all, that shows as a gap.
    else if (entry === undefined && isAbandoned(records))
      notes.push(`Ceremony ${ceremony} was abandoned, and is not part of the chain`);
    else if (entry === undefined)
      faults.push(`The cluster has no record of this ceremony: ${ceremony}`);
    else if (entry.head !== head)
      faults.push(`The cluster has recorded another transcript of this ceremony: ${ceremony}`);
    else if (own.length > 0 || rehearsal)
      faults.push(`Ceremony ${ceremony} does not count, because it is invalid or a rehearsal`);
    else if (clustersIn(records).some((id) => id !== clusterId))
      faults.push(`Ceremony ${ceremony} was held for another cluster`);
    else accepted.set(ceremony, records);
  }
  const chain = recorded
    .map(({ ceremony }) => accepted.get(ceremony))
    .filter((records) => records !== undefined);
  return { chain, faults, notes };
}

const clustersIn = (records: Transcript): readonly string[] => [
  ...evidenceFrom(records, 'found').map(({ clusterId }) => clusterId),
  ...slotChangesIn(records).flatMap(({ after }) => after?.clusterId ?? []),
];

const isChangeOfSlots = ({ kind }: Recorded): boolean =>
  Object.entries(kinds).some(([name, steps]) => name === kind && steps.some(changesSlots));

/** Ceremonies are recorded when they close, so one that paused may have made its change before an earlier entry. */
function inOrder(changes: readonly SlotChange[]): readonly SlotChange[] {
  const start =
    changes.findLastIndex(({ action, after }) => action === 'found' || after === undefined) + 1;
  const counted = changes
    .slice(start)
    .sort((a, b) => (a.after?.slotChanges ?? 0) - (b.after?.slotChanges ?? 0) || b.count - a.count);
  return [...changes.slice(0, start), ...counted];
}

/**
 * Whether one ceremony after the founding agrees with the cluster: its keys are still in use, and the recorded
 * ceremonies can account for every change of slots since it, and since a founding ceremony.
 */
function agreesAlone(
  records: Transcript,
  recorded: readonly Recorded[],
  facts: SealFacts,
  now: SealState,
): boolean {
  const changes = slotChangesIn(records);
  if (isAbandoned(records) || changes.some(({ action }) => action === 'found')) return false;
  const own = recorded.findIndex(({ ceremony }) => ceremony === records[0]?.ceremony);
  const othersAfter = (start: number): number =>
    recorded.filter((entry, at) => at > start && at !== own && isChangeOfSlots(entry)).length;
  const founding = recorded.findIndex(({ kind }) => kind === 'found-cluster');
  const ownCount = changes.filter(({ count }) => count > 0).length;
  if (founding >= 0 && now.slotChanges > ownCount + othersAfter(founding)) return false;
  const last = changes.at(-1)?.after;
  if (last !== undefined && now.slotChanges > last.slotChanges + othersAfter(own)) return false;
  if (wasTurnedOff(last, now)) return false;
  return [...keysSeenIn(records, changes)].every(([slot, key]) =>
    facts.slots.some(
      ({ name, kind, shares, kekFingerprint }) =>
        name === slot && (isVersioned(kind) || key === (shares?.id ?? kekFingerprint)),
    ),
  );
}

/** The keys and shares that a ceremony inspected or created, and left in place. */
function keysSeenIn(records: Transcript, changes: readonly SlotChange[]): SlotChange['created'] {
  const seen = new Map<string, string | undefined>();
  for (const { keys } of evidenceFrom(records, 'inspect-key')) {
    for (const { slot, clusterFingerprint } of keys) seen.set(slot, clusterFingerprint);
  }
  for (const { created, removed } of changes) {
    for (const [slot, key] of created) seen.set(slot, key);
    if (removed !== undefined) seen.delete(removed);
  }
  return seen;
}

function notesOn(
  chain: readonly Transcript[],
  changes: readonly SlotChange[],
  now: SealState,
): readonly string[] {
  const notes: string[] = [];
  const first = changes.find(({ after }) => after?.activationId === now.activationId);
  if (!now.dualControl)
    notes.push('Dual control is off, so one administrator can change the slots');
  else if (first === undefined) notes.push('Not checked: since when dual control is on');
  else notes.push(`Dual control has stayed on since ceremony ${first.ceremony}`);
  const seen = chain.flatMap((records) => evidenceFrom(records, 'inspect-key')).at(-1)?.rootId;
  if (seen !== undefined && seen !== now.rootId) {
    notes.push(`The root key was rotated since its last inspection, from ${seen} to ${now.rootId}`);
  }
  return notes;
}
