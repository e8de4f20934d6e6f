import { invalidRequest, VAULT_CURRENT, VAULT_SPOKEN } from '../../../lib/index.ts';
import { type Operation } from '../../plugin/operations/define-operation.ts';
import { ClusterSetting } from '../../plugin/settings/cluster-setting.ts';
import { reportedVersion } from '../../records/reported-version.ts';

const path = 'sys/config/vault-version';
const config = new ClusterSetting(reportedVersion, { type: 'config', what: 'VaultVersion', path });
const VERSIONS = [VAULT_SPOKEN, VAULT_CURRENT];
const version = {
  type: 'string',
  max: 32,
  choices: VERSIONS,
  since: '0.4.0',
  about: VERSIONS.join(' or '),
} as const;

export const versionOperations: readonly Operation[] = [
  config.show(
    'Shows the version of Vault that the cluster reports',
    { version },
    (stored) => stored ?? { version: VAULT_SPOKEN },
  ),
  config.put({
    summary:
      'Sets the version of Vault that the cluster reports, by which clients choose the fields that they send',
    needsSudo: (request) => request['version'] === VAULT_SPOKEN,
    defaults: { version: VAULT_CURRENT },
    requestFields: { version },
    ignoresStored: true,
    changed(_, request) {
      if (!VERSIONS.includes(request.version))
        throw invalidRequest(`Set version to ${version.about}`);
      return { version: request.version };
    },
  }),
];
