import { StrongroomError } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { type MessageOf, message, type ResponseFields } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';
import type { ReplacedControls } from './replaced-operations.ts';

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

/** The functions behind the backup operations. */
export interface BackupControls {
  readonly replaced?: ReplacedControls;
  status(request: MessageOf<typeof backupsRequest>): Promise<BackupsResponse>;
  make(): Promise<ResponseFields<typeof makeBackupResponse>>;
}

export const noBackups: BackupControls = {
  status: () => Promise.resolve({}),
  make() {
    throw new StrongroomError('request.unknown-operation', 'This node cannot create backups');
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
  ];
}
