import { invalidRequest, VAULT_CURRENT, VAULT_SPOKEN } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { reportedVersion } from '../../records/reported-version.ts';

const pathTemplate = 'sys/config/vault-version';
const VERSIONS = [VAULT_SPOKEN, VAULT_CURRENT];
const version = {
  type: 'string',
  max: 32,
  choices: VERSIONS,
  since: '0.4.0',
  about: VERSIONS.join(' or '),
} as const;

export const versionOperations: readonly Operation[] = [
  defineOperation({
    name: 'config.getVaultVersion',
    summary: 'Shows the version of Vault that the cluster reports',
    pathTemplate,
    capability: 'read',
    rootNamespaceOnly: true,
    request: {},
    response: { revision, version },
    run: {
      kind: 'read',
      handle: ({ storage }) => reportedVersion.read(storage) ?? { version: VAULT_SPOKEN },
    },
  }),
  defineOperation({
    name: 'config.putVaultVersion',
    summary:
      'Sets the version of Vault that the cluster reports, by which clients choose the fields that they send',
    pathTemplate,
    capability: 'update',
    needsSudo: (request) => request.version === VAULT_SPOKEN,
    rootNamespaceOnly: true,
    setting: { defaults: { version: VAULT_CURRENT } },
    request: { version },
    response: { revision },
    run: {
      kind: 'write',
      handle({ storage }, request) {
        if (!VERSIONS.includes(request.version))
          throw invalidRequest(`Set version to ${version.about}`);
        reportedVersion.put(storage, { version: request.version });
        return {};
      },
    },
  }),
];
