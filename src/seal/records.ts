import { isDeepStrictEqual } from 'node:util';
import { hasCode, StrongroomError, utf8Bytes, utf8Text } from '../lib/index.ts';
import { corrupt } from './envelope.ts';

/** Small replicated records that can be read while sealed. They are stored in clear, below `seal/`. */
export interface SealRecords {
  /** Reads a record from this node's own copy of the state. */
  read(name: string): Uint8Array | undefined;
  /**
   * Writes all changes or none; `undefined` deletes. Resolves once this node's own copy contains them.
   * @param expected the current content that these records must have (`undefined`: the record must not exist).
   * @param proof shows that this node opened the root, or acts for the person who sealed; some changes require it.
   * @throws StrongroomError `store.conflict` if a record has other content.
   */
  write(
    changes: ReadonlyMap<string, Uint8Array | undefined>,
    expected?: ReadonlyMap<string, Uint8Array | undefined>,
    proof?: Uint8Array,
  ): Promise<void>;
  /** Called after records may have changed, on any node. Returns a function that unsubscribes. */
  onChange(callback: () => void): () => void;
}

export const slotKinds = ['pkcs11', 'shamir', 'dev', 'awskms', 'gcpckms', 'azurekeyvault'] as const;
export type SlotKind = (typeof slotKinds)[number];

/** Whether the key of the slot is in a device or service that never reveals it. */
export const isProtected = (kind: string): boolean => kind !== 'shamir' && kind !== 'dev';

interface LayoutSlot {
  readonly name: string;
  readonly kind: SlotKind;
  /** Wall time at which its shares replaced others, or were added; undefined for those from the initialization. */
  readonly sharesMadeAtMs?: number;
  /** Shows that a holder of the root key created its shares: see `share-check.ts`. */
  readonly sharesTag?: string;
}

/** The one record that lists the slots and names the root. Every change of slots or root replaces it. */
export interface SealLayout {
  readonly clusterId: string;
  readonly rootId: string;
  readonly rootGeneration: number;
  /** The layout's version, which increases with every change. */
  readonly revision: number;
  readonly slots: readonly LayoutSlot[];
}

export const LAYOUT_RECORD = 'seal/layout';
export const MANUAL_RECORD = 'seal/manual';
/** The ceremonies that created the keys: written by the cluster, and read by auditors. */
export const CEREMONIES_RECORD = 'seal/ceremonies';
export const slotRecord = (slot: string): string => `seal/slots/${slot}`;
/** The shares of a slot, each sealed to its holder's card. */
export const boxesRecord = (slot: string): string => `seal/boxes/${slot}`;
export const catchUpRecord = (generation: number): string => `seal/catch-up/${generation}`;
export const PIN_RECORDS = 'seal/pin/';
export const pinRecord = (slot: string): string => `${PIN_RECORDS}${slot}`;

/** Matches the login name of an HSM outside the seal. It cannot be confused with a slot, whose name has no "/". */
const HSM_LOGIN = /^hsm\/[^/]{1,64}$/;

/** The name, in place of a slot's, under which the cluster counts logins to an HSM that the seal does not use. */
export const loginOfHsm = (hsm: string): string => `hsm/${hsm}`;
export const isLoginOfHsm = (slot: string): boolean => HSM_LOGIN.test(slot);

const SLOTS_MAX = 16;
const SLOT_NAME = /^[a-z0-9][a-z0-9-]{0,31}$/;

export function requireSlotName(name: string): void {
  if (SLOT_NAME.test(name)) return;
  throw new StrongroomError(
    'seal.slot-unfit',
    'A slot name must be 1 to 32 lower-case letters, digits and dashes, and must not begin with a dash',
  );
}

export function encodeLayout(layout: SealLayout): Uint8Array {
  if (layout.slots.length > SLOTS_MAX) {
    throw new StrongroomError('seal.slot-unfit', `A seal has at most ${SLOTS_MAX} slots`);
  }
  return utf8Bytes(JSON.stringify({ format: 1, ...layout }));
}

export function decodeLayout(bytes: Uint8Array): SealLayout {
  let value: unknown;
  try {
    value = JSON.parse(utf8Text(bytes));
  } catch (cause) {
    throw corrupt('(all)', 'the layout record is damaged', cause);
  }
  if (!isLayout(value)) throw corrupt('(all)', 'the layout record is malformed');
  return value;
}

function isLayout(value: unknown): value is SealLayout {
  if (typeof value !== 'object' || value === null) return false;
  const layout = value as Partial<SealLayout> & { readonly format?: unknown };
  return (
    layout.format === 1 &&
    typeof layout.clusterId === 'string' &&
    typeof layout.rootId === 'string' &&
    Number.isSafeInteger(layout.rootGeneration) &&
    Number.isSafeInteger(layout.revision) &&
    Array.isArray(layout.slots) &&
    layout.slots.length <= SLOTS_MAX &&
    layout.slots.every(
      (slot: { readonly [Name in keyof LayoutSlot]?: unknown }) =>
        typeof slot.name === 'string' &&
        ['undefined', 'number'].includes(typeof slot.sharesMadeAtMs) &&
        ['undefined', 'string'].includes(typeof slot.sharesTag) &&
        slotKinds.includes(slot.kind as SlotKind),
    )
  );
}

/** Writes the changes if no record in `expected` has changed. @throws StrongroomError `seal.changed-meanwhile` */
export async function writeUnchanged(
  records: SealRecords,
  changes: ReadonlyMap<string, Uint8Array | undefined>,
  expected: ReadonlyMap<string, Uint8Array | undefined>,
  proof?: Uint8Array,
): Promise<void> {
  try {
    await records.write(changes, expected, proof);
  } catch (cause) {
    if (!hasCode(cause, 'store.conflict')) throw cause;
    throw changedMeanwhile(cause);
  }
}

/**
 * Returns the condition for a write that was decided from `layout`. The whole layout is compared, because a restore can
 * bring another one with the same revision.
 * @throws StrongroomError `seal.changed-meanwhile`
 */
export function expectLayout(
  records: SealRecords,
  layout: SealLayout,
): Map<string, Uint8Array | undefined> {
  const stored = records.read(LAYOUT_RECORD);
  if (stored === undefined || !isDeepStrictEqual(decodeLayout(stored), layout))
    throw changedMeanwhile();
  return new Map([[LAYOUT_RECORD, stored]]);
}

export function changedMeanwhile(cause?: unknown): StrongroomError {
  return new StrongroomError(
    'seal.changed-meanwhile',
    'The seal was changed by somebody else at the same time: check its status and retry',
    { cause },
  );
}
