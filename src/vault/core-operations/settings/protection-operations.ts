import { invalidRequest } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { ClusterSetting } from '../../plugin/settings/cluster-setting.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';
import { isProtected, protectionSetting } from '../../records/protection.ts';

const pathTemplate = 'sys/config/protection';
const config = new ClusterSetting(protectionSetting, {
  type: 'config',
  what: 'Protection',
  path: pathTemplate,
});
const enabled = {
  type: 'bool',
  since: '0.4.0',
  about: 'Whether stored credentials, restrictions and rotated passwords are protected from writes',
} as const;

export const protectionOperations: readonly Operation[] = [
  defineOperation({
    name: 'config.getProtection',
    summary: "Shows whether the cluster's settings are protected",
    pathTemplate,
    capability: 'read',
    rootNamespaceOnly: true,
    request: {},
    response: { revision, enabled },
    run: { kind: 'read', handle: ({ storage }) => ({ enabled: isProtected(storage) }) },
  }),
  config.put({
    summary: 'Switches the protection of settings on, or with `sudo` off, in all namespaces',
    needsSudo: (request) => request['enabled'] === false,
    requestFields: { enabled: { ...enabled, optional: true } },
    ignoresStored: true,
    changed(_, request) {
      if (request.enabled === undefined) throw invalidRequest('Set enabled to true or false');
      return { enabled: request.enabled };
    },
  }),
  defineOperation({
    name: 'config.deleteProtection',
    summary: 'Switches the protection of settings off',
    pathTemplate,
    capability: 'delete',
    needsSudo: () => true,
    rootNamespaceOnly: true,
    request: steeringFields,
    response: { revision },
    run: {
      kind: 'write',
      handle({ storage }) {
        protectionSetting.put(storage, { enabled: false });
        return {};
      },
    },
  }),
];
