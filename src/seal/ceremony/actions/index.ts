import type { ActionName } from '../transcript/index.ts';
import type { Action } from '../work.ts';
import { applyClusterFile } from './apply-cluster-file.ts';
import { attestKey } from './attest-key.ts';
import { inspectAuthorityKey, makeAuthorityKey } from './authority-key.ts';
import { changePin } from './change-pin.ts';
import { checkClock } from './check-clock.ts';
import { checkNodes } from './check-nodes.ts';
import { checkSoftware } from './check-software.ts';
import { destroyKeys } from './destroy-keys.ts';
import { drill } from './drill.ts';
import { endCompromise } from './end-compromise.ts';
import { exportKek } from './export-kek.ts';
import { found } from './found.ts';
import { inspectKey } from './inspect-key.ts';
import { inspectToken } from './inspect-token.ts';
import { draftCrl, draftIntermediate, draftRoot, signDraft } from './offline-ca.ts';
import { proveShares } from './prove-shares.ts';
import { readAloud } from './read-aloud.ts';
import { restoreBackup } from './restore-backup.ts';
import { addSlot, newShares, removeSlot, rotateKek, rotateRoot } from './seal-changes.ts';

/** All actions of steps, by their names in scripts. */
export const actionTable: { readonly [Name in ActionName]: Action<Name> } = {
  'read-aloud': readAloud,
  'check-clock': checkClock,
  'check-software': checkSoftware,
  'inspect-token': inspectToken,
  'inspect-key': inspectKey,
  'attest-key': attestKey,
  'make-authority-key': makeAuthorityKey,
  'inspect-authority-key': inspectAuthorityKey,
  'check-nodes': checkNodes,
  'prove-shares': proveShares,
  drill,
  found,
  'apply-cluster-file': applyClusterFile,
  'add-slot': addSlot,
  'remove-slot': removeSlot,
  'rotate-kek': rotateKek,
  'rotate-root': rotateRoot,
  'end-compromise': endCompromise,
  'new-shares': newShares,
  'destroy-keys': destroyKeys,
  'change-pin': changePin,
  'restore-backup': restoreBackup,
  'export-kek': exportKek,
  'draft-root': draftRoot,
  'draft-intermediate': draftIntermediate,
  'draft-crl': draftCrl,
  'sign-draft': signDraft,
};
