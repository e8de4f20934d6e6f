import type { KekInfo } from '../hsm/index.ts';
import { hex } from '../lib/index.ts';
import { decodeLayout, LAYOUT_RECORD, type SealRecords, type SlotKind } from './records.ts';
import { readEnvelope } from './root.ts';
import type { ShareSet } from './shares.ts';
import { kekOf } from './slots/pkcs11-slot.ts';
import { shareSetOf } from './slots/shamir-slot.ts';

/** The key or the shares that open a slot. */
export interface SlotFacts {
  readonly name: string;
  readonly kind: SlotKind;
  /** The fingerprint of the slot's key, in hex. */
  readonly kekFingerprint: string;
  readonly kekGeneration: number;
  /** For a pkcs11 slot: the key to look for in its token. */
  readonly kek: KekInfo | undefined;
  /** For a shamir slot: the digests that recognize each right share. */
  readonly shares: ShareSet | undefined;
}

export interface SealFacts {
  readonly clusterId: string;
  readonly rootId: string;
  readonly rootGeneration: number;
  /** How often a slot was added, removed or given a new key since the initialization. */
  readonly slotChanges: number;
  readonly slots: readonly SlotFacts[];
}

/** The seal's public facts, for tools outside of a node. @throws StrongroomError `seal.envelope-corrupt` */
export function sealFactsOf(records: Pick<SealRecords, 'read'>): SealFacts | undefined {
  const bytes = records.read(LAYOUT_RECORD);
  if (bytes === undefined) return undefined;
  const layout = decodeLayout(bytes);
  const { clusterId, rootId, rootGeneration } = layout;
  const slots = layout.slots.map(({ name, kind }): SlotFacts => {
    const envelope = readEnvelope(records, layout, name, kind);
    const { context } = envelope;
    return {
      name,
      kind,
      kekFingerprint: hex(context.kekFingerprint),
      kekGeneration: context.kekGeneration,
      kek: kind === 'pkcs11' ? kekOf(context) : undefined,
      shares: kind === 'shamir' ? shareSetOf(envelope) : undefined,
    };
  });
  return {
    clusterId,
    rootId,
    rootGeneration,
    slotChanges: layout.revision - rootGeneration,
    slots,
  };
}
