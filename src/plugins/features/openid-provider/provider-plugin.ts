import { identityKind } from '../../../vault/identity/index.ts';
import { grantRule, type Plugin } from '../../../vault/index.ts';
import { authorizeOperation } from './authorize-operation.ts';
import { loginOperation } from './login-operation.ts';
import { providerImporters } from './provider-importers.ts';
import { applicationRule, codes } from './provider-records.ts';
import { publicOperations } from './public-operations.ts';
import { type ProviderDeps, redeemOperation } from './redeem-operation.ts';
import { settingOperations } from './setting-operations.ts';

/** `provider.*`: logs people in to applications with OpenID Connect. */
export function providerPlugin(deps: ProviderDeps): Plugin {
  return {
    kind: 'system',
    type: 'provider',
    about: 'Logs users in to applications (OpenID Connect).',
    forms: {
      getClient: { title: 'Show the client secret', of: 'putClient' },
      putProvider: { title: 'OpenID provider', section: 'Single sign-on for applications' },
      putScope: { section: 'Single sign-on for applications' },
      putAssignment: { section: 'Single sign-on for applications' },
      putClient: {
        title: 'Application',
        section: 'Single sign-on for applications',
        common: [
          'redirectUris',
          'assignments',
          'key',
          {
            name: 'clientType',
            options: { confidential: 'Has a secret', public: 'Cannot keep a secret' },
          },
        ],
      },
    },
    actions: ['authorize', 'redeem'],
    operations: [
      ...settingOperations(deps.address),
      authorizeOperation(),
      redeemOperation(deps),
      ...publicOperations(deps),
      loginOperation(deps),
    ],
    importers: providerImporters,
    records: {
      application: { number: identityKind.application, inRestore: { revocation: applicationRule } },
      loginCode: {
        number: identityKind.loginCode,
        inRestore: { revocation: grantRule(['OIDC authorization code', 'identity/oidc/provider']) },
        ended: ({ namespace, transact }, path) =>
          transact((storage) => codes.delete(storage, namespace, path)),
      },
    },
    errors: { 'provider.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
  };
}
