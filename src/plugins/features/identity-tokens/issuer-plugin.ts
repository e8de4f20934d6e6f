import type { Random } from '../../../lib/index.ts';
import { identityKind } from '../../../vault/identity/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { declaredKeys } from './declared-keys.ts';
import { type DiscoveryDeps, discoveryOperations } from './discovery-operations.ts';
import { signingKeyInRestore } from './in-restore.ts';
import { issuerImporters } from './issuer-importers.ts';
import { keyKind, keyOperations } from './key-operations.ts';
import { roleOperations } from './role-operations.ts';
import { tokenOperations } from './token-operations.ts';

export interface IssuerDeps extends DiscoveryDeps {
  readonly random: Random;
}

/** `issuer.*`: identity tokens, which others can verify with public keys. */
export function issuerPlugin(deps: IssuerDeps): Plugin {
  return {
    kind: 'system',
    type: 'issuer',
    about: 'Signed identity tokens, which other programs can verify.',
    forms: {
      putKey: { title: 'Signing key', section: 'Single sign-on for applications' },
      putRole: { title: 'Identity token role', section: 'Single sign-on for applications' },
      configure: { title: 'Issuer of identity tokens', section: 'Single sign-on for applications' },
    },
    actions: ['rotateKey'],
    keys: declaredKeys,
    operations: [
      ...keyOperations(),
      ...roleOperations(),
      ...tokenOperations(deps.address),
      ...discoveryOperations(deps),
    ],
    importers: issuerImporters,
    records: {
      signingKey: {
        number: identityKind.signingKey,
        inRestore: signingKeyInRestore,
        ...keyKind(deps.random),
      },
    },
    errors: { 'issuer.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
  };
}
