export { abandonCeremony } from './abandon-ceremony.ts';
export { answeringTable, type Player, type RemotePlayer } from './answers.ts';
export { type Attendee, attendeeHere } from './attendee.ts';
export { checkLive, type LiveFindings } from './check-live.ts';
export { clusterEnvironment } from './cluster-environment.ts';
export { CeremonyFolder, type SealedBox } from './folder.ts';
export { beginCeremony, resumeCeremony } from './hold-ceremony.ts';
export {
  type Card,
  cardText,
  type Identity,
  identityText,
  type LockedIdentity,
  makeIdentity,
  parseIdentity,
  parseIdentityOrCard,
  parseRoster,
  unlockIdentity,
} from './identity.ts';
export { createRehearsalRoots, offlineEnvironment } from './offline-ca/environment.ts';
export { checklistOf } from './papers/checklist.ts';
export { pageOf } from './papers/page.ts';
export { receiptsOf } from './papers/receipts.ts';
export { answerQuestion } from './remote/answer.ts';
export { CodeReader, codeLines, type Taken, takeWhole } from './remote/code-text.ts';
export { explainQuestion } from './remote/explain.ts';
export { type ReadQuestion, readQuestion } from './remote/question.ts';
export { type RemoteRequest, remoteAttendee } from './remote/remote-attendee.ts';
export { shippedScript } from './shipped-scripts.ts';
export type { Scene, Seat, Table } from './table.ts';
export {
  type ActionName,
  type Admission,
  type AttestationFindings,
  type AttestedKey,
  type AuthorityKeyEvidence,
  authorityKeysIn,
  type CeremonyRecord,
  certificatesIn,
  checkAttestation,
  checkTranscript,
  ENGINE_HSM,
  evidenceFrom,
  grouped,
  isAbandoned,
  isOffline,
  kindNames,
  type Person,
  parseScript,
  type Role,
  readTranscript,
  type Script,
  signingMachineOf,
  spoken,
  type Verdict,
} from './transcript/index.ts';
export { endOf } from './withdraw-slot.ts';
export type { CeremonyDeps, CeremonyEnvironment, Founding, NodeActions } from './work.ts';
