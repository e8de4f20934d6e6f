import { invalidRequest, isPayload } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { steeringFields } from '../../plugin/settings/setting-fields.ts';
import { auditedHeaders } from './header-record.ts';

const PATH = 'sys/config/auditing/request-headers';
/** Names of headers that contain credentials. Their values are always hashed. */
const SECRET = /token|auth|cookie|secret|pass|key|credential|mfa/;

const name = {
  type: 'string',
  max: 128,
  about: 'Name of the header, in upper or lower case',
} as const;
const hmac = { type: 'bool', about: 'Whether its value is hashed' } as const;
const header = message('AuditedHeader', { name, hmac });
const listResponse = {
  revision,
  headers: { type: { list: { message: header } }, about: 'In the order in which they were added' },
} as const satisfies MessageSpec;
const change = message('AuditedHeaderChangeResponse', { revision });

/** Operations that choose the request headers in audit records. */
export function headerOperations(): readonly Operation[] {
  const shared = { needsSudo: () => true, rootNamespaceOnly: true } as const;
  return [
    defineOperation({
      ...shared,
      name: 'audit.headers',
      summary: 'Lists the request headers in audit records',
      pathTemplate: PATH,
      policyPath: (request) => (request.name === '' ? PATH : `${PATH}/${request.name}`),
      alsoAt: [`${PATH}/{name}`],
      alsoInPath: ['name'],
      capability: 'read',
      request: { name: { ...name, about: 'Name of a single header; empty: all' } },
      response: listResponse,
      run: {
        kind: 'read',
        handle({ storage }, { name: wanted }) {
          if (wanted === '') return { headers: auditedHeaders.all(storage) };
          const found = auditedHeaders.find(storage, wanted);
          if (found === undefined) throw invalidRequest('Could not find header in config');
          return { headers: [found] };
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'audit.setHeader',
      summary: 'Includes a request header in audit records, credentials only as a hash',
      pathTemplate: `${PATH}/{name}`,
      capability: 'update',
      setting: {
        readBy: 'audit.headers',
        listedBy: 'audit.headers',
        defaults: (values) => ({ hmac: SECRET.test(String(values['name']).toLowerCase()) }),
        targetOf({ storage }, request) {
          const found = auditedHeaders.find(storage, String(request['name']));
          return found && { name: found.name };
        },
        writtenAs: ({ headers }) => [headers].flat().find(isPayload) ?? {},
      },
      request: { name, hmac },
      response: change,
      run: {
        kind: 'write',
        handle({ storage }, request) {
          const own = request.name.toLowerCase();
          auditedHeaders.put(storage, { name: own, hmac: request.hmac || SECRET.test(own) });
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'audit.deleteHeader',
      summary: 'Removes a request header from audit records',
      pathTemplate: `${PATH}/{name}`,
      capability: 'delete',
      request: { name, ...steeringFields },
      response: change,
      run: {
        kind: 'write',
        handle({ storage }, request) {
          auditedHeaders.delete(storage, request.name);
          return {};
        },
      },
    }),
  ];
}
