import type { SignedTokenVerifier } from '../../contract/signed-token-verifier.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { activationOperations } from './activation-operations.ts';
import { profileOperations } from './profile-operations.ts';

/** The plug-in `oauth.*`, for issuers whose signed tokens agents can use without a login. */
export function oauthPlugin(verifier: SignedTokenVerifier | undefined): Plugin {
  return {
    kind: 'system',
    type: 'oauth',
    about: 'OAuth issuers whose signed tokens work without a login.',
    forms: {
      putProfile: {
        title: 'OAuth issuer',
        section: 'Access',
        common: ['issuerId', 'useJwks', 'jwksUri', 'audiences', 'userClaim'],
      },
    },
    operations: [...profileOperations(verifier), ...activationOperations()],
    errors: {
      'oauth.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'oauth.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
  };
}
