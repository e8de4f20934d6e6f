/**
 * Before a slot switches to a new HSM key, the other voters open its envelope. With some devices, such as nShield, a new
 * key is a file on the leader alone, and the switch would leave the others unable to restart.
 *
 * The trial writes nothing and can only refuse a rotation. So a lost disk, a replaced leader, a wrong clock or a restore
 * leaves the previous envelope in place, and at worst an unused key in the token. A voter reveals nothing that it opens.
 */
import { errorMessage, StrongroomError } from '../../lib/index.ts';
import { decodeEnvelope, type Envelope, encodeEnvelope, openEnvelope } from '../envelope.ts';
import { type SealRecords, slotRecord } from '../records.ts';
import { Pkcs11Slot } from './pkcs11-slot.ts';
import type { SlotKey } from './slot-key.ts';

/** Has the other voters run `objectionTo`. @returns their objections, each with the voter's name. */
export type AskVoters = (slot: string, envelope: Uint8Array) => Promise<readonly string[]>;

/** On the leader. @throws StrongroomError `seal.key-not-shared`; the next rotation then uses the same key. */
export async function requireVotersOpen(
  key: SlotKey | undefined,
  envelope: Envelope,
  askVoters: AskVoters | undefined,
): Promise<void> {
  if (!(key instanceof Pkcs11Slot) || askVoters === undefined) return;
  const objections = await askVoters(key.name, encodeEnvelope(envelope));
  if (objections.length === 0) return;
  key.postpone(envelope.context);
  throw new StrongroomError(
    'seal.key-not-shared',
    `Slot "${key.name}" still has its previous key, because not every voter can use the new one (${objections.join('; ')}). Copy the key to them (nShield: rfs-sync), and repeat the command`,
    { details: { slot: key.name, key: envelope.context.kekLabel } },
  );
}

/**
 * On a voter: why it would lose the slot with the `next` envelope. Empty if that opens, or if the current one does not
 * open either, because a rotation is how a lost key is repaired.
 */
export async function objectionTo(
  key: SlotKey | undefined,
  records: Pick<SealRecords, 'read'>,
  next: Uint8Array,
): Promise<string> {
  if (!(key instanceof Pkcs11Slot)) return '';
  const current = records.read(slotRecord(key.name));
  key.searchAgain();
  const failure = await failureOf(key, next);
  if (failure === '' || current === undefined) return '';
  return (await failureOf(key, current)) === '' ? failure : '';
}

async function failureOf(key: SlotKey, bytes: Uint8Array): Promise<string> {
  try {
    const envelope = decodeEnvelope(bytes, key.name);
    using secret = await key.unwrap(envelope);
    using _root = openEnvelope(envelope, secret);
    return '';
  } catch (error) {
    return errorMessage(error);
  }
}
