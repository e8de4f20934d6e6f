import { invalidRequest } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { GuardedAction } from '../../plugin/operations/guarded-action.ts';
import { ClusterSetting } from '../../plugin/settings/cluster-setting.ts';
import { isProtected, protectionSetting } from '../../records/protection.ts';

const pathTemplate = 'sys/config/protection';
const config = new ClusterSetting(protectionSetting, {
  type: 'config',
  what: 'Protection',
  path: pathTemplate,
});
const enabled = {
  type: 'bool',
  about: 'Whether stored credentials, restrictions and rotated passwords are protected from writes',
} as const;

const WAIVER: GuardedAction = {
  effects: ['protection'],
  terms: {
    grant:
      'Anybody who may edit a setting can send its stored password to another server, and writes can drop restrictions.',
    lifetime: 'This lasts until an administrator switches the protection on again.',
  },
  consequence: 'The protection of settings is then off in all namespaces.',
  reachesNextRun: true,
};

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
    consent: ({ storage }, request) =>
      request['enabled'] === false && isProtected(storage) ? WAIVER : undefined,
    defaults: { enabled: true },
    requestFields: { enabled: { ...enabled, optional: true } },
    ignoresStored: true,
    changed({ storage }, request) {
      if (request.enabled === undefined) throw invalidRequest('Set enabled to true or false');
      if (!request.enabled && isProtected(storage)) storage.declare('protection');
      return { enabled: request.enabled, isWaived: !request.enabled };
    },
  }),
  config.remove('Switches the protection of settings on, which is the default'),
];
