export {
  arnText,
  inAccount,
  type Principal,
  pathless,
  principalOf,
  readArn,
  roleOfSession,
} from './arn.ts';
export { projectOfAccount } from './google-account.ts';
