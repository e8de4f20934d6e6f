/**
 * Secrets as `.env`, JSON and YAML files, for the command line and the console. It uses nothing of Node.
 *
 * Fields are `Member`s with the exact JSON text of their values, so no number loses a digit. What is written is read
 * back unchanged, and what a format can't carry is refused. No error, note or plan's list of changes contains a value.
 */

export { faultInJson, type JsonFault } from '../../lib/text/json-fault.ts';
export { namedSome } from '../../lib/text/named-some.ts';
export { type CollectedFolder, collectFolder, inBatches } from './collect-folder.ts';
export { jsonOf, type Member, membersOf, plainValue } from './members.ts';
export { changeKinds, type ImportPlan, planImport } from './plan-import.ts';
export { readEnv, readingNotes } from './read-env.ts';
export {
  detectFormat,
  type FileContent,
  fieldsInResponse,
  isOfFolder,
  RESPONSE_NOTE,
  readSecretFile,
  secretsIn,
} from './read-file.ts';
export {
  FILE_BYTES_MAX,
  type FileSecret,
  formatOfName,
  readFormats,
  SecretFileError,
  type StoredSecret,
  type WriteFormat,
} from './secret-file.ts';
export { envValue, envWarnings } from './write-env.ts';
export { secretFileText } from './write-file.ts';
