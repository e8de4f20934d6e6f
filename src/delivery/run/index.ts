export { endAlike, statusOf } from '../program/end-alike.ts';
export { passSignals } from '../program/pass-signals.ts';
export { hasTerminal, SupervisedProgram } from '../program/supervised-program.ts';
export { keyInFile, keyInMemory } from '../sealing/index.ts';
export { environmentWith } from './environment.ts';
export { hasJobIdentity, jobIdentity } from './job-identity.ts';
export { isReadByRunner, masksForGitHub } from './job-masks.ts';
export { drainOutput, maskOutput } from './mask-output.ts';
export {
  type KnownSecret,
  type KnownSecrets,
  readSecrets,
  type SecretSource,
} from './read-secrets.ts';
export { findRunFile, readRunFile } from './run-file.ts';
export { type LoginSettings, type RunSettings, runSettings } from './run-settings.ts';
export { SealedCache } from './sealed-cache.ts';
export { ValueWatch } from './value-watch.ts';
export { isRiskyName, variablesOf } from './variables.ts';
export {
  isVariableName,
  locationsOf,
  parseFieldLocation,
  parseSecretFields,
  type SecretLocation,
  type WantedSecrets,
} from './wanted.ts';
