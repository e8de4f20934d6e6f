import { invalidRequest } from '../../../lib/index.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { checkName } from '../../storage/paths.ts';
import type { AuditControls, AuditDevices } from './audit-controls.ts';
import * as messages from './audit-messages.ts';
import { headerOperations } from './header-operations.ts';
import { type AuditDeps, DURING_OUTAGES, searchOperation } from './search-operation.ts';

export function auditPlugin(deps: AuditDeps): Plugin {
  return {
    kind: 'system',
    type: 'audit',
    about: 'The audit log: its files, targets and contents.',
    forms: { setHeader: { proposed: { hmac: true }, title: 'Audited header' } },
    actions: ['enable', 'disable', 'hash'],
    operations: [...auditOperations(deps.audit), searchOperation(deps), ...headerOperations()],
  };
}

function auditOperations(audit: AuditControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'audit.list',
      summary: 'Lists the audit files and targets of this node',
      pathTemplate: 'sys/audit',
      capability: 'read',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      local: DURING_OUTAGES,
      request: messages.auditListRequest,
      response: messages.auditListResponse,
      run: { kind: 'node', at: 'here', handle: (context) => audit.list(context) },
    }),
    defineOperation({
      name: 'audit.enable',
      summary: 'Adds an audit file, if the configuration allows it',
      pathTemplate: 'sys/audit/{name}',
      capability: 'update',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      request: messages.auditEnableRequest,
      response: messages.auditChangeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle(context, request) {
          checkName(request.name, 'name');
          return devicesOf(audit).enable(context, request);
        },
      },
    }),
    defineOperation({
      name: 'audit.disable',
      summary: 'Removes an audit file that was enabled over the API',
      pathTemplate: 'sys/audit/{name}',
      capability: 'delete',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      request: messages.auditDisableRequest,
      response: messages.auditChangeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => devicesOf(audit).disable(context, request),
      },
    }),
    defineOperation({
      name: 'audit.hash',
      summary: 'Returns the keyed hash that replaces a value in the audit log',
      pathTemplate: 'sys/audit-hash',
      alsoInPath: ['sink'],
      policyPath: ({ sink }) => (sink === '' ? 'sys/audit-hash' : `sys/audit-hash/${sink}`),
      capability: 'update',
      rootNamespaceOnly: true,
      repeat: 'always',
      http: { alsoAt: ['sys/audit-hash/{sink}'], responseForm: 'twice' },
      local: DURING_OUTAGES,
      request: messages.auditHashRequest,
      response: messages.auditHashResponse,
      run: { kind: 'node', at: 'here', handle: (context, request) => audit.hash(context, request) },
    }),
    defineOperation({
      name: 'audit.heads',
      summary:
        'Returns the signed heads of the audit chains, which `audit verify` compares with the files',
      pathTemplate: 'sys/audit/heads',
      capability: 'read',
      needsSudo: () => true,
      rootNamespaceOnly: true,
      local: DURING_OUTAGES,
      request: messages.auditHeadsRequest,
      response: messages.auditHeadsResponse,
      run: {
        kind: 'node',
        at: 'here',
        handle: (context, request) => audit.heads(context, request),
      },
    }),
  ];
}

function devicesOf({ devices }: AuditControls): AuditDevices {
  if (devices !== undefined) return devices;
  throw invalidRequest(
    'cannot enable audit device via API: the audit files of a node are set in its configuration (audit.files), unless that has the profile vault-compat or audit.devices',
  );
}
