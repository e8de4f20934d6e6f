export { connectDirectory, noteSilent, type ReachedDirectory } from './connect.ts';
export {
  connectionFlags,
  connectionTexts,
  connectionTimes,
} from './connection-fields.ts';
export type { DirectorySettings } from './directory-settings.ts';
export {
  checkSettings,
  directoriesOf,
  directoryCredentials,
  isOpenToOthers,
  type ServerSettings,
  serverTrustOf,
  urlsOf,
  warningsOfSettings,
} from './directory-settings.ts';
export { inFilter } from './escape.ts';
export { causeCodeOf, closedAccountCodes, resultCodeOf, resultCodes } from './result-codes.ts';
