import { ANY_CODE, equalBytes, errorMessage, rethrowUnless } from '../lib/index.ts';
import type { SealDeps } from './changes.ts';
import { type Envelope, openEnvelope } from './envelope.ts';
import {
  decodeLayout,
  LAYOUT_RECORD,
  type SealLayout,
  type SealRecords,
  slotRecord,
} from './records.ts';
import { openSlot, readEnvelope, readLayout } from './root.ts';
import type { SnapshotTrial } from './seal.ts';
import { decodeSealWrap, SEAL_WRAP_RECORD } from './seal-wrap-record.ts';

/** The best result comes first. */
const RESULTS: readonly SnapshotTrial['result'][] = ['opened', 'untried', 'previous-key', 'closed'];

type Slot = SealLayout['slots'][number];

/** The records that decide which keys open a snapshot. */
export function keyRecordsOfSeal(records: Pick<SealRecords, 'read'>): readonly string[] {
  const layout = records.read(LAYOUT_RECORD);
  const slots = layout === undefined ? [] : decodeLayout(layout).slots;
  return [LAYOUT_RECORD, SEAL_WRAP_RECORD, ...slots.map(({ name }) => slotRecord(name))];
}

/**
 * Has the present slots decrypt the root key and the seal-wrap keys in a snapshot of this cluster. It uses no key from
 * memory, because a disaster leaves none, and writes nothing. Shares count only if the seal has nothing else.
 */
export async function trySnapshot(deps: SealDeps, snapshot: SealRecords): Promise<SnapshotTrial> {
  const { slots } = readLayout(deps.records, deps.clusterId);
  const layout = readLayout(snapshot, deps.clusterId);
  const devices = slots.filter(({ kind }) => kind !== 'shamir');
  const root = await bestOf(devices.length > 0 ? devices : slots, async (slot) => {
    if (!layout.slots.some(({ name }) => name === slot.name)) return lacking(slot);
    const key = deps.slots.key(slot.name);
    if (key !== undefined) (await openSlot(snapshot, layout, key)).root.secret[Symbol.dispose]();
    return trialOf(deps, slot, readEnvelope(snapshot, layout, slot.name, slot.kind));
  });
  const trials = [root];
  const record = snapshot.read(SEAL_WRAP_RECORD);
  for (const { envelopes } of record === undefined ? [] : decodeSealWrap(record)) {
    const { result, reason } = await bestOf(devices, (slot) => trySealWrap(deps, slot, envelopes));
    trials.push({ result, reason: reason && `for seal-wrapped mounts, ${reason}` });
  }
  return trials.reduce((worst, trial) => (rankOf(trial) > rankOf(worst) ? trial : worst));
}

async function trySealWrap(
  deps: SealDeps,
  slot: Slot,
  envelopes: readonly Envelope[],
): Promise<SnapshotTrial> {
  // New envelopes are appended.
  const envelope = envelopes.findLast(({ context }) => context.slot === slot.name);
  if (envelope === undefined) return lacking(slot);
  using secret = await deps.slots.key(slot.name)?.unwrap(envelope);
  using _opened = secret && openEnvelope(envelope, secret);
  return trialOf(deps, slot, envelope);
}

/** Tries all slots at once, so that a dead device does not delay a working one. */
function bestOf(
  slots: readonly Slot[],
  attempt: (slot: Slot) => Promise<SnapshotTrial>,
): Promise<SnapshotTrial> {
  return new Promise((resolve, reject) => {
    const trials = slots.map(async (slot): Promise<SnapshotTrial> => {
      try {
        const trial = await attempt(slot);
        if (trial.result === 'opened') resolve(trial);
        return trial;
      } catch (error) {
        rethrowUnless(error, ANY_CODE);
        return { result: 'closed', reason: `slot "${slot.name}" fails: ${errorMessage(error)}` };
      }
    });
    Promise.all(trials).then((all) => {
      const result = RESULTS[Math.min(...all.map(rankOf))] ?? 'closed';
      resolve({
        result,
        reason: all.map(({ reason }) => reason).join('; ') || 'the seal has no HSM',
      });
    }, reject);
  });
}

/** The result for an envelope that the slot has opened, if this node has access to the slot. */
function trialOf(
  { records, clusterId, slots }: SealDeps,
  slot: Slot,
  { context }: Envelope,
): SnapshotTrial {
  const { name, kind } = slot;
  const present = readEnvelope(records, readLayout(records, clusterId), name, kind).context;
  const isPresent = equalBytes(present.kekFingerprint, context.kekFingerprint);
  if (slots.key(name) === undefined)
    return isPresent
      ? { result: 'untried', reason: `slot "${name}" was only compared` }
      : lacking(slot);
  if (isPresent) return { result: 'opened', reason: '' };
  return { result: 'previous-key', reason: `slot "${name}" needs its previous key` };
}

function lacking({ name, kind }: Slot): SnapshotTrial {
  const what = kind === 'shamir' ? 'shares' : 'key';
  return {
    result: 'closed',
    reason: `it was not sealed for the present ${what} of slot "${name}"`,
  };
}

function rankOf({ result }: SnapshotTrial): number {
  return RESULTS.indexOf(result);
}
