import {
  longPageFields,
  moreField,
  revision,
  warnings,
} from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import { participantFields } from './approvable-request.ts';

/** The size limit of a stored request, which may include a secret to write and takes up space in the log. */
export const PAYLOAD_BYTES_MAX = 256 * 1024;

export const accessor = {
  type: 'string',
  max: 64,
  about: "The accessor, which identifies the request but can't unwrap the response",
} as const;
const token = {
  type: 'string',
  sensitive: true,
  max: 256,
  about: 'The token that unwraps the response, once',
} as const;
const path = { type: 'string', sensitive: true, max: 4096, about: 'The path in policies' } as const;
const reason = { type: 'string', max: 1024, about: 'The reason' } as const;
const operation = { type: 'string', max: 128, about: 'Such as "kv.get"' } as const;

const participant = message('ApprovalPerson', participantFields);

const factor = message('ApprovalFactor', {
  name: { type: 'string', about: 'The name in the policy' },
  groups: { type: { list: 'string' }, about: 'Names or ids of groups whose members count' },
  approvals: { type: 'uint32', about: 'Number of required approvals' },
  isMet: { type: 'bool', about: 'Whether enough members have approved' },
});

const requestFields = {
  accessor,
  state: { type: 'string', about: 'waiting, approved, expired, refused, to-review or reviewed' },
  operation,
  capability: { type: 'string', about: 'The capabilities that need approval' },
  path,
  details: {
    type: 'string',
    isJson: true,
    sensitive: true,
    about: 'The fields of the request as JSON; each secret is replaced by a salted hash',
  },
  reason,
  asked: { type: { message: participant }, about: 'Who made the request' },
  factors: { type: { list: { message: factor } }, about: 'The groups that must approve it' },
  approved: { type: { list: { message: participant } }, about: 'Who has approved it' },
  endsAtMs: { type: 'uint64', about: 'Until when it can be approved and used' },
  usedAtMs: { type: 'uint64', about: 'When the response was unwrapped; 0: not yet' },
  appliedAtMs: { type: 'uint64', about: 'For a promotion that succeeded: its time; otherwise 0' },
  reviewed: { type: { message: participant }, about: 'Who reviewed it' },
  note: { type: 'string', about: 'The text of the review' },
} as const satisfies MessageSpec;

export const askRequest = {
  operation,
  request: {
    type: 'string',
    sensitive: true,
    max: PAYLOAD_BYTES_MAX,
    about: "The request message in protobuf's JSON",
  },
  reason,
  form: {
    type: 'string',
    sensitive: true,
    max: PAYLOAD_BYTES_MAX,
    about: 'Returned with the response, for clients with another format',
  },
} as const satisfies MessageSpec;
export const askResponse = {
  revision,
  token,
  accessor: { ...accessor, about: 'The accessor of the request, for the people who approve it' },
  ttlMs: { type: 'uint64', about: 'How long it can be approved and used' },
  createdAtMs: { type: 'uint64', about: 'When it was submitted' },
  path,
  warnings,
} as const satisfies MessageSpec;

export const one = message('ApprovalRequest', { accessor });
export const approvalResponse = message('ApprovalResponse', { revision, ...requestFields });
export const listRequest = longPageFields satisfies MessageSpec;
export const listResponse = {
  revision,
  keys: { type: { list: 'string' }, about: 'The accessors of the requests' },
  requests: {
    type: { list: { message: message('ApprovalAsked', requestFields) } },
    about: 'The requests without their details, which may be long',
  },
  more: moreField,
} as const satisfies MessageSpec;

const change = message('ApprovalChange', {
  path: { ...path, about: 'The secret or folder, with its mount' },
  field: { type: 'string', sensitive: true, about: 'The name of the field; "": the whole secret' },
  action: {
    type: 'string',
    sensitive: true,
    about:
      '"add", "change", "remove", "set" (the caller may not compare the values), or another text for people',
  },
  before: { type: 'string', sensitive: true, about: 'The present value as JSON; "": not shown' },
  after: { type: 'string', sensitive: true, about: 'The new value as JSON; "": not shown' },
});

export const changesRequest = {
  accessor,
  values: { type: 'bool', about: 'Include the values that the caller may read' },
} as const satisfies MessageSpec;
export const changesResponse = {
  revision,
  // The guard records each secret, and hashing every row would block the node.
  changes: {
    type: { list: { message: change } },
    unaudited: true,
    about: 'Empty unless the request is a write to a KV engine that can still run',
  },
  truncated: { type: 'bool', about: 'There are more changes than fit into a response' },
} as const satisfies MessageSpec;

export const applyResponse = {
  revision,
  operation,
  request: askRequest.request,
  body: { type: 'string', sensitive: true, about: 'JSON with the response message as `data`' },
} as const satisfies MessageSpec;
