export type { TokenFacts } from './agent/protocol.ts';
export { BINDING_REMEDY, isBindingCompiled } from './binding.ts';
export { carryKek } from './carry-kek.ts';
export { MixedRandom } from './mixed-random.ts';
export { createPinGuard, type PinGuard } from './pin-guard.ts';
export { type PinSource, pinFromDescriptor, pinFromFile, pinFromPrompt } from './pin-source.ts';
export { PrestartedAgents } from './prestarted-agents.ts';
export { findSoftHsm, initSoftHsmToken } from './softhsm.ts';
export {
  defaultDeadlines,
  openToken,
  superviseToken,
  type TokenDeadlines,
  type TokenOptions,
} from './supervised-token.ts';
export type { KekInfo, KeyPair, Token, TokenAddress, WrapMechanism } from './token.ts';
export { exchangedToken } from './token-failures.ts';
export { tokenKey } from './token-key.ts';
