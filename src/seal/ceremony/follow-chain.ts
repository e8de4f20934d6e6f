// Follows a cluster from its founding through its later ceremonies. Each slot must have the key that the last of them
// created for it. The cluster also counts changes of slots, so a slot that was added and removed again leaves a gap.
//
// A gap is a fault until ceremonies have renewed what a founding creates: the key of every slot, and then the root key.
// The root key comes last, because a slot from the gap would otherwise receive it. The gap then remains as a deviation.

import type { SealFacts } from '../index.ts';
import type { SlotChange } from './slot-history.ts';
import type { SealState, SlotState } from './transcript/index.ts';
import { replacesRoot } from './transcript/index.ts';

export interface ChainFindings {
  readonly faults: readonly string[];
  /** What happened outside ceremonies before all keys were renewed. */
  readonly pastGaps: readonly string[];
  /** Differences that give nobody new access, and facts that could not be checked. */
  readonly notes: readonly string[];
  /** The cluster's slots, each with the ceremony that created its key or shares. */
  readonly slots: readonly { readonly name: string; readonly ceremony: string | null }[];
}

/** Kinds of slots whose key gets new versions without a change of the slot. */
export const isVersioned = (kind: string): boolean =>
  ['awskms', 'gcpckms', 'azurekeyvault'].includes(kind);

export function followChain(
  changes: readonly SlotChange[],
  facts: Pick<SealFacts, 'slots'>,
  now: SealState,
): ChainFindings {
  const chain = new Chain();
  const foundings = changes.filter(({ action }) => action === 'found').length;
  if (foundings !== 1)
    chain.gaps.push(`${foundings || 'None'} of these ceremonies founded the cluster`);
  for (const change of changes) chain.add(change);
  chain.compare(
    now,
    changes.at(-1)?.after === undefined ? 'at an unknown time' : 'after the last ceremony',
  );

  const faults: string[] = [];
  const unchecked: string[] = [];
  const notes: string[] = [];
  const slots = facts.slots.map(({ name, kind, kekFingerprint, shares }) => {
    const origin = chain.origins.get(name);
    if (origin?.key === (shares?.id ?? kekFingerprint)) {
      if (origin.isUnchecked)
        unchecked.push(
          `Ceremony ${origin.ceremony} was abandoned before it had checked slot "${name}": renew or remove that slot in a ceremony`,
        );
      return { name, ceremony: origin.ceremony };
    }
    if (isVersioned(kind) && (chain.gaps.length === 0 || chain.renewed.has(name))) {
      notes.push(`No transcript has the current version of the key of slot "${name}"`);
      return { name, ceremony: origin?.ceremony ?? null };
    }
    const what =
      shares === undefined
        ? `key ${kekFingerprint} (${kind})`
        : `set ${shares.id} of shares (${shares.threshold} of ${shares.digests.length})`;
    faults.push(`Slot "${name}" uses ${what}, which none of these ceremonies created for it`);
    return { name, ceremony: null };
  });
  faults.push(...chain.gaps);
  if (faults.length > 0) {
    const due = slots.filter(({ name, ceremony }) => ceremony === null || !chain.renewed.has(name));
    const steps = [...due.map(({ name }) => `slot "${name}"`), 'the root key'];
    notes.push(
      `If no transcript is missing, renew these in ceremonies to start a new chain: ${steps.join(', then ')}`,
    );
  } else if (chain.pastGaps.length > 0) {
    notes.push(
      'Not checked: whether somebody copied a key before the renewal. An earlier root key can lead to the present one, unless it was replaced with "operator rotate root --compromise"',
    );
  }
  return { faults: [...faults, ...unchecked], pastGaps: chain.pastGaps, notes, slots };
}

/** Whether dual control was on at the first moment, and has not stayed on until the second. */
export function wasTurnedOff(earlier: SealState | undefined, later: SealState): boolean {
  return (
    earlier?.dualControl === true &&
    (!later.dualControl || earlier.activationId !== later.activationId)
  );
}

class Chain {
  readonly gaps: string[] = [];
  readonly pastGaps: string[] = [];
  readonly origins = new Map<
    string,
    { readonly key: string | undefined; readonly ceremony: string; readonly isUnchecked: boolean }
  >();
  /** Slots that got their key in a ceremony since the last gap. */
  readonly renewed = new Set<string>();
  #slotChanges = 0;
  #last: SealState | undefined;

  add(change: SlotChange): void {
    const { action, ceremony, before, after, created, removed, isUnchecked = false } = change;
    // The state at the approval is out of date if another ceremony made its change while this one paused.
    if (before !== undefined && before.slotChanges >= this.#slotChanges)
      this.compare(before, `before ceremony ${ceremony}`);
    this.#slotChanges += change.count;
    for (const [slot, key] of created) {
      this.origins.set(slot, { key, ceremony, isUnchecked });
      if (isUnchecked) this.renewed.delete(slot);
      else this.renewed.add(slot);
    }
    if (removed !== undefined) this.origins.delete(removed);
    for (const slot of change.dropped ?? []) this.origins.delete(slot);
    if (after === undefined) {
      this.#last &&= {
        ...this.#last,
        slots: this.#last.slots.filter(({ name }) => !created.has(name)),
      };
      return;
    }
    this.compare(after, `during ceremony ${ceremony}`, created);
    const isRenewal =
      replacesRoot(action) &&
      before?.slotChanges === after.slotChanges &&
      before.rootId !== after.rootId &&
      after.slots.every(({ name }) => this.renewed.has(name));
    if (isRenewal)
      this.pastGaps.push(
        ...this.gaps.splice(0).map((gap) => `${gap} (keys renewed up to ceremony ${ceremony})`),
      );
  }

  /** Records a gap for each difference between a state and what the ceremonies so far explain. */
  compare(state: SealState, when: string, created?: SlotChange['created']): void {
    const gaps: string[] = [];
    const extra = state.slotChanges - this.#slotChanges;
    if (extra > 0)
      gaps.push(`Changes of slots or shares outside these ceremonies, ${when}: ${extra}`);
    if (extra < 0)
      gaps.push(
        `The cluster counts fewer changes of slots than the transcripts, ${when}: it may have been rolled back`,
      );
    // Replacing a compromised root key drops slots and renews shares, and the cluster does not count that.
    for (const name of this.origins.keys()) {
      const slot = slotIn(state, name);
      if (slot === undefined) {
        gaps.push(`Slot "${name}" was removed outside these ceremonies, ${when}`);
        this.origins.delete(name);
      } else if (extra === 0 && created?.has(name) !== true && hasOtherKey(slot, this.#last)) {
        gaps.push(`Slot "${name}" got another key outside these ceremonies, ${when}`);
      }
    }
    if (wasTurnedOff(this.#last, state))
      gaps.push(`Dual control was turned off${state.dualControl ? ' and on again' : ''}, ${when}`);
    if (gaps.length > 0) this.renewed.clear();
    this.gaps.push(...gaps);
    this.#slotChanges = state.slotChanges;
    this.#last = state;
  }
}

const slotIn = (state: SealState | undefined, slot: string): SlotState | undefined =>
  state?.slots.find(({ name }) => name === slot);

const hasOtherKey = (
  { name, kind, fingerprint }: SlotState,
  earlier: SealState | undefined,
): boolean =>
  !isVersioned(kind) && (slotIn(earlier, name)?.fingerprint ?? fingerprint) !== fingerprint;
