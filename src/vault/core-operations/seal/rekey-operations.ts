import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { RekeyControls } from './rekey-controls.ts';
import * as messages from './rekey-messages.ts';

/** These operations need shares and no token, because anybody with enough shares can open everything anyway. */
const ceremony = {
  access: 'anonymous',
  capability: 'update',
  repeat: 'never',
  response: messages.rekeyStatus,
} as const;
const readDeclaration = {
  access: 'anonymous',
  capability: 'read',
  request: messages.rekeyStatusRequest,
  response: messages.rekeyStatus,
} as const;
const backupDeclaration = {
  pathTemplate: 'sys/rekey/backup',
  alsoAt: ['sys/rekey/recovery-key-backup', 'sys/rotate/recovery/backup', 'sys/rotate/root/backup'],
  needsSudo: () => true,
  rootNamespaceOnly: true,
  request: messages.rekeyBackupRequest,
} as const;

/**
 * Operations that replace the shares, as in Vault: one holder starts, enough holders agree, and the holders of the new
 * shares confirm them.
 */
export function rekeyOperations(rekey: () => RekeyControls): readonly Operation[] {
  return [
    defineOperation({
      ...readDeclaration,
      name: 'seal.rekeyStatus',
      summary: 'Shows the progress of creating new key shares',
      pathTemplate: 'sys/rekey/init',
      run: { kind: 'node', at: 'leader', handle: () => rekey().status() },
    }),
    defineOperation({
      ...ceremony,
      name: 'seal.startRekey',
      summary: 'Starts creating new key shares; needs a token with permission, or a key share',
      pathTemplate: 'sys/rekey/init',
      request: messages.startRekeyRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => rekey().start(c, request) },
    }),
    defineOperation({
      ...ceremony,
      name: 'seal.cancelRekey',
      summary:
        'Cancels the creation of new key shares; needs a token with permission, or the nonce',
      pathTemplate: 'sys/rekey/init',
      capability: 'delete',
      request: messages.cancelRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => rekey().cancel(c, request) },
    }),
    defineOperation({
      ...ceremony,
      name: 'seal.rekey',
      summary: 'Submits a current key share for new shares; the last one returns the new shares',
      pathTemplate: 'sys/rekey/update',
      request: messages.shareRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => rekey().submitShare(c, request) },
    }),
    defineOperation({
      ...readDeclaration,
      name: 'seal.rekeyProof',
      summary: 'Shows the progress of confirming new key shares',
      pathTemplate: 'sys/rekey/verify',
      run: { kind: 'node', at: 'leader', handle: () => rekey().proof() },
    }),
    defineOperation({
      ...ceremony,
      name: 'seal.proveRekey',
      summary: 'Confirms a new key share; when enough are confirmed, the old ones become invalid',
      pathTemplate: 'sys/rekey/verify',
      request: messages.shareRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => rekey().prove(c, request) },
    }),
    defineOperation({
      ...ceremony,
      name: 'seal.restartRekeyProof',
      summary: 'Restarts the confirmation of new key shares',
      pathTemplate: 'sys/rekey/verify',
      capability: 'delete',
      request: messages.cancelRequest,
      run: { kind: 'node', at: 'leader', handle: (c, request) => rekey().restartProof(c, request) },
    }),
    defineOperation({
      ...backupDeclaration,
      name: 'seal.rekeyBackup',
      summary: 'Returns the stored encrypted key shares',
      capability: 'read',
      response: messages.rekeyBackupResponse,
      run: { kind: 'node', at: 'leader', handle: () => rekey().backup() },
    }),
    defineOperation({
      ...backupDeclaration,
      name: 'seal.deleteRekeyBackup',
      summary: 'Deletes the stored encrypted key shares',
      capability: 'delete',
      response: messages.nothing,
      run: { kind: 'node', at: 'leader', handle: (c) => rekey().deleteBackup(c) },
    }),
  ];
}
