export { isOutsideAddress, namesOwnMachine } from '../reach/index.ts';
export { type AccessToken, AccessTokens, requestAccessToken } from './access-tokens.ts';
export { connectThroughProxy } from './connect-through-proxy.ts';
export { egressAgent } from './egress-agent.ts';
export { requireUnreserved, reserveMachineIdentity } from './machine-identity.ts';
export { metadataAddress } from './metadata-address.ts';
export { isOwnCluster, ofPod } from './own-pod.ts';
export { safeAddress } from './safe-address.ts';
export { type HttpResponse, type OutsideRequest, sendOutside } from './send-outside.ts';
