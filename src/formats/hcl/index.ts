export { readDuration } from './duration.ts';
export {
  type HclBlock,
  HclError,
  type HclValue,
  isBlock,
  parseHcl,
  parseHclInSteps,
} from './hcl.ts';
