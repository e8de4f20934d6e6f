import { StrongroomError } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message, type ResponseFields } from '../../plugin/messages/message.ts';
import type { ProcedureContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import type { ReplacedControls } from './replaced-operations.ts';

/** Maximum number of records in one request. The size of the message limits their bytes. */
const RECORDS_MAX = 16_384;
const RECORD_BYTES_MAX = 2 * 1024 * 1024;

const sealRecord = message('ClusterSealRecord', {
  name: {
    type: 'string',
    max: 256,
    about: '"keyring", or one of "seal/", "format/" or "namespace-keys/"',
  },
  value: { type: 'bytes', about: 'The record, as it is in the snapshot' },
});

const record = message('ClusterStoredRecord', {
  key: { type: 'bytes', max: 16_384, about: 'The encrypted key in the snapshot' },
  value: { type: 'bytes', max: RECORD_BYTES_MAX, about: 'The encrypted value in the snapshot' },
});

const range = message('ClusterKeyRange', {
  start: { type: 'bytes', about: 'The first key' },
  end: { type: 'bytes', about: 'The first key after the range' },
});

const secret = message('ClusterRestoredSecret', {
  path: {
    type: 'string',
    sensitive: true,
    about: 'Below the mount; "*" stands for a name that the caller may not list',
  },
  version: { type: 'uint32', about: 'The version in the snapshot' },
  createdAtMs: { type: 'uint64', about: 'When it was written' },
  state: {
    type: 'string',
    about:
      'The current state: same, changed, deleted, missing, damaged or destroyed; gone: not in the snapshot either; hidden: the caller may not know',
  },
  written: { type: 'uint32', about: 'The new version; 0: none was written' },
  reason: { type: 'string', about: 'Why none was written' },
  data: { type: 'bytes', optional: true, sensitive: true, about: 'The data, if it was requested' },
  warnings: { type: { list: 'string' }, about: 'Warnings of the write' },
});

const restoreSecretsRequest = {
  clusterId: { type: 'string', max: 128, about: 'Id of the cluster that took the snapshot' },
  foreign: { type: 'bool', about: 'Accept a snapshot of a cluster that the leader can unseal' },
  seal: {
    type: { list: { message: sealRecord } },
    max: 64,
    sensitive: true,
    about: 'The seal records of the snapshot',
  },
  shares: { type: { list: 'string' }, sensitive: true, about: 'Shares of a former shamir slot' },
  namespace: { type: 'string', about: 'Namespace of the secrets; empty: the root' },
  mount: { type: 'string', about: 'The mount' },
  path: { type: 'string', sensitive: true, about: 'A secret, or a folder with a final "/"' },
  version: { type: 'uint32', about: 'The version; 0: the one that was current' },
  step: { type: 'string', max: 16, about: 'The `next` of the previous response; empty at first' },
  records: {
    type: { list: { message: record } },
    max: RECORDS_MAX,
    sensitive: true,
    about: 'The records that the previous response requested',
  },
  write: { type: 'bool', about: 'Write the secrets; otherwise only say what would change' },
  show: { type: 'bool', about: 'Return the data of the secrets' },
  reviveDestroyed: { type: 'bool', about: 'Also restore what was destroyed since the snapshot' },
  takenAtMs: {
    type: 'uint64',
    about: 'When the snapshot was taken; secrets that were deleted by then stay deleted',
  },
} as const satisfies MessageSpec;

const restoreSecretsResponse = {
  revision,
  next: { type: 'string', about: 'The next step; empty after the last' },
  wanted: { type: { list: { message: range } }, about: 'Ranges of the snapshot, in this order' },
  secrets: { type: { list: { message: secret } }, about: 'The secrets, in the order of `records`' },
} as const satisfies MessageSpec;

const past = message('ClusterPastBackup', {
  result: {
    type: 'string',
    about:
      'proved: it was restored and compared; unproved: this could not be tried; failed; empty: there is none',
  },
  reason: { type: 'string', about: 'Why it was not verified' },
  node: { type: 'uint64', about: 'Id of the node that took it' },
  name: { type: 'string', about: 'Its name in the backup storage' },
  takenAtMs: { type: 'uint64', about: 'When it was taken' },
  endedAtMs: { type: 'uint64', about: 'When it was finished' },
  revision: { type: 'uint64', about: 'Revision of its state' },
  records: { type: 'uint64', about: 'Number of records' },
  bytes: { type: 'uint64', about: 'Its size' },
  notDecrypted: { type: 'string', about: 'What its verification did not decrypt; empty: nothing' },
  unreadable: {
    type: 'uint64',
    about: 'Number of records that its node could not decrypt, even with an HSM',
  },
  attempt: {
    type: 'uint64',
    about: "Its number among the cluster's backups; 0: unknown",
  },
});

const sealTrial = message('ClusterSealTrial', {
  result: {
    type: 'string',
    about:
      'opened; untried: it has the present shares, or a key that this node cannot use; previous-key: a replaced key opened it; closed; unreadable',
  },
  reason: { type: 'string', about: 'Why it was not opened with a present key' },
});

const backupsRequest = {
  trySeal: {
    type: 'bool',
    about: "Read the last verified backup, and open it with the node's present slots",
  },
} as const satisfies MessageSpec;

const backupsResponse = {
  revision,
  isConfigured: { type: 'bool', about: 'Whether the responding node can take backups' },
  makingNode: { type: 'uint64', about: 'Id of the node that is taking one; 0: none' },
  makingSinceMs: { type: 'uint64', about: 'When that node began' },
  last: { type: { message: past }, about: 'The last backup, whether it succeeded or not' },
  proved: { type: { message: past }, about: 'The last backup that passed its test restore' },
  isOverdue: {
    type: 'bool',
    about: "Whether the last verified backup is older than this node's configuration allows",
  },
  lacksKeys: {
    type: 'bool',
    about: 'Whether a key or the seal is newer than the last verified backup',
  },
  sealTrial: {
    type: { message: sealTrial },
    optional: true,
    about: 'The result of `trySeal`, if this node takes backups and one is verified',
  },
} as const satisfies MessageSpec;

const makeBackupResponse = {
  revision,
  askedAtMs: { type: 'uint64', about: "When it was requested, by the leader's clock" },
  attempt: {
    type: 'uint64',
    about: 'The requested backup is the first one with this number or a higher one',
  },
} as const satisfies MessageSpec;

export type BackupsResponse = ResponseFields<typeof backupsResponse>;
export type RestoreSecretsRequest = MessageOf<typeof restoreSecretsRequest>;
export type RestoreSecretsResponse = ResponseFields<typeof restoreSecretsResponse>;

/** The functions behind the backup operations. */
export interface BackupControls {
  readonly replaced?: ReplacedControls;
  status(request: MessageOf<typeof backupsRequest>): Promise<BackupsResponse>;
  make(): Promise<ResponseFields<typeof makeBackupResponse>>;
  restoreSecrets(
    context: ProcedureContext,
    request: RestoreSecretsRequest,
  ): Promise<RestoreSecretsResponse>;
}

export const noBackups: BackupControls = {
  status: () => Promise.resolve({}),
  make() {
    throw new StrongroomError('request.unknown-operation', 'This node cannot create backups');
  },
  restoreSecrets() {
    throw new StrongroomError('request.unknown-operation', 'Cannot read snapshots here');
  },
};

export function backupOperations(controls: BackupControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'cluster.backups',
      summary: 'Shows the state of the backups',
      pathTemplate: 'sys/cluster/backups',
      capability: 'read',
      rootNamespaceOnly: true,
      request: backupsRequest,
      response: backupsResponse,
      run: { kind: 'node', at: 'here', handle: (_, request) => controls.status(request) },
    }),
    defineOperation({
      name: 'cluster.makeBackup',
      summary: 'Starts a backup and its test restore now; `cluster.backups` shows the result',
      pathTemplate: 'sys/cluster/backups',
      capability: 'update',
      rootNamespaceOnly: true,
      request: {},
      response: makeBackupResponse,
      run: { kind: 'node', at: 'leader', handle: () => controls.make() },
    }),
    /**
     * The client has the snapshot, and each response says which records to send next. Everyone who may restore
     * snapshots may call this, but each secret is written with the caller's own rights.
     */
    defineOperation({
      name: 'cluster.restoreSecrets',
      summary:
        'Restores single secrets from a snapshot that the client has: each response says which records to read, and the next request contains them',
      pathTemplate: 'sys/storage/raft/snapshot',
      capability: 'update',
      rootNamespaceOnly: true,
      request: restoreSecretsRequest,
      response: restoreSecretsResponse,
      run: {
        kind: 'procedure',
        handle: (context, request) => controls.restoreSecrets(context, request),
      },
    }),
  ];
}
