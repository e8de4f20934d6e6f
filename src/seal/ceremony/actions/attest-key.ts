import { hex, StrongroomError } from '../../../lib/index.ts';
import { readStepFile } from '../step-file.ts';
import {
  type AttestedKey,
  authorityKeysIn,
  checkAttestation,
  ENGINE_HSM,
  grouped,
  sha256Hex,
} from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';
import { slotIn } from './inspect-key.ts';

/**
 * Records the HSM vendor's attestation of the key. PKCS#11 has no function for that, so the vendor's own tool writes it
 * to a file, which is read here.
 */
export const attestKey: Action<'attest-key'> = async (work) => {
  const { step, table } = work;
  const key = step.slot.startsWith(ENGINE_HSM) ? authorityKeyOf(work) : await kekOf(work);
  table.report([
    [`Key of slot ${step.slot}`, key.label],
    ['Fingerprint', grouped(key.fingerprint)],
  ]);
  const evidence: AttestedKey = { ...key, attestation: await attestationOf(work) };
  const { proved, unchecked, faults } = checkAttestation(evidence, []);
  table.report([
    ['Attestation', evidence.attestation === null ? 'none' : grouped(evidence.attestation.sha256)],
    ...proved.map((text) => ['Holds', text] as const),
    ...unchecked.map((text) => ['Not checked', text] as const),
    ...faults.map((text) => ['Fault', text] as const),
  ]);
  return evidence;
};

type Named = Omit<AttestedKey, 'attestation'>;

async function kekOf({ environment, step }: Work): Promise<Named> {
  const facts = await environment.sealFacts();
  const kek = facts === undefined ? undefined : slotIn(facts, step.slot).kek;
  if (kek === undefined) {
    throw new StrongroomError('ceremony.stopped', `Slot "${step.slot}" has no key in an HSM yet`);
  }
  const { label, mechanism, fingerprint } = kek;
  return { slot: step.slot, label, mechanism, fingerprint: hex(fingerprint) };
}

/** Returns the key that this ceremony inspected last. */
function authorityKeyOf({ step, records }: Work): Named {
  const key = authorityKeysIn(records).findLast(({ slot }) => slot === step.slot);
  if (key === undefined) {
    throw new StrongroomError(
      'ceremony.stopped',
      `No key in "${step.slot}" has been inspected yet: attest it after "inspect-authority-key"`,
    );
  }
  const { slot, label, type, fingerprint } = key;
  return { slot, label, mechanism: type, fingerprint };
}

async function attestationOf(work: Work): Promise<AttestedKey['attestation']> {
  // SoftHSM keys have no attestation.
  if (work.rehearsal) return null;
  const attestation = await readStepFile(
    work,
    "the attestation that the HSM maker's tool has written",
    (bytes) => ({ sha256: sha256Hex(bytes), base64: bytes.toString('base64') }),
  );
  return attestation ?? null;
}
