import { StrongroomError } from '../../lib/index.ts';
import type { SealFacts } from '../index.ts';
import {
  changesSlots,
  recordsOf,
  replacesRoot,
  type SealState,
  type Step,
} from './transcript/index.ts';
import type { CeremonyEnvironment, Work } from './work.ts';

/** The field that a step's records get if it changes the seal. Empty for other steps, and before the founding. */
export async function sealFieldOf(
  environment: CeremonyEnvironment,
  { action }: Step,
): Promise<{ readonly seal?: SealState }> {
  const isChange = changesSlots(action) || replacesRoot(action);
  const facts = isChange ? await environment.sealFacts() : undefined;
  return facts === undefined ? {} : { seal: await sealStateOf(facts, environment.call) };
}

export async function sealStateOf(
  facts: SealFacts,
  call: CeremonyEnvironment['call'],
): Promise<SealState> {
  const { clusterId, slotChanges, rootId } = facts;
  const { enabled: dualControl, activationId } = await call('seal.getDualControl', {});
  if (dualControl && activationId === '') {
    throw new StrongroomError(
      'seal.sealed',
      'Cannot check that dual control has stayed on, because the leader is sealed: unseal it first',
    );
  }
  const slots = facts.slots.map(({ name, kind, kekFingerprint }) => ({
    name,
    kind,
    fingerprint: kekFingerprint,
  }));
  return { clusterId, slotChanges, rootId, dualControl, activationId, slots };
}

/** The seal when people approved the step. Older transcripts lack it. */
export function sealAtApproval({ records, step }: Work): SealState | undefined {
  return recordsOf(records, 'begun').find((record) => record.step === step.id)?.seal;
}

export function fingerprintAtApproval(work: Work): string | undefined {
  return sealAtApproval(work)?.slots.find(({ name }) => name === work.step.slot)?.fingerprint;
}
