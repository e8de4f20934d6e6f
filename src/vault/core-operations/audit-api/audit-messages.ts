import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const local = {
  type: 'bool',
  about:
    'No effect, because each node writes a file of its own; stored for tools that read it back',
} as const;

const sink = message('AuditSink', {
  name: { type: 'string', about: 'Name of the sink' },
  kind: { type: 'string', about: 'Such as "file"' },
  target: { type: 'string', about: 'The file or address' },
  healthy: { type: 'bool', about: 'Whether it is healthy' },
  behind: { type: 'uint64', about: "Number of records that haven't been sent to the target yet" },
  description: { type: 'string', about: 'The description that was given when it was enabled' },
  sync: { type: 'bool', about: 'Whether its records are on the disk before a response is sent' },
  local,
  mode: { type: 'uint32', about: 'The permissions that it was enabled with; 0: none' },
});

export const auditListRequest = {} as const satisfies MessageSpec;

export const auditListResponse = {
  revision,
  sinks: { type: { list: { message: sink } }, about: 'Files and targets of the responding node' },
} as const satisfies MessageSpec;

const name = { type: 'string', max: 64, about: 'Name of the sink' } as const;

/** The node must be able to write an audit file. It is never executable, or writable by all users. */
export const AUDIT_FILE_MODES: readonly number[] = [0o600, 0o640, 0o644, 0o660, 0o664];

export const auditEnableRequest = {
  name,
  type: { type: 'string', max: 32, about: '"file"' },
  path: {
    type: 'string',
    max: 4096,
    inRules: { sentAt: 'options.file_path' },
    about: 'Path of the file, in an allowed folder',
  },
  description: { type: 'string', max: 1024, about: 'A description' },
  sync: {
    type: 'bool',
    inRules: { sentAt: 'options.sync' },
    about: 'Whether records must be on the disk before a response is sent',
  },
  local,
  mode: {
    type: 'uint32',
    max: 0o777,
    inRules: {
      sentAt: 'options.mode',
      sentValue: (mode: number) => (mode === 0 ? undefined : `0${mode.toString(8)}`),
    },
    about: 'Permissions of the file; 0: 0600',
  },
} as const satisfies MessageSpec;

export const auditDisableRequest = { name } as const satisfies MessageSpec;

export const auditChangeResponse = { revision } as const satisfies MessageSpec;

export const auditHashRequest = {
  value: {
    type: 'string',
    httpName: ['input', 'value'],
    sensitive: true,
    about: 'The value to hash',
  },
  sink: { type: 'string', max: 64, about: 'The sink; has no effect, because all use the same key' },
} as const satisfies MessageSpec;

export const auditHashResponse = {
  revision,
  hash: { type: 'string', about: 'The hash in the audit log' },
} as const satisfies MessageSpec;

export const auditSearchRequest = {
  path: {
    type: 'string',
    sensitive: true,
    max: 4096,
    about: "The path below the request's namespace, such as secret/app/db",
  },
  who: {
    type: 'string',
    sensitive: true,
    max: 1024,
    about:
      'Name of a person or program, or of one of its logins; display name or accessor of a token; or the token itself',
  },
  entityIds: { type: { list: 'string' }, max: 64, about: 'The entity, however it logged in' },
  correlationId: { type: 'string', max: 256, about: 'The id of a request or refusal' },
  operation: { type: 'string', max: 64, about: 'The operation, such as kv.get' },
  remoteAddress: { type: 'string', max: 64, about: "The client's address" },
  only: {
    type: 'string',
    max: 16,
    about:
      'Only "reads" or "changes" that succeeded, or requests that were "refused"; or "secrets": the newest read of each secret\'s value',
  },
  fromMs: { type: 'uint64', about: 'Only requests from this time on' },
  untilMs: { type: 'uint64', about: 'Only requests before this time; 0: now' },
  before: { type: 'uint64', about: 'The `before` of the previous response, to continue' },
  limit: { type: 'uint32', about: 'Maximum number of results; 0 or more than 500: 500' },
  everywhere: {
    type: 'bool',
    about: 'The newest records of all nodes; to continue, query each node without this',
  },
  below: {
    type: 'bool',
    about:
      'Also everything below `path`. Inside a KV mount, that is the secrets that exist and that the caller may list',
  },
  hashes: {
    type: { list: 'string' },
    sensitive: true,
    max: 16,
    itemMax: 128,
    about: 'Only records with one of these results of audit.hash; only in the root namespace',
  },
} as const satisfies MessageSpec;

const secretRead = message('AuditSecretRead', {
  engine: { type: 'string', about: 'The type of its engine, such as "kv"' },
  namespace: { type: 'string', about: 'Its namespace' },
  mount: { type: 'string', about: 'Its mount' },
  path: { type: 'string', sensitive: true, about: 'Its path below the mount, or the hash of that' },
  isHashed: {
    type: 'bool',
    about: 'Whether `path` is a hash, because the secret is gone or the caller may not list it',
  },
});

const found = message('AuditFound', {
  sequence: {
    type: 'uint64',
    about: 'Number of the record in its file; in a namespace, an opaque id',
  },
  timeMs: { type: 'uint64', about: 'When the request arrived' },
  operation: { type: 'string', about: 'The operation' },
  namespace: { type: 'string', about: 'Where' },
  path: { type: 'string', about: 'The path, with hashed names of secrets' },
  displayName: { type: 'string', about: 'The display name of the token; empty: unknown' },
  name: { type: 'string', about: 'The name of the person or program behind it; empty: unknown' },
  remoteAddress: { type: 'string', about: "The client's address" },
  correlationId: { type: 'string', about: 'Correlation id of the request' },
  error: { type: 'string', about: 'The error code; empty: it succeeded' },
  record: { type: 'string', sensitive: true, about: 'The whole record, as JSON' },
  secretPath: {
    type: 'string',
    sensitive: true,
    about:
      'The secret or folder behind the hash in `path`, with its namespace, such as secret/app/db; empty if it is gone or the caller may not list it',
  },
  secretsRead: {
    type: { list: { message: secretRead } },
    about: 'The stored secrets whose values the request handed out',
  },
});

export const auditSearchResponse = {
  revision,
  records: { type: { list: { message: found } }, about: 'Newest first' },
  before: { type: 'uint64', about: 'Pass it as `before` to continue; 0: everything was searched' },
  isPartial: {
    type: 'bool',
    about: 'With `everywhere`: a node did not respond, or has not searched all its records',
  },
  missingBeforeMs: {
    type: 'uint64',
    about:
      'Some records before this time were not searched, because they were deleted, moved or damaged; 0: none are missing, or the search is in a namespace',
  },
  knowsNames: {
    type: 'bool',
    about:
      'Whether the names of all secrets were known. If not, as just after a start, names and the contents of folders may be missing',
  },
  missingNodes: {
    type: { list: 'uint64' },
    about: 'With `everywhere` in the root namespace: the nodes that were not searched',
  },
} as const satisfies MessageSpec;

export const auditHeadsRequest = {
  node: { type: 'uint64', about: 'Only heads of this node; 0: of all nodes' },
} as const satisfies MessageSpec;

const head = message('AuditHead', {
  node: { type: 'uint64', about: 'Node id' },
  sequence: { type: 'uint64', about: 'Number of the last record' },
  head: { type: 'string', about: 'SHA-256 of the last record, hex' },
  committedAtMs: { type: 'uint64', about: 'When it was committed' },
  signature: { type: 'bytes', about: 'Signature by the node' },
  publicKey: { type: 'bytes', about: 'The public key for the signature' },
  sink: { type: 'string', about: 'Name of the sink; each has its own chain' },
});

const headKey = message('AuditHeadKey', {
  node: { type: 'uint64', about: 'Node id' },
  publicKey: { type: 'bytes', about: 'The Ed25519 public key of its first head, 32 bytes' },
});

export const auditHeadsResponse = {
  revision,
  heads: { type: { list: { message: head } }, about: 'Signed heads, newest first' },
  keys: { type: { list: { message: headKey } }, about: 'The registered key of each node' },
} as const satisfies MessageSpec;
