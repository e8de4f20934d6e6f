export { BINDING_REMEDY, isBindingCompiled } from './binding.ts';
export { carryKek } from './carry-kek.ts';
export { MixedRandom } from './mixed-random.ts';
export { createPinGuard, type PinGuard } from './pin-guard.ts';
export { type PinSource, pinFromDescriptor, pinFromFile, pinFromPrompt } from './pin-source.ts';
export { PrestartedProcesses } from './prestarted-processes.ts';
export type { TokenFacts } from './process/protocol.ts';
export { findSoftHsm, initSoftHsmToken } from './softhsm.ts';
export { openToken, superviseToken } from './supervised-token.ts';
export type {
  KekInfo,
  KeyPair,
  Token,
  TokenAddress,
  TokenDeadlines,
  WrapMechanism,
} from './token.ts';
export { exchangedToken } from './token-failures.ts';
export { tokenKey } from './token-key.ts';
export { defaultDeadlines, type TokenOptions } from './token-options.ts';
