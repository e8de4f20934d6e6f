export type { Remark, Tally } from './findings.ts';
export { type ImportOptions, type ImportOutcome, importVault } from './import-vault.ts';
export type { Proof } from './proof.ts';
export { importSnapshot } from './snapshot/import-snapshot.ts';
export { openArchive } from './snapshot/reader/archive.ts';
export { keySeal, shamirSeal, shareOf, staticSeal } from './snapshot/reader/old-seals.ts';
export { openOldVault, type SealFacts, type SealSource } from './snapshot/reader/old-vault.ts';
export { type SnapshotOutcome, SnapshotReport } from './snapshot/snapshot-report.ts';
