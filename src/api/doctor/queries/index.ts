export { damagedRecords, titleOf } from './damaged-records.ts';
export {
  allSteps,
  carryCommand,
  linesOf,
  listInSteps,
  mergedGroups,
  type Progress,
} from './replaced-states.ts';
export { seesLeader } from './sees-leader.ts';
