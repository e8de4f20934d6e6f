export { Authenticator, type RefusedToken, TOKEN_KEY_PATH } from './authenticator.ts';
export {
  BY_HAND,
  type ClientRecord,
  COUNTING_DEFAULTS,
  clientArea,
  countingSetting,
  countingSettings,
  entityOfClient,
  monthOf,
  monthStartMs,
} from './client-records.ts';
export { endingTokens } from './ending-tokens.ts';
export { guestNamespaces } from './guest-namespaces.ts';
export { PolicyRefusal } from './policy-refusal.ts';
export { childrenOf, readToken, type TokenLocation } from './token-store.ts';
export { putToken } from './token-uses.ts';
