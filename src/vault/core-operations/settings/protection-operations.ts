import { invalidRequest } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';
import { isProtected, protectionSetting } from '../../records/protection.ts';

const pathTemplate = 'sys/config/protection';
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
  defineOperation({
    name: 'config.putProtection',
    summary: 'Switches the protection of settings on, or with `sudo` off, in all namespaces',
    pathTemplate,
    capability: 'update',
    needsSudo: (request) => request.enabled === false,
    rootNamespaceOnly: true,
    setting: {},
    request: { enabled: { ...enabled, optional: true } },
    response: { revision },
    run: {
      kind: 'write',
      handle({ storage }, request) {
        if (request.enabled === undefined) throw invalidRequest('Set enabled to true or false');
        protectionSetting.put(storage, { enabled: request.enabled });
        return {};
      },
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
