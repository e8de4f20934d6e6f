export type { ExportOptions } from './export/exported-namespace.ts';
export { archiveOf, encrypterFor } from './export/to-archive.ts';
export { carryPages, finishMove, type Transfer } from './export/to-cluster.ts';
export { exportToVault } from './export/to-vault.ts';
export type { Remark, Tally } from './findings.ts';
export { Findings } from './findings.ts';
export { type ImportOptions, type ImportOutcome, importVault } from './import-vault.ts';
export type { Proof } from './proof.ts';
