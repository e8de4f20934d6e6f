import type { Plugin } from '../plugin/plugin.ts';
import { systemKind } from '../records/record-areas.ts';
import { replaceDamaged } from './damaged-token.ts';
import { type EndTokenDeps, endToken, tokenLeftover } from './end-token.ts';
import type { TokenDeps } from './find-token.ts';
import { capabilitiesOperation } from './operations/capabilities.ts';
import { createOperation } from './operations/create.ts';
import { lookupOperations } from './operations/lookup.ts';
import { renewOperations } from './operations/renew.ts';
import { revokeOperations } from './operations/revoke.ts';
import { roleOperations } from './operations/roles.ts';
import { tidyOperation } from './operations/tidy.ts';
import { tokenImporter } from './token-importer.ts';
import { tokenRule } from './token-in-restore.ts';

export type { TokenDeps } from './find-token.ts';

/** The plug-in `token.*`, for tokens and the roles that create them. */
export function tokenPlugin(deps: TokenDeps & EndTokenDeps): Plugin {
  return {
    kind: 'system',
    type: 'token',
    about: 'Tokens, which authenticate callers: create, look up, renew and revoke them.',
    forms: {
      putRole: {
        title: 'Token role',
        section: 'Access',
        common: ['allowedPolicies', 'orphan', 'renewable', 'tokenPeriodMs'],
      },
    },
    actions: ['create', 'renew', 'renewSelf', 'revoke', 'revokeOrphan', 'revokeSelf', 'tidy'],
    operations: [
      createOperation(deps),
      ...lookupOperations(deps),
      ...renewOperations(deps),
      ...revokeOperations(deps),
      capabilitiesOperation(deps),
      ...roleOperations(),
      tidyOperation(deps),
    ],
    importers: { token: tokenImporter(deps.authenticator) },
    records: {
      token: {
        number: systemKind.token,
        inRestore: { revocation: tokenRule },
        ended: (context, path) => endToken(context, path, deps),
        leftover: tokenLeftover(deps.ended),
        droppedDamaged: ({ storage, mount }, hash) =>
          replaceDamaged(storage, { namespace: mount.area(systemKind.token).namespace, hash }),
        async endedDamaged({ namespace, log, transact }, [hash = '']) {
          log.warn(
            {},
            'Cannot read the record of a token: it is revoked with its children and leases',
          );
          await transact((storage) => replaceDamaged(storage, { namespace, hash }));
        },
      },
    },
  };
}
