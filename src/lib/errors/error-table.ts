import type { ErrorTraits } from './traits.ts';

/** Every failure that a caller can see, by its stable code. `docs/reference/errors.md` has a section for each. */
export const errorTable = {
  // Errors that any request can cause.
  'request.invalid': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'request.too-large': { grpc: 'RESOURCE_EXHAUSTED', http: 413, retry: 'never' },
  'request.rate-limited': { grpc: 'RESOURCE_EXHAUSTED', http: 429, retry: 'same-node' },
  'request.unknown-operation': { grpc: 'UNIMPLEMENTED', http: 405, retry: 'never' },
  'request.cancelled': { grpc: 'CANCELLED', http: 499, retry: 'never' },
  'request.deadline-exceeded': { grpc: 'DEADLINE_EXCEEDED', http: 504, retry: 'same-node' },
  'request.overloaded': { grpc: 'RESOURCE_EXHAUSTED', http: 503, retry: 'same-node' },
  /** It is unknown whether the request arrived. */
  'client.unreachable': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'node.stopping': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'node.address-unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'never' },
  'node.too-old': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'node.internal': { grpc: 'INTERNAL', http: 500, retry: 'never' },

  'raft.not-leader': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'raft.no-leader': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  /** The entry may or may not have been committed: retry only with the same request id. */
  'raft.outcome-unknown': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'raft.proposal-too-large': { grpc: 'RESOURCE_EXHAUSTED', http: 413, retry: 'never' },
  'raft.overloaded': { grpc: 'RESOURCE_EXHAUSTED', http: 503, retry: 'same-node' },
  'raft.stopped': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'raft.log-corrupt': { grpc: 'DATA_LOSS', http: 500, retry: 'never' },
  'raft.disk-failed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'raft.wrong-cluster': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'raft.membership-refused': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'raft.transfer-failed': { grpc: 'ABORTED', http: 503, retry: 'same-node' },

  /** A key that the transaction had read was changed before it committed. */
  'store.conflict': { grpc: 'ABORTED', http: 409, retry: 'same-node' },
  'store.compacted': { grpc: 'OUT_OF_RANGE', http: 410, retry: 'never' },
  'store.corrupt': { grpc: 'DATA_LOSS', http: 500, retry: 'never' },
  'store.disk-failed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  /** Free disk space is below the watermark, so writes that add data are refused. */
  'store.disk-full': { grpc: 'RESOURCE_EXHAUSTED', http: 507, retry: 'never' },
  /** Another process has the files open. */
  'store.in-use': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  /** A later release wrote data that this one would misread. */
  'store.too-new': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'store.snapshot-invalid': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  /** The backup storage is unreachable, refuses the request, or is full. */
  'store.backup-depot-failed': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
  'store.diverged': { grpc: 'DATA_LOSS', http: 500, retry: 'never' },
  'store.transaction-too-large': { grpc: 'RESOURCE_EXHAUSTED', http: 413, retry: 'never' },

  'barrier.sealed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'barrier.tampered': { grpc: 'DATA_LOSS', http: 500, retry: 'never' },
  'barrier.wrong-key': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'barrier.no-namespace-key': { grpc: 'FAILED_PRECONDITION', http: 410, retry: 'never' },
  'barrier.keyring-full': { grpc: 'RESOURCE_EXHAUSTED', http: 507, retry: 'never' },
  'barrier.keyring-stale': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },

  'hsm.module-missing': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'other-node' },
  'hsm.module-crashed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'hsm.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  /** A cloud's key service does not let this node use the key. */
  'hsm.access-denied': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'other-node' },
  'hsm.timeout': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'hsm.generation-interrupted': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.token-missing': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'hsm.token-ambiguous': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  /** The device is not the one that the operators inspected, so no key is created in it. */
  'hsm.token-exchanged': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'hsm.token-read-only': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.sessions-exhausted': { grpc: 'RESOURCE_EXHAUSTED', http: 503, retry: 'same-node' },
  /** The token rejected the PIN, so no node of the cluster tries that PIN again. */
  'hsm.pin-rejected': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.pin-final-try': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.pin-locked': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.pin-unusable': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.pin-unreadable': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.key-missing': { grpc: 'DATA_LOSS', http: 503, retry: 'never' },
  'hsm.key-mismatch': { grpc: 'DATA_LOSS', http: 503, retry: 'never' },
  'hsm.key-ambiguous': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'hsm.key-exists': { grpc: 'ALREADY_EXISTS', http: 409, retry: 'never' },
  'hsm.policy-violation': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  /** The token refused the data; `Token.proveKek` finds out whether the data or the token is bad. */
  'hsm.data-refused': { grpc: 'DATA_LOSS', http: 503, retry: 'never' },
  'hsm.misuse': { grpc: 'INTERNAL', http: 500, retry: 'never' },
  /** This node's configuration does not name the HSM, but another node's may. */
  'hsm.not-configured': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'other-node' },
  'hsm.key-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'hsm.key-not-allowed': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'hsm.closed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },

  'seal.sealed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'seal.uninitialized': { grpc: 'FAILED_PRECONDITION', http: 501, retry: 'never' },
  'seal.already-initialized': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'seal.foreign-closed': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'seal.sealed-by-hand': { grpc: 'FAILED_PRECONDITION', http: 503, retry: 'never' },
  'seal.envelope-corrupt': { grpc: 'DATA_LOSS', http: 503, retry: 'never' },
  'seal.root-mismatch': { grpc: 'DATA_LOSS', http: 503, retry: 'never' },
  'seal.share-invalid': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'seal.share-foreign': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'seal.share-wrong': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  /** New shares were requested, but no holder of a current share agreed. */
  'seal.consent-needed': { grpc: 'FAILED_PRECONDITION', http: 403, retry: 'never' },
  'seal.no-consent': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'seal.dual-control': { grpc: 'FAILED_PRECONDITION', http: 403, retry: 'never' },
  'seal.shares-needed': { grpc: 'FAILED_PRECONDITION', http: 403, retry: 'never' },
  'seal.slot-unknown': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'seal.slot-exists': { grpc: 'ALREADY_EXISTS', http: 409, retry: 'never' },
  'seal.slot-not-configured': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'other-node' },
  'seal.slot-unfit': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'seal.last-slot': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'seal.key-not-shared': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'seal.dev-key-missing': { grpc: 'DATA_LOSS', http: 503, retry: 'never' },
  /** Seal-wrapped mounts are unavailable until an HSM returns; all other mounts keep working. */
  'seal.wrap-unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  /** Another client changed the slots at the same time, and this request changed nothing. */
  'seal.changed-meanwhile': { grpc: 'ABORTED', http: 409, retry: 'same-node' },

  /** This attempt was certainly not executed, because it never left this node. */
  'replication.unreachable': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  /** The other node may or may not have executed it: retry only with the same request id. */
  'replication.outcome-unknown': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'replication.stale': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'replication.unknown-revision': { grpc: 'FAILED_PRECONDITION', http: 412, retry: 'never' },
  'replication.behind': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },

  'auth.permission-denied': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
  /** The policies allow this request only after other people have approved it. */
  'auth.approval-needed': { grpc: 'FAILED_PRECONDITION', http: 403, retry: 'never' },
  'auth.bad-token': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
  'auth.wrong-credentials': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
  'token.not-renewable': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'token.role-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'policy.invalid': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'policy.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'policy.version-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'config.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'config.check-and-set-mismatch': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'config.credential-needed': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'policy.check-and-set-mismatch': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'policy.check-and-set-required': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'policy.protected': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },

  'lease.not-found': { grpc: 'NOT_FOUND', http: 400, retry: 'never' },
  'lease.not-renewable': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'lease.not-ended': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },

  // Accounts at other servers, such as a database, that engines create or whose passwords they change.
  'account.server-unreachable': { grpc: 'UNAVAILABLE', http: 500, retry: 'same-node' },
  'account.refused': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },

  'namespace.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'namespace.exists': { grpc: 'ALREADY_EXISTS', http: 400, retry: 'never' },
  'namespace.not-empty': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'namespace.too-many': { grpc: 'RESOURCE_EXHAUSTED', http: 400, retry: 'never' },
  'namespace.over-limit': { grpc: 'RESOURCE_EXHAUSTED', http: 400, retry: 'never' },
  'namespace.moving': { grpc: 'UNAVAILABLE', http: 503, retry: 'never' },
  'namespace.moved': { grpc: 'FAILED_PRECONDITION', http: 421, retry: 'never' },
  'namespace.locked': { grpc: 'UNAVAILABLE', http: 503, retry: 'never' },
  'deleted.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'mount.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'mount.in-use': { grpc: 'ALREADY_EXISTS', http: 400, retry: 'never' },
  'mount.unknown-type': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },

  'kv.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'kv.version-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'kv.version-deleted': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.already-there': { grpc: 'ALREADY_EXISTS', http: 409, retry: 'never' },
  'kv.promotion-blocked': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'kv.changed-here': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'kv.hidden-fields': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.changed-since-preview': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.export-incomplete': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.invalid-data': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'kv.value-retired': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.check-and-set-mismatch': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.check-and-set-required': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.link-not-allowed': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
  'kv.link-broken': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'kv.field-is-linked': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'kv.rotation-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'kv.rotation-under-way': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },

  'audit.sink-failed': { grpc: 'UNAVAILABLE', http: 503, retry: 'other-node' },
  'audit.chain-broken': { grpc: 'DATA_LOSS', http: 500, retry: 'never' },
  'audit.head-refused': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'audit.unreadable': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },

  'cluster.identity-invalid': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'cluster.join-refused': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
  'cluster.unknown-member': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  /** An operator removed this node permanently. */
  'cluster.removed': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
  'cluster.change-refused': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'cluster.start-failed': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'cluster.restoring': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
  'cluster.certificate-invalid': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },

  'ceremony.script-invalid': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'ceremony.identity-unusable': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'ceremony.question-invalid': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  /** A check failed, or a participant declined. */
  'ceremony.stopped': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'ceremony.transcript-invalid': { grpc: 'DATA_LOSS', http: 400, retry: 'never' },

  'build.incomplete': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'config.unreadable': { grpc: 'NOT_FOUND', http: 500, retry: 'never' },
  'config.invalid': { grpc: 'INVALID_ARGUMENT', http: 500, retry: 'never' },
  'import.refused': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'import.on-hold': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
  'cli.usage': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'cli.file-exists': { grpc: 'ALREADY_EXISTS', http: 409, retry: 'never' },
  'cli.file-unreadable': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'cli.file-unwritable': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'cli.invalid-file': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'cli.cannot-export': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' },
  'cli.not-healed': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'cli.not-text': { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' },
  'cli.no-such-field': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
  'cli.too-many': { grpc: 'OUT_OF_RANGE', http: 400, retry: 'never' },

  'delivery.not-started': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'delivery.unfit-value': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },

  /** A program that must not see credentials runs in a sandbox or not at all. */
  'sandbox.unavailable': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },

  'kubeapi.unreachable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
  'kubeapi.refused': { grpc: 'FAILED_PRECONDITION', http: 500, retry: 'never' },
  'kubeapi.conflict': { grpc: 'ABORTED', http: 409, retry: 'same-node' },
} as const satisfies Record<string, ErrorTraits>;

export type ErrorCode = keyof typeof errorTable;

/** How the `refusal` of a node's status reports `cluster.restoring`. */
export const RESTORING_REFUSAL = 'a snapshot is being restored, or a restore was interrupted';
