// Follows a cluster from its founding through its later ceremonies. Each slot must have the key that the last of them
// created for it. The cluster also counts changes of slots, so a slot that was added and removed again leaves a gap.

import { utf8Text } from '../../lib/index.ts';
import { CEREMONIES_RECORD, type SealFacts, sealFactsOf } from '../index.ts';
import { publicRecords } from './cluster-environment.ts';
import { hasDualControl } from './dual-control.ts';
import { type SlotChange, slotChangesIn } from './slot-history.ts';
import {
  type CeremonyRecord,
  changesSlots,
  checkTranscript,
  evidenceFrom,
  isOffline,
  kinds,
} from './transcript/index.ts';
import type { CeremonyEnvironment } from './work.ts';

type Transcript = readonly CeremonyRecord[];

interface Recorded {
  readonly ceremony: string;
  readonly kind: string;
  readonly head: string;
}

export interface LiveFindings {
  readonly faults: string[];
  /** Differences that give nobody new access, and facts that could not be checked. */
  readonly notes: string[];
  /** The cluster's slots, each with the ceremony that created its key or shares. */
  readonly slots: { readonly name: string; readonly ceremony: string | null }[];
}

/** Kinds of slots whose key gets new versions without a change of the slot. */
const versionedKinds: readonly string[] = ['awskms', 'gcpckms', 'azurekeyvault'];

/** Compares the running cluster with its transcripts, in any order. It needs no token. */
export async function checkLive(
  transcripts: readonly Transcript[],
  call: CeremonyEnvironment['call'],
): Promise<LiveFindings> {
  const findings: LiveFindings = { faults: [], notes: [], slots: [] };
  const { initialized } = await call('seal.status', {});
  if (!initialized) return { ...findings, faults: ['The cluster has no keys yet'] };
  const published = await publicRecords(call);
  const facts = sealFactsOf(published);
  if (facts === undefined)
    return { ...findings, faults: ['The cluster does not report which keys it has'] };
  const bytes = published.read(CEREMONIES_RECORD);
  const recorded = bytes === undefined ? [] : (JSON.parse(utf8Text(bytes)) as readonly Recorded[]);
  const chain = chainOf(transcripts, recorded, facts, findings);
  // Ceremonies are recorded when they close, so one that paused may have made its change before an earlier entry.
  const changes = chain.flatMap(slotChangesIn);
  if (changes.every(({ after }) => after !== undefined)) {
    changes.sort((a, b) => (a.after?.slotChanges ?? 0) - (b.after?.slotChanges ?? 0));
  }
  const gaps = gapsIn(changes, facts);
  checkSlots(changes, facts, { hasGaps: gaps.length > 0 }, findings);
  findings.faults.push(...gaps);
  checkDualControl(changes, (await hasDualControl(call)) === true, findings);
  const seen = chain.flatMap((records) => evidenceFrom(records, 'inspect-key')).at(-1)?.rootId;
  if (seen !== undefined && seen !== facts.rootId) {
    findings.notes.push(
      `The root key was rotated since its last inspection, from ${seen} to ${facts.rootId}`,
    );
  }
  return findings;
}

/** Returns the valid transcripts of this cluster, in the order in which it recorded them. */
function chainOf(
  transcripts: readonly Transcript[],
  recorded: readonly Recorded[],
  { clusterId }: SealFacts,
  { faults, notes }: LiveFindings,
): readonly Transcript[] {
  const accepted = new Map<string, Transcript>();
  for (const records of transcripts) {
    const { ceremony, head, script, rehearsal, faults: own } = checkTranscript(records);
    const entry = recorded.find((candidate) => candidate.ceremony === ceremony);
    if (script !== undefined && isOffline(script))
      notes.push(`Ceremony ${ceremony} was held offline, and is not part of the chain`);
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
  for (const { ceremony, kind } of recorded) {
    if (transcripts.some(([first]) => first?.ceremony === ceremony)) continue;
    const isNeeded = Object.entries(kinds).some(
      ([name, steps]) => name === kind && steps.some(changesSlots),
    );
    (isNeeded ? faults : notes).push(
      `The transcript of ${kind} ${ceremony} is missing: name it, too`,
    );
  }
  return recorded
    .map(({ ceremony }) => accepted.get(ceremony))
    .filter((records) => records !== undefined);
}

const clustersIn = (records: Transcript): readonly string[] => [
  ...evidenceFrom(records, 'found').map(({ clusterId }) => clusterId),
  ...slotChangesIn(records).flatMap(({ after }) => after?.clusterId ?? []),
];

function gapsIn(changes: readonly SlotChange[], facts: SealFacts): readonly string[] {
  const foundings = changes.filter(({ isFounding }) => isFounding).length;
  const gaps =
    foundings === 1 ? [] : [`${foundings || 'None'} of these ceremonies founded the cluster`];
  let expected = 0;
  const compare = (counted: number, when: string): void => {
    if (counted > expected)
      gaps.push(
        `Changes of slots or shares outside these ceremonies, ${when}: ${counted - expected}`,
      );
    if (counted < expected)
      gaps.push(
        `The cluster counts fewer changes of slots than the transcripts, ${when}: it may have been rolled back`,
      );
    expected = counted;
  };
  for (const { count, after, ceremony } of changes) {
    expected += count;
    if (after !== undefined) compare(after.slotChanges, `up to ceremony ${ceremony}`);
  }
  compare(
    facts.slotChanges,
    changes.at(-1)?.after === undefined ? 'at an unknown time' : 'after the last one',
  );
  return gaps;
}

function checkSlots(
  changes: readonly SlotChange[],
  facts: SealFacts,
  { hasGaps }: { readonly hasGaps: boolean },
  findings: LiveFindings,
): void {
  const expected = new Map<
    string,
    { readonly key: string | undefined; readonly ceremony: string }
  >();
  for (const { created, removed, ceremony } of changes) {
    for (const [slot, key] of created) expected.set(slot, { key, ceremony });
    if (removed !== undefined) expected.delete(removed);
  }
  for (const { name, kind, kekFingerprint, shares } of facts.slots) {
    const origin = expected.get(name);
    expected.delete(name);
    const isSame = origin?.key === (shares?.id ?? kekFingerprint);
    findings.slots.push({ name, ceremony: isSame ? origin.ceremony : null });
    if (isSame) continue;
    if (versionedKinds.includes(kind) && !hasGaps) {
      findings.notes.push(
        `No transcript has the current version of the key of slot "${name}", but no slot was changed outside the ceremonies`,
      );
      continue;
    }
    const what =
      shares === undefined
        ? `key ${kekFingerprint} (${kind})`
        : `set ${shares.id} of shares (${shares.threshold} of ${shares.digests.length})`;
    findings.faults.push(
      `Slot "${name}" uses ${what}, which none of these ceremonies created for it`,
    );
  }
  for (const name of expected.keys())
    findings.faults.push(`The cluster has no slot "${name}" any more, and no ceremony removed it`);
}

function checkDualControl(
  changes: readonly SlotChange[],
  isOn: boolean,
  { faults, notes }: LiveFindings,
): void {
  if (isOn) return;
  const last = changes.findLast(({ after }) => after?.dualControl === true);
  if (last === undefined)
    notes.push('Dual control is off, so one administrator can change the slots');
  else
    faults.push(`Dual control was on in ceremony ${last.ceremony}, and has been turned off since`);
}
