import { hasDualControl } from './dual-control.ts';
import { changesSlots, recordsOf, type SealState, type Step } from './transcript/index.ts';
import type { CeremonyEnvironment, Work } from './work.ts';

/** The field that a step's records get if it changes slots. Empty for other steps, and before the founding. */
export async function sealFieldOf(
  environment: CeremonyEnvironment,
  { action }: Step,
): Promise<{ readonly seal?: SealState }> {
  const facts = changesSlots(action) ? await environment.sealFacts() : undefined;
  if (facts === undefined) return {};
  const { clusterId, slotChanges } = facts;
  const dualControl = (await hasDualControl(environment.call)) === true;
  const slots = facts.slots.map(({ name, kind, kekFingerprint }) => ({
    name,
    kind,
    fingerprint: kekFingerprint,
  }));
  return { seal: { clusterId, slotChanges, dualControl, slots } };
}

/** The fingerprint that the step's slot had when people approved the step. Older transcripts lack it. */
export function fingerprintAtApproval({ records, step }: Work): string | undefined {
  const begun = recordsOf(records, 'begun').find((record) => record.step === step.id);
  return begun?.seal?.slots.find(({ name }) => name === step.slot)?.fingerprint;
}
