import { SystemRandom } from '../../../lib/index.ts';
import { type Plugin, settingItem } from '../../../vault/index.ts';
import { forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { checkEnvironment } from './check.ts';
import { type ClusterConfig, retireCluster } from './clusters.ts';
import { configOperations } from './config.ts';
import { kinds } from './records.ts';
import { roleOperations } from './roles.ts';
import { makeToken, tokenImporter, tokenLease } from './tokens.ts';

const configItem = settingItem<ClusterConfig>(['setting config', 'config'], {
  only: 'config',
  replacing: (c, { source }) => retireCluster(c, source),
});

/** Issues tokens for Kubernetes clusters, with temporary service accounts and roles. */
export function serviceAccountEngine(): Plugin {
  const random = new SystemRandom();
  return {
    kind: 'secrets',
    // The type is not "kubernetes", because an auth method has that name and operations that begin with it.
    type: 'serviceaccount',
    mountedAs: 'kubernetes',
    about: 'Short-lived tokens for Kubernetes clusters.',
    forms: {
      putRole: {
        derived: ['kubernetesRoleRefType'],
        common: [
          'allowedKubernetesNamespaces',
          'serviceAccountName',
          'kubernetesRoleName',
          'tokenDefaultTtlMs',
        ],
      },
      makeToken: { title: 'Get credentials', of: 'putRole' },
    },
    records: recordKinds(
      kinds,
      { role: mountSetup, config: { inRestore: forLeases, items: [configItem] }, made: forLeases },
      { all: ['config', 'role', 'made'] },
    ),
    errors: { 'serviceaccount.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    importers: { lease: tokenImporter },
    leases: { token: tokenLease },
    actions: ['check', 'makeToken'],
    operations: [
      ...configOperations(),
      checkEnvironment(),
      ...roleOperations(random),
      makeToken(random),
    ],
  };
}
