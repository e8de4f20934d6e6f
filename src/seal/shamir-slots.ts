/**
 * Reads the slots that shares open. A damaged slot accepts no shares, and does not stop the others: their holders may be
 * the only people who can unseal the cluster, or give it a token to repair the slot.
 *
 * Leaving a slot out only refuses its shares, and the root key still checks all others. Nothing is stored or timed here,
 * so a lost disk, a replaced leader, a wrong clock and a restore change nothing.
 */
import { equalBytes, rethrowUnless, sha256 } from '../lib/index.ts';
import { corrupt, type Envelope } from './envelope.ts';
import { decodeLayout, LAYOUT_RECORD, type SealLayout, type SealRecords } from './records.ts';
import { readEnvelope, readLayout } from './root.ts';
import type { ShareSet } from './shares.ts';
import { shareSetOf } from './slots/shamir-slot.ts';

type Readable = Pick<SealRecords, 'read'>;

interface ShamirSlot {
  readonly slot: SealLayout['slots'][number];
  /** Undefined if the slot is damaged. */
  readonly intact?: { readonly envelope: Envelope; readonly set: ShareSet };
  readonly damage?: unknown;
}

/** Consents name a set by its fingerprint, so the two must match. @throws StrongroomError `seal.envelope-corrupt` */
export function checkedShareSet(envelope: Envelope): ShareSet {
  const { slot, parameters, kekFingerprint } = envelope.context;
  if (equalBytes(kekFingerprint, sha256(parameters))) return shareSetOf(envelope);
  throw corrupt(slot, 'its share set was changed');
}

export function readShamirSlots(records: Readable, layout: SealLayout): readonly ShamirSlot[] {
  return layout.slots
    .filter(({ kind }) => kind === 'shamir')
    .map((slot) => {
      try {
        const envelope = readEnvelope(records, layout, slot.name, 'shamir');
        return { slot, intact: { envelope, set: checkedShareSet(envelope) } };
      } catch (damage) {
        rethrowUnless(damage, ['seal.envelope-corrupt']);
        return { slot, damage };
      }
    });
}

/** For decisions that must know every set of shares. @throws StrongroomError `seal.envelope-corrupt` if one is damaged. */
export function shamirEnvelopes(records: Readable, clusterId: string): readonly Envelope[] {
  return readShamirSlots(records, readLayout(records, clusterId)).map(({ intact, damage }) => {
    if (intact === undefined) throw damage;
    return intact.envelope;
  });
}

/** The envelopes that accept shares. @throws StrongroomError `seal.envelope-corrupt` if damage leaves none. */
export function usableEnvelopes(
  records: Readable,
  layout: SealLayout,
  counts: (set: Uint8Array) => boolean = () => true,
): readonly Envelope[] {
  const slots = readShamirSlots(records, layout);
  const usable = slots
    .flatMap(({ intact }) => intact?.envelope ?? [])
    .filter(({ context }) => counts(context.parameters));
  const damaged = slots.find(({ intact }) => intact === undefined);
  if (usable.length === 0 && damaged !== undefined) throw damaged.damage;
  return usable;
}

/** The share set of each shamir slot, or undefined for a damaged one. */
export function shareSetsOf(records: Readable): ReadonlyMap<string, ShareSet | undefined> {
  const bytes = records.read(LAYOUT_RECORD);
  const slots = bytes === undefined ? [] : readShamirSlots(records, decodeLayout(bytes));
  return new Map(slots.map(({ slot, intact }) => [slot.name, intact?.set]));
}
