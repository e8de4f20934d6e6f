import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const nonce = { type: 'string', max: 64, about: 'The nonce of this attempt' } as const;
const SHARES_MAX = 255;

/** An encrypted share, with the fingerprint of the key that opens it. */
const sealedShare = message('SealedShare', {
  fingerprint: { type: 'string', about: 'Fingerprint of the public key that encrypted it' },
  share: { type: 'string', about: 'The OpenPGP message in base64' },
});

export const rekeyStatus = message('RekeyState', {
  revision,
  started: { type: 'bool', about: 'Whether the creation of new shares is in progress' },
  nonce,
  shares: { type: 'uint32', about: 'Number of new shares' },
  threshold: { type: 'uint32', about: 'Number of new shares that will unseal' },
  sharesNeeded: { type: 'uint32', about: 'Number of current shares that are required' },
  sharesGiven: { type: 'uint32', about: 'Their number' },
  pgpFingerprints: { type: { list: 'string' }, about: 'Fingerprints of the public keys' },
  backup: { type: 'bool', about: 'Whether the encrypted shares are also stored in the vault' },
  verificationRequired: {
    type: 'bool',
    about: 'Whether the current shares stay valid until enough new ones are confirmed',
  },
  verificationNonce: { type: 'string', about: 'The nonce for confirming the new shares' },
  complete: { type: 'bool', about: 'Whether the new shares were created' },
  newShares: {
    type: { list: 'string' },
    sensitive: true,
    about: 'The new shares, one for each custodian; in base64 if encrypted',
  },
});

const share = {
  type: 'string',
  max: 256,
  sensitive: true,
  about: 'A key share of a shamir slot',
} as const;

export const rekeyStatusRequest = {} as const satisfies MessageSpec;
export const startRekeyRequest = {
  shares: { type: 'uint32', max: SHARES_MAX, about: 'Number of shares to create' },
  threshold: { type: 'uint32', max: SHARES_MAX, about: 'Number of shares needed to unseal' },
  pgpKeys: {
    type: { list: 'bytes' },
    max: SHARES_MAX,
    about: 'OpenPGP public keys, one for each share, which is encrypted with it',
  },
  backup: { type: 'bool', about: 'Also store the encrypted shares in the vault' },
  requireVerification: {
    type: 'bool',
    about: 'Whether the current shares stay valid until enough new ones are confirmed',
  },
  share: { ...share, about: 'A current key share, if you have no token with permission' },
  slot: {
    type: 'string',
    max: 128,
    about: 'The slot whose shares are replaced; default: the first one with shares',
  },
} as const satisfies MessageSpec;
export const cancelRequest = message('CancelAttemptRequest', {
  nonce: { ...nonce, about: 'The nonce of the attempt, if you have no token with permission' },
});
export const shareRequest = message('GiveShareRequest', { share, nonce });
export const rekeyBackupRequest = {} as const satisfies MessageSpec;
export const rekeyBackupResponse = {
  nonce,
  sealed: { type: { list: { message: sealedShare } }, about: 'One for each share' },
} as const satisfies MessageSpec;
export const nothing = message('NothingResponse', { revision });
