import { invalidRequest, VAULT_CURRENT } from '../../../lib/index.ts';
import { type Operation } from '../../plugin/operations/define-operation.ts';
import { ClusterSetting } from '../../plugin/settings/cluster-setting.ts';
import { reportedVersion } from '../../records/reported-version.ts';

const path = 'sys/config/vault-version';
const config = new ClusterSetting(reportedVersion, { type: 'config', what: 'VaultVersion', path });
const version = {
  type: 'string',
  max: 32,
  choices: [VAULT_CURRENT],
  about: `Always ${VAULT_CURRENT}`,
} as const;

export const versionOperations: readonly Operation[] = [
  config.show('Shows the version of Vault that the cluster reports', { version }, () => ({
    version: VAULT_CURRENT,
  })),
  config.put({
    summary: 'Confirms the version of Vault that the cluster reports, and refuses any other',
    defaults: { version: VAULT_CURRENT },
    requestFields: { version },
    ignoresStored: true,
    changed(_, request) {
      if (request.version !== VAULT_CURRENT)
        throw invalidRequest(
          `Set version to ${VAULT_CURRENT}, because Terraform silently omits fields for an earlier one`,
        );
      return { version: request.version };
    },
  }),
];
