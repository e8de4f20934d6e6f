/**
 * Records since when the root key, the slots' keys and the seal-wrap keys are in use. Only the register of keys reads
 * these records. A time is written once, by the leader that sees the key appear. If that leader is replaced first, or a
 * restore refuses the write, the age stays unknown. A wrong clock gives a wrong age and changes nothing else.
 */
import { errorMessage, hasCode, hex, utf8Bytes, utf8Text } from '../../lib/index.ts';
import { type SealRecords, sealKeysOf } from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

const WRITE_MS = 15_000;
const recordOf = (id: string) => `cluster/key-times/${id}`;

/** Since when the key with this id or fingerprint is in use; 0: unknown. */
export function keySince(records: Pick<SystemRecords, 'get'>, id: string): number {
  const record = records.get(recordOf(id));
  return record === undefined ? 0 : Number(utf8Text(record.value));
}

/** Follows the seal's records, so that every way to a new key is covered. @returns a function that stops. */
export function noteKeyTimes(
  { records, participation, clock, log }: Needs<'records' | 'participation'>,
  seal: SealRecords,
): () => void {
  let known = idsIn(seal);
  const note = async (names: readonly string[]) => {
    const time = utf8Bytes(String(Math.floor(clock.wallMs())));
    const absent = new Map(names.map((name) => [name, 0 as Revision]));
    // The listener runs while an entry is applied, which must end before another is proposed.
    await Promise.resolve();
    await records.write(
      new Map(names.map((name) => [name, time])),
      absent,
      AbortSignal.timeout(WRITE_MS),
    );
  };
  return seal.onChange(() => {
    const previous = known;
    known = idsIn(seal);
    if (previous === undefined || known === undefined || !participation.isLeader()) return;
    const added = known.filter((id) => !previous.includes(id) && keySince(records, id) === 0);
    if (added.length === 0) return;
    note(added.map(recordOf)).catch((error: unknown) =>
      log.info({ reason: errorMessage(error) }, 'Could not record the time of a new key'),
    );
  });
}

/** Returns undefined for a damaged seal, so that a repaired key does not count as new. */
function idsIn(records: SealRecords): readonly string[] | undefined {
  try {
    const keys = sealKeysOf(records);
    if (keys === undefined) return [];
    const slots = keys.slots.flatMap(({ envelope }) =>
      envelope === undefined ? [] : [hex(envelope.context.kekFingerprint)],
    );
    if (slots.length < keys.slots.length) return undefined;
    return [keys.rootId, ...slots, ...keys.sealWrap.map(({ id }) => id)];
  } catch (error) {
    if (hasCode(error, 'seal.envelope-corrupt')) return undefined;
    throw error;
  }
}
