import { hex, StrongroomError } from '../../../lib/index.ts';
import type { SealFacts, SlotFacts } from '../../index.ts';
import { forEachToken, probeEvidence, proveKey, withToken } from '../tokens.ts';
import {
  describeProbe,
  faultsOfKey,
  grouped,
  type KeyEvidence,
  spoken,
} from '../transcript/index.ts';
import type { Action } from '../work.ts';

/** Finds the key that the cluster uses in its token, reads its permitted uses, and tries the forbidden ones. */
export const inspectKey: Action<'inspect-key'> = async (work) => {
  const { environment, step } = work;
  const facts = await environment.sealFacts();
  if (facts === undefined) {
    throw new StrongroomError('ceremony.stopped', 'The cluster has no root key yet');
  }
  const keys: KeyEvidence[] = [];
  const gone = await forEachToken(work, async (slot) => {
    // Some slots of this node may not belong to the cluster yet.
    if (step.slot === '' && !facts.slots.some(({ name }) => name === slot.name)) return;
    const { kek, kekFingerprint } = slotIn(facts, slot.name);
    if (kek === undefined) return;
    const key = await withToken(work, slot, async (token) => {
      // Fails if another key has taken the name.
      await proveKey(token, slot.name, kek);
      // A token that creates its own initialisation vectors never returns the same fingerprint twice, so the proof
      // above replaces it.
      const found =
        kek.canary === undefined
          ? await token.findKek(kek.label, kek.mechanism, kek.fingerprint)
          : kek;
      return {
        slot: slot.name,
        serial: token.info.serial,
        label: kek.label,
        mechanism: kek.mechanism,
        fingerprint: hex(found?.fingerprint ?? new Uint8Array(0)),
        clusterFingerprint: kekFingerprint,
        attributes: await token.attributesOf(kek),
        probe: probeEvidence(await token.probeKek(kek)),
      };
    });
    keys.push(key);
    work.table.report([
      [`Key of slot ${key.slot}`, key.label],
      ['Fingerprint', grouped(key.fingerprint)],
      ['Aloud', spoken(key.fingerprint)],
      ...describeProbe(key.probe),
      ['Faults', faultsOfKey(key).join(', ') || 'none'],
    ]);
  });
  work.table.report([['Root key, by name', grouped(facts.rootId)]]);
  return { rootId: facts.rootId, keys, ...gone };
};

export function slotIn(facts: SealFacts, name: string): SlotFacts {
  const slot = facts.slots.find((candidate) => candidate.name === name);
  if (slot !== undefined) return slot;
  throw new StrongroomError(
    'ceremony.stopped',
    `The cluster has no slot "${name}": it has ${facts.slots.map((candidate) => candidate.name).join(', ')}`,
  );
}
