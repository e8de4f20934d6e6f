import { hasCode } from '../lib/index.ts';
import type { Envelope } from './envelope.ts';
import { decodeLayout, LAYOUT_RECORD, type SealRecords } from './records.ts';
import { readEnvelope } from './root.ts';
import { decodeSealWrap, SEAL_WRAP_RECORD } from './seal-wrap-record.ts';

/**
 * Reads which keys a seal has, without contacting a slot. A damaged slot has no envelope.
 * @returns undefined without a seal.
 */
export function sealKeysOf(records: Pick<SealRecords, 'read'>) {
  const bytes = records.read(LAYOUT_RECORD);
  if (bytes === undefined) return undefined;
  const layout = decodeLayout(bytes);
  const slots = layout.slots.map((slot) => {
    let envelope: Envelope | undefined;
    try {
      envelope = readEnvelope(records, layout, slot.name, slot.kind);
    } catch (error) {
      if (!hasCode(error, 'seal.envelope-corrupt')) throw error;
    }
    return { ...slot, envelope };
  });
  const wrap = records.read(SEAL_WRAP_RECORD);
  return { ...layout, slots, sealWrap: wrap === undefined ? [] : decodeSealWrap(wrap) };
}
