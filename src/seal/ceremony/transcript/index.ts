export { certificatesIn, checkAttestation } from './attestation.ts';
export type { AttestationFindings } from './attestation-findings.ts';
export {
  authorityKeysIn,
  faultsOfAuthorityKey,
  possessionBytes,
  possessionHash,
} from './authority-key.ts';
export { type CanonicalJson, hasDuplicateName, sha256Hex } from './canonical.ts';
export { faultsOfChain } from './check-chain.ts';
export { faultsOfLast, privateKeyCalled, serialsSeen } from './check-evidence.ts';
export { checkTranscript, NO_REHEARSAL, type Verdict } from './check-transcript.ts';
export { type DraftTerms, revocationReasons } from './draft-terms.ts';
export {
  bytesToSign,
  describeDraft,
  extensionName,
  isSignedDraft,
  pendingDraft,
  timeText,
} from './drafts.ts';
export type {
  Admission,
  AttestedKey,
  AuthorityKeyEvidence,
  ConsentEvidence,
  Draft,
  Evidence,
  Fact,
  Gone,
  KeyEvidence,
  NodeEvidence,
  SealState,
  ShareProof,
  SharesEvidence,
  SlotState,
  TokenEvidence,
} from './evidence.ts';
export { describeProbe, faultsOfKey } from './key-policy.ts';
export {
  type ActionName,
  actions,
  changesSlots,
  ENGINE_HSM,
  isDrafting,
  isOffline,
  kindNames,
  kinds,
  type RoleName,
  replacesRoot,
  retires,
} from './kinds.ts';
export { matterOf } from './matter.ts';
export { readTranscript } from './read-transcript.ts';
export {
  ABANDONED,
  type CeremonyRecord,
  digestOf,
  type Entry,
  evidenceFrom,
  headOf,
  isAbandoned,
  lineOf,
  type Person,
  type Purpose,
  peopleOf,
  type RecordOf,
  recordsOf,
  type Signature,
} from './record.ts';
export { parseScript, type Role, type Script, type Step } from './script.ts';
export { isSignatureOf, type Signed, signedBytes } from './signing.ts';
export { signingMachineOf } from './signing-machine.ts';
export { grouped, spoken } from './words.ts';
