import { equalBytes } from '../lib/index.ts';
import { decodeEnvelope } from './envelope.ts';
import {
  boxesRecord,
  CEREMONIES_RECORD,
  catchUpRecord,
  decodeLayout,
  LAYOUT_RECORD,
  MANUAL_RECORD,
  PIN_RECORDS,
  type SealRecords,
  slotRecord,
} from './records.ts';
import { spentCatchUps } from './root.ts';
import { SEAL_WRAP_RECORD } from './seal-wrap-record.ts';

type Readable = Pick<SealRecords, 'read'>;

/** These records neither lead to the root key nor are needed to reach it. */
const HARMLESS = [MANUAL_RECORD, CEREMONIES_RECORD, SEAL_WRAP_RECORD];

/**
 * The slots that a write of the seal's records adds, removes, or gives to other holders. Sealing a slot again for the
 * same shares or device is no such change: that is a repair, a new root, or a key service's next version.
 *
 * @returns undefined for a write that the seal of an initialised cluster never makes.
 * @throws StrongroomError `seal.envelope-corrupt`
 */
export function changedSlots(
  records: Readable,
  changes: ReadonlyMap<string, Uint8Array | undefined>,
): readonly string[] | undefined {
  const relevant = [...changes].filter(
    ([name]) => !HARMLESS.includes(name) && !name.startsWith(PIN_RECORDS),
  );
  if (relevant.length === 0) return [];
  const stored = records.read(LAYOUT_RECORD);
  const written = changes.has(LAYOUT_RECORD) ? changes.get(LAYOUT_RECORD) : stored;
  if (stored === undefined || written === undefined) return undefined;
  const before = decodeLayout(stored);
  const after = decodeLayout(written);
  const isNewRoot = after.rootGeneration > before.rootGeneration;
  const isNewKey = changes.has(LAYOUT_RECORD) && !isNewRoot;
  const kindIn = ({ slots }: typeof before, slot: string) =>
    slots.find(({ name }) => name === slot)?.kind;
  const changed = [...before.slots, ...after.slots]
    .map(({ name }) => name)
    .filter((slot) => kindIn(before, slot) !== kindIn(after, slot));
  for (const [name, value] of relevant) {
    const slot = name.slice(name.lastIndexOf('/') + 1);
    if (name === boxesRecord(slot)) changed.push(slot);
    else if (name === slotRecord(slot)) {
      const kind = kindIn(before, slot);
      const isResealed = value !== undefined && kind !== undefined && !isNewKey;
      if (!isResealed || (kind === 'shamir' && !hasSameShares(records, slot, value)))
        changed.push(slot);
    } else if (name !== LAYOUT_RECORD) {
      const isCatchUp =
        value === undefined
          ? spentCatchUps(records, before).has(name)
          : isNewRoot && name === catchUpRecord(after.rootGeneration);
      if (!isCatchUp) return undefined;
    }
  }
  return [...new Set(changed)];
}

/** Whether an envelope is for the same shares as the stored one. @throws StrongroomError `seal.envelope-corrupt` */
export function hasSameShares(records: Readable, slot: string, envelope: Uint8Array): boolean {
  const stored = records.read(slotRecord(slot));
  const setOf = (bytes: Uint8Array) => decodeEnvelope(bytes, slot).context.parameters;
  return stored !== undefined && equalBytes(setOf(stored), setOf(envelope));
}
