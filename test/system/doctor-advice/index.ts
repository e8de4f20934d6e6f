import { accessCases } from './access-cases.ts';
import { backupCases, outgrownBackup } from './backup-cases.ts';
import { engineCases } from './engine-cases.ts';
import { importedWrapCase } from './imported-wrap-case.ts';
import { lastingMemberCases, memberCases } from './member-cases.ts';
import { nodeCases } from './node-cases.ts';
import { recordCases } from './record-cases.ts';
import { lastingSealCases, sealCases } from './seal-cases.ts';
import { sharedEntitiesCase } from './shared-entities-case.ts';
import { smallCases as ofOneNode } from './small-cases.ts';

export const smallCases = [...ofOneNode, importedWrapCase, sharedEntitiesCase, ...recordCases];

const undone = [...sealCases, ...memberCases, ...backupCases, ...nodeCases, ...accessCases];

/** The cases for one production cluster. Pebble has the real time, so its case comes before days pass. */
export const productionCases = [
  outgrownBackup,
  ...engineCases,
  ...undone.filter(({ passesDays }) => passesDays),
  ...undone.filter(({ passesDays }) => !passesDays),
  ...lastingMemberCases,
  ...lastingSealCases,
];
