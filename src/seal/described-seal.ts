import { hex } from '../lib/index.ts';
import { decodeEnvelope } from './envelope.ts';
import { decodeLayout, LAYOUT_RECORD, type SlotKind, slotRecord } from './records.ts';
import { shareSetOf } from './slots/shamir-slot.ts';

/** Public facts about a slot. */
export interface DescribedSlot {
  readonly name: string;
  readonly kind: SlotKind;
  /** The name of the wrapping key, such as its label in the HSM; for shares, the id of their set. */
  readonly key: string;
  readonly kekFingerprint: string;
  readonly kekGeneration: number;
  /** The public facts of the share set; only for a shamir slot. */
  readonly shares?: {
    readonly set: string;
    readonly threshold: number;
    readonly total: number;
  };
}

/**
 * Describes the keys that open a seal, from its records alone, without contacting any slot.
 *
 * @returns undefined without a seal.
 * @throws StrongroomError `seal.envelope-corrupt`
 */
export function describeSeal(
  read: (name: string) => Uint8Array | undefined,
): { readonly rootId: string; readonly slots: readonly DescribedSlot[] } | undefined {
  const bytes = read(LAYOUT_RECORD);
  if (bytes === undefined) return undefined;
  const layout = decodeLayout(bytes);
  const slots = layout.slots.flatMap(({ name, kind }) => {
    const record = read(slotRecord(name));
    if (record === undefined) return [];
    const envelope = decodeEnvelope(record, name);
    const { kekLabel, kekFingerprint, kekGeneration } = envelope.context;
    const slot = { name, kind, key: kekLabel, kekFingerprint: hex(kekFingerprint), kekGeneration };
    if (kind !== 'shamir') return [slot];
    const { id, threshold, digests } = shareSetOf(envelope);
    return [{ ...slot, shares: { set: id, threshold, total: digests.length } }];
  });
  return { rootId: layout.rootId, slots };
}
