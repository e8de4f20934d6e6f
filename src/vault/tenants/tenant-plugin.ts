import type { Plugin } from '../plugin/plugin.ts';
import { assignmentOperations } from './assignment-operations.ts';
import { profileOperations } from './profile-operations.ts';

export const tenantPlugin: Plugin = {
  kind: 'system',
  type: 'tenant',
  about: 'Profiles, with which the operator limits tenants.',
  forms: {
    putProfile: {
      title: 'Tenant profile',
      section: 'Tenants',
      common: [
        { name: 'maxBytes', label: 'Maximum storage' },
        'maxMounts',
        'maxTokens',
        'maxLeases',
        'maxRequestsPerSecond',
        'maxTtlMs',
      ],
    },
    putAssignment: { title: 'Profile assignment', section: 'Tenants' },
    putConfig: { title: 'Default profile', section: 'Tenants' },
  },
  errors: { 'tenant.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
  operations: [...profileOperations, ...assignmentOperations],
};
